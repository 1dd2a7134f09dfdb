"""Derive the reader's position from the results of the milestones."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import takewhile

from msgspec.structs import replace

from kvlab.course.digests import same_code
from kvlab.course.exercise_interface import Milestone
from kvlab.course.verdict import Check, Checkpoint, MilestoneProgress, MilestoneResult


def progress_from(results: Sequence[Check]) -> MilestoneProgress:
    """Summarize the results of a step's milestones, one for each, as a MilestoneProgress."""
    return MilestoneProgress(
        milestones=tuple(MilestoneResult(one.milestone, one.name, one.rule, one.outcome) for one in results),
        optional=next((result for result in results if not result.name), None),
    )


def advance_checkpoint(
    progress: MilestoneProgress, milestones: Sequence[Milestone], before: Checkpoint, text: str, began_as: str
) -> MilestoneProgress:
    """Return `progress` with its checkpoint (a copy of the code) updated after a check of the code `text`.

    The old checkpoint `before` stays, unless it's empty or `text` passes a new milestone. `is_begun` becomes
    False if the next milestone has an example, has never passed, and the code shows no work on it yet.
    `milestones` are all those of the step. `began_as` is the code that the reader's file started from.
    """
    passed = tuple(one.name for one in takewhile(lambda one: one.passed, progress.milestones))
    checkpoint = before
    if not before.text:
        # We haven't seen this file grow, so any change in it may be meant for the current milestone.
        checkpoint = Checkpoint(passed, text, has_later_work=not same_code(text, began_as))
    elif not set(passed) <= set(before.passed):
        checkpoint = Checkpoint(passed, text)
    progress = replace(progress, checkpoint=checkpoint)
    if progress.current is None or progress.has_regressed or not milestones[progress.reached].example:
        return progress
    return replace(progress, is_begun=checkpoint.has_later_work or not same_code(text, checkpoint.text))
