"""Lay out the servers' cards side by side, each with its inbox below it.

Each function returns [] if its drawing doesn't fit.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from math import ceil
from typing import TypeAlias

from kvlab.game.view_model import Card
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, FAINT
from kvlab.lab.game import inboxes, server_card
from kvlab.lab.game.diagrams import network_bus
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.server_card import Letters
from kvlab.lab.game.text_layout import Line, beside, flowed, in_columns, in_the_middle, widest

PITCH_MIN, GAP_FROM, PITCH_ROOMY = 15, 17, 22
"""Columns from one card to the next: the fewest, enough for a gap, and enough for wide letters."""
NARROW_ROOM = 3 * PITCH_ROOMY
"""Columns below which cards would rather stand on several shelves than be narrow."""
SMALL_ROWS, LARGE_ROWS = 3, large_font.ROWS + 4
"""Rows up to which a card grows, if its lines need no more."""

Footer: TypeAlias = Callable[[Card, int], list[Line]]
"""Returns the last lines inside a card, in so many columns."""


def _no_footer(_card: Card, _width: int) -> list[Line]:
    return []


def servers(all_cards: Sequence[Card], room: Room, *, rows: int = LARGE_ROWS) -> list[Line]:
    """Return the largest drawing that fits. With fewer `rows` for a card, its letters stay small."""
    return in_frames(all_cards, room, rows=rows) or listed(all_cards, room)


def in_frames(all_cards: Sequence[Card], room: Room, *, rows: int = LARGE_ROWS) -> list[Line]:
    """Return the cards on one shelf, or on several."""
    counts = list(_counts(all_cards, room, rows))
    tries = [(count, False) for count in counts]
    if counts and rows >= LARGE_ROWS:
        tries.insert(0, (counts[0], True))
    drawn = (_shelves(all_cards, room, count, rows, large=large) for count, large in tries)
    return next(filter(None, drawn), [])


def _counts(all_cards: Sequence[Card], room: Room, rows: int) -> Iterator[int]:
    """Yield how many cards may share a shelf. The first doesn't depend on messages, so the cards stay put."""
    total = len(all_cards)
    counts = sorted({ceil(total / shelves) for shelves in range(1, total + 1)}, reverse=True)
    counts = [count for count in counts if pitch_of(count, room) >= PITCH_MIN]
    roomy = [count for count in counts if pitch_of(count, room) >= PITCH_ROOMY]
    is_cramped = room.width < NARROW_ROOM and not all(card.hidden for card in all_cards)
    if roomy and is_cramped and ceil(total / roomy[0]) * (rows + 1) <= room.height:
        counts.remove(roomy[0])
        yield roomy[0]
    yield from counts


def pitch_of(count: int, room: Room) -> int:
    """Return the columns from one card to the next, with so many on a shelf. The last needs no gap."""
    pitch = (room.width + 1) // count
    return pitch if pitch >= GAP_FROM else room.width // count


def width_of(pitch: int) -> int:
    return pitch - 1 if pitch >= GAP_FROM else pitch


def _shelves(all_cards: Sequence[Card], room: Room, count: int, rows: int, *, large: bool) -> list[Line]:
    """Share the spare rows among the shelves, after each has got what it needs."""
    groups = [all_cards[first : first + count] for first in range(0, len(all_cards), count)]
    shelves = [ServerLayout(group, room, pitch_of(count, room), large=large) for group in groups]
    if not all(shelf.suits for shelf in shelves):
        return []
    for tight in (False, True):
        if (spare := room.height - sum(shelf.needs(tight=tight) for shelf in shelves)) >= 0:
            each = spare // len(shelves)
            return [line for shelf in shelves for line in shelf.draw(each, rows, tight=tight)]
    return []


class ServerLayout:
    """A row of cards of equal height. With `tight`, each message takes one line if it can."""

    def __init__(
        self, group: Sequence[Card], room: Room, pitch: int, *, large: bool, footer: Footer = _no_footer
    ) -> None:
        self._cards, self._pitch, self._width = group, pitch, width_of(pitch)
        width = self._width
        letters = server_card.largest_letters(group, width) if large and room.theme.blocks else Letters.SMALL
        self._network, self._is_large = network_bus.draw(group, pitch), large
        self._insides = [server_card.inside(card, width, letters) for card in group]
        self._footers = [footer(card, width - server_card.FRAME_COLUMNS) for card in group]
        self._lines = max(large_font.ROWS if large else 1, *map(len, self._insides))
        self._postcards = [
            [line for message in card.inbox for line in inboxes.postcard(message, room, width - 1)]
            for card in group
        ]
        self._slips = [
            [line for one in card.inbox for line in inboxes.slip(one, room, width)] for card in group
        ]
        self.suits = pitch >= PITCH_MIN and all(widest(inbox) <= width for inbox in self._postcards)
        """Whether the cards are wide enough."""
        if large:
            self.suits &= letters is not Letters.SMALL

    def _inboxes(self, *, tight: bool) -> list[list[Line]]:
        return self._slips if tight else self._postcards

    def cables(self, *, tight: bool) -> list[Line]:
        """Return the rows above the cards. Only the lowest shelf does without, and just says "cut off"."""
        return [] if tight and not self._is_large else self._network

    @property
    def least_rows(self) -> int:
        """The rows of a card whose last line stands in its frame."""
        return 1 + self._lines + max(map(len, self._footers))

    def needs(self, *, tight: bool) -> int:
        return len(self.cables(tight=tight)) + self.least_rows + max(map(len, self._inboxes(tight=tight)))

    def card_rows(self, spare: int, rows: int) -> int:
        """Return the height of the cards. They take spare rows for their frames, and then up to `rows`."""
        return min(self.least_rows + spare, max(self.least_rows + 1, rows))

    def draw(self, spare: int, rows: int, *, tight: bool) -> list[Line]:
        height, columns = self.card_rows(spare, rows), []
        for card, lines, footer, inbox in zip(
            self._cards, self._insides, self._footers, self._inboxes(tight=tight), strict=True
        ):
            if footer:
                lines = [*in_the_middle(lines, max(self._lines, height - 2 - len(footer))), *footer]
            columns.append([*server_card.framed(card, lines, self._width, height), *inbox])
        return [*self.cables(tight=tight), *in_columns(columns, self._pitch)]


def listed(all_cards: Sequence[Card], room: Room) -> list[Line]:
    """Return the servers below each other, without frames."""
    return room.first_fit([in_lines(all_cards, room)])


def in_lines(all_cards: Sequence[Card], room: Room) -> list[Line]:
    """Return that list, however long it is. In a narrow room, a server goes on below its title."""
    column = widest(map(server_card.title, all_cards)) + 2
    if is_narrow := column > room.width // 3:
        column = 0
    has_cut = any(card.uplink.cut for card in all_cards)
    indent = network_bus.BRANCH_COLUMNS if has_cut else 2
    width, lines = room.width - column - indent, []
    for card in all_cards:
        mark = Span("┃ ", ACCENT) if card.changed else Span("│ ", FAINT)
        if has_cut:
            mark = network_bus.branch(card)
        items = server_card.contents(card, width)
        items += [line for message in card.inbox for line in inboxes.slip(message, room, width)]
        if is_narrow:
            lines += beside([[mark]], flowed([server_card.title(card), *items], width), indent)
        else:
            lines += beside([[mark, *server_card.title(card)]], flowed(items, width), column + indent)
    return lines
