"""The quorums: a column for each replica, a row for the write, and a row for the read."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from itertools import product

from kvlab.game.diagrams import Overlap
from kvlab.game.view_model import Card
from kvlab.lab.diagrams import quorum_marks, quorum_rule
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import DIM, TEXT
from kvlab.lab.game import server_layout
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.server_layout import LARGE_ROWS, ServerLayout
from kvlab.lab.game.text_layout import Line, beside, blank, flowed, paragraph

LABEL_COLUMNS = 16
MARK_ROWS = 2


def board(sketch: Overlap, cards: Sequence[Card], room: Room) -> list[Line]:
    caption = paragraph(sketch.caption, room.width, DIM)
    room = room.lower(len(caption))
    tables = (
        _table(sketch, cards, room, large=large, tight=tight)
        for large, tight in product((True, False), (False, True))
    )
    drawn = room.first_fit(tables) or _in_words(sketch, cards, room)
    return [*drawn, *caption] if drawn else []


def _table(sketch: Overlap, cards: Sequence[Card], room: Room, *, large: bool, tight: bool) -> list[Line]:
    """Put the names of the rows at the left, below the servers that aren't replicas."""
    replicas = [card for card in cards if card.name in sketch.replicas]
    others = [card for card in cards if card.name not in sketch.replicas]
    right = room.sized(room.width - LABEL_COLUMNS, room.height - 1)
    pitch = server_layout.pitch_of(len(replicas), right)
    shelf = ServerLayout(replicas, right, pitch, large=large, footer=partial(_marks, sketch))
    spare = right.height - shelf.needs(tight=tight)
    if not shelf.suits or spare < 0:
        return []
    rows = shelf.card_rows(spare, LARGE_ROWS)
    above = len(shelf.cables(tight=tight)) + max(rows - 1, shelf.least_rows) - MARK_ROWS
    corner = (
        server_layout.servers(others, room.sized(LABEL_COLUMNS - 1, above), rows=server_layout.SMALL_ROWS)
        if others
        else []
    )
    if others and not corner:
        return []
    labels = [list(side.label) for side in quorum_marks.sides(sketch.quorums)]
    left = [*corner, *blank(above - len(corner)), *labels]
    return [_rule(sketch), *beside(left, shelf.draw(spare, LARGE_ROWS, tight=tight), LABEL_COLUMNS)]


def _marks(sketch: Overlap, card: Card, width: int) -> list[Line]:
    """Return whether a replica has counted for the write, and for the read."""
    groups = zip(quorum_marks.sides(sketch.quorums), (sketch.confirmed, sketch.answered), strict=True)
    return [
        list(quorum_marks.counted(side, width)) if card.name in counted else [Span("·")]
        for side, counted in groups
    ]


def _rule(sketch: Overlap) -> Line:
    both = [] if sketch.both is None else [Span("   "), *quorum_marks.all_in_both(sketch.both)]
    return [quorum_rule.QUESTION, quorum_rule.answer(sketch.quorums), *both]


def _in_words(sketch: Overlap, cards: Sequence[Card], room: Room) -> list[Line]:
    groups = zip(quorum_marks.sides(sketch.quorums), (sketch.confirmed, sketch.answered), strict=True)
    items = [
        [*side.label, Span(f": {' '.join(counted) or 'none'} {side.did}", TEXT)] for side, counted in groups
    ]
    words = flowed(items, room.width, gap=4)
    drawn = server_layout.servers(cards, room.lower(len(words)))
    return [*words, *drawn] if drawn else []
