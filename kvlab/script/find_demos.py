"""Demos: find `chapters/NN_name/demo.scenario`, the script that an instructor presents."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from kvlab.errors import UserError


@cache
def chapters_folder() -> Path:
    """Return the folder of the chapters: in an installed package, or next to it in a clone."""
    package = Path(__file__).parents[1]
    inside = package / "chapters"
    return inside if inside.is_dir() else package.parent / "chapters"


def demos() -> dict[int, Path]:
    """Return the demos by stage, in order."""
    return {
        int(path.parent.name[:2]): path
        for path in sorted(chapters_folder().glob("[0-9][0-9]_*/demo.scenario"))
    }


def demo(stage: int) -> Path:
    """Return the demo of this stage. Raises UserError, which lists the stages."""
    known = demos()
    if stage not in known:
        numbers = ", ".join(map(str, known)) or f"none, because {chapters_folder()} has no chapters"
        raise UserError(f"there is no demo {stage}. There are {numbers}. `kvlab demo --list` describes them")
    return known[stage]


def about(path: Path) -> str:
    """Return what a demo is about. Its first comment says so."""
    return path.read_text(encoding="utf-8").partition("\n")[0].lstrip("# ")
