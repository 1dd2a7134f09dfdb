"""What a page shows of a verdict, for a piece and for a design."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import msgspec

from kvlab.course.exercise_interface import Exercise, ExerciseHint
from kvlab.course.runner.choose_hint import hints_for
from kvlab.course.verdict import Check, Verdict
from kvlab.course.verdict_text import (
    Layout,
    Line,
    about_cap,
    colored,
    failure_lines,
    prints_of,
    summary,
    verdict_lines,
)
from kvlab.text.wrapping import UNBROKEN, rewrapped, wrapped
from kvlab.world.print_capture import Prints

COLUMNS = 78
"""The width of the messages. A page asks for fewer columns if it has less room."""


def verdict_view(of: Exercise, verdict: Verdict) -> dict[str, Any]:
    found = verdict.problem or (verdict.first and verdict.first.failure)
    return {
        "passed": verdict.passed,
        "said": summary(verdict) if verdict.checks else "no check could run",
        "line": found.line if found else 0,
        "printed": msgspec.to_builtins(prints_of(verdict) if verdict.passed else Prints()),
        "checks": [square_of(check) for check in verdict.checks],
        "hints": [] if of.milestones else hints_view(hints_for(of, verdict)),
    }


def hints_view(hints: Sequence[ExerciseHint]) -> list[dict[str, str]]:
    return [{"title": hint.title, "text": rewrapped(hint.text, UNBROKEN)} for hint in hints]


def square_of(check: Check) -> dict[str, str]:
    return {"rule": check.rule, "outcome": check.outcome.value}


def first_failure_lines(verdict: Verdict, columns: int) -> list[Line]:
    """Return the first failure, as lines with colors. The page lists the checks."""
    if verdict.problem is not None or verdict.broken:
        return verdict_lines(verdict, "", Layout(columns=columns))[2:]
    lines = lines_of_check(verdict.first, columns) if verdict.first else []
    if cap := about_cap(verdict):
        lines += [("", ""), *colored(wrapped(cap, columns=columns))]
    return lines


def lines_of_check(check: Check, columns: int) -> list[Line]:
    return list(failure_lines(check, "", 1, columns)) if check.failure else []
