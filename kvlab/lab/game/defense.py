"""Draw the defense: the round's goal, the grid, and the result with its fault model."""

from __future__ import annotations

from kvlab.game.view_model import Defending, View
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import BAD, DIM
from kvlab.lab.game import text_panel
from kvlab.lab.game.defense_grid import Grid
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, blank, paragraph

WORDS_ROWS = 18
"""Rows that a grid with frames has to leave. That suits a long result, so the cells keep their size."""
TOO_SMALL = "A part is hidden. Enlarge the window."


def desk(view: View, defense: Defending, room: Room) -> list[Line]:
    """Return all between the header and the footer. The legend goes first, then the rule, then rows."""
    width = room.width
    goal, rule = text_panel.goal(view, width), text_panel.rule(view, width)
    legend = paragraph(defense.legend, width, DIM)
    words = [
        text_panel.result(view, width),
        text_panel.fault_models(view, width),
        text_panel.actions(view, room),
    ]
    free = room.height - len(goal) - sum(map(len, words))
    small = Grid(defense, room, has_frames=False)
    grid = [[], *Grid(defense, room, has_frames=True).lines()]
    if len(grid) > min(free, room.height - WORDS_ROWS):
        grid = small.window(free)
    for above, below, gaps in ((rule, legend, len(words)), (rule, [], 0), ([], [], 0)):
        if (spare := free - len(above) - len(grid) - len(below)) >= gaps:
            return [*goal, *above, *grid, *below, *_apart(words, spare)]
    lines = [*grid, *text_panel.banner(view, width), *words[1], *words[2]]
    return [[Span(TOO_SMALL, BAD)], *lines[max(0, len(lines) - room.height + 1) :]]


def _apart(blocks: list[list[Line]], spare: int) -> list[Line]:
    """Put an empty row above each block. With too few spare rows, the last blocks get them."""
    first = len(blocks) - spare
    return [line for at, block in enumerate(blocks) for line in (*blank(1 if at >= first else 0), *block)]
