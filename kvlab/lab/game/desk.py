"""The defender's desk: the boss's goal, the dials, and the table of what you have tried."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from kvlab.game.view import Defending, Dial, Offer, View
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, TEXT
from kvlab.lab.game import panel
from kvlab.lab.game.lines import Line, beside, blank, flowed, paragraph, widest
from kvlab.lab.game.room import Room
from kvlab.lab.game.tried import table

STEADY_ROWS = 12
"""Rows that we keep for the table while there is room, so the offers stay put as it fills."""
FEW_ROWS = 5
"""Rows of a table that has to leave some out, with its head."""
VERDICT_ROWS = 4
"""Rows that a high window keeps for the banner and its text."""
GAPS = 3
"""Empty rows: below the dials, above the verdict, and above the dials. The first is the last to go."""
TOO_SMALL = "A part is hidden. 80x24 shows more."


class Parts(NamedTuple):
    """All around the table, and the least rows that they must leave to it."""

    top: list[Line]
    dials: list[Line]
    bottom: list[Line]
    least: int


def desk(view: View, defense: Defending, room: Room) -> list[Line]:
    """Return all between the header and the footer."""
    for top, dials, bottom, least in _tries(view, defense, room):
        rows = room.height - len(top) - len(dials) - len(bottom)
        if rows >= least:
            drawn = table(defense, room.width, rows)
            gaps = min(GAPS, rows - len(drawn))
            spare = min(rows - gaps, STEADY_ROWS) - len(drawn)
            below_dials, above_verdict, above_dials = (blank(1 if gaps > gap else 0) for gap in range(GAPS))
            return [*top, *above_dials, *dials, *below_dials, *drawn, *blank(spare), *above_verdict, *bottom]
    lines = [*dials, *bottom]
    return [[Span(TOO_SMALL, BAD)], *lines[max(0, len(lines) - room.height + 1) :]]


def _tries(view: View, defense: Defending, room: Room) -> Iterator[Parts]:
    """Yield the best parts first. The whole table matters more than the rule."""
    width, whole = room.width, len(table(defense, room.width))
    goal, rule, verdict = panel.goal(view, width), panel.rule(view, width), panel.verdict(view, width)
    each = _dials(defense.dials, width, has_meanings=True)
    apart = [line for dial in each for line in ([], *dial)][1:]
    steady = [*verdict, *blank(max(1, VERDICT_ROWS - len(verdict))), *panel.offers(view.offers, room)]
    yield Parts([*goal, *rule], apart, steady, max(whole, STEADY_ROWS) + GAPS)
    dials, bottom = [*chain(*each)], [*verdict, *panel.offers(view.offers, room, packed=True)]
    yield Parts([*goal, *rule], dials, bottom, whole)
    yield Parts(goal, dials, bottom, min(whole, FEW_ROWS))
    yield Parts(
        goal, [*chain(*_dials(defense.dials, width, has_meanings=False))], bottom, min(whole, FEW_ROWS)
    )


def _dials(dials: Sequence[Dial], width: int, *, has_meanings: bool) -> list[list[Line]]:
    """Return the lines of each dial: its name, its options, and what it decides. All three are in columns."""
    names = [[Span(f"{dial.name}  ", TEXT, bold=True)] for dial in dials]
    indent = widest(names)
    options = [flowed(_options(dial), width - indent, gap=1) for dial in dials]
    column = indent + max(map(widest, options), default=0) + 2
    drawn = []
    for dial, name, its_options in zip(dials, names, options, strict=True):
        row, means = beside([name], its_options, indent), dial.means if has_meanings else ""
        if column + length([Span(means)]) <= width:
            drawn.append(beside(row, paragraph(means, width, DIM), column))
        else:
            drawn.append([*row, *beside([], paragraph(means, width - indent, DIM), indent)])
    return drawn


def _options(dial: Dial) -> list[Line]:
    return [[_option(option, is_chosen=at == dial.chosen)] for at, option in enumerate(dial.options)]


def _option(option: Offer, *, is_chosen: bool) -> Span:
    if is_chosen:
        return Span(f" ● {option.label} ", BACKGROUND, ACCENT, True, option.id)
    return Span(f" ○ {option.label} ", TEXT, offer=option.id)
