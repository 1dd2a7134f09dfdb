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
        for missing in reversed([one for one in (folder, *folder.parents) if not one.exists()]):
            missing.mkdir(mode=0o700, exist_ok=True)  # reports/ gets results of its own later
        rules.write_bytes(b"*\n")
    elif not rules.exists() or rules.read_bytes() != b"*\n":
        add_lines(rules, (f"/{pattern}".encode() for pattern in patterns))


def gitignore_patterns(*names: str) -> list[str]:
    """Return the .gitignore patterns for these files and their backups, such as key.html and key.1.html."""
    return [*names, *(name.replace(".", ".[0-9]*.") for name in names)]
