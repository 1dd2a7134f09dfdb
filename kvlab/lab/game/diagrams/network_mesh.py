"""Draw the servers on a circle, with a link between each pair. A cut link is dim, and has a cross."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import groupby
from math import cos, sin, tau
from typing import NamedTuple, TypeAlias

from kvlab.game.diagrams import Cable, Heartbeats
from kvlab.lab.drawing.canvas import Size
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, FAINT, TEXT, Theme, faded, node_color
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line
from kvlab.lab.picture.shapes import Point

Spot: TypeAlias = tuple[float, float]
"""A column and a row, with the part of the cell."""

BRAILLE = 0x2800
DOTS = ((0x01, 0x02, 0x04, 0x40), (0x08, 0x10, 0x20, 0x80))
"""The bit of each dot of a Braille character, by its column and its row."""
NAME_COLUMNS = 4
LABEL_ON_DIAGONAL = 0.27
"""How far along a diagonal its label stands. In the middle, other cables cross it."""
CUT = Span("✗", BAD, bold=True)


class Marks(NamedTuple):
    """All that the drawing depends on. It stays the same while time passes, so it's the key of a cache."""

    nodes: tuple[str, ...]
    offers: tuple[str, ...]  # of each node
    dead: tuple[str, ...]
    cables: tuple[Cable, ...]
    keys: tuple[tuple[str, str], ...]  # each cable's offer, and its key
    chosen: str


def draw(sketch: Heartbeats, room: Room) -> list[Line]:
    """Return the servers and their cables. One that you may cut shows its key."""
    keys = tuple((cable.offer, room.keys.get(cable.offer, "")) for cable in sketch.cables)
    chosen = room.chosen if room.chosen in dict(keys) else ""
    offers = tuple(sketch.offers.get(node, "") for node in sketch.nodes)
    return _drawn(
        Marks(sketch.nodes, offers, sketch.dead, sketch.cables, keys, chosen),
        (room.width, room.height),
        room.theme,
    )


@lru_cache(maxsize=16)
def _drawn(marks: Marks, size: Size, theme: Theme) -> list[Line]:
    nodes, cables, room = marks.nodes, marks.cables, Room(*size, theme, dict(marks.keys), marks.chosen)
    spots = _spots(nodes, size)
    cells: dict[Point, Span] = {}
    for cable in sorted(cables, key=lambda cable: cable.offer == room.chosen):
        if not cable.cut:
            _lay(cells, cable, spots, room)
    for cable in cables:
        if cable.cut:
            cells = _trace(cable, spots, room) | cells
    for cable in cables:
        _label(cells, cable, nodes, spots, room)
    for (node, (x, y)), offer in zip(spots.items(), marks.offers, strict=True):
        text, color = (f"{node}✗", BAD) if node in marks.dead else (node, node_color(node))
        name = Span(f"[{node}]" if offer else text.center(NAME_COLUMNS), BACKGROUND, color, True, offer)
        _put(cells, (int(x) - NAME_COLUMNS // 2, int(y)), name)
    return [_row(cells, y, room.width) for y in range(room.height)]


@lru_cache(maxsize=8)
def _spots(nodes: tuple[str, ...], size: Size) -> dict[str, Spot]:
    """Place the servers clockwise from the top, and stretch them to the edges."""
    turns = [tau * place / len(nodes) for place in range(len(nodes))]
    xs = _stretched([round(sin(turn), 3) for turn in turns], NAME_COLUMNS // 2, size[0] - NAME_COLUMNS // 2)
    ys = _stretched([round(-cos(turn), 3) for turn in turns], 0, size[1] - 1)
    return {node: (x, y + 0.5) for node, x, y in zip(nodes, xs, ys, strict=True)}


def _stretched(values: Sequence[float], first: int, last: int) -> list[int]:
    low, high = min(values), max(values)
    return [round(first + (last - first) * (value - low) / (high - low or 1)) for value in values]


def _between(start: Spot, end: Spot, share: float) -> Spot:
    return start[0] + share * (end[0] - start[0]), start[1] + share * (end[1] - start[1])


def _lay(cells: dict[Point, Span], cable: Cable, spots: dict[str, Spot], room: Room) -> None:
    color = ACCENT if cable.offer and cable.offer == room.chosen else TEXT
    start, end = (spots[node] for node in cable.ends)
    for cell, char in _strokes(start, end) if room.theme.ascii else _dots(start, end):
        if not room.theme.ascii and cell in cells:
            char = chr(ord(char) | ord(cells[cell].text))
        cells[cell] = Span(char, color, offer=cable.offer)


def _trace(cable: Cable, spots: dict[str, Spot], room: Room) -> dict[Point, Span]:
    """Return faint dashes where a cut cable was."""
    start, end = (spots[node] for node in cable.ends)
    color = faded(BAD) if room.theme.color else FAINT
    return {cell: Span(char, color) for cell, char in _dots(start, end)[::2]}


@lru_cache(maxsize=64)
def _dots(start: Spot, end: Spot) -> list[tuple[Point, str]]:
    """Return a line of Braille characters. Each has two columns of four dots."""
    steps, dots = max(1, int(max(2 * abs(end[0] - start[0]), 4 * abs(end[1] - start[1])))), dict[Point, int]()
    for step in range(steps + 1):
        x, y = _between(start, end, step / steps)
        cell = int(x), int(y)
        dots[cell] = dots.get(cell, BRAILLE) | DOTS[int(x % 1 * 2)][int(y % 1 * 4)]
    return [(cell, chr(bits)) for cell, bits in dots.items()]


def _strokes(start: Spot, end: Spot) -> Iterator[tuple[Point, str]]:
    """Yield a line in ASCII: a stroke in each row of a steep one, or in each column of a flat one."""
    across, down = end[0] - start[0], end[1] - start[1]
    if abs(across) > 3 * abs(down):
        steps, char = abs(across), "-"
    elif abs(across) < abs(down) / 3:
        steps, char = abs(down), "|"
    else:
        steps, char = abs(down), "\\" if across * down > 0 else "/"
    for step in range(int(steps)):
        x, y = _between(start, end, step / steps)
        yield (int(x), int(y)), char


def _label(
    cells: dict[Point, Span], cable: Cable, nodes: Sequence[str], spots: dict[str, Spot], room: Room
) -> None:
    """Write a cable's key, or its cross. Each diagonal has it near the end from which it leads clockwise."""
    first, second = cable.ends
    apart = (nodes.index(second) - nodes.index(first)) % len(nodes)
    if apart > len(nodes) / 2:
        first, second, apart = second, first, len(nodes) - apart
    x, y = _between(spots[first], spots[second], 0.5 if apart == 1 else LABEL_ON_DIAGONAL)
    if cable.cut:
        _put(cells, (int(x), int(y)), CUT)
    elif key := room.keys.get(cable.offer):
        _put(cells, (int(x), int(y)), Span(key, BACKGROUND, ACCENT, True, cable.offer))


def _put(cells: dict[Point, Span], at: Point, span: Span) -> None:
    for x, char in enumerate(span.text, start=at[0]):
        cells[x, at[1]] = span._replace(text=char)


def _row(cells: dict[Point, Span], y: int, width: int) -> Line:
    """Join the neighbors that have the same style."""
    empty = Span(" ")
    runs = groupby((cells.get((x, y), empty) for x in range(width)), key=lambda span: span[1:])
    return [Span("".join(span.text for span in run), *style) for style, run in runs]
