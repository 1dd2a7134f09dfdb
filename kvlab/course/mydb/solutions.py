"""Our file after each milestone. All come from one source, so they can't drift apart."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from functools import cache
from typing import NamedTuple

from kvlab.course.exercise_interface import ExerciseHint
from kvlab.course.mydb import excerpts
from kvlab.design.examples import growth_folder

SOURCE = growth_folder() / "source.txt"

_LINE = re.compile(r"(?P<first>\d+(\.\d+)?)(-(?P<last>\d+(\.\d+)?|))? *\|(?P<text>.*)")


class _SourceLine(NamedTuple):
    """A line, with the first and the last file that has it. Each is a step and a milestone."""

    first: tuple[int, float]
    last: tuple[float, float]
    text: str


def solution_text(step: int, milestone: float = math.inf) -> str:
    """Return the reference solution's code after this many milestones of a step (by default, all)."""
    if milestone == 0:
        return solution_text(step - 1)
    return "".join(
        f"{line.text}\n" for line in _read_source_lines() if line.first <= (step, milestone) <= line.last
    )


def reference_code_hint(step: int, milestone_index: int, functions: Sequence[str]) -> ExerciseHint:
    """Return the hint that shows the reference solution's code for one milestone.

    `step` is the number of the mydb step, and `milestone_index` counts its milestones from 0.
    The hint shows the functions named in `functions`. If that's empty, it shows the milestone's diff.
    The helpers and constants around those lines follow, because the reader's file may have none like them.
    """
    before, after = solution_text(step, milestone_index), solution_text(step, milestone_index + 1)
    if functions:
        names = excerpts.with_constants(after, functions)
        words = "Our file passes this milestone with lines that it already has."
        blocks = [f"```python\n{excerpts.definitions(after, names)}\n```"]
    else:
        names = set(excerpts.changed_names(before, after))
        words = "For this milestone, we add the lines with `+`, and remove those with `-`."
        blocks = [f"```diff\n{excerpts.changes(before, after)}\n```"]
    shown = excerpts.with_surroundings(after, names, earlier=solution_text(step - 1))
    if others := excerpts.definitions(after, shown - names):
        blocks += ["They work together with these lines of our file:", f"```python\n{others}\n```"]
    sentences = [words, "Your names may differ.", *excerpts.about_other_names(after, shown)]
    return ExerciseHint("Our lines", "\n\n".join([" ".join(sentences), *blocks]))


@cache
def _read_source_lines() -> list[_SourceLine]:
    """Parse source.txt: each line of the reference solutions, with the range of versions that have it."""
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


def _parse_step_and_milestone(text: str, default: float) -> tuple[int, float]:
    """Parse "6.3" as (6, 3), which is a step and a milestone, and "6" as (6, `default`)."""
    step, _, milestone = text.partition(".")
    return int(step), int(milestone) if milestone else default
