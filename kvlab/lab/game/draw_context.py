"""The context that each drawing function gets: the available size, the theme and the key bindings."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from kvlab.game.view_model import View
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.text_layout import Line, widest

OFFER_KEYS = "123456789abcdefg0"
"""The keys of the offers, in their order. The letters stop before h, which shows a hint."""


def keys_of(view: View) -> dict[str, str]:
    """Return the key of each offer, by its id. In a case, c shows the code. A later offer may have no key."""
    if view.phase == "searching":  # only Esc stops that
        return {}
    keys = OFFER_KEYS if view.code is None else OFFER_KEYS.replace("c", "")
    return {offer.id: key for offer, key in zip(view.offers, keys, strict=False)}


class Room(NamedTuple):
    width: int
    height: int
    theme: Theme
    keys: Mapping[str, str]  # by the id of the offer
    chosen: str  # the id that Enter would choose

    def sized(self, width: int, height: int) -> Room:
        return self._replace(width=width, height=height)

    def lower(self, rows: int) -> Room:
        """Return what is left if something else takes these rows."""
        return self._replace(height=self.height - rows)

    def first_fit(self, drawings: Iterable[list[Line]]) -> list[Line]:
        """Return the first of these drawings that fits, or []. An empty one doesn't count."""
        fitting = (lines for lines in drawings if 0 < len(lines) <= self.height)
        return next((lines for lines in fitting if widest(lines) <= self.width), [])
