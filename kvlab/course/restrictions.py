"""What the reader's code must not do while it's checked.

It runs in the same process as the checks. So we look for forbidden imports before it runs. While it runs,
usercode/audit_hook.py refuses processes, connections and writes, as in each command. A check also refuses
reading and the keyboard, even if a library does it for the reader's code. Then tampering.py makes sure that
the checks are still the same.

Deviation: this stops mistakes and simple cheating. Determined code can do anything in its own Python process.
docs/autograders.md says what we don't defend against.
"""

from __future__ import annotations

import ast
import importlib.util
import os
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from types import FrameType
from typing import Any

import kvlab
from kvlab.course import given
from kvlab.course.exercise_interface import Exercise
from kvlab.moved import current_name
from kvlab.script.debugger import NO_KEYBOARD, replaced
from kvlab.script.find_demos import chapters_folder
from kvlab.text.current_folder import current_folder
from kvlab.text.textfile import read_text
from kvlab.usercode.audit_hook import FILES, REFUSED, WRITE_IN_C, WRITING, extra_rule
from kvlab.usercode.load_file import PieceError, PieceFailed

# -- imports -------------------------------------------------------------------------------------

_OFFERED = (*kvlab.__all__, "errors")
_CHECKS = ("kvlab.course.", "kvlab.grade", "kvlab.chapters")


def check_imports(exercise: Exercise, path: Path) -> None:
    """Raise PieceError if the reader's file at `path` has an import that this exercise forbids.

    It can't import the checks or the reference solution. A design also can't import kvlab's internals.
    A file that can't be read or parsed passes here, because loading it reports that.
    """
    try:
        tree = ast.parse(read_text(path))
    except OSError, SyntaxError, ValueError:
        return  # reported when the piece is loaded
    places = exercise.puts.values()
    allowed = {given.__name__, *(f"{given.__name__}.{part}" for part in given.__all__)}
    ours = {(current_name(module), name) for module, _, name in (place.partition(":") for place in places)}
    for node in (node for node in ast.walk(tree) if isinstance(node, ast.Import | ast.ImportFrom)):
        before = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
        for alias in node.names:
            name = f"{before}{alias.name}".removesuffix(".*")
            if exercise.is_design and name.startswith("kvlab.") and name.split(".")[1] not in _OFFERED:
                why = "is inside kvlab. A project has what `import kvlab` offers"
            elif name.startswith(_CHECKS) and name not in allowed:
                why = "is part of the checks"
            elif _is_one_of(name, ours):
                why = "is kvlab's own solution of this chapter"
            else:
                continue
            raise PieceError(path, node.lineno, f"your piece can't import {name}, because it {why}")


def _is_one_of(imported: str, definitions: set[tuple[str, str]]) -> bool:
    """Return whether the dotted name `imported` names one of `definitions`, or the module of one of them.

    Each definition is (module, name). The old name of a moved module counts too.
    """
    module, _, name = imported.rpartition(".")
    modules = {module for module, _ in definitions}
    return current_name(imported) in modules or (current_name(module), name) in definitions


# -- what Python refuses -------------------------------------------------------------------------

_READING = (
    "your piece can't read files or import your other ones. It gets all that it needs through its arguments"
)
_SLEEP = "time.sleep stops the whole node. In a node, use `await self.env.sleep(ms)`"
_REFUSED = {
    **REFUSED,
    **dict.fromkeys(("ctypes.dlopen", "sqlite3.load_extension"), "your piece can't load a C library"),
    "builtins.input": "input() waits for you to type, but a check has no keyboard. Use the arguments",
    **dict.fromkeys(
        ("builtins.breakpoint", "pdb.Pdb"), f"{NO_KEYBOARD}. To debug, run `kvlab check` with --pdb"
    ),
}
_EVENTS = (
    *_REFUSED,
    "import",
    "open",
    "os.listdir",
    "os.scandir",
    "sqlite3.connect",
    "sqlite3.connect/handle",
)


@contextmanager
def around(path: Path) -> Iterator[None]:
    """In a `with` block, raise PieceFailed if code in `path` uses files, processes, sockets or time.sleep."""
    sleep = time.sleep

    def guarded_sleep(seconds: float, /) -> None:
        """Raise an error if the reader's file calls time.sleep. No simulated time would pass."""
        if (caller := sys._getframe(1)).f_code.co_filename == str(path):
            raise PieceFailed(path, caller.f_lineno, _SLEEP)
        sleep(seconds)

    rule = partial(_refuse, str(path), set(sys._current_frames()), current_folder().resolve())
    no_bytecode = replaced(sys, "dont_write_bytecode", True)  # or we'd blame the piece for Python's files
    with replaced(time, "sleep", guarded_sleep), no_bytecode, _sqlite_in_memory(), extra_rule(_EVENTS, rule):
        yield


