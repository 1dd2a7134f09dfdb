"""The game on a page. `GameController` has all its rules. The page draws each view, and stores the wins."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from kvlab.course.catalog import find_exercise
from kvlab.course.chapters import chapters
from kvlab.course.verdict import Key
from kvlab.errors import UserError
from kvlab.game import move_history as rules
from kvlab.game.controller import GameController
from kvlab.game.level import level_of
from kvlab.game.view_model import Offer, View

if TYPE_CHECKING:
    from kvlab.web.case_game import CaseGame

WORK = "work"
"""The choice that lets kvlab's search go on for a moment. Its work is counted, so the same choices lead to
the same turn, also in a search."""

START_OF_A_LINK = "The player is the network, and chooses what happens to the servers and their messages."


class Turn(msgspec.Struct, frozen=True):
    """What the page gets for a choice."""

    view: View
    moves: tuple[str, ...]
    """The `line` of each move that the player has made against our code. The address has them."""
    win: str = ""
    """The scenario to store, if this choice has won the level."""
    refusal: str = ""
    """Why the stored game didn't open, or that in the page's address."""
    is_on_repair: bool = False
    """The view shows a game against the player's own code, so `moves` aren't its moves."""
    checkpoint: str = ""
    """The player's game against our code, for the page to store."""
    is_shared: bool = False
    """The view shows the game of a link."""


class Game:
    """The level that a page has open."""

    def __init__(self) -> None:
        self._play: GameController | CaseGame | None = None
        self._shows_link = False

    def open(
        self,
        number: Key,
        *,
        second: bool = False,
        moves: Sequence[str] = (),
        shared: bool = False,
        checkpoint: str = "",
        choices: Sequence[str] = (),
        repair: str | None = None,
        saved_win: str = "",
        attack: bool = False,
    ) -> Turn:
        """Leave the open level, and begin the first or `second` one of this chapter, or that of a case.

        `moves` come from the page's address. If they are `shared`, the player only watches them.
        The player's own game goes on from the `checkpoint`, if there is one.
        `choices` are the offers that the player has chosen since, before Python was there.

        A case also gets the `repair` and the `saved_win` that the browser has stored. The repair runs when
        the player chooses that, or at once, in the film of an `attack`.
        """
        ours = new_play(number, second=second)
        self.close()
        refusal = _restore(ours, checkpoint)
        is_own_bookmark = ours.moves() == list(moves) and not ours.game.position.won
        if shared and not is_own_bookmark:
            refusal = _follow_address(ours, moves, shared=True) or refusal
        elif not ours.moves():
            refusal = _follow_address(ours, moves, shared=False) or refusal
        self._shows_link = shared and ours.view().phase == "solution"
        self._play = play = on_a_page(ours, saved_win)
        if not isinstance(play, GameController) and repair is not None:
            play.edit(repair)
            if attack:
                play.try_attack()
        for offer in choices:
            _choose(play, offer)
            self._shows_link = self._shows_link and play.view().phase == "solution"
        return replace(self._with_link(turn_of(play)), refusal=refusal)

    def _with_link(self, turn: Turn) -> Turn:
        """While a link plays, its one way out leads to the player's own game, and never starts that again."""
        view = turn.view
        self._shows_link = self._shows_link and view.phase == "solution"
        if not self._shows_link:
            return turn
        if view.moves == 0:
            view = replace(view, picture=replace(view.picture, said=START_OF_A_LINK))
        leave = Offer("resume", "Back to your own game" if turn.moves else "Play it yourself")
        offers = (*(offer for offer in view.offers if offer.id in ("next", "last")), leave)
        tools = (Offer("undo", "Step back", view.moves > 0),)
        return replace(
            turn, view=replace(view, offers=offers, main=offers[0].id, tools=tools), is_shared=True
        )

    def choose(self, offer: str, repair: str | None = None) -> Turn:
        """Choose the offer with this id. A case's `repair` may have changed in another tab."""
        play = self._opened()
        if not isinstance(play, GameController) and repair is not None:
            play.edit(repair)
        return self._with_link(turn_after(play, offer))

    def prepare(self) -> None:
        """Do what an undo has put off, while the player thinks."""
        self._opened().prepare()

    def close(self) -> None:
        if self._play is not None:
            self._play.close()
            self._play = None

    def _opened(self) -> GameController | CaseGame:
        if self._play is None:
            raise UserError("no level is open")
        return self._play


def new_play(number: Key, *, second: bool = False) -> GameController:
    return GameController(level_of(find_exercise(number), second=second))


def on_a_page(play: GameController, saved_win: str = "") -> GameController | CaseGame:
    """Return a chapter's play as it is, and a case's with the switch to your repair."""
    if not play.level.piece:
        return play
    from kvlab.web.case_game import CaseGame  # only now: a chapter's level shouldn't wait for its imports

    return CaseGame(play, saved_win)


def turn_of(play: GameController | CaseGame) -> Turn:
    is_on_repair = not isinstance(play, GameController) and play.is_on_repair
    ours = _ours(play)
    return Turn(play.view(), tuple(ours.moves()), is_on_repair=is_on_repair, checkpoint=ours.checkpoint())


def turn_after(play: GameController | CaseGame, offer: str) -> Turn:
    """Choose the offer with this id, and return what the page gets for it."""
    before = _ours(play).game.position
    _choose(play, offer)
    game = _ours(play).game
    wins = game.position.won and game.position is not before
    return replace(turn_of(play), win=game.scenario() if wins else "")


def _ours(play: GameController | CaseGame) -> GameController:
    """Return the play against our code. Only its moves go into an address, and only its wins count."""
    return play if isinstance(play, GameController) else play.starter


def _choose(play: GameController | CaseGame, offer: str) -> None:
    if offer == WORK:
        _ours(play).work()
    else:
        play.choose(offer)


def _restore(play: GameController, checkpoint: str) -> str:
    """Go on from a checkpoint, if there is one. Return why that didn't work, or ""."""
    try:
        if checkpoint:
            play.restore(checkpoint)
    except UserError as error:
        return f"Your half-played game didn't open: {error}. Your next move replaces it."
    return ""


def _follow_address(play: GameController, moves: Sequence[str], *, shared: bool) -> str:
    """Make or show the moves of an address. Return why that didn't work, or ""."""
    try:
        if shared:
            with closing(rules.Game(play.level)) as other:
                _make(other, moves)
            play.watch(other)
        else:
            _make(play.game, moves)
    except UserError as error:
        if not shared:
            play.game.go_back_to(0)
        instead = "Here is your own game" if play.moves() else "You can play the level from its start"
        return f"The game in this link didn't open: {error}. {instead}."
    return ""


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

    `make site` writes it to a file (publish/bundle/game_openings.py).
    """
    of, game = find_exercise(number), Game()
    first = game.open(number, second=second).view
    game.close()
    return {
        "number": number,
        "second": second,
        "name": f"{number}b" if second else str(number),
        "first": msgspec.to_builtins(first),
        "place": {"file": of.piece, "folder": Path(of.place).name},
        "starter": of.given_files().get("break.scenario", ""),
    }
