"""The rows of a report, and how a text is fitted into them."""

from __future__ import annotations

import re
from enum import Enum, auto
from typing import NamedTuple

from kvlab.explain.text import times
from kvlab.text.cells import beginning, columns_of, filled, without_controls

COLUMNS, NARROW = 80, 72
CUT = "..."


class Role(Enum):
    PLAIN = auto()
    HEADLINE = auto()
    NOTE = auto()
    CALL = auto()
    CODE = auto()
    VALUES = auto()
    OVER = auto()  # a bar that goes past its goal
    WITHIN = auto()


class Row(NamedTuple):
    text: str
    role: Role = Role.PLAIN


BLANK = Row("")


def time_text(ms: float) -> str:
    return f"{ms:.0f} ms" if ms < times.COUNTED_UNTIL_MS else times.in_a_column(ms, 0).removeprefix("+")


def wrapped_to(text: str, columns: int, most: int | None, start: str = "") -> list[str]:
    words = re.sub(r"\s*\n\s*", " ", without_controls(text).strip()).split(" ")  # a value may have two spaces
    lines = filled(words, columns, start, " " * columns_of(start)) if any(words) else []
    if most is None or len(lines) <= most:
        return lines
    return [*lines[: most - 1], beginning(lines[most - 1], columns - len(CUT)) + CUT]


def fitted(start: str, text: str, columns: int) -> list[str]:
    """Cut a text to one row. In a narrow window, that would leave too little, so wrap it instead."""
    if columns >= NARROW or columns_of(start + text) <= columns:
        return [_cut(start + text, columns)]
    text = _cut(text, COLUMNS - columns_of(start))
    return filled(text.split(" "), columns, start, " " * columns_of(start))


def _cut(text: str, columns: int) -> str:
    return text if columns_of(text) <= columns else beginning(text, max(0, columns - len(CUT))) + CUT
