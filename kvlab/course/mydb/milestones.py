"""Derive the reader's position from the results of the milestones."""

from __future__ import annotations

from collections.abc import Sequence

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

    `is_begun` becomes False if the next milestone has an example, has never passed, and the code shows no
    work on it yet. `milestones` are all those of the step. `began_as` is what the reader's file started from.
    """
    checkpoint = next_checkpoint(before, milestones, progress.reached, text, began_as)
    has_new_work = checkpoint.has_later_work or not same_code(text, checkpoint.text)
    progress = replace(progress, checkpoint=checkpoint, skipped=() if has_new_work else checkpoint.skipped)
    if progress.current is None or progress.has_regressed or not milestones[progress.reached].example:
        return progress
    return replace(progress, is_begun=has_new_work)


def next_checkpoint(
    before: Checkpoint, milestones: Sequence[Milestone], reached: int, text: str, began_as: str
) -> Checkpoint:
    """Return the checkpoint to keep, now that the code `text` passes the first `reached` of these milestones.

    It keeps the code of `before`, unless `text` gets further. `began_as` is what the file started from.
    """
    names = [milestone.name for milestone in milestones]
    passed, place = tuple(names[:reached]), before.place_in(names)
    if not before.text:  # we haven't seen this file grow, so any change may be meant for the next milestone
        before = Checkpoint(text=began_as)
        if not same_code(text, began_as):
            return Checkpoint(passed, text, has_later_work=True)
    is_unchanged = same_code(text, before.text)
    if reached < place and is_unchanged:  # a newer kvlab finds a mistake that was there all along
        return Checkpoint(passed, text, has_later_work=True)
    if reached <= place:  # a newer kvlab may have new milestones between the old ones
        return replace(before, passed=tuple(name for name in names if name in (*passed, *before.passed)))
    if not milestones[place].example:  # it asks for nothing new, so the reader has had no task since
        skipped, first_skipped = before.skipped, place
    else:
        skipped, first_skipped = (), place if is_unchanged else place + 1
    skipped += tuple(one.name for one in milestones[first_skipped:reached] if one.example and one.check)
    return Checkpoint(passed, text, skipped=skipped)
