"""The designs that come with the book: `docs/designs/NAME.py`."""

from __future__ import annotations

from pathlib import Path

EXAMPLES = ("one_server", "primary_backup", "majority", "abd", "chain")
"""In the order of the lesson."""


def example(name: str) -> Path:
    """Return the file of this design: in an installed package, or next to it in a clone."""
    package = Path(__file__).parents[1]
    root = package if (package / "docs").is_dir() else package.parent
    return root / "docs" / "designs" / f"{name}.py"
