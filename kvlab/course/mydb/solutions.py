"""Our file after each milestone. All come from one source, so they can't drift apart."""

from __future__ import annotations

import math
import re
from functools import cache
from typing import NamedTuple

from kvlab.design.examples import growth_folder

SOURCE = growth_folder() / "source.txt"

_LINE = re.compile(r"(?P<first>\d+(\.\d+)?)(-(?P<last>\d+(\.\d+)?))? *\|(?P<text>.*)")


class _SourceLine(NamedTuple):
    """A line, with the first and the last file that has it. Each is a step and a milestone."""

    first: tuple[int, float]
    last: tuple[int, float]
    text: str


def solution_text(step: int, milestone: float = math.inf) -> str:
    """Return the file after so many milestones of this step, or after all of them."""
    if milestone == 0:
        return solution_text(step - 1)
    return "".join(f"{line.text}\n" for line in _source() if line.first <= (step, milestone) <= line.last)


@cache
def _source() -> list[_SourceLine]:
    _, _, source = SOURCE.read_text(encoding="utf-8").partition("\n\n")
    lines = []
    for line in source.splitlines():
        if (found := _LINE.fullmatch(line)) is None:
            raise ValueError(f"a line of source.txt needs a margin, such as `2-7 |` or `6.3-10 |`: {line}")
        first = _version(found["first"], default=1)
        last = _version(found["last"] or found["first"], default=math.inf)
        lines.append(_SourceLine(first, last, found["text"]))
    return lines


def _version(margin: str, default: float) -> tuple[int, float]:
    step, _, milestone = margin.partition(".")
    return int(step), int(milestone) if milestone else default
