"""Tell git how to merge the work that two computers did in one workspace."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from kvlab.course.progress.edits import EDITS
from kvlab.course.progress.file import PROGRESS
from kvlab.course.projects.workspace_files import SOURCES

RULES = {
    # "union" keeps the lines of both sides. A mix of two wins is no win, so "binary" keeps one of them whole.
    ".gitattributes": (
        f"{PROGRESS} merge=union",
        f"{SOURCES} merge=union",
        f"{EDITS} merge=union",
        "break.scenario merge=binary",
    ),
    # Each computer writes these by itself.
    ".gitignore": ("__pycache__/", ".hypothesis/", "/failures/"),
}


def add_git_rules(folder: Path) -> None:
    """Add the rules that this workspace lacks. The reader's own rules stay."""
    for name, rules in RULES.items():
        add_lines(folder / name, map(str.encode, rules))


def add_lines(path: Path, wanted: Iterable[bytes]) -> None:
    """Add the lines that this file of rules lacks."""
    lines = path.read_bytes().splitlines() if path.exists() else []
    if missing := [line for line in wanted if line not in lines]:
        path.write_bytes(b"\n".join([*lines, *missing, b""]))
