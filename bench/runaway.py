"""How soon does a check stop a file whose data multiplies, and does it name the line?"""

from __future__ import annotations

import resource
import tempfile
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import click

from bench.figure import Figure, Invariant, Ratio
from kvlab.course.mydb.step import mydb
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import Caching, CheckOptions
from kvlab.course.verdict import Failure, Verdict
from tests.projects.runaway_slips import FIRST_TRIAL, SECOND_TRIAL, Slip, growing_lines

RATIO_MAX = 1.5
NAMED_MIN = 8


def measure() -> Iterator[Figure]:
    yield from _figures_of("first trial", FIRST_TRIAL)
    yield from _figures_of("second trial", SECOND_TRIAL)


def _figures_of(trial: str, slips: dict[str, Slip]) -> Iterator[Figure]:
    """Check each file. Yield its time against a pass, and then how many verdicts name the line."""
    named = 0
    for name, slip in slips.items():
        with tempfile.TemporaryDirectory() as folder:
            file = slip.file_in(Path(folder))
            verdict, took_s = _check(slip.step, file)
            failure = verdict.first.failure if verdict.first else verdict.problem
            named += failure is not None and _names_one_of(failure, growing_lines(file))
        click.echo(f"  {name}: {failure.got if failure else 'It passes.'}", err=True)
        what = f"{mydb(slip.step).name}, {name} / a pass"
        yield Ratio(what, [took_s / _pass_s(slip.step)], at_most=RATIO_MAX)
    yield Invariant(f"{trial}, verdicts that name the line", [named], f"of {len(slips)}", at_least=NAMED_MIN)


def _names_one_of(failure: Failure, lines: list[int]) -> bool:
    """A flood has the line that sends, and names the other one in its text."""
    return any(failure.line == line or f"In line {line}," in failure.got for line in lines)


@cache
def _pass_s(step: int) -> float:
    verdict, took_s = _check(step, mydb(step).solution_file)
    if not verdict.passed:
        raise RuntimeError(f"our solution of {mydb(step).name} doesn't pass")
    return took_s


def _check(step: int, file: Path) -> tuple[Verdict, float]:
    """Check a file up to its first failure, as `kvlab check` does. Return the verdict and its CPU time."""
    before_s = _children_s()
    verdict = check_piece(mydb(step), file, CheckOptions(run_all=False, caching=Caching.OFF))
    return verdict, _children_s() - before_s


def _children_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
