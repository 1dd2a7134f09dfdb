"""The controller of one level, with its menus, hints, solution and defense. It does no rendering."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from copy import copy
from functools import partial

from msgspec.structs import replace

from kvlab.config import OwnCode
from kvlab.course.breaking import Became
from kvlab.errors import KvlabError, UserError
from kvlab.game.clicks import Clicks, in_menu
from kvlab.game.defense.configuration import Configuration
from kvlab.game.defense.controller import DefenseSession
from kvlab.game.fix_replay import with_cure
from kvlab.game.level import Level
from kvlab.game.level.move_kinds import KINDS
from kvlab.game.move_history import Game
from kvlab.game.moves import Move, times_left
from kvlab.game.narration.endings import after_a_loss, after_a_win
from kvlab.game.saved.checkpoint import FORMAT, Checkpoint
from kvlab.game.scripted_moves import Choices, ScriptedMoves
from kvlab.game.view_model import Offer, View
from kvlab.script.parse import ScriptError


class GameController:
    """`on_win` gets the scenario of each win, and returns a message that says whether it was saved."""

    mistaken = "the level has a mistake"
    """Why a choice can raise an error."""

    def __init__(
        self, level: Level, on_win: Callable[[str], str] = lambda scenario: "", pieces: OwnCode | None = None
    ) -> None:
        self.level, self._on_win = level, on_win
        self.game = Game(level, pieces)
        self.has_won = False
        """At any time, also if the player has gone back since."""
        self.hints_seen = 0
        self._hint_is_open = False
        self._menu: str | None = None
        self._saved = ""
        self._mistake = ""  # of the level, if the last choice has met one
        self._show: ScriptedMoves | None = None
        self._place = 0  # in the show
        self._defense = DefenseSession(level) if _can_defend(level) else None
        self._has_cure = level.can_run_cure
        self._defends = False

    def choose(self, offer: str) -> None:
        """Do what the offer with this id says. Ignore an id that isn't offered now: a second click."""
        clicks = self._clicks().choices(self._make, self._open)
        for choice, do in (clicks | self._offers() | self._tools() | self._cells()).items():
            if choice.id == offer and choice.enabled:
                self._try(do)
                return

    def work(self) -> None:
        """Let kvlab search for a moment. Call this again and again, while the phase is "searching"."""
        if (session := self._open_defense()) is not None:
            self._try(session.work)
            if self._mistake:
                session.cancel()

    def _try(self, do: Callable[[], ScriptedMoves | None]) -> None:
        """A mistake in a teacher's level must not end a student's game."""
        self._mistake = ""
        try:
            if (show := do()) is not None:
                self._watch(show)
        except KvlabError as error:
            self._mistake = f"Nothing has changed, because {self.mistaken}: {reason_of(error)}."

    def moves(self) -> list[str]:
        """Return the `line` of each move that the player has made."""
        return [move.line for move in self.game.made]

    def follow(self, lines: Sequence[str]) -> None:
        """Start again, and make these moves, up to the first one that isn't possible."""
        self._start_again()
        for line in lines:
            if (move := self.game.find(line)) is None:
                return
            self._try(partial(self._make, move))
            if self._mistake or self.game.position.error:
                return

    def prepare(self) -> None:
        """Do the work that an undo has put off, so the next move is quick."""
        if self.game.position.verdict is None:
            self.game.board()

    def close(self) -> None:
        self.game.close()
        if self._defense is not None:
            self._defense.close()

    def watch(self, shared: Game) -> None:
        """Show another player's game step by step. Its moves never become this player's."""
        ending = ("That breaks it.", self.level.why) if shared.position.won else ("It ends here.", "")
        pictures = [position.picture for position in shared.positions]
        self._watch(ScriptedMoves("solution", "A shared game", pictures, *ending))

    def fork(self) -> GameController:
        """Return a play that goes on from here, and leaves this one as it is."""
        self.close()  # two games can't share a cluster
        other, game = copy(self), copy(self.game)
        other.game, game.made, game.positions = game, list(game.made), list(game.positions)
        other._defense = None if self._defense is None else self._defense.fork()
        return other

    def checkpoint(self) -> str:
        """Return what `restore` needs. "": the player hasn't made a move."""
        if not self.game.made:
            return ""
        defense = None if self._defense is None else self._defense.state()
        if defense and self._show and self._show.leads_on and self._place < self._show.steps:
            defense = replace(defense, extras_seen=defense.extras_seen - 1)  # not to its end
        return Checkpoint(FORMAT, tuple(self.moves()), self.hints_seen, defense, self._defends).text()

    def restore(self, text: str) -> None:
        """Go on from a checkpoint. A win in it isn't saved again. Raises UserError, and starts again."""
        self._start_again()
        kept = Checkpoint.read(text)
        try:
            for number, line in enumerate(kept.moves, start=1):
                if (move := self.game.find(line)) is None:
                    raise UserError(f"the level no longer offers its move {number}")
                self.game.make(move)
        except KvlabError as error:
            self._start_again()
            raise UserError(reason_of(error)) from error
        self.has_won |= self.game.position.won
        self.hints_seen = min(kept.hints_seen, len(self.level.hints))
        if self._defense is not None and kept.defense is not None:
            self._defense.restore(kept.defense)
            self._defends = kept.is_choosing_settings and self.game.position.won

    # -- what the player sees --------------------------------------------------------------------

    def view(self) -> View:
        level, game, offers = self.level, self.game, tuple(self._offers())
        view = View(
            title=level.title,
            goal=level.goal,
            rule=level.rule,
            phase="playing",
            picture=game.position.picture,
            moves=len(game.made),
            par=level.par,
            code=game.code,
            offers=offers,
            main=self._main(offers),
            is_finished=self.is_finished(),
            tools=tuple(self._tools()),
        )
        if self._show is not None:
            view = self._show.view(view, self._place)
        elif (session := self._open_defense()) is not None:
            view = session.view(view)
        elif game.position.won:
            view = replace(after_a_win(view, game), saved=self._saved)
        elif game.position.verdict is not None:
            view = after_a_loss(view, game)
        if self._hint_is_open:
            hint = f"Tip {self.hints_seen} of {len(level.hints)}: {level.hints[self.hints_seen - 1]}"
            view = replace(view, hint=hint)
        if self._mistake and view.defense is not None:
            view = replace(view, text=self._mistake)
        elif self._mistake:
            view = replace(view, picture=replace(view.picture, said=self._mistake))
        return replace(view, picture=self._clicks().clickable(view.picture, offers))

    def _clicks(self) -> Clicks:
        is_playing = self._show is None and self._open_defense() is None
        return Clicks(self.game.position.moves if is_playing else (), self._menu)

    def _open_defense(self) -> DefenseSession | None:
        """Return the desk, if it's on the screen."""
        return self._defense if self._defends and self._show is None else None

    def is_finished(self) -> bool:
        """Return whether the level has nothing more to show."""
        if (show := self._show) is not None:
            return (
                show.leads_on
                and self._place == show.steps
                and (self._defense is None or self._defense.is_done)
            )
        if (session := self._open_defense()) is not None:
            return session.is_done
        return self.game.position.won and self._defense is None and not self._has_cure

    def _main(self, offers: Sequence[Offer]) -> str:
        """Return the id of the offer that stands out. No move does, and no cell of a grid."""
        if (session := self._open_defense()) is not None:
            return next((offer.id for offer in session.onward()), "")
        is_playing = self._show is None and self.game.position.verdict is None
        return "" if is_playing or self.is_finished() else offers[0].id

    # -- what the player can choose --------------------------------------------------------------

    def _offers(self) -> Choices:
        position = self.game.position
        if self._show is not None:
            return self._offers_in(self._show)
        if (session := self._open_defense()) is not None:
            return session.offers()
        if position.verdict is None:
            return self._moves(position.moves)
        if not position.won:
            return {
                Offer("retry", "Start again"): self._start_again,
                Offer("back", "Undo a move"): self._undo,
            }
        offers: Choices = {}
        if self._defense is not None:
            offers[Offer("cure", "Now defend it against kvlab")] = self._defend
        elif self._has_cure:
            offers[Offer("cure", f"Try your attack on the cure: {self.level.cure.name}")] = self._watch_cure
        return offers | {Offer("retry", "Play again"): self._start_again}

    def _offers_in(self, show: ScriptedMoves) -> Choices:
        back: Choices = {show.leave: self._leave}
        if self._place < show.steps:
            step, end = partial(self._go_to, self._place + 1), partial(self._go_to, show.steps)
            return {Offer("next", "Next step"): step, Offer("last", "Go to the end"): end, **back}
        if show.phase == "solution":
            return {Offer("retry", "Now do it yourself"): self._start_again, **back}
        if show.leads_on and self._defense is not None:
            return {
                offer: partial(self._leave_for, do) for offer, do in self._defense.onward().items()
            } | back
        return back

    def _moves(self, moves: Sequence[Move]) -> Choices:
        if self._menu is not None:
            chosen = in_menu(moves, self._menu)
            offers: Choices = {Offer(move.line, move.label): partial(self._make, move) for move in chosen}
            return offers | {Offer("close", "Back"): partial(self._open, None)}
        offers = {}
        for move in moves:
            if (menu := KINDS[move.kind].menu) and sum(other.kind == move.kind for other in moves) > 1:
                label = f"{menu} ({times_left(self.level.may, move.kind, self.game.made)} left)..."
                offers[Offer(f"menu {move.kind}", label)] = partial(self._open, move.kind)
            else:
                offers[Offer(move.line, move.label)] = partial(self._make, move)
        return offers

    def _cells(self) -> Choices:
        session = self._open_defense()
        return {} if session is None else session.cells()

    def _tools(self) -> Choices:
        watching, begun = self._show is not None, bool(self.game.made)
        return {
            Offer("undo", "Undo", begun or watching or self._menu is not None): self._undo,
            Offer("again", "Start again", begun or watching): self._again,
            Offer("hint", self._next_help(), not watching and not self.game.position.won): self._help,
        }

    def _next_help(self) -> str:
        """A hint that a move has closed comes once more before the next one."""
        if self.hints_seen and not self._hint_is_open:
            return f"Tip {self.hints_seen}"
        return f"Tip {self.hints_seen + 1}" if self.hints_seen < len(self.level.hints) else "Solution"

    # -- what a choice does ----------------------------------------------------------------------

    def _make(self, move: Move) -> None:
        self._menu = None
        self.game.make(move)
        if self.game.position.verdict is not None:
            self._hint_is_open = False
        if self.game.position.won:
            self.has_won = True
            try:
                self._saved = self._on_win(self.game.scenario())
            except (KvlabError, OSError) as error:
                self._saved = f"Your win isn't saved: {error}"

    def _open(self, menu: str | None) -> None:
        self._menu = menu

    def _undo(self) -> None:
        if self._show is not None and self._place:
            self._place -= 1
        elif self._show is not None or self._menu is not None:
            self._leave()
        elif self._defends:
            self._leave_defense()
        else:
            self.game.go_back_to(len(self.game.made) - 1)

    def _again(self) -> None:
        """Start again what is on the screen: kvlab's attack, the defense, or the game."""
        if not self._defends:
            self._start_again()
        elif (session := self._open_defense()) is None:
            self._go_to(0)
        else:
            session.close()
            self._defense = DefenseSession(self.level)

    def _start_again(self) -> None:
        self._leave()
        self._leave_defense()
        self.game.go_back_to(0)

    def _defend(self) -> None:
        self._defends = True

    def _leave_defense(self) -> None:
        """Its grid stays for the next win."""
        self._defends = False
        if self._defense is not None:
            self._defense.close()

    def _leave(self) -> None:
        self._show = self._menu = None

    def _leave_for(self, do: Callable[[], ScriptedMoves | None]) -> ScriptedMoves | None:
        self._leave()
        return do()

    def _go_to(self, step: int) -> None:
        self._place = step

    def _help(self) -> None:
        if self.hints_seen and not self._hint_is_open:
            self._hint_is_open = True
        elif self.hints_seen < len(self.level.hints):
            self.hints_seen, self._hint_is_open = self.hints_seen + 1, True
        else:
            pictures = [position.picture for position in solved(self.level).positions]
            self._watch(
                ScriptedMoves("solution", "The solution", pictures, "That breaks it.", self.level.why)
            )

    def _watch_cure(self) -> None:
        cure, replay = self.level.cure, with_cure(self.game)
        if replay.verdict.became is Became.BROKEN:
            banner, text = f"Your attack also works with {cure.name}.", f"{replay.verdict.sentence}."
        else:
            banner, text = f"With {cure.name}, your attack fails.", cure.text
        title = f"Your attack on {cure.name}"
        self._watch(
            ScriptedMoves(
                "cure", title, replay.pictures, banner, text, replay.code, rule=cure.rule, leads_on=True
            )
        )

    def _watch(self, show: ScriptedMoves) -> None:
        self._show, self._menu, self._hint_is_open = show, None, False
        self._place = 0


def _can_defend(level: Level) -> bool:
    return level.defense is not None and all(choice.can_run for choice in Configuration.each(level))


def reason_of(error: KvlabError) -> str:
    """Return why a move has failed, without the number of its line in a scenario that no one has seen."""
    return error.problems[0].message if isinstance(error, ScriptError) else str(error)


def solved(level: Level) -> Game:
    """Play a level's solution. Raises UserError if one of its moves isn't offered."""
    game = Game(level)
    for number, line in enumerate(level.solution, start=1):
        if (move := game.find(line)) is None:
            offered = "; ".join(move.line for move in game.position.moves) or "nothing"
            raise UserError(f"move {number} of the solution, `{line}`, isn't possible. There is: {offered}")
        game.make(move)
    game.close()
    return game
