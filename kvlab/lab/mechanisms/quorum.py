"""The quorums: a column for each replica, a row for the last write, and a row for the read after it.

A replica that counts in both rows is why a read finds a write. quorum_rule.py writes the rule below.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kvlab.facts.overlap import Group, Overlap
from kvlab.facts.servers import Server
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.text import fit, printable
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, GOOD, TEXT, node_color
from kvlab.lab.mechanisms import quorum_rule
from kvlab.lab.mechanisms.faults import faults_of
from kvlab.lab.picture import phones
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import (
    PHONE,
    ROUND,
    Box,
    center,
    center_lines,
    first_that_fits,
    frame,
    in_a_row,
    write,
)
from kvlab.messages import NodeId

TABLE_ROWS = 10
"""Rows for the faults, and for the columns with their frames."""
STORES, WRITE, READ = 1, 3, 6
"""Where each part of a column begins, in rows below its top."""
LABEL_COLUMNS, COLUMN_MIN, COLUMN_MAX = (18, 24), 7, 24
HEAVY = "━┃┏┓┗┛"


class Row(NamedTuple):
    """How to draw the write, or the read."""

    y: int
    title: str
    did: str
    color: str
    group: Group | None


def draw(canvas: Canvas, scene: Scene) -> None:
    overlap = scene.overlap
    if overlap is None or not scene.servers:
        return
    rule = quorum_rule.lines(scene.config, overlap.quorums, canvas, canvas.height - TABLE_ROWS)
    top = max(0, canvas.height - TABLE_ROWS - len(rule)) // 2
    faults = [Span(fit(faults_of(scene), canvas.width), BAD, bold=True)]
    center(canvas, Box(0, top, canvas.width, 1), top, faults)
    _table(canvas, Box(0, top + 1, canvas.width, TABLE_ROWS - 1), scene, overlap)
    for y, line in enumerate(rule, start=top + TABLE_ROWS):
        center(canvas, Box(0, y, canvas.width, 1), y, line)


def _table(canvas: Canvas, box: Box, scene: Scene, overlap: Overlap) -> None:
    rows = (
        Row(box.y + WRITE, f"Write, W = {overlap.quorums.w}", "confirmed", GOOD, overlap.write),
        Row(box.y + READ, f"Read, R = {overlap.quorums.r}", "answered", PHONE, overlap.read),
    )
    servers = sorted((one for one in scene.servers if one.name in overlap.replicas), key=_number)
    labels = min(max(LABEL_COLUMNS[0], box.width // 4), LABEL_COLUMNS[1])
    width = min(COLUMN_MAX, (box.width - labels - 1) // len(overlap.replicas))
    if width < COLUMN_MIN:
        center_lines(canvas, box, ((0, line) for line in _listed(rows, overlap)))
        return
    left = max(1, (box.width - labels - width * len(servers)) // 2)
    canvas.put(left, box.y + STORES, f"{printable(scene.key, labels - 5)} now", DIM)
    for row in rows:
        for y, line in enumerate(_label(row, labels - 1), start=row.y):
            write(canvas, left, y, line)
    for place, server in enumerate(servers):
        column = Box(left + labels + place * width, box.y, width, box.height)
        _replica(canvas, column, scene, server, in_both=server.name in (overlap.both or ()))
        for row in rows:
            for y, line in enumerate(_cell(row, server.name, width - 2), start=row.y):
                center(canvas, column, y, line)


def _number(server: Server) -> int:
    return int(server.name[1:])


def _label(row: Row, width: int) -> Iterator[Line]:
    """Yield the name of a row, and what its client asked and heard."""
    yield [Span(row.title, row.color, bold=True)]
    if row.group is None:
        yield [Span("none yet")]
        return
    yield phones.request(row.group.op, width, TEXT)
    yield phones.result(row.group.op, width)


def _replica(canvas: Canvas, box: Box, scene: Scene, server: Server, *, in_both: bool) -> None:
    """Draw a replica's frame, and what it stores now."""
    frame(canvas, box, ACCENT if in_both else DIM, HEAVY if in_both else ROUND)
    center(canvas, box, box.y, [Span(f" {server.name} ", node_color(server.name, server.state), bold=True)])
    if in_both:
        both = first_that_fits(box.width - 2, " in both ", "both")
        center(canvas, box, box.below - 1, [Span(both, BACKGROUND, ACCENT, True)])
    if server.state == "down":
        center(canvas, box, box.y + STORES, [Span("dead", BAD, bold=True)])
        return
    center(
        canvas, box, box.y + STORES, _values(server.values, box.width - 2) if server.known else [Span("?")]
    )
    if server.old:
        center(
            canvas, box, box.y + STORES + 1, [Span(first_that_fits(box.width - 2, "old copy", "old"), BAD)]
        )
    elif mark := scene.marks.get(server.name):
        center(canvas, box, box.y + STORES + 1, [Span(first_that_fits(box.width - 2, mark), TEXT)])


def _values(values: tuple[bytes, ...], width: int) -> Line:
    return in_a_row(values, width) or [Span(first_that_fits(width, "nothing", "none"), TEXT)]


def _cell(row: Row, node: NodeId, width: int) -> Iterator[Line]:
    """Yield whether a replica's answer counted, and below it what the replica answered to a read."""
    group = row.group
    if group is None:
        return
    if node in group.counted:
        yield [Span(first_that_fits(width, f"✓ {row.did}", "✓").center(width), BACKGROUND, row.color, True)]
        if group.op.kind == "get":
            yield _values(group.values[node], width)
    elif node in group.late:
        yield [Span(first_that_fits(width, f"{row.did} late", "too late", "late"))]
    elif group.op.outcome:
        yield [Span(first_that_fits(width, "✗ no answer", "✗"), BAD)]
    else:
        yield [Span(first_that_fits(width, "○ not yet", "○"))]


def _listed(rows: tuple[Row, Row], overlap: Overlap) -> Iterator[Line]:
    """Yield the same in words, for more replicas than there is room for."""
    for row in rows:
        yield [Span(row.title, row.color, bold=True)]
        counted = row.group.counted if row.group else ()
        yield [Span(f"{row.did}: {' '.join(counted) or 'none'}", TEXT)]
    if overlap.both is not None:
        yield [Span(f"in both: {' '.join(overlap.both) or 'none'}", ACCENT, bold=True)]
