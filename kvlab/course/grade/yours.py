"""Yours: never overwrite a result that you have changed by hand."""

from __future__ import annotations

import csv
import hashlib
from collections.abc import Iterable, Sequence
from pathlib import Path

import msgspec

from kvlab.course.grade.nested import VERDICTS
from kvlab.course.workspace import free_name


class Yours:
    """The results in a folder, and what they looked like when we wrote them."""

    def __init__(self, out: Path) -> None:
        self._path = out / VERDICTS / "written.json"
        self.kept: list[str] = []
        """What to say about each file that we kept."""
        try:
            self._written = msgspec.json.decode(self._path.read_bytes(), type=dict[str, str])
        except (OSError, msgspec.MsgspecError):
            self._written = {}

    def clear(self, path: Path) -> None:
        """Make room for a new result. If the old one isn't as we wrote it, rename it."""
        if path.exists() and self._written.get(path.name) != _digest(path):
            backup = path.rename(free_name(path, path.suffix))
            self.kept.append(f"You have changed {path.name}, so it's still there, as {backup}.")
        path.unlink(missing_ok=True)

    def write(self, path: Path, table: Iterable[Sequence[str]], encoding: str = "utf-8") -> None:
        """Write a new result as a CSV file, and remember what it looks like."""
        self.clear(path)
        with path.open("w", encoding=encoding, newline="") as file:
            csv.writer(file, lineterminator="\n").writerows(table)
        self._written[path.name] = _digest(path)
        self._path.write_bytes(msgspec.json.encode(self._written))


def _digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()
