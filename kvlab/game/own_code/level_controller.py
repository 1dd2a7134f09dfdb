"""A level whose servers run the student's code. Wins against that code aren't saved."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.config import OwnCode
from kvlab.course.pieces.loader import named_parts
from kvlab.errors import UserError
from kvlab.game.clicks import Clicks
from kvlab.game.controller import GameController
from kvlab.game.level import Level
from kvlab.game.scripted_moves import Choices
from kvlab.game.view_model import Offer, View

NOT_SAVED = "This win isn't saved, because it's against your own code."
ON_THE_BOARD = ("playing", "won", "lost")
"""The phases that show the player's own game. A solution, a cure and a defense run our code."""


class OwnCodeController(GameController):
    """With `pieces`, they replace parts of a chapter's stage. Without, the level's cluster names your file.

    Raises KvlabError if the servers can't start.
    """

    mistaken = "your code has a mistake"

    def __init__(self, level: Level, pieces: OwnCode | None = None) -> None:
        super().__init__(level, lambda _: NOT_SAVED, pieces)
        if error := self.game.position.error:
            self.close()
            raise UserError(error)
        self._whose = "your repair"
        if pieces is not None:
            parts = named_parts(pieces)
            self._whose = f"your {', '.join(parts)}" if parts else "kvlab's, as you haven't written any"

    @property
    def has_beaten_yours(self) -> bool:
        return self.has_won

    def view(self) -> View:
        view, error = super().view(), self.game.position.error
        if view.phase not in ON_THE_BOARD:
            return replace(view, whose="kvlab's")
        view = replace(view, whose=self._whose)
        if error:
            view = replace(view, outcome="loss", main="back", is_finished=False)
            return replace(view, phase="failed", banner="Your code has an error.", text=error, saved="")
        return view

    def _clicks(self) -> Clicks:
        return Clicks((), None) if self.game.position.error else super()._clicks()

    def _offers(self) -> Choices:
        """An error ends the game. It would stop each attack, and an endless loop takes seconds each time."""
        if self.game.position.error and self._show is None:
            return {
                Offer("back", "Undo a move"): self._undo,
                Offer("retry", "Start again"): self._start_again,
            }
        return super()._offers()
