"""Derive the results of the checks, and the reader's position, from the results of the milestones."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import takewhile

from msgspec.structs import replace

from kvlab.course.digests import same_code
from kvlab.course.mydb.task import Task
from kvlab.course.projects.project import CheckSpec
from kvlab.course.verdict import Check, Checkpoint, MilestoneResult, PieceVerdict
from kvlab.world.print_capture import Prints


def combined(results: Sequence[Check]) -> Check:
    """Make one result of several. The first one that doesn't pass decides."""
    seconds = sum(result.seconds for result in results)
    for result in results:
        if not result.passed:
            return replace(result, seconds=seconds, hotspot=None)
    return replace(
        results[0],
        seconds=seconds,
        hotspot=None,
        measurement=next((result.measurement for result in reversed(results) if result.measurement), None),
        printed=sum((result.printed for result in results), Prints()),
    )


def result_of(spec: CheckSpec, results: Sequence[Check]) -> Check:
    """Combine the results of this check's milestones."""
    result = combined([result for result in results if result.name == spec.name])
    return replace(result, rule=spec.rule, milestone="" if result.passed else result.milestone)


def with_milestones(verdict: PieceVerdict, task: Task, results: Sequence[Check]) -> PieceVerdict:
    """Fill in a verdict from one result for each of the task's milestones."""
    return replace(
        verdict,
        checks=tuple(result_of(spec, results) for spec in task.checks),
        milestones=tuple(MilestoneResult(one.milestone, one.name, one.rule, one.outcome) for one in results),
        optional=next((result for result in results if not result.name), None),
    )


def with_checkpoint(
    verdict: PieceVerdict, task: Task, before: Checkpoint, text: str, began_as: str
) -> PieceVerdict:
    """Add the checkpoint to keep after this verdict on `text`, and whether the current milestone is begun."""
    passed = tuple(one.name for one in takewhile(lambda one: one.passed, verdict.milestones))
    checkpoint = before
    if not before.text:
        # We haven't seen this file grow, so any change in it may be meant for the current milestone.
        checkpoint = Checkpoint(passed, text, has_later_work=not same_code(text, began_as))
    elif not set(passed) <= set(before.passed):
        checkpoint = Checkpoint(passed, text)
    verdict = replace(verdict, checkpoint=checkpoint)
    current = verdict.current
    if current is None or verdict.has_regressed or not task.milestone(current.name).example:
        return verdict
    return replace(verdict, is_begun=checkpoint.has_later_work or not same_code(text, checkpoint.text))
