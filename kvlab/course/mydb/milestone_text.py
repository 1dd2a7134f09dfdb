"""Say where the reader is in a step of mydb, and what the current milestone asks for."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvlab.course.engine.measurement_text import bar_lines
from kvlab.course.exercise_interface import Milestone
from kvlab.course.mydb.step import mydb_step
from kvlab.course.verdict import Check, CheckOutcome, MilestoneResult, Verdict
from kvlab.text.wrapping import rewrapped, wrapped

OPTIONAL = "Optional, without points"
REGRESSED = "This milestone has passed before, and fails now"


def required(verdict: Verdict) -> list[MilestoneResult]:
    """Return the results of the milestones that count for points."""
    return [milestone for milestone in verdict.progress.milestones if milestone.check]


def current_milestone(verdict: Verdict) -> Milestone | None:
    """Return the first milestone that doesn't pass, even if optional. None if it was skipped or all pass."""
    current = verdict.progress.current
    if current is None or current.outcome is CheckOutcome.NOT_TRIED:
        return None
    return mydb_step(str(verdict.chapter)).milestone(current.name)


def shows_task(verdict: Verdict) -> bool:
    """Return whether the reader hasn't begun the next required milestone. Then a report shows its task."""
    current = verdict.progress.current
    if current is None or not current.check or current.outcome is CheckOutcome.OURS:
        return False
    return not verdict.progress.is_begun or (
        current.outcome is CheckOutcome.TO_DO and not verdict.progress.has_regressed
    )


def position(verdict: Verdict) -> str:
    """Return "milestone 3 of 7 fails" for the first that doesn't pass, or "... is next" if not begun."""
    place = f"milestone {verdict.progress.reached + 1} of {len(required(verdict))}"
    return f"{place} is next" if shows_task(verdict) else f"{place} fails"


def all_passed(verdict: Verdict) -> str:
    """Return a phrase such as "7 milestones and all 4 checks pass", for a verdict that has passed."""
    return f"{len(required(verdict))} milestones and all {len(verdict.checks)} checks pass"


def progress_bar(verdict: Verdict) -> str:
    """Return a bar such as "[###....]", with a # for each milestone before the first that fails."""
    return f"[{'#' * verdict.progress.reached:.<{len(required(verdict))}}]"


def report_heading(verdict: Verdict) -> str:
    """Return the line above a failure's report, or "" if there is nothing to say.

    It says if the failing milestone has passed before, and gives its rule unless the report does.
    """
    current, first = verdict.progress.current, verdict.first
    if current is None or first is None or first.failure is None:
        return ""
    found = first.failure.counterexample
    is_named = found is not None and current.rule == (found.rule or found.check)
    if verdict.progress.has_regressed:
        return f"{REGRESSED}." if is_named else f"{REGRESSED}: {current.rule}"
    return "" if is_named else f"Milestone: {current.rule}"


def failure_summary(result: Check | None) -> str:
    """Return one line on how a milestone's check has failed, or "" if `result` is None or has no failure."""
    if result is None or result.failure is None:
        return ""
    if (found := result.failure.counterexample) is not None:
        period = "" if found.headline.endswith((".", "?")) else "."
        situation = found.story and f"{period} The situation: {found.story}"  # it may differ from the example
        return f"So far: {found.headline}{situation}"
    return f"To do: {result.failure.got}." if result.outcome is CheckOutcome.TO_DO else result.failure.got


def task_lines(milestone: Milestone, label: str, columns: int) -> Iterator[tuple[str, str]]:
    """Yield (line, color) pairs with a milestone's rule, example and API, wrapped to `columns`.

    `label` stands before the rule, such as "Next".
    """
    yield from _wrap_in_color(f"{label}: {milestone.rule}", "bold", columns)
    if milestone.example:
        yield "", ""
        yield from ((f"    {row}", "") for row in milestone.example.splitlines())
    if milestone.api:
        yield "", ""
        without_bold = re.sub(r"\*\*([a-z -]+)\*\*", r"\1", milestone.api.strip())
        yield from ((row, "") for row in rewrapped(without_bold, columns).splitlines())


def next_lines(verdict: Verdict, columns: int) -> Iterator[tuple[str, str]]:
    """Yield (line, color) pairs: the last passed milestone, the next one's task, and how that fails now.

    If all checks pass, show only the optional milestone, with its measurement if it has one.
    """
    if (milestone := current_milestone(verdict)) is None:
        return
    result = verdict.progress.optional if verdict.passed else verdict.first
    if verdict.progress.reached and not verdict.passed:
        last_passed = verdict.progress.milestones[verdict.progress.reached - 1]
        yield from _wrap_in_color(f"ok  {last_passed.rule}", "green", columns)
    yield "", ""
    yield from task_lines(milestone, OPTIONAL if verdict.passed else "Next", columns)
    yield "", ""
    yield from _wrap_in_color(failure_summary(result), "", columns)
    if verdict.passed and result is not None and result.measurement is not None:
        yield from bar_lines(result.measurement, columns)


def optional_lines(verdict: Verdict, columns: int) -> Iterator[tuple[str, str]]:
    """Yield (line, color) pairs on the optional milestone: that it passes, or else its task.

    The task is shown only if all checks pass.
    """
    if (optional := verdict.progress.optional) is not None and optional.passed:
        yield from _wrap_in_color(f"The optional milestone passes too: {optional.rule}", "green", columns)
    elif verdict.passed:
        yield from next_lines(verdict, columns)


def _wrap_in_color(text: str, color: str, columns: int) -> list[tuple[str, str]]:
    """Wrap the text to `columns`, and return a (line, color) pair for each line."""
    return [(row, color) for row in wrapped(text, columns=columns).splitlines()]
