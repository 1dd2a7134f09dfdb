"""Spans: a line of text is made of pieces, each in one style."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple, TypeAlias

from rich.cells import cell_len

from kvlab.lab.drawing.theme import BACKGROUND, DIM, node_color


class Span(NamedTuple):
    text: str
    fg: str = DIM
    bg: str = BACKGROUND
    bold: bool = False
    offer: str = ""
    """What a click on it does: in the game an offer's id, and in the lab an action."""


Line: TypeAlias = Sequence[Span]


_cells = lru_cache(maxsize=4096)(cell_len)
"""A layout measures the same texts again and again."""


def server_span(node: str, text: str = "", color: str = "") -> Span:
    """Return a server's name, or this text about it. A click on it is a click on that server."""
    return Span(text or node, color or node_color(node), bold=True, offer=f"server {node}")


def length(line: Line) -> int:
    return sum([_cells(span.text) for span in line])
