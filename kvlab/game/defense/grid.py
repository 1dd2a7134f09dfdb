"""Arrange the configurations in a grid. The last setting has the columns, and the others have the rows."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.game.defense.configuration import Configuration, defense_of
from kvlab.game.defense.cost import differences, method_of
from kvlab.game.defense.pending_checks import Results
from kvlab.game.defense.requirement_check import Finding
from kvlab.game.view_model import Cell, Defending, GridRow, Mark, Offer

COLUMNS_MAX = 6
"""A dial with more options gets rows too."""


def offer_of(choice: Configuration, *, enabled: bool = True) -> Offer:
    return Offer(f"try {choice.name}", choice.name, enabled)


def grid_of(results: Results, chosen: Configuration) -> Defending:
    defense = defense_of(chosen.level)
    *others, last = defense.dials
    has_columns = bool(others) and len(last.options) <= COLUMNS_MAX
    prices = differences(defense, results.prices)
    rows: dict[str, list[Cell]] = {}
    for choice in Configuration.each(chosen.level):
        offer, mark = offer_of(choice, enabled=not results.waiting), _mark(results.of(choice))
        label = ", ".join(choice.settings[:-1]) if has_columns else choice.name
        cell = Cell(offer, mark, prices[choice.options] if mark else (), choice == chosen)
        rows.setdefault(label, []).append(cell)
    legend = [f"{dial.name}: {dial.means}." for dial in defense.dials if dial.means]
    if any(prices.values()) and (method := method_of(defense)):
        legend.append(method)
    return Defending(
        columns=tuple(f"{last.name} = {option}" for option in last.options) if has_columns else ("",),
        rows=tuple(GridRow(label, tuple(cells)) for label, cells in rows.items()),
        legend=" ".join(legend),
    )


def _mark(findings: Sequence[Finding]) -> Mark | None:
    """Return the worst of their marks."""
    marks = [finding.mark for finding in findings]
    for state in ("broken", "open", "held"):
        if words := dict.fromkeys(mark.words for mark in marks if mark.state == state):
            is_partly = state == "broken" and marks[0].state == "held"
            return Mark("partly" if is_partly else state, ", ".join(words))
    return None
