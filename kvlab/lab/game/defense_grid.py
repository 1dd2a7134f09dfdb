"""Draw the grid of the defense: a cell for each configuration, with the model checker's result."""

from __future__ import annotations

from rich.cells import cell_len

from kvlab.game.view_model import Cell, Defending, GridRow
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAR, DIM, FAINT, MARK, TEXT
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, beside, blank, flowed, in_columns, padded, paragraph
from kvlab.lab.game.text_panel import MARKS

CELL_COLUMNS, FRAMED_COLUMNS, LIST_COLUMNS = 24, 35, 19
"""The most columns of a cell: without a frame, with one, and with its price next to it."""
PRICE_ROWS = 2
"""Rows for the price inside a frame."""


class Grid:
    """The cursor is on the selected action, if that is a cell."""

    def __init__(self, defense: Defending, room: Room, *, has_frames: bool) -> None:
        self._defense, self._room, self._has_frames = defense, room, has_frames
        self._indent = min(max(cell_len(row.label) for row in defense.rows) + 2, room.width // 2)
        self._is_a_list = len(defense.columns) == 1
        most = FRAMED_COLUMNS if has_frames else CELL_COLUMNS
        most = LIST_COLUMNS if self._is_a_list else most
        self._width = max(6, min(most, (room.width - self._indent + 1) // len(defense.columns) - 1))
        cells = [(at, cell) for at, row in enumerate(defense.rows) for cell in row.cells]
        self._at, self._cell = max(cells, key=lambda one: (self._has_cursor(one[1]), one[1].is_chosen))

    def lines(self) -> list[Line]:
        rows = (line for row in self._defense.rows for line in self._row(row))
        return [*self._head(), *rows, *self._details()]

    def window(self, height: int) -> list[Line]:
        """Return the rows around the cursor, for a grid without frames that is higher than this."""
        rows, head, details = self._defense.rows, self._head(), self._details()
        count = max(1, height - len(head) - len(details) - 1)
        if count + 1 >= len(rows):
            return self.lines()
        first = min(max(0, self._at - count // 2), len(rows) - count)
        shown = (line for row in rows[first : first + count] for line in self._row(row))
        more = f"{first} more above, {len(rows) - first - count} more below. The arrows lead there."
        return [*head, *shown, [Span(fit(more, self._room.width), DIM)], *details]

    def _has_cursor(self, cell: Cell) -> bool:
        return cell.offer.id == self._room.chosen

    def _head(self) -> list[Line]:
        if not any(self._defense.columns):
            return []
        heads = (fit(head, self._width).center(self._width) for head in self._defense.columns)
        return [[Span(" " * self._indent + " ".join(heads), TEXT, bold=True)]]

    def _row(self, row: GridRow) -> list[Line]:
        above = blank(1 if self._has_frames else 0)
        label = [Span(fit(row.label, self._indent - 1), TEXT, bold=True)]
        cells = in_columns(map(self._drawn, row.cells), self._width + 1)
        if self._is_a_list:
            cells = beside(cells, [*above, *self._price(row.cells[0])], self._width + 2)
        return beside([*above, label], cells, self._indent)

    def _price(self, cell: Cell) -> list[Line]:
        """Return the price for the cell's frame, or for its side in a list. [] if it has no room there."""
        if self._is_a_list:
            width, rows = self._room.width - self._indent - self._width - 2, 2 if self._has_frames else 1
        else:
            width, rows = self._width - 2, PRICE_ROWS if self._has_frames else 0
        parts = [*(f"{part}," for part in cell.price[:-1]), *cell.price[-1:]]
        lines = flowed(([Span(part, DIM)] for part in parts), width, gap=1)
        return lines if len(lines) <= rows and all(cell_len(part) <= width for part in parts) else []

    def _details(self) -> list[Line]:
        """Return what the cell at the cursor has no room for."""
        cell = self._cell
        parts = [] if self._price(cell) else list(cell.price)
        if cell.mark is not None and cell_len(_words(cell)) > self._inside() - 2:
            parts.insert(0, cell.mark.words)
        if parts:
            return paragraph(f"{cell.offer.label}: {', '.join(parts)}", self._room.width)
        return blank(0 if self._has_frames else 1)  # so the words below stay put

    def _inside(self) -> int:
        return self._width - 2 if self._has_frames else self._width

    def _drawn(self, cell: Cell) -> list[Line]:
        lines = self._framed(cell) if self._has_frames else [self._mark(cell)]
        return [[span._replace(offer=cell.offer.id) for span in line] for line in lines]

    def _mark(self, cell: Cell) -> Line:
        has_cursor, width = self._has_cursor(cell), self._inside() - 2
        fg = TEXT if cell.mark is None else MARKS[cell.mark.state][1]
        bg = MARK if has_cursor else BAR
        if cell.mark is not None and cell.mark.state == "held":
            fg, bg = BACKGROUND, fg
        left, right = "▶◀" if has_cursor else "  "
        words = padded([Span(fit(_words(cell), width).center(width), fg, bg, bool(cell.mark))], width, bg)
        return [Span(left, ACCENT, bold=True), *words, Span(right, ACCENT, bold=True)]

    def _framed(self, cell: Cell) -> list[Line]:
        width, inside = self._inside(), [self._mark(cell)]
        if not self._is_a_list:
            price = ["".join(span.text for span in line) for line in self._price(cell)]
            inside += [*([Span(text.center(width), DIM)] for text in price), *blank(PRICE_ROWS - len(price))]
        color = FAINT if cell.mark is None else MARKS[cell.mark.state][1]
        color = ACCENT if self._has_cursor(cell) else color
        side = Span("│", color)
        return [
            [Span(f"╭{'─' * width}╮", color)],
            *([side, *padded(line, width), side] for line in inside),
            [Span(f"╰{'─' * width}╯", color)],
        ]


def _words(cell: Cell) -> str:
    return "try" if cell.mark is None else f"{MARKS[cell.mark.state][0]} {cell.mark.words}"
