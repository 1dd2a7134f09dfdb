"""Record how each level begins, so a page can answer the first choices before Python has loaded.

An opening has the turns nearest to the start, as the real game gave them.
docs/live/game/state/opening.js reads it.
"""

from __future__ import annotations

import json
from collections import deque
from contextlib import closing
from pathlib import Path
from typing import Any

import msgspec

from kvlab.course.catalog import our_cases
from kvlab.game.controller import GameController
from kvlab.web import game

BUDGET = 40_000
"""Bytes of an opening at which the recording stops. The last move, with its menus, may go beyond them."""

CHOICES_MAX = 40
"""Moves and tips to try in a level. Each move starts a cluster, and the site's build waits for that."""

WAYS_BACK = ("undo", "again", "back", "retry", "close")
"""The ids of the offers that lead back to an earlier turn."""


class Opening:
    """Turns, and the choices that lead from one to the next.

    A turn is mostly like the one before it. So `parts` has each value only once, and a list or an object
    has only the places of its values.
    """

    def __init__(self) -> None:
        self._parts: dict[str, int] = {}  # as JSON, each with its place
        self.after: dict[int, dict[int, int]] = {}
        """By the places of a turn and of an offer's id: the place of the next turn."""

    def add(self, value: Any) -> int:
        """Return the place of this value."""
        if isinstance(value, dict):
            value = {name: self.add(part) for name, part in value.items()}
        elif isinstance(value, list | tuple):
            value = [self.add(part) for part in value]
        return self._parts.setdefault(msgspec.json.encode(value).decode(), len(self._parts))

    def encode(self) -> bytes:
        parts = [msgspec.Raw(part) for part in self._parts]
        return msgspec.json.encode({"after": self.after, "parts": parts})


def record(start: GameController, budget: int = BUDGET) -> bytes:
    """Try all choices, the nearest to the start first, until the budget is spent."""
    opening = Opening()
    at_once: deque[tuple[int, GameController, str]] = deque()
    later: deque[tuple[int, GameController, str]] = deque()

    def reach(place: int, play: GameController) -> None:
        opening.after[place] = {}
        view = play.view()  # without a case's switch to your repair: that waits for Python
        if view.defense is not None:  # its search needs Python
            return
        for offer in dict.fromkeys((*view.tools, *view.offers, *view.picture.clicks)):
            is_free = offer.id in WAYS_BACK or offer.id.startswith("menu ")  # it makes no move
            if offer.enabled:
                (at_once if is_free else later).append((place, play, offer.id))

    def follow(before: int, play: GameController, offer: str) -> None:
        play = play.fork()
        with closing(game.on_a_page(play)) as shown:
            place = opening.add(msgspec.to_builtins(game.turn_after(shown, offer)))
        opening.after[before][opening.add(offer)] = place
        if place not in opening.after:
            reach(place, play)

    with closing(game.on_a_page(start)) as shown:
        reach(opening.add(msgspec.to_builtins(game.turn_of(shown))), start)
    tried = 0
    while at_once or (later and tried < CHOICES_MAX and len(opening.encode()) < budget):
        if not at_once:
            tried += 1
        follow(*(at_once or later).popleft())
    return opening.encode()


def write_levels(to: Path) -> None:
    """Write what a page knows of the levels and the cases without Python."""
    (to / "openings").mkdir(parents=True)
    for name, levels in ("levels", game.levels()), ("cases", list(map(game.about, our_cases()))):
        (to / f"{name}.json").write_text(json.dumps(levels), encoding="utf-8")
        for level in levels:
            opening = record(game.new_play(level["number"], second=level["second"]))
            (to / "openings" / f"{level['name']}.json").write_bytes(opening)
