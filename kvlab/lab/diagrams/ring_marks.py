"""The marks on a large ring: its tokens with their names, and the arrows of a walk."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain
from math import tau
from typing import TypeAlias

from kvlab.facts.ring import Arc
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, TEXT, faded, node_color
from kvlab.lab.picture import ring_circle
from kvlab.lab.picture.ring_circle import Circle, Ring
from kvlab.lab.picture.shapes import Labels
from kvlab.messages import NodeId

NAMED_MAX = 16
"""With more tokens than this, only those have a name that the picture is about."""
NUDGES = 8
"""How many columns clockwise a token may move to find room. So the tokens keep their order."""
LANES = (1.5, 3.5, 5.5)
"""The circles of marks, in columns inside the arcs."""
ARROW_MIN = 3
"""Columns of a way that has room for an arrow."""
ARROWS = "→↓←↑"
"""Clockwise at the top, on the right, at the bottom, and on the left."""
TOKEN, FOLLOWED = "●", Span("◆", ACCENT, bold=True)

Token: TypeAlias = tuple[float, NodeId]
"""Its place, and its server."""


def band(canvas: Canvas, ring: Circle, spec: Ring, dead: frozenset[NodeId], lit: tuple[Arc, ...]) -> Labels:
    """Draw the arcs and their 0. Return the writer of all other marks, so none covers another."""
    ring_circle.draw(canvas, ring, spec, dead, lit)
    labels = Labels(canvas, [])
    labels.write([(ring.box.middle, ring.box.y - 1, [Span(ring_circle.ZERO, TEXT)])])
    return labels


def token(labels: Labels, ring: Circle, at: Token, *, dead: bool, chosen: bool, zone: str = "") -> None:
    """Mark a token on the ring, and write its server's name outside."""
    place, node = at
    named_mark(labels, ring, place, *token_spans(node, dead=dead, chosen=chosen, zone=zone))


def token_spans(node: NodeId, *, dead: bool, chosen: bool, zone: str) -> tuple[Span, Span]:
    """Return a token's mark and its label."""
    name, color = (f"{node}✗", BAD) if dead else (node, node_color(node))
    text = f" {name} {zone} " if zone else f" {name} "
    label = server_span(node, text, color)
    label = label._replace(fg=BACKGROUND, bg=color) if chosen else label
    return Span(TOKEN, TEXT, faded(color), bold=True), label


def named_mark(labels: Labels, ring: Circle, place: float, mark: Span, label: Span) -> None:
    """Put a mark on the ring, and its label outside."""
    places = [place + nudge * _column(ring) for nudge in range(NUDGES)]
    labels.write((*ring.at(there, ring.band / 2), [mark]) for there in places)
    outside = (_outside(ring, there, [label]) for there in places)
    labels.write(chain(_along_the_row(ring, place, [label]), outside))


def _along_the_row(ring: Circle, place: float, line: Line) -> list[tuple[int, int, Line]]:
    """Return the spots for a name above or below the ring, the nearest first. They lead away from the 0."""
    x, y, _ = _outside(ring, place, line)
    if ring.box.y <= y < ring.box.below:
        return []
    step = 1 if y < ring.box.y and place < 0.5 else -1
    return [(x + step * nudge, y, line) for nudge in range(NUDGES)]


def _outside(ring: Circle, place: float, line: Line) -> tuple[int, int, Line]:
    """Return where to write about the token at this place: in its row, or else above or below the ring."""
    box, (x, y) = ring.box, ring.at(place, ring.band / 2)
    columns = range(box.x, box.right)
    inward = reversed(columns) if x >= box.middle else columns
    edge = next(column for column in inward if ring.has_arc((column, y)))
    if y in (box.y, box.below - 1) or abs(edge - x) > 2 * ring.band:  # there, the ring runs along the row
        return x - length(line) // 2, box.y - 1 if y < box.y + box.height // 2 else box.below, line
    return edge + 1 if x >= box.middle else edge - length(line), y, line


def inside(labels: Labels, ring: Circle, place: float, line: Line) -> None:
    """Write next to a mark of the first lane, toward the middle."""
    box, (x, y) = ring.box, ring.within(place, LANES[0])
    inward = y - 1 if y >= box.y + box.height // 2 else y + 1
    beside = x - length(line) if x >= box.middle else x + 1
    if abs(x - box.middle) < box.width // 4:  # at the top or the bottom, the arrows are beside it
        labels.write([((x + box.middle - length(line)) // 2, inward, line)])
    else:
        labels.write([(beside, y, line), (beside, inward, line)])


def arrows(labels: Labels, ring: Circle, way: Arc) -> None:
    """Draw an arrow in each row of the way, or in every other column. The shortest way gets one too."""
    last_x, last_y = ring.within(way.start, LANES[0])
    steps = max(ARROW_MIN, int(way.length / _column(ring))) if way.length else 0
    for step in range(1, steps + 1):
        place = way.start + step * _column(ring)
        x, y = ring.within(place, LANES[0])
        if y != last_y or abs(x - last_x) > 1:
            arrow = ARROWS[round(place * len(ARROWS)) % len(ARROWS)]
            labels.write([(x, y, [Span(arrow, ACCENT, bold=True)])])
            last_x, last_y = x, y


def middle(labels: Labels, ring: Circle, lines: Sequence[Line], lower: int = 0) -> None:
    """Write inside the ring, so many rows below its middle."""
    box, widest = ring.box, max(map(length, lines))
    if widest <= box.width - 2 * (ring.band + LANES[0]):
        for y, line in enumerate(lines, start=box.y + lower + (box.height - len(lines)) // 2):
            labels.write([(box.middle - widest // 2, y, line)])


def _column(ring: Circle) -> float:
    """Return the share of a turn that is one column long."""
    return 2 / (tau * ring.box.width)
