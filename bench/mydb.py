"""The processor time of each chapter's checks for our own file, compared with those of the slowest case."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from bench.figure import Figure, Ratio, divided, seconds
from kvlab.course.mydb.task import task
from kvlab.course.projects.project import CASES, MYDB, CheckKind, Project, find
from kvlab.course.projects.run_checks import run_checks
from tests.cases.repairs import RIGHT, repaired

ROUNDS = 3
WITHOUT_FUZZER_AT_MOST, WITH_FUZZER_AT_MOST = 1, 5


def measure() -> Iterator[Figure]:
    slowest = max(CASES, key=_case_s)
    yield Figure(f"checks of {slowest}, the slowest case", [_case_s(slowest) for _ in range(ROUNDS)], "s")
    for chapter, name in enumerate(MYDB, 1):
        of = task(chapter)
        scripted = [check.name for check in of.checks if check.trial is not CheckKind.RANDOM]
        without, of_the_case, whole = [], [], []
        for _ in range(ROUNDS):  # in turns, because a machine's speed drifts within minutes
            without.append(_checks_s(of, of.solution_file, scripted))
            of_the_case.append(_case_s(slowest))
            whole.append(_checks_s(of, of.solution_file))
        what = f"checks of {name} without the fuzzer / that case"
        yield Ratio(what, divided(without, of_the_case), at_most=WITHOUT_FUZZER_AT_MOST)
        what = f"all checks of {name} / that case"
        yield Ratio(what, divided(whole, of_the_case), at_most=WITH_FUZZER_AT_MOST)


def _case_s(case: str) -> float:
    with TemporaryDirectory(prefix="kvlab-bench-") as folder:
        piece = Path(folder, "repair.py")
        piece.write_text(repaired(case, next(iter(RIGHT[case].values()))), encoding="utf-8")
        return _checks_s(find(case), piece)


def _checks_s(project: Project, piece: Path, only: Sequence[str] | None = None) -> float:
    def check() -> None:
        assert all(check.passed for check in run_checks(project, piece, only=only))

    return seconds(check)
