"""Draw the text around the board: the goal, the narration, the verdict, the hint and the actions."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.game.view_model import Offer, Picture, View
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, GOOD, MARK, TEXT
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import (
    Line,
    band,
    beside,
    broken,
    flowed,
    padded,
    paragraph,
    widest,
    with_foods,
)
from kvlab.lab.picture.shapes import NOTE, PHONE

OUTCOMES = {"win": ("✓ ", GOOD), "loss": ("✗ ", BAD), "": ("", PHONE)}
MARKS = {"broken": ("✗", BAD), "partly": ("✗", ACCENT), "held": ("✓", GOOD), "open": ("?", ACCENT)}
"""The sign and the color of each outcome, and of each state of a mark."""
TESTED = "How kvlab tested it"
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


def won_goal(view: View, width: int) -> list[Line]:
    """Return the goal below the news of a win, which is in large letters."""
    large = band(([Span(row, GOOD)] for row in large_font.large(WON, width)), width)
    return [*large, *goal(view, width)]


def rule(view: View, width: int) -> list[Line]:
    return band(paragraph(view.rule, width), width)


def said(picture: Picture, width: int) -> list[Line]:
    """Return the sentence on what has just happened."""
    return band((with_foods(line, bold=True) for line in broken(picture.said, width)), width)


def verdict(view: View, width: int) -> list[Line]:
    """Return all words below the board. While you play without a hint, that's nothing."""
    return [*result(view, width), *fault_models(view, width)]


def banner(view: View, width: int) -> list[Line]:
    sign, color = OUTCOMES[view.outcome]
    lines = broken(sign + view.banner, width - 2)
    return [padded([Span(f" {line}", BACKGROUND, color, True)], width, color) for line in lines]


def result(view: View, width: int) -> list[Line]:
    """Return the banner with its text, and the hint."""
    return [
        *banner(view, width),
        *paragraph(view.text, width),
        *paragraph(view.saved, width, NOTE),
        *paragraph(view.notice, width, NOTE),
        *paragraph(view.hint, width, NOTE),
    ]


def fault_models(view: View, width: int) -> list[Line]:
    """Return what kvlab may do against each requirement. Below an attack, the goal names the only one."""
    if view.defense is None and len(view.fault_models) == 1:
        return _labeled(f"{TESTED}:", ACCENT, f"{view.fault_models[0].words}.", width)
    lines = paragraph(f"{TESTED}:", width, ACCENT, bold=True) if view.fault_models else []
    for model in view.fault_models:
        sign, color = ("·", TEXT) if model.mark is None else MARKS[model.mark.state]
        words = _labeled(f"{model.requirement}:", color, f"{model.words}.", width - 2)
        lines += beside([[Span(sign, color, bold=True)]], words, 2)
    return lines


def _labeled(label: str, color: str, text: str, width: int) -> list[Line]:
    """Return a paragraph that begins with a bold label."""
    first, *others = broken(f"{label} {text}", width)
    head = [Span(first[: len(label)], color, bold=True), Span(first[len(label) :], TEXT)]
    return [head, *([Span(line, TEXT)] for line in others)]


def actions(view: View, room: Room) -> list[Line]:
    """Return offers that aren't moves: the main one as a button, and the others as quiet links."""
    items = []
    for offer in view.offers:
        is_chosen, is_main = offer.id == room.chosen, offer.id == view.main
        pointer = Span("▶" if is_chosen else " ", ACCENT, bold=True, offer=offer.id)
        for text in broken(f"{room.keys.get(offer.id, '')} {offer.label}".strip(), room.width - 3):
            if is_main:
                items.append([pointer, Span(f" {text} ", BACKGROUND, ACCENT, True, offer.id)])
            else:
                fg, bg = (TEXT, MARK) if is_chosen else (DIM, BACKGROUND)
                items.append([pointer, Span(text, fg, bg, offer=offer.id)])
    return flowed(items, room.width, gap=1)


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
