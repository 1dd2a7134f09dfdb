"""The vector clocks of the key's versions, in the largest letters that fit: a column for each version."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise

from kvlab.copies import Actor
from kvlab.core.clocks import node_of
from kvlab.errors import listed
from kvlab.facts.version_clocks import (
    SHOWN,
    Clocked,
    Versions,
    actors_of,
    count_text,
    gap_legend,
    leads,
    side_by_side,
    sign,
)
from kvlab.lab.diagrams.fault_summary import faulty_cables
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import printable
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import BACKGROUND, BAD, DIM, GOOD, TEXT
from kvlab.lab.picture import clients, vector_clocks
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import PHONE, Box, center, center_lines, first_that_fits, items_of, tint
from kvlab.trace.cluster_state import State

NAME_COLUMNS, SIGN_COLUMNS, VERSION_COLUMNS_MIN, VERSION_COLUMNS_MAX = 10, 5, 10, 36
SMALL_ROWS = 2
"""Rows below the large ones: what becomes of each version, and the verdict."""
AWAY: tuple[tuple[State, str], ...] = (("down", "dead"), ("paused", "paused"))


def draw(canvas: Canvas, scene: Scene) -> None:
    """Draw the last request, and the clocks below it. If large letters don't fit, draw the small table."""
    _what_happened(canvas, scene)
    room = Box(0, 1, canvas.width, canvas.height - 1)
    versions = side_by_side(scene.versions)
    if not versions:
        center_lines(canvas, room, [(0, [Span(f"No server has a version of {printable(scene.key, 20)}.")])])
    elif canvas.theme.blocks and (lines := large_table(scene.versions, room, _columns(room))):
        center_lines(canvas, room, ((0, line) for line in lines))
    else:
        center_lines(
            canvas, room, vector_clocks.small(scene.versions, room.width, room.height, explained=True)
        )


def _columns(room: Box) -> int:
    """Return how many versions can stand side by side."""
    return max(SHOWN, (room.width - NAME_COLUMNS + SIGN_COLUMNS) // (VERSION_COLUMNS_MIN + SIGN_COLUMNS))


def _what_happened(canvas: Canvas, scene: Scene) -> None:
    """Say what the servers' picture would show: the last request, and the faults."""
    line = []
    if (op := scene.op) is not None:
        asked, heard = clients.request(op, canvas.width // 3, TEXT), clients.result(op, canvas.width // 3)
        line += [Span(f"{scene.client} ", PHONE, bold=True), *asked, Span(" "), *heard]
    faults = [f"{listed(away)} {word}" for state, word in AWAY if (away := scene.in_state(state))]
    faults += [f"{server.name}'s clock is wrong" for server in scene.servers if server.node.skew_ms]
    if len({server.side for server in scene.servers}) > 1:
        faults.append("network cut")
    faults += faulty_cables(scene)
    if faults:
        text = first_that_fits(canvas.width - length(line), f"   {', '.join(faults)}", "   faults")
        line.append(Span(text, BAD, bold=True))
    center(canvas, Box(0, 0, canvas.width, 1), 0, line)


def large_table(found: Versions, room: Box, most: int = SHOWN) -> list[Line]:
    """Return all rows, or none if the counts can't be large. If it's tight, the values are small."""
    versions = side_by_side(found, most)
    legend = [[Span(text, DIM)]] if (text := gap_legend(versions)) else []
    stay, actors = found.stay, actors_of(versions)
    spare = room.width - NAME_COLUMNS - SIGN_COLUMNS * (len(versions) - 1)
    width = min(VERSION_COLUMNS_MAX, spare // len(versions))
    counts = [_counts(versions, stay, actor, width) for actor in actors]
    rows_left = room.height - SMALL_ROWS - len(legend) - large_font.ROWS * len(actors)
    if rows_left < 1 or not all(counts):
        return []
    values = [_value(version, width, large=True) for version in versions]
    if rows_left < large_font.ROWS or not all(values):
        values = [_value(version, width, large=False) for version in versions]
    lines = [*_rows([], values, [], width), *(line for rows in counts for line in rows)]
    if len(versions) > 1:
        lines += _rows([], [[vector_clocks.fate(version, stay)] for version in versions], [], width)
    verdict, color, why = vector_clocks.colored_verdict(found, most)
    said = [Span(f" {verdict} ", BACKGROUND, color, True)] if verdict else []
    return [*lines, *legend, [*said, Span(first_that_fits(room.width - length(said), f" {why}"), TEXT)]]


def _value(version: Clocked, width: int, *, large: bool) -> list[Span]:
    value = b"deleted" if version.value is None else version.value
    texts = large_font.large_value(printable(value), width) if large else (printable(value, width),)
    return [Span(text, tint(items_of(value)[-1]), bold=True) for text in texts]


def _counts(versions: Sequence[Clocked], stay: Sequence[Clocked], actor: Actor, width: int) -> list[Line]:
    """Return the rows of one server's counts, or none if one is too long. A count that is ahead is green."""
    cells = []
    for version in versions:
        color = GOOD if version in stay and leads(version, actor, versions) else TEXT
        cells.append(_large(count_text(version, actor), width, color))
    signs = [_large(sign(a, b, actor), SIGN_COLUMNS, TEXT) for a, b in pairwise(versions)]
    server = server_span(node_of(actor))
    name = [server._replace(text=row, bold=False) for row in large_font.large(server.text, NAME_COLUMNS)]
    return list(_rows(name, cells, signs, width)) if name and all(cells) else []


def _large(text: str, width: int, color: str) -> list[Span]:
    return [Span(row, color) for row in large_font.large(text, width)]


def _rows(
    name: Sequence[Span], cells: Sequence[Sequence[Span]], signs: Sequence[Sequence[Span]], width: int
) -> Iterator[Line]:
    """Put the cells next to each other, each in the middle of its column, with a sign between two."""
    columns = [(name, NAME_COLUMNS)]
    for number, cell in enumerate(cells):
        if number:
            columns.append((signs[number - 1] if signs else (), SIGN_COLUMNS))
        columns.append((cell, width))
    for y in range(len(cells[0])):
        yield [span for rows, wide in columns for span in _centered(rows[y] if rows else Span(""), wide)]


def _centered(span: Span, width: int) -> Line:
    spare = width - length([span])
    return [Span(" " * (spare // 2)), span, Span(" " * (spare - spare // 2))]
