"""Layout primitives for styled, clickable lines of text. A screen is measured before it's drawn."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from itertools import zip_longest
from typing import TypeAlias

from rich.cells import chop_cells

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import wrapped
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import BACKGROUND, BAR, TEXT, Theme
from kvlab.lab.picture.shapes import FOODS

FOOD = re.compile(rf"\b({b'|'.join(FOODS).decode()})\b")


Line: TypeAlias = list[Span]
Place: TypeAlias = tuple[int, int, str]
"""Where you can click in a line: the first column, the column after the last, and an id."""


def widest(lines: Iterable[Line]) -> int:
    return max(map(length, lines), default=0)


def padded(line: Line, width: int, bg: str = BACKGROUND) -> Line:
    """Fill a line with spaces up to this width."""
    missing = width - length(line)
    return [*line, Span(" " * missing, TEXT, bg)] if missing > 0 else list(line)


def band(lines: Iterable[Line], width: int) -> list[Line]:
    """Put lines on the background of the header. That sets them apart, and takes no row."""
    return [padded([part._replace(bg=BAR) for part in line], width, BAR) for line in lines]


def clickable(line: Line, offer: str) -> Line:
    """Let a click anywhere on the line choose this offer, except on a part that has its own."""
    return [span if span.offer else Span(*span[:4], offer) for span in line] if offer else line


def broken(text: str, width: int) -> list[str]:
    """Wrap a text. A word that is too long, such as a path, goes on in the next line."""
    return [piece for line in wrapped(text, width) for piece in chop_cells(line, max(2, width))]


def paragraph(text: str, width: int, fg: str = TEXT, *, bold: bool = False) -> list[Line]:
    """Return the lines of a text. An empty text has none."""
    return [[Span(line, fg, bold=bold)] for line in broken(text, width)]


def with_foods(text: str, fg: str = TEXT, *, bold: bool = False) -> Line:
    """Return a line in which each food has the color that it has on the cards."""
    words = filter(None, FOOD.split(text))
    return [Span(word, FOODS.get(word.encode(), fg), bold=bold) for word in words]


def flowed(items: Iterable[Line], width: int, gap: int = 2) -> list[Line]:
    """Put the items next to each other, like words, and begin a new line where one doesn't fit."""
    lines: list[Line] = []
    for item in items:
        if lines and length(lines[-1]) + gap + length(item) <= width:
            lines[-1] += [Span(" " * gap), *item]
        else:
            lines.append(list(item))
    return lines


def beside(left: Sequence[Line], right: Sequence[Line], column: int) -> list[Line]:
    """Put two blocks next to each other. The right one begins at this column."""
    nothing: Line = []
    pairs = zip_longest(left, right, fillvalue=nothing)
    return [[*padded(first, column), *second] if second else first for first, second in pairs]


def blank(rows: int) -> list[Line]:
    return [[] for _ in range(rows)]


def centered(line: Sequence[Span], width: int) -> Line:
    """Move a line into the middle of this width."""
    return [Span(" " * ((width - length(line)) // 2)), *line]


def in_columns(blocks: Iterable[Sequence[Line]], pitch: int) -> list[Line]:
    """Put blocks next to each other. Each begins so many columns after the one before."""
    nothing: Line = []
    rows = zip_longest(*blocks, fillvalue=nothing)
    return [[*(span for line in row[:-1] for span in padded(line, pitch)), *row[-1]] for row in rows]


def in_the_middle(lines: list[Line], height: int) -> list[Line]:
    """Put empty rows above and below these lines, up to this height."""
    above = max(0, height - len(lines)) // 2
    return [*blank(above), *lines, *blank(height - len(lines) - above)]


def write(canvas: Canvas, x: int, y: int, line: Line) -> list[Place]:
    """Draw a line on a whole canvas. Most lines come again after the next move, so their cells are cached."""
    cells, places = _cells(tuple(line), canvas.width - x, canvas.theme)
    if 0 <= y < canvas.height:
        columns = slice(x, x + cells.width)
        canvas.chars[y][columns], canvas.styles[y][columns] = cells.chars[0], cells.styles[0]
    return places


@lru_cache(maxsize=512)
def _cells(line: tuple[Span, ...], width: int, theme: Theme) -> tuple[Canvas, list[Place]]:
    cells, places, x = Canvas((min(width, length(line)), 1), theme), [], 0
    for text, fg, bg, bold, offer in line:
        start, x = x, cells.put(x, 0, text, fg, bg, bold=bold)
        if offer:
            places.append((start, x, offer))
    return cells, places
