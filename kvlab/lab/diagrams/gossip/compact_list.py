"""A line for each server, if their cards don't fit: there are many, or the window is small."""

from __future__ import annotations

from kvlab.facts.gossip import Opinion, Rumor
from kvlab.lab.diagrams.gossip import heartbeat_marks
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.server_clicks import click_on
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import BACKGROUND, BAD, GOOD, TEXT, node_color
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, center, write

NUMBER, SOURCE, AGE, BAR = 8, 17, 22, 29
"""The columns at which these begin."""
CELLS, ACCUSERS, VERDICT = 16, 10, 24
"""Columns that these take at most."""
FRAME_ROWS = 3
"""The server in question, the heads of the columns, and the rule."""


def draw(canvas: Canvas, scene: Scene, rumor: Rumor) -> None:
    spare = canvas.height - FRAME_ROWS - len(rumor.opinions)
    step = 2 if spare > len(rumor.opinions) + 1 else 1
    gap = 1 if spare >= 2 else 0
    height = FRAME_ROWS + 2 * gap + step * (len(rumor.opinions) - 1) + 1
    width = min(canvas.width, BAR + CELLS + ACCUSERS + VERDICT)
    box = Box((canvas.width - width) // 2, max(0, canvas.height - height) // 2, width, height)
    _server_in_question(canvas, box, scene, rumor)
    y = box.y + 1 + gap
    for x, head in ((NUMBER, "its row"), (SOURCE, "from"), (AGE, "age"), (BAR + CELLS + 1, "accusers")):
        canvas.put(box.x + x, y, head, TEXT)
    write(canvas, box.x + BAR, y, heartbeat_marks.scale(scene.config, CELLS))
    for i, opinion in enumerate(rumor.opinions):
        _line(canvas.part(box.x, y + 1 + i * step, width, 1), opinion, scene, rumor)
    center(canvas, box, box.below - 1, heartbeat_marks.rule(scene.config, width))


def _server_in_question(canvas: Canvas, box: Box, scene: Scene, rumor: Rumor) -> None:
    before, number, after = heartbeat_marks.heartbeat(rumor, scene.config)
    line = [
        *heartbeat_marks.name_and_state(rumor.about, rumor.state),
        Span(f"  {before} ", TEXT),
        Span(f"{number}  ", GOOD if rumor.state == "up" else BAD, bold=True),
    ]
    cuts = heartbeat_marks.other_cuts(rumor, box.width - length(line))
    line.append(Span(cuts, BACKGROUND, BAD, True) if cuts else Span(after, TEXT))
    center(canvas, box, box.y, line, click_on(rumor.about, rumor.state))


def _line(canvas: Canvas, opinion: Opinion, scene: Scene, rumor: Rumor) -> None:
    name, click = opinion.name, click_on(opinion.name, opinion.state)
    if opinion.state != "up":
        write(canvas, 0, 0, heartbeat_marks.name_and_state(name, opinion.state), click)
        return
    x = canvas.put(0, 0, f"{name} ", node_color(name), bold=True, click=click)
    if (rumor.about, name) in rumor.cut_ms:
        canvas.put(x, 0, "cut", BACKGROUND, BAD, bold=True, click="!heal")
    canvas.put(NUMBER, 0, f"{rumor.about}: {heartbeat_marks.number(opinion.row)}", TEXT, bold=True)
    canvas.put(SOURCE, 0, opinion.brought_by, TEXT)
    canvas.put(AGE, 0, heartbeat_marks.age(opinion.row).removeprefix("age "), TEXT)
    flight = scene.passing
    if flight is not None and flight.told is not None and flight.to == name:
        sender = f" {flight.sender} "
        words = f"◀ {heartbeat_marks.carried(flight.told.row, canvas.width - BAR - len(sender) - 4)} "
        x = canvas.put(BAR, 0, words, BACKGROUND, heartbeat_marks.color_of(flight.told.row), bold=True)
        canvas.put(x, 0, f"━━{sender}", heartbeat_marks.color_of(flight.told.row))
        return
    write(canvas, BAR, 0, heartbeat_marks.bar(opinion, scene.config, CELLS))
    write(canvas, BAR + CELLS + 1, 0, [heartbeat_marks.accusers(opinion)])
    x = BAR + CELLS + len(f" {len(rumor.opinions)} of {len(rumor.opinions)} ")
    write(canvas, x, 0, [heartbeat_marks.verdict(opinion, rumor.about, scene.config, canvas.width - x)])
