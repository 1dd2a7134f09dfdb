"""The controller of a case's game. One key switches between the starter code and the student's repair."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from kvlab.course.verdict import Check
from kvlab.debugger.recorded_run import FOR_THE_DEBUGGER, run_of_check
from kvlab.errors import KvlabError, UserError
from kvlab.game.controller import GameController, reason_of
from kvlab.game.defense.attack_replay import DEFEND
from kvlab.game.own_code.attack_replay import Attack, film_of_attack, saved_attack
from kvlab.game.own_code.debugger_controller import Debugger
from kvlab.game.own_code.level_controller import OwnCodeController
from kvlab.game.own_code.playback import RESUME, Playback
from kvlab.game.own_code.repair_snapshot import Repair, starter_of, text_in
from kvlab.game.view_model import Offer, View
from kvlab.text.textfile import read_text

MINE, ATTACK = "mine", "attack"
"""The ids of the tool that switches, and of the offer after a win."""
TRY_ATTACK = "Try your attack on your repair"
STARTER = "the original"


def which_of_ours(view: View) -> str:
    """Say whose code runs in a case's game, if it isn't the player's."""
    if view.defense is not None or any(offer.id == DEFEND for offer in view.offers):
        return "the design that you chose"
    return "the cure" if view.phase == "cure" else STARTER


class RepairController:
    """Has `view`, `choose`, `prepare` and `close`, like `GameController`. It begins with the starter code.

    `piece` is the student's file, which runs only when they ask for it. `saved_win` returns the scenario of
    their last win, or "". An error in that file becomes the view's `notice`, and raises no exception.
    """

    def __init__(self, starter: GameController, piece: Path, saved_win: Callable[[], str] = str) -> None:
        self.starter = starter
        """The game against our code. Only its wins are saved."""
        self._piece, self._saved_win = piece, saved_win
        self._starter_text = read_text(starter_of(starter.level))
        self._play = starter  # the one on the screen
        self._yours: tuple[Repair, OwnCodeController] | None = None
        self._carried: Sequence[str] | None = None  # the moves of `_play` right after the last switch
        self._film: Playback | Debugger | None = None
        self._notice = ""
        self.has_beaten_yours = False
        """Whether a game on your repair was won, at any time."""

    def has_repair(self) -> bool:
        """Return whether your file is there, and differs from the starter."""
        try:
            return text_in(self._piece) != self._starter_text
        except UserError:
            return False

    def view(self) -> View:
        view = self._view_of_the_game() if self._film is None else self._film.view()
        return replace(view, notice=self._notice or view.notice)

    def _view_of_the_game(self) -> View:
        view = self._play.view()
        if self._yours is not None and self._play is not self.starter:
            # The tips and the solution are about the starter.
            tools = (replace(tool, enabled=False) if tool.id == "hint" else tool for tool in view.tools)
            return replace(view, code=self._yours[0].code(), tools=(*tools, Offer(MINE, "Original")))
        view = replace(view, whose=which_of_ours(view), tools=(*view.tools, Offer(MINE, "My code")))
        if view.phase == "won" and self.has_repair():
            offers = Offer(ATTACK, TRY_ATTACK), *view.offers
            return replace(view, offers=offers, main=ATTACK, is_finished=False)
        return view

    def choose(self, offer: str) -> None:
        """Do what the offer with this id says. Ignore an id that isn't offered now."""
        view = self.view()
        cells = [cell.offer for row in view.defense.rows for cell in row.cells] if view.defense else []
        offered = *view.offers, *view.tools, *cells, *view.picture.clicks
        if view.debugging is None and not any(one.id == offer and one.enabled for one in offered):
            return
        self._notice = ""
        if self._film is not None and offer == RESUME:
            self.end_film()
        elif self._film is not None:
            self._film.choose(offer)
        elif offer == MINE:
            self.show(yours=self._play is self.starter)
        elif offer == ATTACK:
            self.try_attack()
        elif self._play is not self.starter and self._is_outdated():
            self._try(self._reload)
        else:
            self._play.choose(offer)
        self.has_beaten_yours |= self._yours is not None and self._yours[1].has_won

    def work(self) -> None:
        self._play.work()

    def prepare(self) -> None:
        self._play.prepare()

    def close(self) -> None:
        self.starter.close()
        if self._yours is not None:
            self._yours[1].close()

    # -- what a page or a command can begin with -------------------------------------------------

    def end_film(self) -> None:
        """Show the game as you have left it."""
        self._film, self._notice = None, ""

    def show(self, *, yours: bool) -> None:
        """Let the servers run your repair, or the starter, and make the moves so far again."""
        self._film = None
        self._try(partial(self._switch, yours=yours))

    def try_attack(self) -> None:
        """Show a win on your repair: that on the board, or else the saved one, or else our solution."""
        self._film = None
        self._try(self._begin_attack)

    def watch_failure(self, check: Check) -> None:
        """Debug the run of a check that your file has failed. `can_be_played` says if it has one."""
        self._film = None
        self._try(partial(self.load_failure, check))

    def load_failure(self, check: Check) -> None:
        """Do the same, but raise KvlabError if that doesn't work. Then the view stays as it is."""
        repair = Repair(self.starter.level, text_in(self._piece))
        level = repair.level()
        run = run_of_check(check, repair.file, effort=FOR_THE_DEBUGGER)
        self._film = Debugger(run, level.title, repair.code(), (Offer(RESUME, "Go to the game"),))

    # -- how that is done ------------------------------------------------------------------------

    def _try(self, do: Callable[[], None]) -> None:
        self._notice = ""
        try:
            do()
        except KvlabError as error:
            self._play = self.starter
            reason = reason_of(error).partition("\n")[0]
            self._notice = f"The servers run the original. {reason}"

    def _repair(self) -> Repair:
        if (text := text_in(self._piece)) == self._starter_text:
            raise UserError(f"You haven't changed {self._piece.name} yet.")
        return Repair(self.starter.level, text)

    def _is_outdated(self) -> bool:
        try:
            return self._yours is None or text_in(self._piece) != self._yours[0].text
        except UserError:
            return True

    def _load(self) -> OwnCodeController:
        """Return a new game, on your file as it is now."""
        repair = self._repair()
        play = OwnCodeController(repair.level())
        if self._yours is not None:
            self._yours[1].close()
        self._yours = repair, play
        return play

    def _switch(self, *, yours: bool) -> None:
        moves = self._play.moves()
        if yours and self._is_outdated():
            self._carry(moves, self._load())
            return
        other = self._yours[1] if yours and self._yours is not None else self.starter
        if moves == self._carried:  # you have only looked, so no move of the other game gets lost
            self._play, self._carried = other, other.moves()
        else:
            self._carry(moves, other)

    def _reload(self) -> None:
        self._carry(self._play.moves(), self._load())
        self._carried = None
        news = f"{self._piece.name} has changed, so your moves ran again on the new code."
        self._notice = " ".join(filter(None, [news, self._notice, "Now choose again."]))

    def _carry(self, moves: Sequence[str], to: GameController) -> None:
        to.follow(moves)
        self._play, self._carried = to, to.moves()
        if (made := len(self._carried)) < len(moves):
            self._notice = f"With this code, move {made + 1} isn't possible, so you go on from there."

    def _begin_attack(self) -> None:
        repair, game = self._repair(), self.starter.game
        attack = Attack(game) if game.position.won else saved_attack(game.level, self._saved_win)
        self._film = film_of_attack(attack, repair)
