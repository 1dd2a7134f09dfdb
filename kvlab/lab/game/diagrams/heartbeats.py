"""Draw each server's gossip table as a row, with a bar for each heartbeat's age, next to the links."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvlab.game.diagrams import Beat, Heartbeats
from kvlab.game.view_model import Card
from kvlab.lab.diagrams.gossip import heartbeat_marks
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, TEXT, node_color
from kvlab.lab.game import server_layout
from kvlab.lab.game.diagrams import network_mesh
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, beside, blank, centered, in_columns, in_the_middle
from kvlab.lab.picture.shapes import duration, first_that_fits

NAME_COLUMNS = 3
PITCH_MIN, PITCH_MAX = 10, 17
"""Columns of a cell, with the cross in front of it."""
CABLE_SHARE = 0.33
CABLE_COLUMNS_MIN, CABLE_ROWS_MIN = 18, 5
WORD_COLUMNS, BAR_MIN = len("suspect"), 3
"""Columns of a belief, and of a bar, where they share a row."""


def board(sketch: Heartbeats, cards: Sequence[Card], room: Room) -> list[Line]:
    """Put the cards above it, if there are any. They leave it a row for each server and its heading."""
    drawn = (
        server_layout.servers(cards, room.lower(len(sketch.nodes) + 1), rows=_card_rows(sketch, room))
        if cards
        else []
    )
    if cards and not drawn:
        return []
    below = _with_cables(sketch, room.lower(len(drawn)))
    return [*drawn, *below] if below else []


def _card_rows(sketch: Heartbeats, room: Room) -> int:
    is_tall = room.height >= server_layout.LARGE_ROWS + len(sketch.nodes) + 2
    return server_layout.LARGE_ROWS if is_tall else server_layout.SMALL_ROWS


def _with_cables(sketch: Heartbeats, room: Room) -> list[Line]:
    count = len(sketch.nodes)
    pitch = min(max(PITCH_MIN, (int((1 - CABLE_SHARE) * room.width) - NAME_COLUMNS) // count), PITCH_MAX)
    width = NAME_COLUMNS + pitch * count
    table = room.sized(min(width, room.width), room.height).first_fit(_tables(sketch, pitch))
    left = room.width - width - 1
    if not table or left < CABLE_COLUMNS_MIN or room.height < CABLE_ROWS_MIN:
        return table
    rows = min(room.height, left // 2 + 1)
    drawn, height = (
        network_mesh.draw(sketch, room.sized(left - 1, rows)),
        max(rows, len(table)),
    )
    return beside(in_the_middle(drawn, height), in_the_middle(table, height), left + 1)


def _tables(sketch: Heartbeats, pitch: int) -> Iterator[list[Line]]:
    """Yield the table in fewer and fewer rows."""
    width = NAME_COLUMNS + pitch * len(sketch.nodes)
    title = centered([Span("How old is the last heartbeat of...", TEXT, bold=True)], width)
    names = [[centered([_name(node)], pitch)] for node in sketch.nodes]
    [heading] = beside([[Span("at")]], in_columns(names, pitch), NAME_COLUMNS)
    for tall in (True, False):
        rows = [_row(sketch, node, pitch, tall=tall) for node in sketch.nodes]
        if tall:
            yield [
                title,
                heading,
                *(line for row in rows for line in (*row, *blank(1))),
                _legend(sketch, tall=tall),
            ]
        lines = [line for row in rows for line in row]
        yield [title, heading, *lines, _legend(sketch, tall=tall)]
        yield [title, heading, *lines]
    yield [heading, *lines]


def _name(node: str) -> Span:
    return Span(node, node_color(node), bold=True)


def _legend(sketch: Heartbeats, *, tall: bool) -> Line:
    return [
        network_mesh.CUT,
        Span(" cut  ◀ passed on by  " if tall else " cut  "),
        Span("suspect", ACCENT),
        Span(f" at {duration(sketch.suspect_ms)}  "),
        Span("failed", BAD),
        Span(f" at {duration(sketch.fail_ms)}"),
    ]


def _row(sketch: Heartbeats, node: str, pitch: int, *, tall: bool) -> list[Line]:
    """Return what one server knows of each other one. A cross says that their cable is cut."""
    if node in sketch.dead:
        dead = centered(
            [network_mesh.CUT, Span(f" {node} is dead", BAD, bold=True)], pitch * len(sketch.nodes)
        )
        return beside([[_name(node)]], [dead], NAME_COLUMNS)
    beats = {beat.about: beat for beat in sketch.beats if beat.node == node}
    cut = [set(cable.ends) for cable in sketch.cables if cable.cut]
    cells = []
    for about in sketch.nodes:
        if about not in beats:
            cells.append([centered([Span("·")], pitch)])
            continue
        lines = (_tall_cell if tall else _flat_cell)(beats[about], sketch.fail_ms, pitch - 1)
        cells.append(beside([[network_mesh.CUT]] if {node, about} in cut else [], lines, 1))
    return beside([[_name(node)]], in_columns(cells, pitch), NAME_COLUMNS)


def _tall_cell(beat: Beat, fail_ms: int, width: int) -> list[Line]:
    """Return the age, and below it the belief. If another server has passed the heartbeat on, name it."""
    age = Span(" ?" if beat.age_ms is None else heartbeat_marks.seconds(beat.age_ms).replace(" ", ""), TEXT)
    bar = heartbeat_marks.age_bar(beat.age_ms or 0, beat.belief, fail_ms, width - 1 - len(age.text))
    word = heartbeat_marks.believed(first_that_fits(width, *heartbeat_marks.WORDS[beat.belief]), beat.belief)
    source = ""
    if beat.brought_by not in ("", beat.about):
        source = first_that_fits(
            width - len(word.text) - 1, f" from {beat.brought_by}", f"◀{beat.brought_by}"
        )
    return [[*bar, age], [word, Span(source, DIM)]]


def _flat_cell(beat: Beat, fail_ms: int, width: int) -> list[Line]:
    columns = min(WORD_COLUMNS, width - BAR_MIN)
    word = heartbeat_marks.believed(
        first_that_fits(columns, *heartbeat_marks.WORDS[beat.belief]), beat.belief
    )
    return [[*heartbeat_marks.age_bar(beat.age_ms or 0, beat.belief, fail_ms, width - columns), word]]
