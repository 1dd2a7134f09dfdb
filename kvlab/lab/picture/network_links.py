"""Cables: where each one runs, what went through it, and the walls that cut them."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations, pairwise
from typing import TypeAlias

from kvlab.lab.cable_faults import CableFault, cable_faults, cut_between
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, FAINT
from kvlab.lab.picture.draw_messages import color_of, is_telling, words_of
from kvlab.lab.picture.in_flight_message import Flight
from kvlab.lab.picture.layout import WALL, Layout
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, Labels, Point, duration
from kvlab.messages import NodeId

Pair: TypeAlias = frozenset[NodeId]
Cables: TypeAlias = dict[Pair, list[Point]]
"""The cells of each cable that is drawn, from left to right."""

MESH_MAX = 5
"""With more servers, all cables at once are a tangle."""
CABLE, DASHED_CABLE = "─│╰╯", "╌╎╰╯"
BRICK, MORTAR = "#8f3a33", "#e9a79c"


def routed(scene: Scene, layout: Layout) -> Cables:
    """Lay the cables, the shortest first. Each takes the highest lane that is free."""
    order, lanes, pairs = list(layout.cards), layout.lanes, _pairs(scene, layout)
    ports = {(name, peer): x for name, box in layout.cards.items() for peer, x in _ports(name, box, pairs)}
    taken: list[tuple[int, int, int]] = []
    cables = {}
    for a, b in sorted(pairs, key=lambda pair: order.index(pair[1]) - order.index(pair[0])):
        left, right = ports[a, b], ports[b, a]
        busy = {lane for x, end, lane in taken if x <= right and left <= end}
        lane = next((lane for lane in lanes if lane not in busy), lanes[-1])
        taken.append((left, right, lane))
        down = range(layout.cards[a].below, lane)
        across = [(x, lane) for x in range(left, right + 1)]
        cables[frozenset((a, b))] = [(left, y) for y in down] + across + [(right, y) for y in down[::-1]]
    return cables


def _pairs(scene: Scene, layout: Layout) -> list[tuple[NodeId, NodeId]]:
    """Return the pairs of servers that get a cable. If not all fit, those that matter now do."""
    n, narrowest = len(layout.cards), min(box.width for box in layout.cards.values())
    pairs = list(combinations(layout.cards, 2)) if layout.lanes else []
    if n <= MESH_MAX and n < narrowest and n * n // 4 <= len(layout.lanes):
        return pairs
    if (
        used := {
            frozenset((flight.sender, flight.to)) for flight in (*scene.between_servers(), *scene.chatter)
        }
        | scene.cut
    ):
        return [pair for pair in pairs if frozenset(pair) in used]
    if scene.stage.elections:
        leaders = {one.name for one in scene.servers if one.node.role == "leader"}
        return [pair for pair in pairs if leaders & set(pair)]
    return [pair for pair in pairs if set(pair) <= set(scene.replicas)]


def _ports(name: NodeId, box: Box, pairs: list[tuple[NodeId, NodeId]]) -> list[tuple[NodeId, int]]:
    """Return the column at which each peer's cable leaves this card. The longer it is, the further inside."""
    peers = [a for a, b in reversed(pairs) if b == name] + [b for a, b in reversed(pairs) if a == name]
    apart = max(1, min(4, (box.width - 4) // max(1, len(peers) - 1)))
    first = box.x + (box.width - apart * (len(peers) - 1)) // 2
    return [(peer, min(max(first + i * apart, box.x + 1), box.right - 2)) for i, peer in enumerate(peers)]


def way_of(flight: Flight, cables: Cables, layout: Layout, scene: Scene) -> list[Point]:
    """Return the cells that a message passes, up to where it arrives or dies. [] if it has no cable."""
    pair = frozenset((flight.sender, flight.to))
    if pair not in cables:
        return []
    way = cables[pair] if layout.cards[flight.sender].x < layout.cards[flight.to].x else cables[pair][::-1]
    if not flight.lost:
        return way
    hit = next(
        (i for i, (x, _) in enumerate(way) if any(0 <= x - wall < WALL for wall in layout.walls)), None
    )
    link = scene.links.get((flight.sender, flight.to))
    if hit is None and ((link and link.loss >= 1) or flight.lost in ("loss", "by hand")):
        hit = len(way) // 2
    if hit is None:  # it dies at the last bend before its receiver
        hit = way.index((way[-1][0], _lane(way))) + 1
    return way[: max(1, hit)]


def _lane(path: list[Point]) -> int:
    return max(y for _, y in path)


def _click(pair: Pair, scene: Scene) -> str:
    return "!heal" if pair in scene.cut else f"!lose {' '.join(sorted(pair))} 100%"


def draw(canvas: Canvas, scene: Scene, layout: Layout, cables: Cables, pointed: str) -> None:
    """Draw all cables thin. Then draw thick how far each message of this scene has come."""
    dead, now_s = set(scene.in_state("down")), scene.now_s
    for pair, path in cables.items():
        click, cut = _click(pair, scene), cut_between(scene.links, pair)
        color = ACCENT if click == pointed else FAINT
        is_broken = pair & dead or (cut and cut.both_ways)
        _line(canvas, path, path, DASHED_CABLE if is_broken else CABLE, color, click)
        if cut and not is_broken:  # only the half that its messages don't reach
            half = len(path) // 2
            beyond = path[half:] if _goes_right(cut, layout) else path[:half]
            _line(canvas, path, beyond, DASHED_CABLE, color, click)
    for flight in scene.between_servers():
        if way := way_of(flight, cables, layout, scene):
            pair, done = frozenset((flight.sender, flight.to)), flight.progress(now_s)
            color = BAD if flight.lost and done == 1 else color_of(flight)
            passed = way[: 1 + round(done * (len(way) - 1))]
            _line(canvas, cables[pair], passed, "━┃┗┛", color, _click(pair, scene))


def _line(canvas: Canvas, path: list[Point], cells: list[Point], glyphs: str, color: str, click: str) -> None:
    """Draw these cells of a cable. `glyphs`: across, down, and the left and right bend."""
    lane, (left, _), (right, _) = _lane(path), path[0], path[-1]
    across = [x for x, y in cells if y == lane]
    if across:
        canvas.put(min(across), lane, glyphs[0] * len(across), color, click=click)
    for x, y in cells:
        if x in (left, right):
            bend = glyphs[2] if x == left else glyphs[3]
            canvas.put(x, y, bend if y == lane else glyphs[1], color, click=click)


def draw_labels(labels: Labels, scene: Scene, layout: Layout, cables: Cables) -> None:
    """Say on each cable that it's cut, or what went through it last. So the last frame explains itself."""
    for pair, path in cables.items():
        left, right = path[0][0], path[-1][0]
        places = [
            (x, _lane(path), line)
            for line in _wordings(pair, scene, layout)
            if length(line) < right - left
            for x in ((left + right - length(line)) // 2 + 1, left + 1, right - length(line))
        ]
        labels.write(places, _click(pair, scene))


def draw_chatter(labels: Labels, scene: Scene, layout: Layout, cables: Cables) -> None:
    """Draw a design's calls in the background. Where there is no room for its name, a call is only a dot.

    They stand still. To move them would keep the lab drawing all the time, and its keys would be slower.
    """
    for flight in scene.chatter:
        if way := way_of(flight, cables, layout, scene):
            (x, y), sign = way[len(way) // 2], "✗" if flight.lost else "●"
            call = f"{sign} {words_of(flight)}"
            text = f" {call} ▶ " if way[-1][0] > way[0][0] else f" ◀ {call} "
            labels.write([(x - len(text) // 2, y, [Span(text, DIM)]), (x, y, [Span(sign, DIM)])], margin=1)


def _wordings(pair: Pair, scene: Scene, layout: Layout) -> list[Line]:
    """Return what a cable can say, the longest first. While a message is on it, that's nothing."""
    flights = [flight for flight in scene.between_servers() if {flight.sender, flight.to} == pair]
    cut = cut_between(scene.links, pair)
    if cut and not cut.both_ways:  # a lost message doesn't show that the other direction works
        return [[Span(text, BACKGROUND, BAD, True)] for text in _directed(cut, layout, "cut", "✗")]
    if any(flight.lost for flight in flights):
        return []
    if cut:
        return [[Span(" cut ", BACKGROUND, BAD, True)], [Span("✗", BAD)]]
    if not flights:
        return _slow_or_lossy(pair, scene, layout)
    if any(flight.progress(scene.now_s) < 1 for flight in flights):
        return []
    last = next((flight for flight in reversed(flights) if is_telling(flight)), flights[-1])
    right, color = layout.cards[last.sender].x < layout.cards[last.to].x, color_of(last)
    text, arrow = (f"{words_of(last)} ▶", "▶") if right else (f"◀ {words_of(last)}", "◀")
    wordings: list[Line] = [[Span(one, color)] for one in (f" {text} ", text, arrow)]
    if layout.roomy and last.sent_ms and last.ended_ms:
        wordings.insert(0, [*wordings[0], Span(f"{duration(last.ended_ms - last.sent_ms)} ")])
    return wordings


def _slow_or_lossy(pair: Pair, scene: Scene, layout: Layout) -> list[Line]:
    """Return the wordings of a cable's fault. A slow server's card says that for all of its cables."""
    faults = [fault for fault in cable_faults(scene.links) if fault.pair == pair]
    if not faults:
        return []
    fault = max(faults, key=lambda one: one.link.loss)
    if fault.link.loss:
        word, sign = f"{fault.link.loss:.0%} lost", f"{fault.link.loss:.0%}"
    elif fault.link.delay_ms and not any(one.slow and one.name in pair for one in scene.servers):
        word, sign = f"+{duration(fault.link.delay_ms)}", "slow"
    else:
        return []
    texts = (f" {word} ", sign) if fault.both_ways else _directed(fault, layout, word, sign)
    return [[Span(text, ACCENT)] for text in texts]


def _directed(fault: CableFault, layout: Layout, word: str, sign: str) -> tuple[str, ...]:
    """Return the wordings of a one-way fault, the longest first. Each shows its direction."""
    short = (f"{word} ▶", f"{sign}▶") if _goes_right(fault, layout) else (f"◀ {word}", f"◀{sign}")
    return f" {fault.arrow} {word} ", *short


def _goes_right(fault: CableFault, layout: Layout) -> bool:
    return layout.cards[fault.link.node].x < layout.cards[fault.link.to].x


def draw_walls(canvas: Canvas, layout: Layout, pointed: str, hidden: Sequence[NodeId]) -> None:
    """Draw the walls. Without one, a click between two cards builds it, with the `hidden` on its right."""
    order, boxes = list(layout.cards), list(layout.cards.values())
    top, foot = boxes[0].y, max(layout.lanes, default=boxes[0].below) + 1
    bricks = ("_|_", "|__") if canvas.theme.ascii else ("┴┬┴", "┬┴┬")
    for x in layout.walls:
        for y in range(top, foot + 1):
            canvas.put(x, y, bricks[y % 2], MORTAR, BRICK, click="!heal")
        canvas.put(x, top + 1, "CUT", BACKGROUND, BAD, bold=True, click="!heal")
    for i, (a, b) in enumerate(pairwise(boxes) if not layout.walls else (), start=1):
        click = f"!partition {' '.join(order[:i])} | {' '.join((*order[i:], *hidden))}"
        edge = 1 if any(zone.right - 1 == a.right for _, zone in layout.zones) else 0
        for y in range(top, a.below):
            canvas.put(a.right + edge, y, " " * (b.x - a.right - 2 * edge), click=click)
        for y in range(top - 1, foot) if click == pointed else ():
            canvas.put((a.right + b.x - 1) // 2, y, "╏", BAD, click=click)
