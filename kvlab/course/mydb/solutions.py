"""Our file after each milestone. All come from one source, so they can't drift apart."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from functools import cache
from typing import NamedTuple

from kvlab.course.exercise_interface import ExerciseHint
from kvlab.course.mydb.excerpts import about_other_names, changes, definitions
from kvlab.design.examples import growth_folder

SOURCE = growth_folder() / "source.txt"

_LINE = re.compile(r"(?P<first>\d+(\.\d+)?)(-(?P<last>\d+(\.\d+)?|))? *\|(?P<text>.*)")


class _SourceLine(NamedTuple):
    """A line, with the first and the last file that has it. Each is a step and a milestone."""

    first: tuple[int, float]
    last: tuple[float, float]
    text: str


def solution_text(step: int, milestone: float = math.inf) -> str:
    """Return our solution as it is after this many milestones of a step, or after all of them."""
    if milestone == 0:
        return solution_text(step - 1)
    return "".join(
        f"{line.text}\n" for line in _read_source_lines() if line.first <= (step, milestone) <= line.last
    )


def hint_with_our_lines(step: int, done: int, functions: Sequence[str]) -> ExerciseHint:
    """Return the tip that shows our code after `done` earlier milestones: a diff, or these functions."""
    before, after = solution_text(step, done), solution_text(step, done + 1)
    if functions:
        words = "Our file passes this milestone with lines that it already has."
        language, code = "python", definitions(after, functions)
    else:
        words = "For this milestone, we add the lines with `+`, and remove those with `-`."
        language, code = "diff", changes(before, after)
    sentences = [words, "Your names may differ.", *about_other_names(after, code)]
    return ExerciseHint("Our lines", f"{' '.join(sentences)}\n\n```{language}\n{code}\n```")


@cache
def _read_source_lines() -> list[_SourceLine]:
    _, _, source = SOURCE.read_text(encoding="utf-8").partition("\n\n")
    lines = []
    for line in source.splitlines():
        if (found := _LINE.fullmatch(line)) is None:
            raise ValueError(f"a line of source.txt needs a margin, such as `2-7 |` or `6.3- |`: {line}")
        first = _parse_step_and_milestone(found["first"], default=1)
        is_open_ended = found["last"] == ""
        last = (
            (math.inf, 0)
            if is_open_ended
            else _parse_step_and_milestone(found["last"] or found["first"], default=math.inf)
        )
        lines.append(_SourceLine(first, last, found["text"]))
    return lines


def _parse_step_and_milestone(margin: str, default: float) -> tuple[int, float]:
    """Parse a version such as "6.3" or "6". Without a milestone, use the `default`."""
    step, _, milestone = margin.partition(".")
    return int(step), int(milestone) if milestone else default
