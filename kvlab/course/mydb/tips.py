"""Choose the tips that fit a verdict of mydb.

A milestone's tips describe the file at that point, such as "Keep your timestamps for now". So if it fails
again after later ones have passed, the reader gets their own changes, and the tips of where they are.
"""

from __future__ import annotations

from collections.abc import Sequence
from difflib import unified_diff
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.course.exercise_interface import Exercise, ExerciseHint, Milestone
from kvlab.course.mydb import milestone_text
from kvlab.course.mydb.step import mydb, mydb_step
from kvlab.course.mydb.task import EARLIER
from kvlab.course.verdict import Verdict
from kvlab.errors import UserError
from kvlab.text.cells import without_controls

CHANGES_TITLE = "What you have changed"
CONTEXT_LINES = 1
HEADER_ROWS = 3
"""Those of a unified diff before its first line of code."""


class Changes(NamedTuple):
    """What the reader has changed since a failing milestone passed."""

    milestone: str
    """The name of that one."""
    words: str
    diff: list[str]
    """Each row begins with +, - or a space. An empty one parts two places in the file."""


class Tips(NamedTuple):
    """The tips that the reader opens one at a time."""

    hints: Sequence[ExerciseHint]
    milestone: Milestone | None = None
    """The one that they are about."""
    changes: Changes | None = None
    """They stand before the tips, and don't count as one."""


def tips_for(verdict: Verdict, text: str) -> Tips:
    """Return the tips for this verdict on the code `text`. Raises UserError if all pass or no check ran."""
    if (problem := verdict.problem) is not None:
        first_line = problem.got.partition("\n")[0]
        raise UserError(f"no check could run, so no tip fits yet. {problem.place}: {first_line}")
    if milestone_text.current_milestone(verdict) is None:
        raise UserError(
            f"no check fails, so you need no tip. `kvlab check {verdict.chapter}` says what's next"
        )
    if failing := failing_earlier_milestone(verdict):
        return Tips(*earlier_tips(verdict, *failing), changes_since_pass(verdict, text))
    milestone = milestone_for_tips(verdict)
    hints = mydb_step(str(verdict.chapter)).milestone_hints(milestone.name) if milestone else []
    return Tips(hints, milestone, changes_since_pass(verdict, text))


def failing_earlier_milestone(verdict: Verdict) -> tuple[int, Milestone] | None:
    """Return the chapter and the milestone that the reader is fixing, if it's one that this step repeats."""
    milestone, first = milestone_for_tips(verdict), verdict.first
    found = first and first.failure and first.failure.counterexample
    if not found or milestone is None or milestone.name != EARLIER:
        return None
    repeated = {(f"chapter {n}", one.rule): (n, one) for n, one in mydb_step(str(verdict.chapter)).earlier}
    return found.earlier_check and repeated[found.earlier_check]


def earlier_tips(verdict: Verdict, chapter: int, failing: Milestone) -> tuple[list[ExerciseHint], Milestone]:
    """Return the tips of that milestone, and a copy of it under whose name this step counts them.

    This step's tips on its earlier promises follow them, because only those show our file as it is now.
    """
    old = mydb(chapter).milestone_hints(failing.name)
    hints = [ExerciseHint(f"{hint.title}, from chapter {chapter}", hint.text) for hint in old]
    rule = f"{failing.rule} It's from chapter {chapter}, so keep what later chapters have asked for."
    copy = replace(failing, name=f"chapter_{chapter}_{failing.name}", rule=rule, check="", api="")
    return [*hints, *mydb_step(str(verdict.chapter)).milestone_hints(EARLIER)], copy


def milestone_for_tips(verdict: Verdict) -> Milestone | None:
    """Return the failing milestone, or the reader's if a later one has asked for more. It may be None."""
    progress = verdict.progress
    since = mydb_step(str(verdict.chapter)).milestones[progress.reached + 1 : progress.place + 1]
    if any(later.example for later in since):
        return milestone_text.working_milestone(verdict)
    return milestone_text.current_milestone(verdict)


def tips_label(exercise: Exercise, milestone: Milestone) -> str:
    """Return the words before the rule of the milestone that the tips are about."""
    if milestone not in exercise.milestones:
        return "Tips for an earlier milestone"
    return f"Tips for milestone {exercise.milestones.index(milestone) + 1}"


def changes_since_pass(verdict: Verdict, text: str) -> Changes | None:
    """Return the diff from the checkpoint to the code `text`, if a milestone fails again. Otherwise None."""
    checkpoint = verdict.progress.checkpoint
    if checkpoint is None or not verdict.progress.has_regressed:
        return None
    words = (
        f"Milestone {verdict.progress.reached + 1} passed before you added the lines with +, and removed "
        "those with -. The mistake may be among them, or in an old line that no longer fits them. Keep what "
        "later milestones have asked for."
    )
    rows = [*unified_diff(checkpoint.text.splitlines(), text.splitlines(), n=CONTEXT_LINES, lineterm="")]
    diff = ["" if row.startswith("@@") else without_controls(row.expandtabs()) for row in rows[HEADER_ROWS:]]
    return Changes(verdict.progress.milestones[verdict.progress.reached].name, words, diff)
