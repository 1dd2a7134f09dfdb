"""The defender's table: a row for all settings that kvlab has attacked, with the results and the price."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from rich.cells import cell_len

from kvlab.game.view import Defending, Mark, Tried
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.text import fit
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, FAINT, GOOD, MARK, TEXT
from kvlab.lab.game.lines import Line, broken, padded

MARKS = {"broken": ("✗", BAD, "broken"), "held": ("✓", GOOD, "no attack"), "open": ("?", ACCENT, "none yet")}
"""For each state: its sign, its color, and its words in a narrow table."""
EMPTY = "Nothing tried yet. Each attack by kvlab adds a row."
POINTER = "▶ "
"""What stands before the row of the settings that you have chosen now."""


class Column(NamedTuple):
    head: str
    cells: Sequence[Span]
    width: int
    is_a_price: bool = False


def table(defense: Defending, width: int, height: int | None = None) -> list[Line]:
    """Return the head and the rows. If they aren't all in this height, keep those around the chosen one."""
    columns, gap = _fitted(defense, width - len(POINTER))
    whole = min(width, len(POINTER) + _width(columns, gap))
    head = _head(columns, gap)
    rows = [_row(tried, at, columns, gap) for at, tried in enumerate(defense.table)]
    rows = rows or [[Span(fit(" " * len(POINTER) + EMPTY, width), DIM)]]
    if height is None or len(head) + 1 + len(rows) <= height:
        return [*head, [Span("─" * whole, FAINT)], *rows]
    if len(head) + len(rows) <= height:
        return [*head, *rows]
    chosen = next((at for at, tried in enumerate(defense.table) if tried.is_chosen), len(rows) - 1)
    shown = max(1, height - len(head) - 1)
    first = min(max(0, chosen - shown // 2), len(rows) - shown)
    return [*head, *rows[first : first + shown], _left_out(first, len(rows) - first - shown, width)][-height:]


def _left_out(above: int, below: int, width: int) -> Line:
    counts = [f"{count} more {where}" for count, where in ((above, "above"), (below, "below")) if count]
    return [Span(fit(f"{' ' * len(POINTER)}{', '.join(counts)}. A higher window shows them.", width), DIM)]


# -- the widths ----------------------------------------------------------------------------------


def _fitted(defense: Defending, width: int) -> tuple[list[Column], int]:
    """Return the first columns that fit, and the gap between them. At last, cut the widest one."""
    for columns, gap in _choices(defense):
        if _width(columns, gap) <= width:
            return columns, gap
    while _width(columns, gap) > width and (most := max(column.width for column in columns)) > 1:
        at = [column.width for column in columns].index(most)
        columns[at] = columns[at]._replace(width=most - 1)
    return columns, gap


def _choices(defense: Defending) -> Iterator[tuple[list[Column], int]]:
    """First the heads wrap, then the marks get short, and then the last prices go."""
    for gap in (4, 3, 2):
        yield _columns(defense, wraps=False, is_brief=False), gap
    yield _columns(defense, wraps=True, is_brief=False), 2
    brief = _columns(defense, wraps=True, is_brief=True)
    yield _columns(defense, wraps=False, is_brief=True), 2
    for gone in range(len(defense.prices) + 1):
        yield brief[: len(brief) - gone], 2


def _columns(defense: Defending, *, wraps: bool, is_brief: bool) -> list[Column]:
    def column(head: str, cells: list[Span], *, is_a_price: bool = False) -> Column:
        least = _in_two_lines(head) if wraps else cell_len(head)
        return Column(head, cells, max([least, *(cell_len(cell.text) for cell in cells)]), is_a_price)

    rows = defense.table
    columns = [
        column(dial.name, [Span(tried.options[at], TEXT) for tried in rows])
        for at, dial in enumerate(defense.dials)
    ]
    for at, wish in enumerate(defense.wishes):
        columns.append(column(wish, [_mark(tried.marks[at], is_brief=is_brief) for tried in rows]))
    for at, price in enumerate(defense.prices):
        columns.append(column(price, [Span(tried.price[at], TEXT) for tried in rows], is_a_price=True))
    return columns


def _in_two_lines(head: str) -> int:
    """Return the least width in which a head takes two lines, and no word breaks."""
    words = head.split()
    halves = [(" ".join(words[:cut]), " ".join(words[cut:])) for cut in range(len(words) + 1)]
    return min(max(map(cell_len, half)) for half in halves)


def _mark(mark: Mark, *, is_brief: bool) -> Span:
    sign, color, brief = MARKS[mark.state]
    return Span(f"{sign} {brief if is_brief else mark.words}", color, bold=mark.state == "held")


def _width(columns: Sequence[Column], gap: int) -> int:
    return sum(column.width for column in columns) + gap * (len(columns) - 1)


# -- the lines -----------------------------------------------------------------------------------


def _head(columns: Sequence[Column], gap: int) -> list[Line]:
    """A head that is shorter than the others stands in the last line."""
    texts = [broken(column.head, column.width) for column in columns]
    height = max(map(len, texts))
    lines = zip(*([""] * (height - len(text)) + text for text in texts), strict=True)
    colors = [DIM if column.is_a_price else TEXT for column in columns]
    heads = (
        [Span(text, fg, bold=fg == TEXT) for text, fg in zip(line, colors, strict=True)] for line in lines
    )
    return [[Span(" " * len(POINTER)), *_side_by_side(cells, columns, gap)] for cells in heads]


def _row(tried: Tried, at: int, columns: Sequence[Column], gap: int) -> Line:
    cells = _side_by_side([column.cells[at] for column in columns], columns, gap)
    if not tried.is_chosen:
        return [Span(" " * len(POINTER)), *cells]
    return [Span(POINTER, ACCENT, bold=True), *(cell._replace(bg=MARK) for cell in cells)]


def _side_by_side(cells: Sequence[Span], columns: Sequence[Column], gap: int) -> Line:
    line: Line = []
    for cell, column in zip(cells, columns, strict=True):
        text = fit(cell.text, column.width)
        before = column.width - cell_len(text) if column.is_a_price else 0
        line += [Span(" " * gap)] if line else []
        line += padded([cell._replace(text=" " * before + text)], column.width)
    return line
