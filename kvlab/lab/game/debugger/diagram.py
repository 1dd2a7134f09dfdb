"""Draw a run's sequence diagram in a terminal: a column for each server, and time goes down."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import zip_longest
from typing import TypeAlias

from rich.cells import cell_len

from kvlab.debugger.view_model import Diagram, Frame, Row
from kvlab.explain.events.event import EventKind, Fate
from kvlab.lab.drawing.format_values import fit, shortened, wrapped
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, FAINT, GOOD, MARK, TEXT, node_color
from kvlab.lab.game.code_listing import Listing
from kvlab.lab.game.text_layout import Line, band, broken

CLIENTS = 11
"""The column of all clients. Before it stand the mark of the current event, and the time."""
PITCH_MAX = 40
"""Columns from one server to the next."""
BOX_ROWS = 3
LIFELINES = {"": "│", "dead": " ", "paused": "╎", "cut off": "╎"}
HEADS = {Fate.LOST: "✗", Fate.IN_FLIGHT: "○"}
OF_A_CLIENT, OF_A_NODE = (EventKind.REQUEST, EventKind.REPLY), (EventKind.MESSAGE, EventKind.ANSWER)
COLORS = {EventKind.REQUEST: TEXT, EventKind.REPLY: TEXT, EventKind.FAULT: ACCENT}

Placed: TypeAlias = list[tuple[int, Span]]
"""The spans of one line, from left to right, each with its first column."""


class SequenceDiagram:
    def __init__(self, diagram: Diagram, frame: Frame, width: int) -> None:
        self._diagram, self._frame, self._width = diagram, frame, width
        self._pitch = max(3, min(PITCH_MAX, (width - CLIENTS - 2) // max(1, len(diagram.nodes))))
        first = CLIENTS + 2 + self._pitch // 2
        self._columns = {node: first + at * self._pitch for at, node in enumerate(diagram.nodes)}

    def window(self, height: int, top: int | None) -> Listing:
        """Without a `top`, show the current event in the middle."""
        rows, head = self._diagram.rows, self._head()
        placed = [(at, spans) for at, row in enumerate(rows) for spans in self._placed(row)]
        events, height = [at for at, _ in placed], height - len(head)
        if has_more := len(placed) > height:
            height = max(1, height - 2)
        if top is None:
            current = max(0, self._frame.row)
            top = events.index(current) - max(0, height - events.count(current)) // 2
        top = max(0, min(top, len(placed) - height))
        shown = range(top, min(top + height, len(placed)))
        lines = [self._line(*placed[y], is_first=events.index(events[y]) == y) for y in shown]
        if has_more:
            earlier, later = rows[: events[top]], rows[events[shown[-1]] + 1 :]
            lines = [self._hidden("↑", earlier), *lines, self._hidden("↓", later)]
        return Listing([*head, *lines], top)

    def _head(self) -> list[Line]:
        """Return the servers' names, and what each one stores now."""
        names: Placed = []
        copies = [(0, Span(fit(self._diagram.key, CLIENTS)))]
        for server in self._frame.servers:
            if (node := server.node) in self._columns:
                color = BAD if server.trouble else node_color(node)
                name = f"{node} {server.trouble or server.label}".strip()
                names.append(self._centered(node, Span(name, color, bold=True)))
                copies.append(self._centered(node, Span(server.copy.replace("\n", "+"), TEXT)))
        lines = [names, copies] if any(server.copy for server in self._frame.servers) else [names]
        return band((_over(" " * self._width, spans) for spans in lines), self._width)

    def _hidden(self, arrow: str, rows: tuple[Row, ...]) -> Line:
        """Count the events outside the window, and name the last faults among them."""
        if not rows:
            return []
        count = f"{arrow} {len(rows)} more  "
        faults = [row.sentence for row in rows if row.kind is EventKind.FAULT]
        room = self._width - len(count)
        while len(faults) > 1 and cell_len(" ".join(faults)) > room:
            del faults[0]
        return [Span(count), Span(fit(" ".join(faults), room), ACCENT)]

    def _line(self, at: int, spans: Placed, *, is_first: bool) -> Line:
        rows, is_current = self._diagram.rows, at == self._frame.row
        if is_first and (not at or rows[at].time != rows[at - 1].time):
            spans = [(1, Span(fit(rows[at].time, CLIENTS - 2).rjust(CLIENTS - 2))), *spans]
        if is_first and is_current:
            spans = [(0, Span("▶", ACCENT, bold=True)), *spans]
        lifelines = {x: LIFELINES[rows[at].troubles.get(node, "")] for node, x in self._columns.items()}
        line = _over("".join(lifelines.get(x, " ") for x in range(self._width)), spans)
        return [span._replace(bg=MARK) for span in line] if is_current else line

    # -- one event ---------------------------------------------------------------------------------

    def _placed(self, row: Row) -> Iterator[Placed]:
        label = Span(row.label, COLORS.get(row.kind, DIM))
        if row.is_wrong:
            label = Span(f"✗ {row.label}", BAD, bold=True)
        if row.kind in (*OF_A_CLIENT, *OF_A_NODE):
            yield from self._labeled_arrow(row, label)
        else:
            column = self._columns[row.node] - 1 if row.node in self._columns else CLIENTS
            for text in broken(label.text, self._width - CLIENTS):
                yield [self._near(column, label._replace(text=text))]
        for spans in zip_longest(*(self._below(row, node) for node in self._columns)):
            yield [
                self._centered(node, span) for node, span in zip(self._columns, spans, strict=True) if span
            ]

    def _labeled_arrow(self, row: Row, label: Span) -> Iterator[Placed]:
        """The label stands inside a client's arrow, or else behind the arrow, or else above it."""
        left, arrow = self._arrow(row)
        words = f" {label.text} "
        if row.kind in OF_A_CLIENT and cell_len(words) + 4 <= len(arrow):
            arrow = arrow[:2] + words + arrow[2 + cell_len(words) :]
        elif left + len(arrow) + cell_len(words) <= self._width:
            arrow += words
        else:
            yield [self._near(left, label)]
        yield [(left, label._replace(text=arrow))]

    def _arrow(self, row: Row) -> tuple[int, str]:
        """Return its first column, and its characters."""
        tail = self._columns[row.node]
        heads = {self._columns[one.node]: one.fate for one in row.receivers}
        if row.kind is EventKind.REQUEST:
            tail, heads = CLIENTS, {tail: Fate.ARRIVES}
        elif row.kind is EventKind.REPLY:
            heads = {CLIENTS: Fate.ARRIVES}
        ends = {x: HEADS.get(fate, "◀" if x < tail else "▶") for x, fate in heads.items()} | {tail: "●"}
        shaft = "╌" if row.kind in (EventKind.REPLY, EventKind.ANSWER) else "─"
        return min(ends), "".join(ends.get(x, shaft) for x in range(min(ends), max(ends) + 1))

    def _below(self, row: Row, node: str) -> Iterator[Span]:
        """Yield what became of a message to this node, and its copies: [changed] or (unchanged)."""
        yield from (
            Span(one.fate, BAD) for one in row.receivers if one.node == node and one.fate is not Fate.ARRIVES
        )
        room = max(1, self._pitch - 3)
        for cell in (cell for cell in row.cells if cell.node == node):
            texts = [cell.text.replace("\n", "+")]
            if cell_len(texts[0]) > room:
                texts = [
                    fit(text, room) for sibling in cell.text.split("\n") for text in wrapped(sibling, room)
                ]
            for text in shortened(texts, BOX_ROWS, room, "…"):
                yield Span(f"[{text}]", GOOD, bold=True) if cell.is_change else Span(f"({text})")

    def _centered(self, node: str, span: Span) -> tuple[int, Span]:
        text = fit(span.text, self._pitch - 1)
        return self._columns[node] - cell_len(text) // 2, span._replace(text=text)

    def _near(self, column: int, span: Span) -> tuple[int, Span]:
        """Begin at this column, or as far to the left of it as the text needs."""
        text = fit(span.text, self._width - CLIENTS)
        return min(column, self._width - cell_len(text)), span._replace(text=text)


def _over(background: str, spans: Placed) -> Line:
    line: Line = []
    for column, span in spans:
        line += [Span(background[length(line) : column], FAINT), span]
    return [*line, Span(background[length(line) :], FAINT)]
