"""Make a folder for grades, keys or seeds, which neither git nor another user of the machine picks up."""

from collections.abc import Iterable
from pathlib import Path

from kvlab.course.progress.git_merge_rules import add_lines


def make_private(folder: Path, patterns: Iterable[str]) -> None:
    """Create the folder, and let git ignore all of it. In a folder that exists, ignore only `patterns`.

    That one may be the teacher's own repository, as with `--out .`.
    """
    rules = folder / ".gitignore"
    if not folder.is_dir():
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        rules.write_bytes(b"*\n")
    elif not rules.exists() or rules.read_bytes() != b"*\n":
        add_lines(rules, (f"/{pattern}".encode() for pattern in patterns))
