"""Draw a part of the design's source code. Mark the lines that have just run, and highlight one."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.game.view_model import Code, Ran, Word, WordKind
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, DIM, GOOD, MARK, PALETTE, TEXT
from kvlab.lab.game.text_layout import Line, band, padded

COLORS: dict[WordKind, str] = {"plain": TEXT, "keyword": PALETTE[0], "name": GOOD, "comment": DIM}
GUTTER = 5
"""Columns before the code: a mark, the line's number, and a space or a + for a line of yours."""
COLUMNS_MAX = 88


class Listing(NamedTuple):
    lines: list[Line]
    top: int
    """How many lines of the code are above the window."""


def columns_for(code: Code) -> int:
    """Return the width in which no line is cut."""
    longest = max(sum(len(word.text) for word in line) for line in code.lines)
    return min(GUTTER + longest, COLUMNS_MAX)


def listing(code: Code, ran: Ran | None, size: tuple[int, int], top: int | None = None) -> Listing:
    """Return a title, and as much code as fits. Without a `top`, the line to point at is in the middle."""
    width, rows = size[0], size[1] - 1
    if top is None:
        top = _start_of(code, rows) if ran is None else ran.line - 1 - rows // 2
    top = max(0, min(top, len(code.lines) - rows))
    numbers = range(top + 1, min(top + rows, len(code.lines)) + 1)
    title = code.file if ran is None else f"{code.file}: {ran.sentence}"
    heading = band([[Span(fit(f" {title}", width), bold=True)]], width)
    return Listing([*heading, *(_line(code, ran, number, width) for number in numbers)], top)


def _start_of(code: Code, rows: int) -> int:
    """Return where the window begins if no line has run: at the top, or at `put` if that is far below."""
    put = next((above for above, line in enumerate(code.lines) if Word("put", "name") in line), 0)
    return put if put >= rows else 0


def _line(code: Code, ran: Ran | None, number: int, width: int) -> Line:
    has_run, is_last = ran is not None and number in ran.lines, ran is not None and number == ran.line
    bg, mark = BACKGROUND, "┃" if has_run else " "
    if is_last:
        bg, mark = MARK, "▶"
    line = [Span(mark, ACCENT, bg, True), Span(f"{number:>3}", ACCENT if has_run else DIM, bg)]
    line.append(Span("+" if number in code.yours else " ", GOOD, bg, True))
    for word in code.lines[number - 1]:
        text = "".join(letter if letter.isprintable() else "?" for letter in word.text)
        if (room := width - length(line)) > 0:
            line.append(Span(fit(text, room), COLORS[word.kind], bg, is_last))
    return padded(line, width, bg)
