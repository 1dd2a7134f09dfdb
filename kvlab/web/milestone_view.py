"""What the editor's page needs to know about the milestones, after a check of mydb."""

from __future__ import annotations

from difflib import SequenceMatcher
from typing import Any

import msgspec

from kvlab.course.exercise_interface import Milestone
from kvlab.course.mydb import milestone_text
from kvlab.course.mydb.step import mydb
from kvlab.course.mydb.tips import (
    CHANGES_TITLE,
    changes_since_pass,
    earlier_tips,
    failing_earlier_milestone,
    milestone_for_tips,
)
from kvlab.course.verdict import CheckOutcome, Verdict


def milestone_view(verdict: Verdict, text: str) -> dict[str, Any]:
    """Return the `milestone` that this text is at. The page draws a square for each of the `checks`."""
    if (checkpoint := verdict.progress.checkpoint) is None:
        return {}
    is_next, optional = milestone_text.shows_task(verdict), verdict.progress.optional
    squares = [{"rule": one.rule, "outcome": one.outcome.value} for one in milestone_text.required(verdict)]
    if is_next:
        squares[verdict.progress.reached]["outcome"] = CheckOutcome.TO_DO.value
    changes, solved = changes_since_pass(verdict, text), milestone_text.last_solved(verdict)
    marks_lines = checkpoint.passing_text and not (verdict.passed or is_next)
    milestone = {
        "reached": verdict.progress.reached,
        "place": verdict.progress.place,
        "solved": solved and solved.rule,
        "skipped": _skipped_view(verdict),
        "tipsOf": _name_of(milestone_for_tips(verdict)),
        "earlier": _earlier_view(verdict),
        "changes": changes and {"title": CHANGES_TITLE, "words": changes.words, "diff": changes.diff},
        "isNext": is_next,
        "soFar": milestone_text.failure_summary(verdict.first or optional),
        "measurement": msgspec.to_builtins(optional and optional.measurement),
        "checkpoint": msgspec.json.encode(checkpoint).decode(),
        "changed": changed_lines(checkpoint.text, text) if marks_lines else [],
    }
    return {"milestone": milestone, "checks": squares, "said": _said(verdict)}


def changed_lines(before: str, after: str) -> list[int]:
    """Return the numbers of the lines that are new or changed, and not empty."""
    old, new = before.split("\n"), after.split("\n")
    numbers = []
    for kind, _, _, start, end in SequenceMatcher(None, old, new).get_opcodes():
        if kind != "equal":
            numbers += [index + 1 for index in range(start, end) if new[index].strip()]
    return numbers


def _said(verdict: Verdict) -> str:
    if verdict.passed:
        said = milestone_text.all_passed(verdict)
        if verdict.progress.optional is None:
            return said
        return f"{said}. The optional one {'passes too' if verdict.progress.optional.passed else 'is left'}"
    position = milestone_text.position(verdict)
    if praise := milestone_text.own_milestones_pass(verdict):
        return f"{praise}, but {position}"
    if milestone_text.working_milestone(verdict):
        return f"{position}. It has passed before. {milestone_text.kept_place(verdict)}"
    return f"{position}. It has passed before" if verdict.progress.has_regressed else position


def _skipped_view(verdict: Verdict) -> dict[str, Any] | None:
    if not (skipped := milestone_text.skipped_milestones(verdict)):
        return None
    rules = [{"number": number, "rule": milestone.rule} for number, milestone in skipped.items()]
    view: dict[str, Any] = {"heading": milestone_text.skipped_heading(verdict), "rules": rules}
    if number := milestone_text.skipped_pitfall(verdict):
        view["pitfall"] = {"name": skipped[number].name, "sentence": milestone_text.pitfall_sentence(number)}
    return view


def _earlier_view(verdict: Verdict) -> dict[str, Any] | None:
    """Return the failing milestone of an earlier chapter. Its tips are in the page's file of that `step`."""
    if (failing := failing_earlier_milestone(verdict)) is None:
        return None
    hints, milestone = earlier_tips(verdict, *failing)
    return {
        "step": mydb(failing[0]).key,
        "nameThere": failing[1].name,
        "name": milestone.name,
        "rule": milestone.rule,
        "titles": [hint.title for hint in hints],
    }


def _name_of(milestone: Milestone | None) -> str:
    return milestone.name if milestone else ""
