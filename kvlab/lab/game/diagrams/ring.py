"""Draw the hash ring with its tokens and keys, next to the clients and the servers."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from itertools import groupby
from typing import NamedTuple

from rich.cells import cell_len
from rich.style import Style

from kvlab.facts.ring import Arc
from kvlab.game.diagrams import Cart, Ring, Token
from kvlab.lab.diagrams import ring_marks
from kvlab.lab.diagrams.ring_marks import FOLLOWED, LANES, NAMED_MAX
from kvlab.lab.drawing.canvas import Canvas, Row
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, DIM, TEXT, Theme, node_color
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line
from kvlab.lab.picture.ring_circle import WHOLE, Circle
from kvlab.lab.picture.shapes import Box, Labels, Point
from kvlab.messages import NodeId, RingSpec

SPARE = "○"
ROWS_MIN = 6
"""Rows of the smallest circle."""
LEGEND_FROM = 12
"""Rows of a circle that has room to explain its marks."""
MARGIN, ZONE_MARGIN, CROWDED_MARGIN = 5, 8, 1
"""Columns on each side: for names, for names with a data center, and if most tokens have no name."""
SHARE, CROWDED_SHARE = 0.58, 0.21
"""The largest part of the width that the ring takes."""


class Marks(NamedTuple):
    """All that the drawing depends on. Unlike a sketch, it can be the key of a cache."""

    spec: RingSpec
    named: tuple[Token, ...]
    spare: tuple[Token, ...]
    zones: tuple[tuple[str, str], ...]
    dead: frozenset[NodeId]
    carts: tuple[Cart, ...]
    offers: tuple[tuple[str, str], ...]


def is_crowded(sketch: Ring) -> bool:
    """Return whether there are too many tokens to name them all. Then the ring is only a reminder."""
    return len(sketch.tokens) > NAMED_MAX


def circles(sketch: Ring, room: Room) -> Iterator[tuple[list[Line], int]]:
    """Yield the ring and its width, from the largest that suits the room to the smallest."""
    margin, share, named = ZONE_MARGIN if sketch.zones else MARGIN, SHARE, sketch.tokens
    if is_crowded(sketch):
        margin, share = CROWDED_MARGIN, CROWDED_SHARE
        named = tuple(token for cart in sketch.carts for token in _with_a_copy(cart))
    dead = frozenset(map(NodeId, sketch.dead))
    zones, offers = tuple(sketch.zones.items()), tuple(sketch.offers.items())
    marks = Marks(sketch.spec, named, sketch.spare, zones, dead, sketch.carts, offers)
    most = min(room.height - 2, int(share * room.width) // 2 - margin)
    for rows in range(most, ROWS_MIN - 1, -2):
        yield _drawn(marks, rows, margin, room.theme), 2 * (rows + margin)


def _with_a_copy(cart: Cart) -> list[Token]:
    """Return the token at which the walk meets each replica for the first time."""
    return [next(token for token in cart.walk if token.node == node) for node in cart.replicas]


@lru_cache(maxsize=32)
def _drawn(marks: Marks, rows: int, margin: int, theme: Theme) -> list[Line]:
    canvas, ring = Canvas((2 * (rows + margin), rows + 2), theme), Circle(Box(margin, 1, 2 * rows, rows))
    ways = tuple(Arc(cart.place, (cart.walk[-1].place - cart.place) % 1) for cart in marks.carts if cart.walk)
    labels = ring_marks.band(canvas, ring, marks.spec, marks.dead, WHOLE)
    clicks = _tokens(labels, ring, marks)
    for cart in marks.carts:
        _cart(labels, ring, cart)
    for way in ways:
        ring_marks.arrows(labels, ring, way)
    legend = [[Span(ring_marks.TOKEN, TEXT, bold=True), Span(" a token")], [FOLLOWED, Span(" a cart")]]
    if marks.spare:
        legend.append([Span(SPARE, TEXT, bold=True), Span(" if added")])
    if clicks:
        legend.append([Span("[ ]", TEXT, bold=True), Span(" click it")])
    if rows >= LEGEND_FROM:
        ring_marks.middle(labels, ring, legend, lower=-1)
    return [_line(row, y, clicks) for y, row in enumerate(canvas.rows())]


def _cart(labels: Labels, ring: Circle, cart: Cart) -> None:
    """Mark a cart on the ring itself, where you can see which token follows it. Its owner stands inside."""
    x, y = ring.within(cart.place, LANES[0])
    labels.write([(*ring.at(cart.place, ring.band / 2), [FOLLOWED]), (x, y, [FOLLOWED])])
    name = [Span(cart.owner, ACCENT, bold=True)]
    left = x + 1 - length(name) if x >= ring.box.middle else x
    inward = -1 if y >= ring.box.y + ring.box.height // 2 else 1
    rows = (y + step * inward for step in range(ring.box.height // 2))
    free = (row for row in rows if not any(ring.has_arc((left + i, row)) for i in range(length(name))))
    labels.write((left, row, name) for row in free)


def _tokens(labels: Labels, ring: Circle, marks: Marks) -> dict[Point, str]:
    """Draw them clockwise, so a label that has to move keeps its place. Return the offer of each cell."""
    chosen, zones = [token for cart in marks.carts for token in _with_a_copy(cart)], dict(marks.zones)
    offers, clicks = dict(marks.offers), dict[Point, str]()
    for token in sorted([*marks.named, *marks.spare]):
        node, written = NodeId(token.node), len(labels.taken)
        if token in marks.spare:
            mark, label = Span(SPARE, TEXT, bold=True), Span(f" +{node} ", node_color(node))
        else:
            dead, zone = node in marks.dead, zones.get(node, "")
            mark, label = ring_marks.token_spans(node, dead=dead, chosen=token in chosen, zone=zone)
        if node in offers:
            label = label._replace(text=f"[{label.text.strip()}]")
        ring_marks.named_mark(labels, ring, token.place, mark, label)
        if node in offers:
            for box in labels.taken[written:]:
                clicks |= {(x, box.y): offers[node] for x in range(box.x, box.right)}
    return clicks


def _line(row: Row, y: int, clicks: dict[Point, str]) -> Line:
    """Return the spans of a row. Two marks side by side can share a segment, but not their offers."""
    line, x = [], 0
    for text, style, _ in row:
        if (x, y) in clicks or (x + len(text) - 1, y) in clicks:
            for offer, run in groupby(enumerate(text, x), lambda cell: clicks.get((cell[0], y), "")):
                line.append(_span("".join(char for _, char in run), style or Style(), offer))
        else:
            line.append(_span(text, style or Style(), ""))
        x += cell_len(text)
    return line


@lru_cache(maxsize=512)
def _span(text: str, style: Style, offer: str) -> Span:
    """Return a span that its theme draws in this style."""
    if style.color and style.bgcolor:
        return Span(text, style.color.name, style.bgcolor.name, bool(style.bold), offer)
    fg, bg = DIM if style.dim else TEXT, TEXT if style.reverse else BACKGROUND
    return Span(text, fg, bg, bool(style.bold), offer)
