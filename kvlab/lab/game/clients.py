"""Draw the clients: a line of requests for each, and below them the violated guarantee."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import cycle

from kvlab.game.view_model import Customer, Errand, Picture
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, GOOD, TEXT
from kvlab.lab.game.text_layout import Line, beside, broken, flowed, paragraph, with_foods

COLORS = ("#ffc2d4", "#d5e8a0", "#c9d6ff", "#ffe0a8")
SIGNS = {
    "later": ("○", DIM),
    "waiting": ("●", ACCENT),
    "ok": ("✓", GOOD),
    "no ok": ("✗", BAD),
    "wrong": ("✗", BAD),
}


def customers(picture: Picture, width: int) -> list[Line]:
    return [*_errands(picture.customers, width), *_broken_promise(picture.broken, width)]


def _errands(people: Sequence[Customer], width: int) -> list[Line]:
    """Return each customer's errands, in the order in which they happen."""
    column = max((len(customer.name) for customer in people), default=0) + 3
    lines = []
    for customer, tinted in zip(people, cycle(COLORS)):
        errands = [line for errand in customer.errands for line in _errand(errand, width - column)]
        name = Span(f" {customer.name}".ljust(column - 1), BACKGROUND, tinted, True)
        lines += beside([[name]], flowed(errands, width - column), column)
    return lines


def _errand(errand: Errand, width: int) -> list[Line]:
    sign, color = SIGNS[errand.state]
    if errand.state == "wrong":
        texts = broken(f"{sign} wrong: {errand.text}", width - 2)
        return [[Span(f" {text} ", BACKGROUND, color, True)] for text in texts]
    if errand.state == "later":
        said = paragraph(errand.text, width - 2, DIM)
    else:
        said = [
            with_foods(text, TEXT, bold=errand.state == "waiting") for text in broken(errand.text, width - 2)
        ]
    return beside([[Span(sign, color, bold=True)]], said, 2)


def _broken_promise(sentence: str, width: int) -> list[Line]:
    return paragraph(f"Broken promise: {sentence}", width, BAD, bold=True) if sentence else []
