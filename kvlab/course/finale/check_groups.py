"""Which groups of mydb-grows's checks a file passes. The checks run anew: a note of a pass doesn't count."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb.task import task
from kvlab.course.projects.project import MYDB_STEPS


def checks_by_group() -> dict[str, list[str]]:
    """Return the names of each group's checks. A group is a badge on the card."""
    checks_of: dict[str, list[str]] = {}
    for check in task(len(MYDB_STEPS)).checks:
        if check.group:
            checks_of.setdefault(check.group, []).append(check.name)
    return checks_of


def passed_groups(path: Path, only: str | None = None) -> dict[str, bool]:
    """Return whether this file passes all checks of each group, or of `only` that one. Raises PieceError."""
    optional_step = task(len(MYDB_STEPS))
    return {
        group: all(check.passed for check in run_checks(optional_step, path, only=names, shrinks=False))
        for group, names in checks_by_group().items()
        if only in (None, group)
    }
