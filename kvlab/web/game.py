"""The game on a page. `Play` has all its rules. The page draws each view, and stores the wins."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import msgspec

from kvlab.course.chapters import Chapter, chapters
from kvlab.course.exercises import exercise
from kvlab.course.verdict import Key
from kvlab.errors import UserError
from kvlab.game.level import level_of
from kvlab.game.play import Play
from kvlab.game.view import View

SAVED = "Your win is saved in this browser."
"""What becomes of a win. If the browser can't store it, the page says that instead."""


class Turn(msgspec.Struct, frozen=True):
    """What the page gets for a choice."""

    view: View
    win: str = ""
    """The scenario to store, if this choice has won the level."""


class Game:
    """The level that a page has open."""

    def __init__(self) -> None:
        self._play: Play | None = None
        self._win = ""

    def open(self, number: Key) -> Turn:
        """Leave the open level, and begin that of this chapter or case."""
        level = level_of(exercise(number))
        self.close()
        self._play = Play(level, on_win=self._keep)
        return Turn(self._play.view())

    def choose(self, offer: str) -> Turn:
        """Choose the offer with this id."""
        play, self._win = self._opened(), ""
        play.choose(offer)
        return Turn(play.view(), self._win)

    def prepare(self) -> None:
        """Do what an undo has put off, while the player thinks."""
        self._opened().prepare()

    def close(self) -> None:
        if self._play is not None:
            self._play.close()
            self._play = None

    def _opened(self) -> Play:
        if self._play is None:
            raise UserError("no level is open")
        return self._play

    def _keep(self, scenario: str) -> str:
        self._win = scenario
        return SAVED


def levels() -> list[dict[str, Any]]:
    """Return `about` each chapter that has a level."""
    return [about(number) for number, of in chapters().items() if of.has_level]


def about(number: Key) -> dict[str, Any]:
    """Return what a page shows of a level before Python is there, and where a win belongs.

    `make site` writes it to a file (pack.py).
    """
    of, game = exercise(number), Game()
    first = game.open(number).view
    game.close()
    return {
        "number": number,
        "first": msgspec.to_builtins(first),
        "place": {"file": of.piece, "folder": Path(of.place).name},
        "starter": of.file("break.scenario").read_text(encoding="utf-8") if isinstance(of, Chapter) else "",
    }
