"""The words around the board: the goal, what just happened, the verdict, the hint, and the offers."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.game.view import Offer, Picture, View
from kvlab.lab.drawing import font
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, GOOD, MARK, TEXT
from kvlab.lab.game.lines import Line, band, beside, broken, flowed, padded, paragraph, widest, with_foods
from kvlab.lab.game.room import Room
from kvlab.lab.picture.shapes import NOTE, PHONE

BANNERS = {"playing": ACCENT, "won": GOOD, "lost": BAD, "solution": PHONE, "cure": PHONE}
BANNERS |= {"replay": PHONE, "failed": BAD, "defending": ACCENT, "searching": ACCENT}
WON = "You broke it!"
NUMBER_COLUMNS = 5
"""Columns before the label of an offer: the arrow, the number and a space."""


def counts_moves(view: View) -> bool:
    """Return whether moves and par are about what you see. In a defense, they are still those of your win."""
    return bool(view.par) and view.defense is None and view.phase != "cure"


def goal(view: View, width: int) -> list[Line]:
    label = Span("Goal: ", ACCENT)
    text = paragraph(view.goal, width - len(label.text), ACCENT, bold=True)
    return band(beside([[label]], text, len(label.text)), width)


def large_goal(view: View, width: int) -> list[Line]:
    """Return the goal in large letters, or after a win that news. [] if we can't draw it."""
    text, color = (WON, GOOD) if view.phase == "won" else (view.goal, ACCENT)
    large = band(([Span(row, color)] for row in font.large_lines(text, width, wide=True)), width)
    return [*large, *goal(view, width)] if view.phase == "won" else large


def rule(view: View, width: int) -> list[Line]:
    return band(paragraph(view.rule, width), width)


def said(picture: Picture, width: int) -> list[Line]:
    """Return the sentence on what has just happened."""
    return band((with_foods(line, bold=True) for line in broken(picture.said, width)), width)


def verdict(view: View, width: int) -> list[Line]:
    """Return the banner with its text, and the hint. While you play without a hint, that's nothing."""
    color = GOOD if view.defense is not None and view.defense.is_done else BANNERS[view.phase]
    banner = [[Span(f" {line}", BACKGROUND, color, True)] for line in broken(view.banner, width - 2)]
    return [
        *(padded(line, width, color) for line in banner),
        *paragraph(view.text, width),
        *paragraph(view.saved, width, GOOD),
        *paragraph(view.notice, width, NOTE),
        *paragraph(view.hint, width, NOTE),
    ]


def offers(offered: Sequence[Offer], room: Room, *, packed: bool = False) -> list[Line]:
    """Return the offers with their keys, below each other. `packed`: in as few rows as possible."""
    width = room.width
    items = [_offer(room.keys.get(offer.id, " "), offer, room.chosen, width) for offer in offered]
    one_column = [line for item in items for line in item]
    if not packed:
        return one_column
    return min(_in_columns(items, width) or one_column, flowed(one_column, width, gap=0), key=len)


def _in_columns(items: Sequence[list[Line]], width: int) -> list[Line]:
    """Return the offers in as many columns as fit, or [] if that's only one."""
    for count in range(1, len(items)):
        lines: list[Line] = []
        for first in range(0, len(items), count):
            column = [line for item in items[first : first + count] for line in item]
            lines = beside(lines, column, widest(lines))
        if widest(lines) <= width:
            return lines
    return []


def _offer(number: str, offer: Offer, chosen: str, width: int) -> list[Line]:
    is_chosen = offer.id == chosen
    fg, bg = TEXT if offer.enabled else DEAD, MARK if is_chosen else BACKGROUND
    key = [
        Span("▶" if is_chosen else " ", ACCENT, bold=True, offer=offer.id),
        Span(f" {number} ", BACKGROUND, ACCENT if offer.enabled else DEAD, True, offer.id),
    ]
    texts = broken(offer.label, width - NUMBER_COLUMNS - 1)
    return beside([key], [[Span(f" {text} ", fg, bg, is_chosen, offer.id)] for text in texts], length(key))
