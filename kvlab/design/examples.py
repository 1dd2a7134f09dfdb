"""The designs that come with the book: `docs/designs/NAME.py`."""

from __future__ import annotations

from pathlib import Path

from kvlab.text.script_words import quoted

EXAMPLES = ("one_server", "primary_backup", "majority", "abd", "chain", "dynamo")
"""In the order of the lessons."""

DAYS = range(1, 8)
"""The scenarios that `kvlab new --from dynamo_0` writes: a bad day for each of the chapters 3 to 9."""
UNFINISHED = tuple(f"dynamo_{day - 1}" for day in DAYS)
"""Our file before each day. The first one is a dictionary."""
STEPS = (*UNFINISHED, "dynamo_7")

AFTER_CHAPTER = ("dynamo_empty", "dynamo_cache", "dynamo_copies", *STEPS[1:], "dynamo")
"""Our database after each chapter, by its number. It begins as an empty class. Number 10 is the finale's."""


def example(name: str) -> Path:
    """Return the file of this design: in an installed package, or next to it in a clone."""
    package = Path(__file__).parents[1]
    root = package if (package / "docs").is_dir() else package.parent
    return root / "docs" / "designs" / f"{name}.py"


def growth_folder() -> Path:
    """Return the folder with the days, and with the source of the steps."""
    return example("dynamo").with_suffix("")


def day_text(day: int, design: str) -> str:
    """Return the scenario of a bad day, for the design that has this path from the scenario's folder."""
    text = (growth_folder() / f"day_{day}.scenario").read_text(encoding="utf-8")
    return text.replace("../mine.py", quoted(design), 1)
