"""Decide when a replay advances to its next step automatically."""

from __future__ import annotations

from kvlab.game.own_code.playback import LAST, NEXT
from kvlab.game.view_model import View

BACK, PAUSE = "undo", "pause"
"""The ids of the tool that steps back, and of the screen's own control."""
LOOK_S, WORD_S = 1.0, 0.2
"""Seconds to look at a step's picture, and to read each word of its sentence."""
LATE_S = 0.6
"""Seconds after the end of a replay or a search in which a press was still meant for that."""


def has_next_step(view: View) -> bool:
    return any(offer.id == NEXT for offer in view.offers)


def is_watched(view: View) -> bool:
    """Return whether this is a step of something to watch, which may be its last."""
    return view.phase in ("solution", "cure") or not view.par


class Autoplay:
    """The caller passes the time. Unless `is_on`, each replay starts paused."""

    def __init__(self, *, is_on: bool) -> None:
        self._is_on = is_on
        self.is_paused = not is_on
        self._first: View | None = None  # step 0 of what you watch
        self._late_until_s = 0.0

    def delay_s(self, view: View) -> float | None:
        """Return how long this view stays. None: until you choose."""
        if self.is_paused or not has_next_step(view):
            return None
        return LOOK_S + WORD_S * len(view.picture.said.split())

    def note_choice(self, offer: str) -> None:
        """A step by hand pauses. After any other choice, what you watch plays again."""
        self.is_paused = offer in (NEXT, LAST, BACK) or not self._is_on

    def note_change(self, before: View, view: View, now_s: float) -> None:
        if not is_watched(before):
            self._first = view
        is_last_step = has_next_step(before) and is_watched(view) and not has_next_step(view)
        if is_last_step or before.phase == "searching":
            self._late_until_s = now_s + LATE_S

    def can_step_back(self, view: View) -> bool:
        return view != self._first

    def swallows_press(self, now_s: float) -> bool:
        """Return whether a press comes too soon after an end. All repeats of a key that is held down do."""
        if now_s >= self._late_until_s:
            return False
        self._late_until_s = now_s + LATE_S
        return True

    def accept_presses(self) -> None:
        self._late_until_s = 0.0