@contextmanager
def _sqlite_in_memory() -> Iterator[None]:
    """Patch sqlite3 in this block, so that an in-memory database can't open files with ATTACH or VACUUM INTO.

    Those raise no audit event, and the audit hook sees a connection too early to set its authorizer.
    So the patch sets the authorizer, and the hook refuses each connection that bypasses the patch.
    """
    try:
        import sqlite3
    except ImportError:  # some builds of Python lack it
        yield
        return

    def authorize(action: int, file: str | None, *_: object) -> int:
        """Tell SQLite to deny attaching a file, and to allow all other actions."""
        opens = action == sqlite3.SQLITE_ATTACH and file not in ("", ":memory:")  # a plain VACUUM attaches ""
        return sqlite3.SQLITE_DENY if opens else sqlite3.SQLITE_OK

    class Connection(sqlite3.Connection, _InMemory):
        def __init__(self, *args: Any, **options: Any) -> None:
            """Open a SQLite connection that can't attach files."""
            super().__init__(*args, **options)
            self.set_authorizer(authorize)

    usual = {"connect": sqlite3.connect, "Connection": sqlite3.Connection}
    for module in (sqlite3, sqlite3.dbapi2):
        vars(module).update(connect=partial(module.connect, factory=Connection), Connection=Connection)
    try:
        yield
    finally:
        for module in (sqlite3, sqlite3.dbapi2):
            vars(module).update(usual)


class _InMemory:
    """Marks a connection of SQLite that can't open files."""


def _refuse(file: str, our_threads: set[int], folder: Path, event: str, args: tuple[object, ...]) -> None:
    """Raise PieceFailed if the checked `file` causes a forbidden audit event, such as opening a socket.

    `our_threads` ran before it, so it has started all others. `folder` is the one that it may list.
    Also raise ImportError for the dbm modules that open files without an event.
    """
    if event == "import" and args[0] in WRITE_IN_C:
        raise ImportError(FILES)
    if (refusal := _refusal(event, args, folder)) is None:
        return
    frame: FrameType | None = sys._getframe().f_back
    while frame is not None and frame.f_code.co_filename != file:
        if refusal is _READING and _is_read_by_python(frame, _source_of(str(args[0])), file):
            return
        frame = frame.f_back
    if frame is not None:
        raise PieceFailed(file, frame.f_lineno, refusal)
    # No line of the piece is involved. In our own threads, that's Python or hypothesis at work for us.
    if threading.get_ident() not in our_threads:
        raise PieceFailed(file, 0, refusal)


def _refusal(event: str, args: tuple[object, ...], folder: Path) -> str | None:
    """Return the message that forbids an audit event, or None if the event is allowed."""
    match event:
        case "open":
            path, _, flags = args
            if path == os.devnull:
                return None
            return FILES if isinstance(flags, int) and flags & WRITING else _READING
        case "os.listdir" | "os.scandir":
            listed = Path(str(args[0] or ".")).resolve()
            return None if listed == folder or _is_installed(listed) else _READING
        case "sqlite3.connect":
            return None if args[0] == ":memory:" else FILES
        case "sqlite3.connect/handle":
            return None if isinstance(args[0], _InMemory) else FILES
        case _:
            return _REFUSED.get(event)


def _source_of(path: str) -> str:
    """Return `path` as an absolute path. For a .pyc file in Python's cache, return that of its .py file."""
    if path.endswith(".pyc"):
        with suppress(ValueError):  # it isn't one of Python's own
            path = importlib.util.source_from_cache(path)
    return os.path.abspath(path)  # noqa: PTH100  # Path.absolute would keep a ..


def _is_read_by_python(frame: FrameType, path: str, checked_file: str) -> bool:
    """Return whether `frame` reads `path` for Python itself: to import it, or to quote it in a traceback.

    Only installed files outside the chapters may be imported. That keeps out the solutions, and what the
    current folder may hold: other students' files, or Gradescope's settings with the seed.
    """
    code, file = frame.f_code, Path(path)
    if code.co_qualname == "FileFinder._fill_cache":  # an import lists each folder of `sys.path`
        return True
    if code.co_filename.startswith(("<frozen importlib", "<frozen zipimport")):
        return code.co_name in _IMPORTING and not file.is_relative_to(_CHAPTERS) and _is_installed(file)
    if frame.f_globals.get("__name__") in ("traceback", "warnings"):
        return path == checked_file or file.is_relative_to(_CHAPTERS) or _is_installed(file)
    return False


def _is_installed(file: Path) -> bool:
    """Return whether a file belongs to Python, to kvlab or to another package."""
    return any(map(file.is_relative_to, _INSTALLED))


def _installed_folders() -> list[Path]:
    """Return the folders that the reader's code may import from: each loaded package's, and `sys.path`.

    The current folder and the root of a kvlab clone are left out, because they may contain anything.
    """
    clone = Path(__file__).parents[3]
    others = {Path.cwd(), *([clone] if (clone / "pyproject.toml").exists() else [])}
    packages = [
        Path(folder)
        for name, module in list(sys.modules.items())
        if "." not in name
        for folder in getattr(module, "__path__", ())
    ]
    return [*packages, *(Path(folder) for folder in sys.path if folder and Path(folder) not in others)]


_IMPORTING = ("get_code", "_get_module_code")
_CHAPTERS = chapters_folder()
_INSTALLED = _installed_folders()
