"""The vector clocks of the versions, next to the servers that have them."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.facts.version_clocks import gap_legend, side_by_side
from kvlab.game.diagrams import Clocks
from kvlab.game.view_model import Card
from kvlab.lab.diagrams.vector_clocks import NAME_COLUMNS, SIGN_COLUMNS, large_table
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import TEXT
from kvlab.lab.game import server_layout
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, beside, centered, in_the_middle
from kvlab.lab.picture import vector_clocks
from kvlab.lab.picture.shapes import Box, most_important

SHARES = (0.61, 0.45, 0.33, 0.2)
"""The parts of the width that the clocks try, until the servers have enough."""
SMALL_COLUMNS = 8
"""Columns of a version in the small table, at least."""
OTHER_ROWS = 3
"""Rows of the large table besides its counts: the values, their fates, and the verdict."""
TITLE = Span("vector clocks", TEXT, bold=True)


def board(sketch: Clocks, cards: Sequence[Card], room: Room) -> list[Line]:
    tries = [(share, draw) for draw in (server_layout.in_frames, server_layout.servers) for share in SHARES]
    if _large(sketch, room.sized(int(SHARES[0] * room.width), room.height)):
        tries.insert(1, (SHARES[0], server_layout.servers))  # large clocks matter more than frames
    for share, draw in tries:
        width = max(int(share * room.width), 3 + SMALL_COLUMNS * len(sketch.versions))
        if drawn := draw(
            cards, room.sized(room.width - width - 1, room.height), rows=server_layout.SMALL_ROWS
        ):
            table = _table(sketch, room.sized(width, room.height))
            return beside(drawn, in_the_middle(table, len(drawn)), room.width - width)
    return []


def _table(sketch: Clocks, room: Room) -> list[Line]:
    small = vector_clocks.small(sketch.facts, room.width, room.height, explained=False)
    lines = _large(sketch, room) or most_important(small, room.width, room.height)
    return [centered(line, room.width) for line in lines]


def _large(sketch: Clocks, room: Room) -> list[Line]:
    """Return the table with large counts, or [] if that would cut a value. The values stay small."""
    count = len(sketch.versions)
    longest = max((len(version.value) for version in sketch.versions), default=0)
    if (
        not (count and room.theme.blocks)
        or NAME_COLUMNS + count * (longest + SIGN_COLUMNS) - SIGN_COLUMNS > room.width
    ):
        return []
    width = min(room.width, NAME_COLUMNS + count * (longest + 2 * SIGN_COLUMNS))
    legend_rows = 1 if gap_legend(side_by_side(sketch.facts)) else 0
    rows = min(room.height, OTHER_ROWS + legend_rows + large_font.ROWS * len(sketch.names))
    lines = [list(line) for line in large_table(sketch.facts, Box(0, 0, width, rows))]
    return [[TITLE], *lines] if 0 < len(lines) < room.height else lines
