"""Canvas: a grid of styled characters. What you draw later covers what was there.

Positions are (column, row) from the top left. The canvas cuts off everything outside, so a panel doesn't have
to check. Some characters, for example Chinese ones, are two columns wide.
"""

from __future__ import annotations

from collections.abc import Iterable
from copy import copy
from functools import lru_cache
from itertools import compress, count, pairwise
from operator import is_not
from typing import TypeAlias

from rich.cells import cell_len
from rich.segment import Segment
from rich.style import Style

from kvlab.lab.drawing.theme import ACCENT, ASCII, BACKGROUND, FAINT, MARK, TEXT, Theme

Row: TypeAlias = tuple[Segment, ...]
Size: TypeAlias = tuple[int, int]
"""Columns, rows."""


class Canvas:
    """The whole picture, or a part of it for one panel."""

    def __init__(self, size: Size, theme: Theme) -> None:
        self.width, self.height = max(0, size[0]), max(0, size[1])
        self.theme, ground = theme, theme.style()
        self.chars = [[" "] * self.width for _ in range(self.height)]
        self.styles = [[ground] * self.width for _ in range(self.height)]
        self._left = self._top = 0

    @property
    def size(self) -> Size:
        return self.width, self.height

    @property
    def origin(self) -> tuple[int, int]:
        """Where this part begins in the whole picture."""
        return self._left, self._top

    def part(self, x: int, y: int, width: int | None = None, height: int | None = None) -> Canvas:
        """Return a part of the canvas, by default up to the edge. What you draw there appears here, too."""
        part = copy(self)
        part._left, part._top = self._left + x, self._top + y
        right, below = self.width - x, self.height - y
        part.width = max(0, right if width is None else min(width, right))
        part.height = max(0, below if height is None else min(height, below))
        return part

    def put(
        self,
        x: int,
        y: int,
        text: str,
        fg: str = TEXT,
        bg: str = BACKGROUND,
        *,
        bold: bool = False,
        click: str = "",
    ) -> int:
        """Write text. A click on it does the action `click`. Returns the column after it."""
        if self.theme.ascii:
            text = "".join(char if char.isascii() else ASCII.get(char, "?" * cell_len(char)) for char in text)
        if not 0 <= y < self.height:
            return x + cell_len(text)
        style = self.theme.style(fg, bg, bold=bold, click=click)
        chars, styles = self.chars[self._top + y], self.styles[self._top + y]
        if x >= 0 and x + len(text) <= self.width and _narrow(text):
            place = slice(self._left + x, self._left + x + len(text))
            chars[place], styles[place] = text, [style] * len(text)
            return x + len(text)
        for char in text:
            cells = 1 if char.isascii() else cell_len(char)
            if cells and x >= 0 and x + cells <= self.width:
                at = self._left + x
                chars[at], styles[at] = char, style
                if cells == 2:
                    chars[at + 1], styles[at + 1] = "", style
            x += cells
        return x

    def write(self, x: int, y: int, lines: Iterable[str], *colors: str, bold: bool = False) -> int:
        """Write lines below each other. Returns the row after them."""
        for line in lines:
            self.put(x, y, line, *colors, bold=bold)
            y += 1
        return y

    def fill(self, y: int, bg: str = BACKGROUND) -> None:
        """Empty a row, and give it this background."""
        if 0 <= y < self.height:
            self.put(0, y, " " * self.width, TEXT, bg)

    def rule(self, x: int) -> None:
        for y in range(self.height):
            self.put(x, y, "│", FAINT)

    def mark(self, y: int, chosen: bool = True) -> str:
        """Mark a row if it's the chosen one. Returns the background for what is written on it."""
        if not chosen:
            return BACKGROUND
        self.fill(y, MARK)
        self.put(0, y, "▶", ACCENT, MARK, bold=True)
        return MARK

    def paste(self, other: Canvas) -> None:
        """Put another picture on this one."""
        width = min(self.width, other.width)
        place = slice(self._left, self._left + width)
        for y in range(min(self.height, other.height)):
            self.chars[self._top + y][place] = other.chars[y][:width]
            self.styles[self._top + y][place] = other.styles[y][:width]

    def rows(self) -> list[Row]:
        """Return the picture, one segment for neighbors with the same style."""
        return [_row(chars, styles) for chars, styles in zip(self.chars, self.styles, strict=True)]

    def text(self) -> list[str]:
        """Return the picture without styles."""
        return ["".join(row).rstrip() for row in self.chars]


@lru_cache(maxsize=2048)
def _narrow(text: str) -> bool:
    """Return whether each character takes one column. Most texts are drawn again in the next frame."""
    return text.isascii() or all(cell_len(char) == 1 for char in text)


def _row(chars: list[str], styles: list[Style]) -> Row:
    """Make a row's segments. Equal styles are the same object (theme.py), so `is` is enough, and fast."""
    if not chars:
        return ()
    starts = [0, *compress(count(1), map(is_not, styles[1:], styles)), len(styles)]
    return tuple([Segment("".join(chars[a:b]), styles[a]) for a, b in pairwise(starts)])
