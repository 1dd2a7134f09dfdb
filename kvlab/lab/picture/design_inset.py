"""A design's inset: the key's replicas, its other copies, and the servers that are believed dead."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.facts.design.beliefs import Beliefs
from kvlab.facts.large_cluster import DRAWN_MAX
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, FAINT, TEXT, node_color
from kvlab.lab.picture.design_facts import DesignFacts
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import NOTE, Box, Ranked, most_important, write

WIDTHS = (36, 30)
MARKS = {"failed": Span("●", BAD), "alive": Span("○", FAINT)}


def draw(canvas: Canvas, box: Box, scene: Scene) -> None:
    if scene.design is None:
        return
    lines = most_important(_lines(scene, scene.design, box.width), box.width, box.height)
    for y, line in enumerate(lines, start=box.y + (box.height - len(lines)) // 2):
        write(canvas, box.x, y, line)


def _lines(scene: Scene, facts: DesignFacts, width: int) -> Iterator[Ranked]:
    dead = scene.in_state("down")
    if facts.replicas:
        names = [
            Span(f" {name}✗", BAD) if name in dead else Span(f" {name} ", node_color(name), bold=True)
            for name in facts.replicas
        ]
        yield 0, [Span("replicas  ", TEXT), *names]
    if facts.placement is not None and facts.placement.disagreeing:
        yield 0, [Span("The servers disagree on those.", BAD)]
    if facts.extra.nodes:
        title = Span("stand-ins " if facts.extra.stand_in else "also on   ", TEXT)
        yield 0, [title, *(Span(f" {name} ", BACKGROUND, NOTE, True) for name in facts.extra.nodes)]
    if facts.beliefs is not None:
        yield from _doubts(facts.beliefs, width)
    yield 3, [Span("o", ACCENT, bold=True), Span(" shows how your code works", DIM)]


def _doubts(beliefs: Beliefs, width: int) -> Iterator[Ranked]:
    for peer in beliefs.doubted()[:DRAWN_MAX]:
        observers = beliefs.observers(peer)
        marks = [MARKS.get(beliefs.of(name, peer), Span("?")) for name in observers]
        start = Span(f"Believe {peer} dead: ")
        count = Span(f" {len(beliefs.believing(peer, 'failed'))} of {len(observers)}", TEXT, bold=True)
        yield 1, [start, *(marks if length([start, *marks, count]) <= width else []), count]
