"""Which of the three bad days of mydb-grows a file survives. Its checks decide, and no note of a pass."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.mydb.task import task
from kvlab.course.projects.project import MYDB_STEPS
from kvlab.course.projects.run_checks import run_checks


def last_days(path: Path) -> dict[str, bool]:
    """Return whether this file passes all checks of each day, by the day's name. Raises PieceError."""
    grows = task(len(MYDB_STEPS))
    checks_of: dict[str, list[str]] = {}
    for check in grows.checks:
        if check.day:
            checks_of.setdefault(check.day, []).append(check.name)
    return {
        day: all(check.passed for check in run_checks(grows, path, only=names, shrinks=False))
        for day, names in checks_of.items()
    }
