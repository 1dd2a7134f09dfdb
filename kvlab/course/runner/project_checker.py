"""Run a project's checks in order on one design, with the same restrictions as for a chapter's piece.

It needs no guard: the checks count a node's loops and messages, so no clock decides about a grade.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from msgspec.structs import asdict, replace

from kvlab.course.exercise_interface import ProjectExercise, unchecked
from kvlab.course.mydb.milestones import with_checkpoint, with_milestones
from kvlab.course.mydb.task import Task
from kvlab.course.pieces import loader
from kvlab.course.projects.metrics import figures
from kvlab.course.projects.run_checks import MilestoneRunner, cluster_of, run_checks
from kvlab.course.runner import restrictions
from kvlab.course.runner.tampering import TamperCheck
from kvlab.course.verdict import Check, CheckOutcome, Checkpoint, PieceVerdict
from kvlab.text.textfile import pinned, read_text
from kvlab.usercode.load_file import PieceError


def grade_project(
    of: ProjectExercise,
    piece: Path,
    seed: int = 1,
    only: Sequence[str] = (),
    *,
    whole: bool = True,
    fenced: bool = True,
    report: Callable[[Check], None] = lambda _: None,
    earlier: str = "",
    checkpoint: Checkpoint | None = None,
    optional: bool = True,
) -> PieceVerdict:
    """Check a piece in this process. `whole`: go on after the first failure, and measure the design.

    `earlier`: as in `run_checks`. For all checks of mydb, `report` gets the result of each milestone.
    `optional`: also run the milestone that has no points.
    """
    begun, judges, verdict = time.perf_counter(), TamperCheck(), unchecked(of, piece, seed)
    if fenced:
        judges.note()
    watched = restrictions.around(piece) if fenced else contextlib.nullcontext()
    with pinned(filter(Path.is_file, [piece])), watched:
        try:
            restrictions.check_imports(of, piece)
            passing = checkpoint.passing_text if checkpoint else ""
            task = of.project if isinstance(of.project, Task) and not only else None
            if task is None:
                results = _climb(of, piece, seed, only, whole, earlier, passing)
            else:
                runner = MilestoneRunner(task, piece, cluster_of(task, piece, seed), seed, earlier, passing)
                results = runner.run_all(whole=whole, optional=optional)
            checks = []
            for check in results:
                if check.outcome is not CheckOutcome.NOT_TRIED:  # otherwise, none of the piece has run
                    judges.check(piece)
                checks.append(check)
                report(check)
            is_measured = whole and not only and not of.project.starter
            found = figures(of.project, piece, seed) if is_measured else None
            measured = asdict(found) if found else {}
            verdict = replace(verdict, checks=tuple(checks), idea=of.idea, measured=measured)
            if task is not None:
                verdict = with_milestones(verdict, task, checks)
                if checkpoint is not None:
                    began_as = earlier or task.starter_text
                    verdict = with_checkpoint(verdict, task, checkpoint, read_text(piece), began_as)
        except PieceError as error:
            verdict = replace(verdict, problem=loader.failure_of(error))
    if verdict.count and not only and not verdict.stopped_early:  # the fence would hide the starter
        verdict = replace(verdict, like_starter=_is_like_starter(of, verdict))
    return replace(verdict, seconds=round(time.perf_counter() - begun, 3))


def _is_like_starter(of: ProjectExercise, verdict: PieceVerdict) -> bool:
    """Return whether the project has a starter that passes each check that this piece has passed.

    So a comment or a needless line earns as little as the starter itself.
    """
    starter = of.project.starter_file
    if starter is None:
        return False
    passed = [check.name for check in verdict.checks if check.passed]
    try:
        checks = run_checks(of.project, starter, verdict.seed, only=passed, shrinks=False)
        return all(check.passed for check in checks)
    except PieceError:  # a starter may lack a method that the student has to add
        return False


def _climb(
    of: ProjectExercise, piece: Path, seed: int, only: Sequence[str], whole: bool, earlier: str, passing: str
) -> Iterator[Check]:
    """Only the run of the first failure is made small, because that takes seconds."""
    left = {spec.name: spec.rule for spec in of.project.checks if not only or spec.name in only}
    for check in run_checks(of.project, piece, seed, only=[*left], earlier=earlier, passing=passing):
        del left[check.name]
        yield check
        if not check.passed:
            break
    if not whole and not only:
        yield from (Check(name, rule, CheckOutcome.NOT_TRIED) for name, rule in left.items())
    elif left:
        yield from run_checks(of.project, piece, seed, only=[*left], shrinks=False, earlier=earlier)
