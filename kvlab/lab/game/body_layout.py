"""Lay out the body of a screen. The text takes the rows that it needs, and the board gets the rest."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.game.diagrams import Trees
from kvlab.game.view_model import Offer, Picture, View
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Size
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import BAD, Theme
from kvlab.lab.game import board, text_panel
from kvlab.lab.game.diagrams import merkle_trees
from kvlab.lab.game.draw_context import Room, keys_of
from kvlab.lab.game.server_layout import NARROW_ROOM
from kvlab.lab.game.text_layout import Line, blank

OFFER_ROWS = 3
"""Rows that we keep for the offers, so the board keeps its size from move to move."""
SHELF_ROWS, BOARD_ROWS = 18, 26
"""Rows of the highest board: if it has only one shelf of servers, and otherwise."""
BELOW_LARGE_GOAL = 24
"""Rows that a goal in large letters has to leave to the board and the offers."""
TOO_SMALL = "A part is hidden. 80x24 shows it all."


class Layout(NamedTuple):
    lines: list[Line]
    has_rule: bool


class Body:
    """Everything between the header and the footer."""

    def __init__(self, view: View, chosen: str, size: Size, theme: Theme) -> None:
        self._view, self._room = view, Room(*size, theme, keys_of(view), chosen)
        self._verdict = text_panel.verdict(view, size[0])
        self._packed = self._offers(self._listed_offers(), packed=True)

    def fits(self, *, with_rule: bool = False) -> bool:
        """Return whether a layout fits. `with_rule`: only a hint or a verdict may take the rule's place."""
        if self._layout is None:
            return False
        return self._layout.has_rule or bool(self._verdict) or not with_rule

    def lines(self) -> list[Line]:
        """Return the first layout that fits. If none does, keep the end, which has the offers."""
        if self._layout is not None:
            return self._layout.lines
        view, room = self._view, self._room
        offers = self._offers(view.offers, packed=True)
        top = [[Span(TOO_SMALL, BAD)], *text_panel.goal(view, room.width)][
            : max(0, room.height - len(offers))
        ]
        lines = [*board.smallest(view.picture, room), *self._verdict, *offers]
        return [*top, *lines[max(0, len(lines) - room.height + len(top)) :]]

    def _offers(self, moves: Sequence[Offer], *, packed: bool) -> list[Line]:
        if self._view.phase != "playing":
            return text_panel.actions(self._view, self._room)
        return text_panel.offers(moves, self._room, packed=packed)

    def _listed_offers(self) -> list[Offer]:
        """Return the offers for the list. Of those in a tree, it has the chosen one, or the first."""
        sketch, chosen = self._view.picture.sketch, self._room.chosen
        in_tree = merkle_trees.offers_in(sketch, self._room.width) if isinstance(sketch, Trees) else []
        shown = [chosen] if chosen in in_tree else in_tree[:1]
        return [offer for offer in self._view.offers if offer.id in shown or offer.id not in in_tree]

    @cached_property
    def _layout(self) -> Layout | None:
        """The first layout that fits. The servers matter more than the sketch."""
        picture = self._view.picture
        found = self._layout_of(picture)
        if found is None and picture.sketch is not None and picture.servers:
            return self._layout_of(replace(picture, sketch=None))
        return found

    def _layout_of(self, picture: Picture) -> Layout | None:
        room = self._room
        for top, has_rule, rows in self._tries():
            if drawn := board.board(picture, room.sized(room.width, rows)):
                return Layout([*top, *drawn, *self._words(room.height - len(top) - rows)], has_rule)
        return None

    def _tries(self) -> Iterator[tuple[list[Line], bool, int]]:
        """Yield what stands above the board, whether that has the rule, and the rows of the board.

        The board begins with a size that suits most moves. A hint or a verdict takes the room of the rule
        before the board shrinks.
        """
        view, room = self._view, self._room
        goal, rule = self._goal(), text_panel.rule(view, room.width)
        is_one_shelf = view.picture.sketch is None and room.width >= NARROW_ROOM
        highest = SHELF_ROWS if is_one_shelf else BOARD_ROWS
        usual = min(highest, room.height - len(goal) - len(rule) - OFFER_ROWS)
        free = room.height - len(goal) - len(self._verdict) - len(self._packed)
        with_rule = free - len(rule)
        if usual < board.STEADY_FROM:  # a low board needs each row
            usual = room.height
        if with_rule >= usual:
            yield [*goal, *rule], True, usual
        if with_rule > usual or not self._verdict:
            yield [*goal, *rule], True, with_rule
        if with_rule < usual < free:
            yield goal, False, usual
        yield goal, False, free

    def _goal(self) -> list[Line]:
        view, room = self._view, self._room
        if view.phase == "won" and room.theme.blocks and room.height > BELOW_LARGE_GOAL + large_font.ROWS:
            large = text_panel.won_goal(view, room.width)
            if room.height - len(large) - len(self._verdict) >= BELOW_LARGE_GOAL:
                return large
        return text_panel.goal(view, room.width)

    def _words(self, rows: int) -> list[Line]:
        """Return the verdict and the offers, with empty rows and in one column if these rows allow it."""
        listed = self._offers(self._listed_offers(), packed=False)
        offers = listed if len(self._verdict) + len(listed) <= rows else self._packed
        blocks = [block for block in (self._verdict, offers) if block]
        gap = 1 if sum(map(len, blocks)) + len(blocks) <= rows else 0
        return [line for block in blocks for line in (*blank(gap), *block)]
