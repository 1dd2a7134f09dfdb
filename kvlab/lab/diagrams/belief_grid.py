"""The picture of gossip in a large cluster: a cell for each server, with what it believes about one server.

Heartbeats, ages and accusers need a row for each server, so they are left out.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from math import ceil

from kvlab.facts.large_cluster import DRAWN_MAX
from kvlab.facts.server_phrases import number_of
from kvlab.facts.server_status import Server
from kvlab.lab.diagrams.fault_summary import faults_of
from kvlab.lab.diagrams.gossip.heartbeat_marks import name_and_state
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, GOOD, TEXT
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, center, first_that_fits, write
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import State

CELL_COLUMNS = len("n100 ✓ ")
COLUMNS_MAX = 10
FRAME_ROWS = 4
"""The faults, the title, the counts and the remark."""
MARKS: Mapping[str, tuple[Span, str]] = {
    "alive": (Span("✓", GOOD), "“alive”"),
    "suspect": (Span("?", BACKGROUND, ACCENT, True), "“suspect”"),
    "failed": (Span("✗", BACKGROUND, BAD, True), "“dead”"),
    "left": (Span("<", DIM), "“has left”"),
    "unknown": (Span("·", DIM), "no answer"),
    "stopped": (Span("-", DEAD), "not running"),
}
"""The sign and the words of each belief. A server that is stopped has none."""


def draw(canvas: Canvas, scene: Scene) -> None:
    about = scene.design.in_question if scene.design else None
    about = scene.rumor.about if scene.rumor else about
    if about is None:  # no server has begun to start
        return
    default = "unknown" if scene.design else "alive"  # our stages only report what differs from that
    others = sorted((one for one in scene.servers if one.name != about), key=lambda one: number_of(one.name))
    beliefs = {one.name: _belief(one, about, default) for one in others}
    free = max(1, canvas.height - FRAME_ROWS)
    columns = min(max(COLUMNS_MAX, ceil(len(others) / free)), canvas.width // (CELL_COLUMNS - 1))
    rows, pitch = ceil(len(others) / columns), min(CELL_COLUMNS + 1, canvas.width // columns)
    gap = 1 if free - rows >= 2 else 0
    whole, top = Box(0, 0, *canvas.size), 1 + max(0, free - rows - 2 * gap) // 2
    state: State = next((one.state for one in scene.servers if one.name == about), "left")
    center(canvas, whole, 0, [Span(fit(faults_of(scene), canvas.width - 2), BAD, bold=True)])
    center(
        canvas, whole, top, [Span("What each server believes about ", TEXT), *name_and_state(about, state)]
    )
    center(canvas, whole, top + 1, _counts(Counter(beliefs.values()), canvas.width))
    left, top = (canvas.width - pitch * columns + 1) // 2, top + 2 + gap
    for i, (name, belief) in enumerate(beliefs.items()):
        mark = MARKS[belief][0]
        cell = mark._replace(text=f"{name:>4} {mark.text}", offer=f"server {name}")
        write(canvas, left + pitch * (i % columns), top + i // columns, [cell])
    remark = f"With more than {DRAWN_MAX} servers, there is no room to show how the news travels."
    center(canvas, whole, top + rows + gap, [Span(first_that_fits(canvas.width, remark))])


def _belief(server: Server, about: NodeId, default: str) -> str:
    belief = server.node.beliefs.get(about, default) if server.state == "up" else "stopped"
    return belief if belief in MARKS else "unknown"


def _counts(counts: Counter[str], width: int) -> Line:
    """Return how many servers have each belief. That also explains the signs."""
    line: list[Span] = []
    for belief, (mark, words) in MARKS.items():
        more = [Span("  " if line else ""), mark, Span(f" {words}: {counts[belief]}", TEXT)]
        if counts[belief] and length([*line, *more]) <= width:
            line += more
    return line
