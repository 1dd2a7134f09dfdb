"""The ring as a circle, to scale: each arc has the color of the server that owns it."""

from __future__ import annotations

from functools import cache, lru_cache
from itertools import pairwise
from math import atan2, cos, hypot, sin, tau
from typing import NamedTuple, TypeAlias

from kvlab.facts.design.placement import NO_OWNER, Sample
from kvlab.facts.large_cluster import is_large
from kvlab.facts.ring import Arc, owner_at
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import BACKGROUND, BAD, DIM, FAINT, Theme, faded, node_color
from kvlab.lab.picture.shapes import Box, Point
from kvlab.messages import NodeId, RingSpec

WHOLE = (Arc(0.0, 1.0),)
ZERO = "0 →"
"""What stands above each ring: places count clockwise from the top."""

ARCS_MAX = 130
"""About as many as a large ring has cells around it."""

Ring: TypeAlias = RingSpec | Sample
"""That of a stage, or what a design has answered."""


class Circle(NamedTuple):
    """Where the ring is drawn. A cell is twice as high as wide, so its box is twice as wide as high."""

    box: Box

    @property
    def band(self) -> float:
        """The thickness of the arcs, in columns."""
        return max(1.8, self.box.width / 15)

    def at(self, place: float, inset: float) -> Point:
        """Return the cell at this place, so many columns inside the edge."""
        radius, angle = self.box.width / 2, place * tau
        x, y = radius + (radius - inset) * sin(angle), radius - (radius - inset) * cos(angle)
        return self.box.x + int(x // 1), self.box.y + int(y // 2)

    def within(self, place: float, inset: float) -> Point:
        """Return the cell at this place, so many columns inside the arcs. It never covers one."""
        cell = self.at(place, self.band + inset)
        return self.within(place, inset + 0.5) if self.has_arc(cell) and inset < self.box.height else cell

    def has_arc(self, cell: Point) -> bool:
        x, y = cell[0] - self.box.x, cell[1] - self.box.y
        pixels = _pixels(self.box.width)
        return (x, 2 * y) in pixels or (x, 2 * y + 1) in pixels


def draw(
    canvas: Canvas, circle: Circle, ring: Ring, dead: frozenset[NodeId], lit: tuple[Arc, ...] = WHOLE
) -> None:
    """Draw the arcs. All but the `lit` ones step back."""
    box = circle.box
    arcs = _arcs(Circle(Box(0, 0, box.width, box.height)), ring, dead, lit, canvas.theme)
    canvas.part(box.x, box.y).paste(arcs)


@lru_cache(maxsize=8)
def _arcs(circle: Circle, ring: Ring, dead: frozenset[NodeId], lit: tuple[Arc, ...], theme: Theme) -> Canvas:
    """Return a picture of the arcs. It takes a third of a frame's time, and seldom changes."""
    canvas, across = Canvas((circle.box.width, circle.box.height), theme), circle.box.width

    def is_lit(place: float) -> bool:
        return any(arc.has(place) for arc in lit)

    def color(place: float) -> str:
        return color_of(_owner_at(ring, place), is_lit(place))

    is_too_fine = has_too_many_arcs(ring)

    @cache
    def color_of(owner: NodeId, is_bright: bool) -> str:
        if owner == NO_OWNER:
            return BAD
        if is_too_fine and (lit == WHOLE or not is_bright):
            return FAINT
        full = node_color(owner, "down" if owner in dead else "up")
        return full if is_bright and owner not in dead else faded(full)

    if theme.blocks:
        owners, is_whole = _owners(ring, across), lit == WHOLE
        pixels = {
            at: color_of(owners[at], is_whole or is_lit(place)) for at, place in _pixels(across).items()
        }
        for x, row in {(x, y // 2) for x, y in pixels}:
            upper, lower = pixels.get((x, 2 * row), ""), pixels.get((x, 2 * row + 1), "")
            half = ("▀", upper, lower or BACKGROUND) if upper else ("▄", lower, BACKGROUND)
            canvas.put(x, row, *half)
        return canvas
    # Without color, an arc is made of its server's number. One that steps back is dotted.
    places = [i / (4 * across) for i in reversed(range(4 * across))]
    for cell, place in {circle.at(place, 0.5): place for place in sorted(places, key=is_lit)}.items():
        if is_lit(place) and color(place) != FAINT:
            canvas.put(*cell, _digit(_owner_at(ring, place)), color(place))
        else:
            canvas.put(*cell, "·", DIM)
    return canvas


@lru_cache(maxsize=8)
def has_too_many_arcs(ring: Ring) -> bool:
    """Return whether the arcs are shorter than the cells. Their colors would be noise, so they are gray.

    In a large cluster, a color or a digit would also stand for several servers.
    """
    if is_large(ring.copies if isinstance(ring, Sample) else ring.members):
        return True
    if isinstance(ring, Sample):
        return sum(one.owner != following.owner for one, following in pairwise(ring.keys)) > ARCS_MAX
    return ring.vnodes * sum(member.weight for member in ring.members) > ARCS_MAX


def _owner_at(ring: Ring, place: float) -> NodeId:
    return ring.owner_at(place) if isinstance(ring, Sample) else owner_at(ring, place)


def _digit(owner: NodeId) -> str:
    return "!" if owner == NO_OWNER else f"{int(owner[1:]):X}"[-1]


@lru_cache(maxsize=8)
def _owners(ring: Ring, width: int) -> dict[Point, NodeId]:
    """Return the server of each half cell. A death doesn't change that."""
    return {at: _owner_at(ring, place) for at, place in _pixels(width).items()}


@lru_cache(maxsize=8)
def _pixels(width: int) -> dict[Point, float]:
    """Return the place of each half cell of a ring that is so many columns wide."""
    circle, across, middle = Circle(Box(0, 0, width, width // 2)), range(width), width / 2 - 0.5
    inner = width / 2 - circle.band
    return {
        (x, y): atan2(x - middle, middle - y) / tau % 1
        for x in across
        for y in across
        if inner <= hypot(x - middle, y - middle) <= width / 2
    }
