"""Which groups of mydb-grows's checks a file passes. The checks run anew: a note of a pass doesn't count."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb.registry import GROWS
from kvlab.course.mydb.step import mydb_step


def checks_by_group() -> dict[str, list[str]]:
    """Return the names of each group's checks. A group is a badge on the card."""
    checks_of: dict[str, list[str]] = {}
    for check in mydb_step(GROWS).checks:
        if check.group:
            checks_of.setdefault(check.group, []).append(check.name)
    return checks_of


def passed_groups(path: Path, only: str | None = None) -> dict[str, bool]:
    """Return whether this file passes all checks of each group, or of `only` that one. Raises PieceError."""
    optional_step = mydb_step(GROWS)
    return {
        group: all(check.passed for check in run_checks(optional_step, path, only=names, shrinks=False))
        for group, names in checks_by_group().items()
        if only in (None, group)
    }
