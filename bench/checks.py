"""The processor time of `kvlab check` for a correct solution, compared with the last release.

An exercise that the release lacks has no row.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from pathlib import Path

from bench.figure import Figure
from bench.release import command_s, no_slower, with_release
from tests.cases import repairs
from tests.projects import designs


def measure_mydb() -> Iterator[Figure]:
    return with_release(_mydb)


def measure_cases() -> Iterator[Figure]:
    return with_release(_cases)


def measure_projects() -> Iterator[Figure]:
    return with_release(_projects)


def _mydb(release: Path) -> Iterator[Figure]:
    """Check the release's own solutions, because ours may use something that it lacks."""
    solution = release / "solution.py"
    for chapter in range(1, 10):
        text = (release / "docs" / "designs" / f"chapter_{chapter}.py").read_text(encoding="utf-8")
        solution.write_text(text, encoding="utf-8")
        yield from _check(release, f"mydb-{chapter}", solution)


def _cases(release: Path) -> Iterator[Figure]:
    solution = release / "repair.py"
    for case, edits_by_name in repairs.RIGHT.items():
        if (release / "chapters" / "cases" / case).exists():
            solution.write_text(repairs.repaired(case, next(iter(edits_by_name.values()))), encoding="utf-8")
            yield from _check(release, case, solution)


def _projects(release: Path) -> Iterator[Figure]:
    for project, solutions in designs.RIGHT.items():
        if (release / "chapters" / "projects" / f"{project}.toml").exists():
            yield from _check(release, project, designs.design(solutions[0]))


def _check(release: Path, exercise: str, solution: Path) -> Iterator[Figure]:
    one_round = partial(command_s, release, "check", exercise, "--piece", solution)
    return no_slower(f"CPU of kvlab check {exercise}", one_round)
