"""Backups: move a file out of the way before another one takes its name."""

from collections.abc import Sequence
from itertools import count
from pathlib import Path


def back_up(paths: Sequence[Path]) -> list[Path]:
    """Rename the files that exist with one free number, such as key.html to key.1.html. Return the new paths.

    An empty file stays, and so does a device such as /dev/null. Of a link, the target is renamed.
    """
    files = [path.resolve() if path.is_symlink() else path for path in paths]
    number = next(n for n in count(1) if not any(_numbered(file, n).exists() for file in files))
    return [file.rename(_numbered(file, number)) for file in files if file.is_file() and file.stat().st_size]


def has_text(path: Path, text: str) -> bool:
    """Return whether this is a file with exactly this text, whatever its line ends."""
    return path.is_file() and path.read_text(encoding="utf-8", errors="replace") == text


def backup_note(backups: Sequence[Path]) -> str:
    """Return a sentence that says where the old files are, or "" if there are none."""
    if not backups:
        return ""
    files = "file is" if len(backups) == 1 else "files are"
    return f"The earlier {files} now {' and '.join(map(str, backups))}."


def _numbered(path: Path, number: int) -> Path:
    return path.with_name(f"{path.stem}.{number}{path.suffix}")
