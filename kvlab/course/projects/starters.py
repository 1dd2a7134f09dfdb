"""Starters: find the files that a project names, and explain what its starter uses. Nothing here runs it."""

from __future__ import annotations

import ast
import json
import re
from collections.abc import Sequence
from pathlib import Path, PurePosixPath

from kvlab.course.projects.toml_errors import Mistake
from kvlab.text.textfile import read_text

COPIES = ".files"
"""A handout has the files of rush.toml in the folder rush.files. So a starter may have the piece's name."""

BYTES_MAX = 1_000_000

USES = {
    r"kvlab\.Node": "Each server runs its own object of the class. A client calls `put` or `get` on any "
    "server. When `put` returns, the client hears ok.",
    r"await ": "`await` waits for an answer or a timer, in a method that begins with `async`. Meanwhile, the "
    "server runs its other methods.",
    r"self\.call\(": '`self.call("n1", self.read, key)` sends a message: n1 runs `read(key)`, and sends the '
    "result back. If that doesn't come in time, the call raises `kvlab.Unknown`.",
    r"self\.each\(": "`self.each(nodes, self.read, key)` runs `read(key)` on several servers, and returns a "
    "dict of the results that come in time. With `need=2`, it returns the first two, or raises an error.",
    r"self\.majority\(": "`self.majority(self.read, key)` runs `read(key)` on all servers, and returns a "
    "list of the results as soon as more than half have answered.",
    r"self\.send\(": "`self.send(node, ...)` starts a method on that server, and waits for no answer.",
    r"self\.(store|disk)\b": "`self.store` is a dict for the clients' values, and `self.disk` one for all "
    "else. Both survive a restart. Other attributes don't.",
    r"self\.(me|nodes|peers)\b": "`self.me` is this server's name. `self.nodes` has all names, and "
    "`self.peers` those of the others.",
    r"raise kvlab\.": "If `put` or `get` raises `kvlab.Failed` or `kvlab.Unknown`, the client gets an error.",
    r"def run\(": "`run` begins at each start, and works in the background. `self.sleep(ms)` lets it wait.",
    r"self\.spawn\(": "`self.spawn(method)` runs one more method in the background.",
    r"self\.now\(": "`self.now()` is the time on this server's clock, in ms since 1970. kvlab shows it as "
    "T+80: 80 ms after the cluster's start.",
    r"self\.uptime\(": "`self.uptime()` is the time since this server's start, in ms.",
    r"survives = ": "`promises` and `survives` tell `kvlab fuzz` what to try. Here, you can ignore them.",
    r"self\.hash\(": "`self.hash(key)` is a number below 2³², the same on every server.",
}
"""A pattern in a starter, and what a reader who has never seen a `kvlab.Node` needs to know about it."""


def named_file(project: Path, setting: str, name: str, ending: str) -> Path:
    """Return the file that this setting of a project's file names. Raises Mistake."""
    typed = PurePosixPath(name.replace("\\", "/"))
    if typed.suffix != ending or typed.is_absolute() or ".." in typed.parts:
        raise Mistake((setting,), f"expected a file in this file's folder, such as {setting}{ending}")
    copy = project.with_suffix(COPIES) / typed.name
    file = copy if copy.is_file() else project.parent / typed
    if not file.is_file():
        raise Mistake((setting,), f"there is no file {file}")
    if file.stat().st_size > BYTES_MAX:
        raise Mistake((setting,), f"{file.name} has more than {BYTES_MAX:,} bytes")
    return file


def starter_in(file: Path) -> str:
    """Return the text of a starter. Raises Mistake unless Python can read it."""
    try:
        ast.parse(text := read_text(file))
    except OSError as error:
        raise Mistake(("starter",), f"can't read {file}: {error.strerror}") from None
    except (SyntaxError, ValueError, RecursionError) as error:
        raise Mistake(("starter",), f"Python can't read {file.name}: {error}") from None
    return text


def copied(project: Path, named: Sequence[Path], to: Path) -> dict[Path, bytes]:
    """Return the files of a copy of one of our cases. Those that it names begin with the copy's name."""
    text, files = read_text(project), {}
    for setting, file in zip(("starter", "level"), named, strict=True):
        copy = to.with_name(f"{to.stem}_{setting}{file.suffix}")
        text = text.replace(f'{setting} = "{file.name}"', f"{setting} = {json.dumps(copy.name)}")
        files[copy] = file.read_bytes()
    return {to: text.encode(), **files}


def explained(starter: str) -> str:
    """Return a list in Markdown, with a line for each part of `kvlab.Node` that this starter uses."""
    return "\n".join(f"* {line}" for pattern, line in USES.items() if re.search(pattern, starter))
