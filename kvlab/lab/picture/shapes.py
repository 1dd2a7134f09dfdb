"""Shapes that all parts of the picture use: boxes, frames, and values as colored chips."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple, TypeAlias
from zlib import crc32

from rich.cells import cell_len

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable, short_ms
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import BACKGROUND

Point: TypeAlias = tuple[int, int]

NOTE, PHONE, GOLD = "#ffe066", "#7fb4ff", "#ffd75f"
FOODS = {b"milk": "#cfe8ff", b"bread": "#f0b072", b"eggs": "#d9c2ff", b"butter": "#9fe0d0"}
TINTS = (*FOODS.values(), "#ffc2d4", "#d5e8a0")
ITEMS_MAX = 4
"""A value with more commas than this is no cart."""
ROUND, DASHED, HEAVY = "─│╭╮╰╯", "╌╎┌┐└┘", "━┃┏┓┗┛"


class Box(NamedTuple):
    x: int
    y: int
    width: int
    height: int

    @property
    def middle(self) -> int:
        return self.x + self.width // 2

    @property
    def right(self) -> int:
        """The first column after it."""
        return self.x + self.width

    @property
    def below(self) -> int:
        return self.y + self.height

    def overlaps(self, other: Box) -> bool:
        return self.x < other.right and other.x < self.right and self.y < other.below and other.y < self.below


Ranked: TypeAlias = tuple[int, Line]
"""A line of a card or an inset. If not all fit, those with the highest numbers go."""


def write(canvas: Canvas, x: int, y: int, line: Line, click: str = "") -> int:
    """Draw a line, and return the column after it."""
    for text, fg, bg, bold, offer in line:
        x = canvas.put(x, y, text, fg, bg, bold=bold, click=click or offer)
    return x


class Labels:
    """Write labels that move, or that stand where others move. None covers what is taken already."""

    def __init__(self, canvas: Canvas, taken: Iterable[Box]) -> None:
        self.canvas, self.taken = canvas, list(taken)

    def write(self, choices: Iterable[tuple[int, int, Line]], click: str = "", margin: int = 0) -> None:
        """Write the first of these lines whose place is free, with `margin` columns on each side, if any."""
        for x, y, line in choices:
            box = Box(max(0, min(x, self.canvas.width - length(line))), y, length(line), 1)
            needed = Box(box.x - margin, y, box.width + 2 * margin, 1)
            if not any(map(needed.overlaps, self.taken)):
                self.taken.append(box)
                write(self.canvas, box.x, y, line, click)
                return


def center(canvas: Canvas, box: Box, y: int, line: Line, click: str = "") -> None:
    write(canvas, box.x + (box.width - length(line)) // 2, y, line, click)


def center_lines(canvas: Canvas, box: Box, ranked: Iterable[Ranked], click: str = "") -> None:
    """Draw the lines that fit into the box, in its middle."""
    kept = most_important(ranked, box.width, box.height)
    for y, line in enumerate(kept, start=box.y + (box.height - len(kept)) // 2):
        center(canvas, box, y, line, click)


def most_important(ranked: Iterable[Ranked], width: int, rows: int) -> list[Line]:
    """Return the lines that fit, in their order."""
    fitting = [one for one in ranked if length(one[1]) <= width]
    kept = sorted(sorted(range(len(fitting)), key=lambda i: fitting[i][0])[:rows])
    return [fitting[i][1] for i in kept]


def first_that_fits(width: int, *texts: str) -> str:
    """Return the first of these wordings that isn't too wide, or ""."""
    return next((text for text in texts if cell_len(text) <= width), "")


def ranked_text(rank: int, width: int, color: str, *texts: str, bold: bool = False) -> Iterator[Ranked]:
    """Yield the first of these wordings that fits, or nothing."""
    if text := first_that_fits(width, *texts):
        yield rank, [Span(text, color, bold=bold)]


def frame(canvas: Canvas, box: Box, color: str, glyphs: str = ROUND, click: str = "") -> None:
    """Draw an empty frame. `glyphs`: across, down, and the four corners."""
    across, down, corners, inner = glyphs[0], glyphs[1], glyphs[2:], box.width - 2
    canvas.put(box.x, box.y, corners[0] + across * inner + corners[1], color, click=click)
    for y in range(box.y + 1, box.below - 1):
        canvas.put(box.x, y, down + " " * inner + down, color, click=click)
    canvas.put(box.x, box.below - 1, corners[2] + across * inner + corners[3], color, click=click)


def items_of(value: bytes) -> list[bytes]:
    """Return the items of a cart such as `milk,bread`. Any other value is one item."""
    items = value.split(b",")
    return items if len(items) <= ITEMS_MAX and all(item.isalpha() for item in items) else [value]


def tint(item: bytes) -> str:
    """Return the color of an item. It keeps it on every cable and card, so an old copy stands out."""
    return FOODS.get(item) or TINTS[crc32(item) % len(TINTS)]


def chips(value: bytes, width: int, rows: int = 1) -> list[list[Span]]:
    """Return a value as lines of chips, one for each item. If it's tight, they lose their margins."""
    items = items_of(value)
    words = [printable(item, max(1, width)) for item in items]
    tight = [*(f"{word}," for word in words[:-1]), words[-1]]
    for texts in ([f" {word} " for word in words], tight):
        lines: list[list[Span]] = [[]]
        for item, text in zip(items, texts, strict=True):
            if lines[-1] and length(lines[-1]) + cell_len(text) > width:
                lines.append([])
            lines[-1].append(Span(text, BACKGROUND, tint(item), True))
        if len(lines) <= rows and all(length(line) <= width for line in lines):
            return _block(lines, width)
    return [[Span(briefly(value, width), BACKGROUND, tint(items[-1]), True)]]


def briefly(value: bytes, width: int) -> str:
    """Return a value in this width. A cart that is too long says how many items it has."""
    whole, items = printable(value), len(items_of(value))
    return (items > 1 and first_that_fits(width, whole, f"{items} items", "…")) or fit(whole, width)


def _block(lines: list[list[Span]], width: int) -> list[list[Span]]:
    """Make the lines of one value equally long, so it reads as one thing."""
    wide = min(width, max(length(line) for line in lines))
    return [
        [*line[:-1], line[-1]._replace(text=line[-1].text + " " * (wide - length(line)))] for line in lines
    ]


def in_a_row(values: Sequence[bytes], width: int) -> list[Span]:
    """Return one value, or siblings side by side."""
    if len(values) < 2:
        return chips(values[0], width)[0] if values else []
    for margins, between in ((2 * ITEMS_MAX, " | "), (0, " | "), (0, "|")):
        each = (chips(value, cell_len(printable(value)) + margins)[0] for value in values)
        line = [span for one in each for span in (Span(between), *one)][1:]
        if length(line) <= width:
            return line
    count = first_that_fits(width, f" {len(values)} values ", str(len(values)))
    return [Span(count, BACKGROUND, PHONE, True)]


def time_of_day(timestamp_ms: float) -> str:
    return time.strftime("%H:%M:%S", time.gmtime(timestamp_ms // 1000))


def duration(ms: float) -> str:
    """Format a time in the unit that suits it: 3.1 ms, 1.5 s, 2 min, 1 h."""
    for unit, unit_ms in (("h", 3_600_000), ("min", 60_000), ("s", 1000)):
        if ms >= unit_ms:
            return f"{round(ms / unit_ms, 1):g} {unit}"
    return short_ms(ms)
