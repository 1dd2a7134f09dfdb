"""The game on a page. `Play` has all its rules. The page draws each view, and stores the wins."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from kvlab.course.chapters import Chapter, chapters
from kvlab.course.exercises import exercise
from kvlab.course.verdict import Key
from kvlab.errors import UserError
from kvlab.game import game as rules
from kvlab.game.level import level_of
from kvlab.game.play import Play
from kvlab.game.view import View

SAVED = "Your win is saved in this browser."
"""What becomes of a win. If the browser can't store it, the page says that instead."""


class Turn(msgspec.Struct, frozen=True):
    """What the page gets for a choice."""

    view: View
    moves: tuple[str, ...]
    """The `line` of each move that the player has made. The page keeps them in its address."""
    win: str = ""
    """The scenario to store, if this choice has won the level."""
    refusal: str = ""
    """Why the game in the page's address didn't open."""


class Game:
    """The level that a page has open."""

    def __init__(self) -> None:
        self._play: Play | None = None

    def open(
        self,
        number: Key,
        *,
        second: bool = False,
        moves: Sequence[str] = (),
        shared: bool = False,
        choices: Sequence[str] = (),
    ) -> Turn:
        """Leave the open level, and begin the first or `second` one of this chapter, or that of a case.

        `moves` come from the page's address. If they are `shared`, the player only watches them.
        `choices` are the offers that the player has chosen since, before Python was there.
        """
        play = new_play(number, second=second)
        self.close()
        self._play, refusal = play, ""
        try:
            if shared:
                with closing(rules.Game(play.level)) as other:
                    _make(other, moves)
                play.watch(other)
            else:
                _make(play.game, moves)
        except UserError as error:
            play.game.go_back_to(0)
            refusal = f"The game in this link didn't open: {error}. You can play the level from its start."
        for offer in choices:
            play.choose(offer)
        return replace(turn_of(play), refusal=refusal)

    def choose(self, offer: str) -> Turn:
        """Choose the offer with this id."""
        return turn_after(self._opened(), offer)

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


def new_play(number: Key, *, second: bool = False) -> Play:
    return Play(level_of(exercise(number), second=second), on_win=lambda scenario: SAVED)


def turn_of(play: Play) -> Turn:
    return Turn(play.view(), tuple(move.line for move in play.game.made))


def turn_after(play: Play, offer: str) -> Turn:
    """Choose the offer with this id, and return what the page gets for it."""
    had_won = play.game.position.won
    play.choose(offer)
    wins = play.game.position.won and not had_won
    return replace(turn_of(play), win=play.game.scenario() if wins else "")


def _make(game: rules.Game, lines: Sequence[str]) -> None:
    """Make the moves of an address. A line only picks one of the level's moves, and never runs itself."""
    if len(lines) > rules.MOVES_MAX:
        raise UserError(f"it has {len(lines)} moves, and a game ends after {rules.MOVES_MAX}")
    for number, line in enumerate(lines, start=1):
        if (move := game.find(line)) is None:
            causes = "Maybe the link is cut off, or the level has changed"
            raise UserError(f"the level doesn't offer its move {number}. {causes}")
        game.make(move)


def levels() -> list[dict[str, Any]]:
    """Return `about` each first level, and then each second one."""
    firsts = [about(number) for number, of in chapters().items() if of.has_level]
    return firsts + [about(number, second=True) for number, of in chapters().items() if of.has_second_level]


def about(number: Key, *, second: bool = False) -> dict[str, Any]:
    """Return what a page shows of a level before Python is there, and where a win belongs.

    `make site` writes it to a file (publish/openings.py).
    """
    of, game = exercise(number), Game()
    first = game.open(number, second=second).view
    game.close()
    return {
        "number": number,
        "second": second,
        "name": f"{number}b" if second else str(number),
        "first": msgspec.to_builtins(first),
        "place": {"file": of.piece, "folder": Path(of.place).name},
        "starter": of.file("break.scenario").read_text(encoding="utf-8") if isinstance(of, Chapter) else "",
    }
