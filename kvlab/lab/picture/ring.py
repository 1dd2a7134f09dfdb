"""The small ring next to the servers. As on the large one in diagrams/ring.py, 0 is at the top."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvlab.facts.large_cluster import is_large
from kvlab.facts.ring import Arc, Stop, arcs_of, place_of, walk_of, zones_used
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.format_values import printable, wrapped
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, DIM, FAINT, TEXT, node_color
from kvlab.lab.picture import ring_circle
from kvlab.lab.picture.layout import CARD_MIN
from kvlab.lab.picture.ring_circle import WHOLE, Circle
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, center

TITLE = "the ring:"
STEPS_MAX = 6
"""A longer walk lists only the tokens that get a copy."""
RING_MIN = 18
"""Columns of the smallest ring next to the servers."""


def columns_beside(size: Size, servers: int) -> int:
    """Return the columns for a ring on the right, or 0 if the cards would get too narrow."""
    for card in (CARD_MIN + 6, CARD_MIN + 2, CARD_MIN):
        columns = min(2 * (size[1] - 6), 38, size[0] - 4 - servers * card) // 2 * 2
        if columns >= (RING_MIN if card == CARD_MIN else RING_MIN + 2):
            return columns + 2
    return 0


def draw(canvas: Canvas, box: Box, scene: Scene) -> None:
    """Draw the ring and its words. In a box that is wide and low, they stand to its left."""
    across = min(box.width - 1, 2 * (box.height - 1)) // 2 * 2
    start, walk = place_of(scene.key), walk_of(scene.ring, scene.key, scene.config.n)
    servers = list(_servers(scene, walk))
    if box.height < canvas.height:
        around = Box(box.right - across, box.y + 1, across, across // 2)
        _words(canvas, Box(box.x, box.y, box.width - across, box.height - 2), servers)
        servers = []
    else:
        caption = [[Span(text)] for text in wrapped(_caption(scene, colors=canvas.theme.blocks), box.width)]
        top = box.y + 1 + max(0, (box.height - across // 2 - len(caption) - 2) // 2)
        around = Box(box.x + (box.width - across) // 2, top, across, across // 2)
        _words(canvas, Box(box.x, around.below + 1, box.width, len(caption)), caption)
    dead = frozenset(scene.in_state("down"))
    ring = Circle(around)
    ring_circle.draw(canvas, ring, scene.ring, dead, _lit(scene, start, walk))
    canvas.put(around.middle, around.y - 1, ring_circle.ZERO, TEXT)
    canvas.put(around.middle - len(TITLE) - 1, around.y - 1, TITLE, DIM)
    name = Span(f"◆ {printable(scene.key, max(3, across - 6))}", ACCENT, bold=True)
    inside = Box(around.x + 2, around.y + 2, across - 4, around.height - 4)
    _words(canvas, inside, [[name], *servers])
    canvas.put(*ring.at(start, ring.band / 2), "◆", ACCENT, bold=True)


def _lit(scene: Scene, start: float, walk: Sequence[Stop]) -> tuple[Arc, ...]:
    """Return the way to the last copy, or else the arcs of a server that has just joined, or else all."""
    if scene.stage.replicated:
        return (Arc(start, (walk[-1].place - start) % 1),)
    return tuple(arcs_of(scene.ring, scene.joined, 1)) if scene.joined else WHOLE


def _words(canvas: Canvas, box: Box, lines: Sequence[Line]) -> None:
    lines = [line for line in lines if length(line) <= box.width]
    if len(lines) > box.height:  # the tokens that were skipped matter least
        lines = [line for line in lines if line[0].fg != FAINT][-box.height :]
    for y, line in enumerate(lines, start=box.y + (box.height - len(lines)) // 2):
        center(canvas, box, y, line)


def _caption(scene: Scene, *, colors: bool) -> str:
    if not scene.stage.replicated and is_large(scene.servers):
        return "Too many arcs to draw."
    if not scene.stage.replicated:
        return f"A {'color' if colors else 'number'} is a server."
    if (zones := zones_used(scene.ring, scene.config.n)) > 1:
        return f"Copies go to the next {scene.config.n} servers that cover {zones} zones."
    return f"Copies go to the next {scene.config.n} different servers."


def _servers(scene: Scene, walk: Sequence[Stop]) -> Iterator[Line]:
    """Yield the lines that say where the key goes."""
    for stop in walk:
        color = node_color(stop.node)
        if not scene.stage.replicated:
            yield [Span("goes to "), Span(stop.node, color, bold=True)]
        elif stop.copy:
            yield [Span(f"{stop.node:<3}", color, bold=True), Span(f" copy {stop.copy} ", TEXT)]
        elif len(walk) <= STEPS_MAX:
            yield [Span(f"{stop.node:<3} skipped", FAINT)]
