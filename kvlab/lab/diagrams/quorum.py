"""The quorums: a column for each replica, a row for the last write, and a row for the read after it.

A replica that counts in both rows is why a read finds a write. quorum_rule.py writes the rule below.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kvlab.facts.quorum_overlap import Group, Overlap
from kvlab.facts.server_status import Server
from kvlab.lab.diagrams import quorum_marks, quorum_rule
from kvlab.lab.diagrams.fault_summary import faults_of
from kvlab.lab.diagrams.quorum_marks import Side
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable
from kvlab.lab.drawing.server_clicks import click_on
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, TEXT, node_color
from kvlab.lab.picture import clients
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import (
    HEAVY,
    NOTE,
    ROUND,
    Box,
    center,
    center_lines,
    first_that_fits,
    frame,
    in_a_row,
    items_of,
    tint,
    write,
)
from kvlab.messages import NodeId
from kvlab.trace.events import Sent

LABEL_COLUMNS, COLUMN_MIN, COLUMN_MAX = (18, 24), 7, 24
LABEL_ROWS = 3


class Row(NamedTuple):
    """Where to draw the write, or the read."""

    y: int
    side: Side
    group: Group | None


class Heights(NamedTuple):
    """Where each part of a column begins, in rows below its top. The stored value comes first."""

    note: int
    write: int
    read: int
    rows: int  # with the frame


USUAL, LARGE = Heights(2, 3, 6, 9), Heights(5, 6, 7, 10)


def draw(canvas: Canvas, scene: Scene, *, large: bool = False) -> None:
    """Draw the faults, the columns and the rule. `large`: for the back row, large letters come first."""
    overlap = scene.overlap
    if overlap is None or not scene.servers:
        return
    large = large and canvas.theme.blocks and canvas.height > 1 + LARGE.rows + large_font.ROWS
    heights = LARGE if large else USUAL
    spare = canvas.height - 1 - heights.rows
    if scene.design is None:
        rule = quorum_rule.lines(scene.config, overlap.quorums, canvas, spare, large=large)
    else:
        rule = quorum_rule.lines_of_a_design(overlap, canvas.width)
    table = Box(0, 1 + max(0, spare - len(rule)) // 2, canvas.width, heights.rows)
    center(canvas, table, table.y - 1, [Span(fit(faults_of(scene), canvas.width), BAD, bold=True)])
    _table(canvas, table, scene, overlap, heights)
    for y, line in enumerate(rule, start=table.below):
        center(canvas, table, y, line)


def _table(canvas: Canvas, box: Box, scene: Scene, overlap: Overlap, heights: Heights) -> None:
    writing, reading = (
        quorum_marks.sides_of_a_design(overlap) if scene.design else quorum_marks.sides(overlap.quorums)
    )
    written = Row(box.y + heights.write, writing, overlap.write)
    read = Row(box.y + heights.read, reading, overlap.read)
    servers = sorted((one for one in scene.servers if one.name in overlap.replicas), key=_number)
    servers = servers or sorted(scene.servers, key=_number)  # a design may not have asked any
    labels = min(max(LABEL_COLUMNS[0], box.width // 4), LABEL_COLUMNS[1])
    width = min(COLUMN_MAX, (box.width - labels - 1) // len(servers))
    if width < COLUMN_MIN:
        center_lines(canvas, box, ((0, line) for line in _listed((written, read), overlap)))
        return
    left = max(1, (box.width - labels - width * len(servers)) // 2)
    canvas.put(left, box.y + 1, f"{printable(scene.key, labels - 5)} now", DIM)
    for row, end in ((written, read.y), (read, box.below)):
        for y, line in enumerate(_label(row, labels - 1), start=end - LABEL_ROWS):
            write(canvas, left, y, line)
    for place, server in enumerate(servers):
        column = Box(left + labels + place * width, box.y, width, box.height)
        click = click_on(server.name, server.state)
        _frame(canvas, column, server, click, in_both=server.name in (overlap.both or ()))
        stored = Box(column.x + 1, box.y + 1, width - 2, heights.note - 1)
        center_lines(canvas, stored, ((0, line) for line in _stored(server, stored)), click)
        center(canvas, column, box.y + heights.note, _note(scene, server, width - 2), click)
        for row in (written, read):
            for y, line in enumerate(_cell(row, server.name, width - 2), start=row.y):
                center(canvas, column, y, line, click)


def _number(server: Server) -> int:
    return int(server.name[1:])


def _label(row: Row, width: int) -> Iterator[Line]:
    """Yield the name of a row, and what its client asked and heard."""
    yield row.side.label
    if row.group is None:
        yield [Span("none yet")]
        return
    yield clients.request(row.group.op, width, TEXT)
    yield clients.result(row.group.op, width)


def _frame(canvas: Canvas, box: Box, server: Server, click: str, *, in_both: bool) -> None:
    frame(canvas, box, ACCENT if in_both else DIM, HEAVY if in_both else ROUND, click)
    center(
        canvas,
        box,
        box.y,
        [Span(f" {server.name} ", node_color(server.name, server.state), bold=True)],
        click,
    )
    if in_both:
        both = first_that_fits(box.width - 2, " in both ", "both")
        center(canvas, box, box.below - 1, [Span(both, BACKGROUND, ACCENT, True)])


def _stored(server: Server, box: Box) -> list[Line]:
    """Return what a replica stores now, in large letters if the box has room for them."""
    small: Line
    if server.state == "down":
        text, color, small = "dead", BAD, [Span("dead", BAD, bold=True)]
    elif not server.known:
        text, color, small = "?", DIM, [Span("?")]
    elif server.values:
        value = server.values[0]
        text, color, small = printable(value), tint(items_of(value)[-1]), _values(server.values, box.width)
    else:
        text, color, small = "empty", TEXT, _values((), box.width)
    rows = large_font.large_value(text, box.width) if box.height >= large_font.ROWS else ()
    return [[Span(row, color)] for row in rows] or [small]


def _note(scene: Scene, server: Server, width: int) -> Line:
    """Say that a replica is behind, or what has just happened to it.

    A design's picture is only about the copies. A change of the members restarts all servers, and those with
    another note would seem to be left out.
    """
    if scene.design is not None and server.name in scene.design.extra.nodes:
        return [
            Span(first_that_fits(width, "stand-in" if scene.design.extra.stand_in else "no replica"), NOTE)
        ]
    if server.old:
        return [
            Span(first_that_fits(width, "partly old" if server.is_partly_old else "old copy", "old"), BAD)
        ]
    mark = "" if server.state == "down" or scene.design else scene.marks.get(server.name, "")
    return [Span(first_that_fits(width, mark), TEXT)]


def _values(values: tuple[bytes, ...], width: int) -> Line:
    return in_a_row(values, width) or [Span(first_that_fits(width, "nothing", "none"), TEXT)]


def _cell(row: Row, node: NodeId, width: int) -> Iterator[Line]:
    """Yield whether a replica's answer counted, and below it what the replica answered to a read."""
    group = row.group
    if group is None:
        return
    if node in group.counted:
        yield quorum_marks.counted(row.side, width)
        if group.op.kind == "get" and node in group.shown and not group.values.get(node):
            yield [Span(printable((group.shown[node] or "None").encode(errors="replace"), width), TEXT)]
        elif group.op.kind == "get":
            yield _values(group.values[node], width)
    elif group.by and node not in group.asked:
        yield _not_asked(row.side, group, node, width)
    elif node in group.raised and node not in group.late:
        yield [Span(first_that_fits(width, "✗ raised", "✗"), BAD)]
    elif node in group.late:
        yield [Span(first_that_fits(width, f"{row.side.did} late", "too late", "late"))]
    elif group.op.outcome:
        yield [Span(first_that_fits(width, "✗ no answer", "✗"), BAD)]
    else:
        yield [Span(first_that_fits(width, "○ not yet", "○"))]


def _not_asked(side: Side, group: Group, node: NodeId, width: int) -> Line:
    """A design's server needs no call to use its own copy."""
    if node != group.by and any(isinstance(one, Sent) and one.to == node for one in group.op.events):
        return [Span(first_that_fits(width, "got another call", "other call", "?"))]
    if node != group.by:
        return [Span(first_that_fits(width, "not asked", "-"))]
    if group.stored_itself:
        return quorum_marks.counted(side._replace(did="stored it"), width)
    if not group.asked:
        return [Span(first_that_fits(width, "called no other", "no call", "?"))]
    return [Span(first_that_fits(width, "asked the others", "the asker", "?"))]


def _listed(rows: tuple[Row, Row], overlap: Overlap) -> Iterator[Line]:
    """Yield the same in words, for more replicas than there is room for."""
    for row in rows:
        yield row.side.label
        counted = row.group.counted if row.group else ()
        yield [Span(f"{row.side.did}: {quorum_marks.names_or_count(counted)}", TEXT)]
    if overlap.both is not None:
        yield quorum_marks.all_in_both(overlap.both)
