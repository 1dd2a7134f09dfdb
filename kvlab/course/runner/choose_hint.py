"""Hints for the part that the reader is stuck in. A chapter's hints.md is about its whole piece.

In a later part, that part's nudge from nudges.toml takes the place of the first hint. The other hints lose
what they say about the functions that are done.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Sequence
from typing import TypeGuard

from kvlab.course.chapters import read_toml
from kvlab.course.exercise_interface import Exercise, ExerciseHint
from kvlab.course.pieces.piece import Piece
from kvlab.course.verdict import Verdict
from kvlab.course.verdict_text import in_parts

NUDGES = "nudges.toml"

_TOPIC = re.compile(r"`([\w.]+)`")
"""A paragraph that begins with the name of a function is about that function."""
_ATTACHED = re.compile(r"[*-] |\d+\. | {4}")
"""A list or a piece of code belongs to the paragraph before it."""


def has_hints_by_part(exercise: Exercise) -> TypeGuard[Piece]:
    """Return whether the exercise is a piece that is written in several parts, each with its own hints."""
    return isinstance(exercise, Piece) and bool(exercise.parts)


def hints_for(exercise: Exercise, verdict: Verdict | None) -> Sequence[ExerciseHint]:
    """Return the exercise's hints, reworded for the subtask that has the verdict's first failure.

    Without a verdict, a failure or subtasks, return them unchanged. The number of hints never changes.
    """
    if not has_hints_by_part(exercise) or verdict is None or verdict.first is None:
        return exercise.hints
    parts = in_parts(verdict)
    number, stuck = next((at, part) for at, (part, checks) in enumerate(parts, 1) if verdict.first in checks)
    if stuck is None or number == 1:
        return exercise.hints
    about = _functions_by_check(exercise)
    done: set[str] = set()
    unfinished: set[str] = set()
    for _, checks in parts:
        passes = all(check.passed for check in checks)
        for check in checks:
            (done if passes else unfinished).update(about.get(check.name, ()))
    first, *others = exercise.hints
    nudge = read_toml(exercise.file(NUDGES), dict[int, str])[number].strip()
    return [
        ExerciseHint(f"{first.title} ({stuck.title})", nudge),
        *(
            ExerciseHint(hint.title, _without_paragraphs_about(hint.text, done - unfinished))
            for hint in others
        ),
    ]


def _functions_by_check(exercise: Piece) -> dict[str, list[str]]:
    """Return {check name: the functions in its `@about` decorator}. A method is named without its class."""
    return {
        check.name: [
            ast.literal_eval(function).rpartition(".")[2]
            for call in check.decorator_list
            if isinstance(call, ast.Call) and ast.unparse(call.func) == "about"
            for function in call.args
        ]
        for check in ast.parse(exercise.checks_file.read_bytes()).body
        if isinstance(check, ast.FunctionDef)
    }


def _without_paragraphs_about(text: str, functions: Collection[str]) -> str:
    """Return a hint's text without the paragraphs about these functions, or whole if none would be left."""
    kept, is_wanted = [], True
    for paragraph in text.split("\n\n"):
        if not _ATTACHED.match(paragraph):
            topic = _TOPIC.match(paragraph)
            is_wanted = topic is None or topic[1].rpartition(".")[2] not in functions
        if is_wanted:
            kept.append(paragraph)
    return "\n\n".join(kept) or text
