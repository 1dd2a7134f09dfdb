"""Keyboard navigation: which action or cell is selected, and where each arrow key moves the selection."""

from __future__ import annotations

from kvlab.game.view_model import Cell, Offer, View

ARROWS = {"up": (-1, 0), "k": (-1, 0), "down": (1, 0), "j": (1, 0), "left": (0, -1), "right": (0, 1)}
"""By how many rows and columns each key moves it."""


def cells_of(view: View) -> list[Cell]:
    return [] if view.defense is None else [cell for row in view.defense.rows for cell in row.cells]


def choices_of(view: View) -> list[Offer]:
    """Return all that the cursor can reach. The cells come first, so they keep their numbers in a list."""
    if view.debugging is not None:
        return list(view.debugging.menu.offers) if view.debugging.menu else []
    return [*(cell.offer for cell in cells_of(view)), *view.offers]


def start(view: View) -> str:
    """Return the id at which the cursor begins."""
    if view.debugging is not None:
        return view.debugging.menu.main if view.debugging.menu else ""
    chosen = [cell.offer for cell in cells_of(view) if cell.is_chosen]
    return view.main or next((offer.id for offer in (*chosen, *view.offers)), "")


def moved_in_menu(view: View, at: str, rows: int) -> str:
    """Return the id so many rows below this one in the debugger's menu, or that at its end."""
    ids = [offer.id for offer in choices_of(view)]
    return ids[max(0, min(ids.index(at) + rows, len(ids) - 1))]


def moved(view: View, at: str, arrow: str) -> str:
    """Return the id next to this one. A list wraps around. Below a grid, the offers are one more row."""
    (down, right), offers = ARROWS[arrow], [offer.id for offer in view.offers]
    if view.defense is None:
        return offers[(offers.index(at) + down + right) % len(offers)]
    rows = [[cell.offer.id for cell in row.cells] for row in view.defense.rows]
    rows += [offers] if offers else []
    y, x = next((y, row.index(at)) for y, row in enumerate(rows) if at in row)
    row = rows[min(max(y + down, 0), len(rows) - 1)]
    if row is offers and at not in offers:
        return offers[0]
    return row[min(max(x + right, 0), len(row) - 1)]
