"""Draw the code around the current line, with the values next to each line or below it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import chain, islice

from rich.cells import cell_len, chop_cells

from kvlab.debugger.view_model import Frame, LineValues
from kvlab.game.view_model import Code
from kvlab.lab.drawing.canvas import Size
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, GOOD, MARK
from kvlab.lab.game.code_listing import COLORS, Listing
from kvlab.lab.game.text_layout import Line, padded

GUTTER = 6
"""Columns before the code: the marks of the current and of a suspect line, the number, and a + or a space."""
SUSPECT, ARROW = "◆", "→ "
VALUE_ROWS = 4
"""The most rows for the values of the current line. Those of any other line get one."""
BELOW = 2
"""Lines of its function that stay visible below the current line."""
_TOKEN = re.compile(r" +|[^ ]+")


class AnnotatedCode:
    def __init__(self, code: Code, frame: Frame, width: int) -> None:
        self._code, self._current, self._width = code, frame.line, width
        self._first, self._last = frame.function
        self._values = {line: one for one in frame.values for line in range(one.line, one.last_line + 1)}

    def window(self, height: int, top: int | None) -> Listing:
        """Without a `top`, show the whole function if it fits, and otherwise the current line."""
        count = len(self._code.lines)
        usual = self._top_for(height)
        top = usual if top is None else max(0, min(top, max(usual, self._top_above(count, height))))
        rows = chain.from_iterable(map(self._rows, range(top + 1, count + 1)))
        return Listing([*islice(rows, height)], top)

    def _top_for(self, height: int) -> int:
        current = self._values[self._current]
        for_the_line = min(
            self._top_above(min(current.last_line + BELOW, self._last), height), current.line - 1
        )
        return max(self._first - 1, for_the_line)

    def _top_above(self, number: int, height: int) -> int:
        """Return the first top from which this line is still visible."""
        while number > 0 and (height := height - len(self._rows(number))) >= 0:
            number -= 1
        return number

    def _rows(self, number: int) -> list[Line]:
        values = self._values.get(number)
        is_current = values is not None and values.line == self._current
        bg = MARK if is_current else BACKGROUND
        rows = self._code_rows(number, values, bg)
        if values is not None and number == values.last_line and values.parts:
            color = DIM if values.is_later else ACCENT
            room = self._width - length(rows[-1]) - 2 - len(ARROW)
            needed = values.parts if is_current else values.parts[:2]
            if cell_len(", ".join(needed)) <= room:
                rows[-1].append(Span(f"  {ARROW}{_fitting(values.parts, room)}", color, bg))
            else:
                rows += ([Span(text, color, bg)] for text in self._below(values, is_current))
        return [padded(row, self._width, bg) for row in rows] if is_current else rows

    def _code_rows(self, number: int, values: LineValues | None, bg: str) -> list[Line]:
        """A long line goes on in the next row, because the mistake may be at its end."""
        is_suspect = values is not None and values.is_suspect and values.line == number
        is_inside = self._first <= number <= self._last
        rows = [
            [
                Span("▶" if number == self._current else " ", ACCENT, bg, True),
                Span(SUSPECT if is_suspect else " ", BAD, bg, True),
                Span(f"{number:>3}", DIM if values is None else ACCENT, bg),
                Span("+" if number in self._code.yours else " ", GOOD, bg, True),
            ]
        ]
        indent = self._indent(number)
        for word in self._code.lines[number - 1]:
            text = "".join(letter if letter.isprintable() else "?" for letter in word.text)
            color = COLORS[word.kind] if is_inside else DIM
            if word.kind == "comment":
                room = self._width - length(rows[-1])
                rows[-1] += [Span(fit(text, room), color, bg)] if room > 0 else []
                continue
            for token in _TOKEN.findall(text):
                for piece in chop_cells(token, max(2, self._width - indent)):
                    if piece.strip() and length(rows[-1]) + cell_len(piece) > self._width:
                        rows.append([Span(" " * indent, DIM, bg)])
                    if length(rows[-1]) + cell_len(piece) <= self._width:
                        rows[-1].append(Span(piece, color, bg))
        return rows

    def _below(self, values: LineValues, is_current: bool) -> Iterator[str]:
        indent = " " * (self._indent(values.line) - len(ARROW))
        room = self._width - len(indent) - len(ARROW)
        texts = _wrapped(values.parts, (room, VALUE_ROWS)) if is_current else [_fitting(values.parts, room)]
        for at, text in enumerate(texts):
            yield f"{indent}{' ' * len(ARROW) if at else ARROW}{text}"

    def _indent(self, number: int) -> int:
        """Return the column at which a line goes on."""
        text = "".join(word.text for word in self._code.lines[number - 1])
        return min(GUTTER + len(text) - len(text.lstrip()) + 4, self._width // 4)


@lru_cache(maxsize=8192)
def folded(row: str, width: int) -> list[str]:
    """Break a row after a comma if there is one. Each character stays, also a space."""
    if cell_len(row) <= width:
        return [row]
    *firsts, last = row.split(", ")
    lines = [""]
    for part in (*(f"{first}, " for first in firsts), last):
        if lines[-1] and cell_len(lines[-1] + part) > width - 2:
            lines.append("")
        lines[-1] += part
    first, *others = (piece for line in lines for piece in chop_cells(line, max(2, width - 2)))
    return [first, *(f"  {line}" for line in others)]


def _fitting(parts: Sequence[str], room: int) -> str:
    """Return the first part, and each further one that fits."""
    text = fit(parts[0], room)
    for part in parts[1:]:
        if cell_len(longer := f"{text}, {part}") <= room:
            text = longer
    return text


def _wrapped(parts: Sequence[str], size: Size) -> list[str]:
    """Begin a new row for a part that doesn't fit."""
    room, most = size
    rows: list[str] = []
    for part in parts:
        if rows and cell_len(longer := f"{rows[-1]}, {part}") <= room:
            rows[-1] = longer
        else:
            rows += folded(part, room)
    return rows if len(rows) <= most else [*rows[: most - 1], fit(" ".join(rows[most - 1 :]), room)]
