"""Spans: a line of text is made of pieces, each in one style."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple, TypeAlias

from rich.cells import cell_len

from kvlab.lab.drawing.theme import BACKGROUND, DIM


class Span(NamedTuple):
    text: str
    fg: str = DIM
    bg: str = BACKGROUND
    bold: bool = False
    offer: str = ""
    """In the game: the id that a click on it chooses."""


Line: TypeAlias = Sequence[Span]


_cells = lru_cache(maxsize=4096)(cell_len)
"""A layout measures the same texts again and again."""


def length(line: Line) -> int:
    return sum([_cells(span.text) for span in line])
