"""Draw the network above a row of cards, with a link to each. It only appears while a link is cut."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.game.view_model import Card
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, BAD, TEXT
from kvlab.lab.game.text_layout import Line, clickable, in_columns
from kvlab.lab.picture.shapes import first_that_fits

BRANCH_COLUMNS = 4


def draw(cards: Sequence[Card], pitch: int) -> list[Line]:
    if not any(card.uplink.cut for card in cards):
        return []
    middle = pitch // 2
    across = (f"{'─' * middle}┬".ljust(pitch, "─") * len(cards))[:-1]
    name = first_that_fits(middle, "network ", "net ")
    cables = [[_cable(card, middle, pitch - middle - 1)] for card in cards]
    return [[Span(name), Span(across[len(name) :], TEXT)], *in_columns(cables, pitch)]


def branch(card: Card) -> Span:
    """Return the cable of a server in a list. There, the network runs down the left side."""
    if card.uplink.cut:
        return Span("├ ✗ ", BAD, bold=True, offer=card.uplink.offer)
    return Span("├───", ACCENT if card.changed else TEXT)


def _cable(card: Card, left: int, right: int) -> Line:
    """Return a cable with so many columns before it, and so many from it on."""
    if not card.uplink.cut:
        return [Span(" " * left), Span("│", TEXT)]
    heal = first_that_fits(left, "click: heal ", "[heal] ") if card.uplink.offer else ""
    cut = Span(first_that_fits(right, "✗ cut cable", "✗ cut"), BAD, bold=True)
    return clickable([Span(heal.rjust(left), ACCENT), cut], card.uplink.offer)
