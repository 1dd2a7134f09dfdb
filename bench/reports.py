"""How often the report of a failure shows the faulty line. The ranking is tuned on these same mistakes."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from bench.figure import Figure, Invariant
from bench.slips import SLIPS, Slip
from kvlab.course.engine.check_parts import Part
from kvlab.course.engine.counterexample_text import counterexample_lines
from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from tests.real_bugs import WRONG
from tests.real_bugs.reports import AROUND, COLUMNS, judged, numbers_in


def measure() -> Iterator[Figure]:
    results = []
    for wrong in WRONG:
        results.append(judged(wrong))
        click.echo(f"  {wrong.parent.name:7} {wrong.stem:30} {results[-1]}", err=True)
    line, harm, line_in_all, harm_in_all = map(sum, zip(*results, strict=True))
    of = f"of {len(WRONG)}"
    yield Invariant("real bugs: the faulty line is in 40 rows", [line], of, at_least=28)
    yield Figure("the same, at a moment when it did harm", [harm], of)
    yield Invariant("real bugs: the faulty line is in --all", [line_in_all], of, at_least=33)
    yield Figure("the same, at a moment when it did harm", [harm_in_all], of)
    shown = sum(map(_is_shown, SLIPS))
    yield Invariant("slips: the faulty line is in 24 rows", [shown], f"of {len(SLIPS)}", at_least=29)


def _is_shown(slip: Slip) -> bool:
    """Judge the report of the first milestone that fails."""
    of = mydb(slip.chapter)
    earlier, passing = solution_text(slip.chapter - 1), solution_text(slip.chapter, slip.milestone - 1)
    with TemporaryDirectory() as folder:
        (piece := Path(folder, of.piece)).write_text(slip.text, encoding="utf-8")
        runner = PartRunner(of, piece, 1, earlier, passing)
        checks = (runner.explained(Part(one.check, one.name, one.rule)) for one in of.milestones)
        failed = next(check for check in checks if not check.passed)
    is_shown = slip.line in numbers_in(row for row, _ in counterexample_lines(failed, COLUMNS, 24 - AROUND))
    click.echo(f"  {slip.chapter}.{slip.milestone:<3} {slip.wrong:40} {is_shown}", err=True)
    return is_shown
