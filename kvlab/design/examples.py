"""The designs that come with the book: `docs/designs/NAME.py`."""

from __future__ import annotations

from pathlib import Path

from kvlab.text.script_words import quoted

EXAMPLES = ("one_server", "primary_backup", "majority", "abd", "chain", "dynamo")
"""In the order of the lessons."""

CHAPTERS = tuple(f"chapter_{number}" for number in range(10))
"""Our database after each of the chapters 1 to 9. It begins as an empty class, chapter_0."""

DAYS = range(1, 8)
"""The scenarios that `kvlab new --from dictionary` writes: a bad day for each of the chapters 3 to 9."""
STEPS = ("dictionary", *CHAPTERS[3:])
"""Our file before the first day, and after each day."""

OLD_NAMES = {
    "dynamo_empty": "chapter_0",
    "dynamo_cache": "chapter_1",
    "dynamo_copies": "chapter_2",
    **{f"dynamo_{day}": name for day, name in enumerate(STEPS)},
}
"""The names of these files up to 0.9.0, and today."""
UNFINISHED = tuple(f"dynamo_{day - 1}" for day in DAYS)
"""The old name of our file before each day. The workbench has it in its links, and stores work under it."""


def example(name: str) -> Path:
    """Return the file of this design, also by its old name: in an installed package, or in a clone."""
    package = Path(__file__).parents[1]
    root = package if (package / "docs").is_dir() else package.parent
    return root / "docs" / "designs" / f"{OLD_NAMES.get(name, name)}.py"


def renamed_example(path: Path) -> Path | None:
    """Return today's file, if this is the path that one of our designs had under its old name."""
    today = example(path.stem)
    is_old = path.stem in OLD_NAMES and path.resolve() == today.with_stem(path.stem).resolve()
    return today if is_old else None


def growth_folder() -> Path:
    """Return the folder with the days, and with the source of the steps."""
    return example("dynamo").with_suffix("")


def day_text(day: int, design: str) -> str:
    """Return the scenario of a bad day, for the design that has this path from the scenario's folder."""
    text = (growth_folder() / f"day_{day}.scenario").read_text(encoding="utf-8")
    return text.replace("../mine.py", quoted(design), 1)
