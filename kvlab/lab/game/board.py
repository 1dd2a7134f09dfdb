"""Draw the board: the clients, the chapter's diagram with the servers, and the narration of the last move."""

from __future__ import annotations

from kvlab.game.diagrams import Clocks, Heartbeats, Hints, Overlap, Ring, Trees
from kvlab.game.view_model import Picture
from kvlab.lab.game import server_layout, text_panel
from kvlab.lab.game.clients import customers
from kvlab.lab.game.diagrams import (
    heartbeats,
    hinted_handoff,
    merkle_trees,
    quorum_overlap,
    ring,
    vector_clocks,
)
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, beside, blank, in_the_middle

SAID_ROWS = 2
"""Rows that we keep for the sentence while there is room, so the picture stays put from move to move."""
STEADY_FROM = 14
"""Rows of a board that can spare them."""
GAP_FROM, SKETCH_GAP_FROM = 15, 19
"""Rows from which on an empty one stands below the customers: above servers, and above a sketch."""
BESIDE_RING_MIN = 30
"""Columns that the words need next to a ring."""


def board(picture: Picture, room: Room) -> list[Line]:
    """Return the best board that fits, in exactly the height of the room. [] if none does."""
    if isinstance(picture.sketch, Ring):
        return _beside_the_ring(picture, picture.sketch, room)
    return _stacked(picture, room)


def smallest(picture: Picture, room: Room) -> list[Line]:
    """Return a board without frames and without the sketch, however many rows that takes."""
    listed = server_layout.in_lines(picture.servers, room)
    return [*customers(picture, room.width), *listed, *text_panel.said(picture, room.width)]


def _stacked(picture: Picture, room: Room, rows: int = server_layout.LARGE_ROWS) -> list[Line]:
    people, said = customers(picture, room.width), text_panel.said(picture, room.width)
    tries = [(people, said)]
    if room.height >= STEADY_FROM and not picture.broken:  # after that, no move follows
        tries.insert(0, (_with_a_gap(people, picture, room), [*blank(SAID_ROWS - len(said)), *said]))
    for above, below in tries:
        rest = room.lower(len(above) + len(below))
        if drawn := _middle(picture, rest, rows):
            return [*above, *drawn, *blank(rest.height - len(drawn)), *below]
    return []


def _with_a_gap(people: list[Line], picture: Picture, room: Room) -> list[Line]:
    """Add an empty row if there is room. A customer's second line takes it, so the servers stay put."""
    only_servers = picture.sketch is None or isinstance(picture.sketch, Ring)
    if room.height < (GAP_FROM if only_servers else SKETCH_GAP_FROM):
        return people
    return [*people, *blank(len(picture.customers) + 1 - len(people))]


def _middle(picture: Picture, room: Room, rows: int) -> list[Line]:
    """Return the servers and the sketch. A ring isn't a part of that."""
    match picture.sketch:
        case Overlap() as sketch:
            return quorum_overlap.board(sketch, picture.servers, room)
        case Clocks() as sketch:
            return vector_clocks.board(sketch, picture.servers, room)
        case Heartbeats() as sketch:
            return heartbeats.board(sketch, picture.servers, room)
        case Hints() as sketch:
            return hinted_handoff.board(sketch, picture.servers, room)
        case Trees() as sketch:
            return merkle_trees.board(sketch, picture.servers, room)
    return server_layout.servers(picture.servers, room, rows=rows)


def _beside_the_ring(picture: Picture, sketch: Ring, room: Room) -> list[Line]:
    """Give the ring the whole height. If you can read its tokens, it decides, and the cards stay small."""
    rows = server_layout.LARGE_ROWS if ring.is_crowded(sketch) else server_layout.SMALL_ROWS
    for circle, width in ring.circles(sketch, room):
        right = room.sized(room.width - width - 1, room.height)
        if right.width >= BESIDE_RING_MIN and (rest := _stacked(picture, right, rows)):
            return beside(in_the_middle(circle, room.height), rest, width + 1)
    return []
