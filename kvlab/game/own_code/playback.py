"""Step through the frames of a finished run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.game.view_model import Offer, Outcome, Picture, View

NEXT, LAST, RESUME = "next", "last", "resume"
"""The ids of a film's offers. The one who shows the film knows where RESUME leads."""


class Ending(NamedTuple):
    """The text above the last picture."""

    banner: str
    text: str
    outcome: Outcome
    """"": the run shows neither that your code works, nor that it fails."""


class Playback:
    """`frame` has what stays the same in each step. Its banner says what the player is watching."""

    def __init__(self, frame: View, pictures: Sequence[Picture], ending: Ending) -> None:
        self._frame, self._pictures, self._ending = frame, pictures, ending
        self._place = 0

    def view(self) -> View:
        """Return the present step. The offers of the frame come after those that go on."""
        frame, steps, has_begun = self._frame, len(self._pictures) - 1, self._place > 0
        tools = Offer("undo", "Step back", has_begun), Offer("again", "Start again", has_begun)
        view = replace(frame, picture=self._pictures[self._place], moves=self._place, tools=tools)
        if self._place < steps:
            offers = Offer(NEXT, "Next step"), Offer(LAST, "Go to the end"), *frame.offers
            banner = f"{frame.banner}: step {self._place} of {steps}"
            return replace(view, banner=banner, offers=offers, main=NEXT)
        banner, text, outcome = self._ending
        phase = "failed" if outcome == "loss" else frame.phase
        return replace(view, banner=banner, text=text, outcome=outcome, phase=phase, is_finished=True)

    def choose(self, offer: str) -> None:
        """Go to another step. Any other id does nothing."""
        steps = len(self._pictures) - 1
        places = {NEXT: min(self._place + 1, steps), LAST: steps, "undo": max(self._place - 1, 0), "again": 0}
        self._place = places.get(offer, self._place)
