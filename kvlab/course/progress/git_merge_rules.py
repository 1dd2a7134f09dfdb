"""Tell git how to merge the work that two computers did in one workspace."""

from __future__ import annotations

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
        path = folder / name
        lines = path.read_bytes().splitlines() if path.exists() else []
        if missing := [rule for rule in map(str.encode, rules) if rule not in lines]:
            path.write_bytes(b"\n".join([*lines, *missing, b""]))
