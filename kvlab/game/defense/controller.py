"""The controller of the defense.

Each round has three phases. The model checker breaks the current configuration. The player finds one that
meets the requirements. Then the fault model grows, by one of the `extras` at a time, and that one breaks too.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from copy import copy
from functools import partial

from msgspec.structs import replace

from kvlab.errors import listed
from kvlab.game.defense.attack_replay import attack_on_a_requirement, attack_with_an_extra
from kvlab.game.defense.configuration import Configuration, defense_of
from kvlab.game.defense.grid import grid_of, offer_of
from kvlab.game.defense.pending_checks import Results
from kvlab.game.defense.requirement_check import Finding
from kvlab.game.level import Extra, Level
from kvlab.game.saved.checkpoint import DefenseState
from kvlab.game.scripted_moves import Choices, ScriptedMoves
from kvlab.game.view_model import FaultModel, Offer, Outcome, View

WATCH, STOP, FILL, EXTRA, NEXT_BOSS = "watch", "stop", "fill", "extra", "next boss"


class DefenseSession:
    """A choice, or the end of a search, may return an attack to replay. The session then resumes."""

    def __init__(self, level: Level) -> None:
        self._level, self._defense = level, defense_of(level)
        self._begin_round(0, Configuration.first(level))

    def _begin_round(self, number: int, choice: Configuration) -> None:
        self._round, self._choice = number, choice
        self._results = Results(self._level, self._defense.rounds[number])
        self._results.ask(choice, self._results.wishes)
        self._extras_seen, self._challenged = 0, ""
        self._restored: tuple[str, ...] = ()  # they stay in the checkpoint, even if their search is stopped
        self._after_search: Callable[[DefenseSession], ScriptedMoves | None] | None = None
        self._notice = ""

    @property
    def is_searching(self) -> bool:
        return bool(self._results.waiting)

    @property
    def is_done(self) -> bool:
        """Return whether the last boss is content, and kvlab has used all its extra powers."""
        return not self.is_searching and self._winner() is not None and not self.onward()

    def _winner(self) -> Configuration | None:
        """Return the chosen setting if it holds, or else another one that does."""
        return next(filter(self._results.holds, (self._choice, *Configuration.each(self._level))), None)

    def _broken(self) -> list[Finding]:
        return [finding for finding in self._results.of(self._choice) if finding.attack is not None]

    def _next_extra(self) -> Extra | None:
        return next(iter(self._results.boss.extras[self._extras_seen :]), None)

    # -- what the player sees --------------------------------------------------------------------

    def view(self, of_the_game: View) -> View:
        outcome, banner, text = self._words()
        return replace(
            of_the_game,
            phase="searching" if self.is_searching else "defending",
            goal=self._results.boss.goal,
            rule=self._defense.rule,
            defense=grid_of(self._results, self._choice),
            fault_models=self._fault_models(),
            code=None,
            outcome=outcome,
            banner=banner,
            text=f"{self._notice} {text}".strip(),
        )

    def _fault_models(self) -> tuple[FaultModel, ...]:
        """While the chosen setting has no result, return those of the results in the grid."""
        if not self.is_searching and (findings := self._results.of(self._choice)):
            return tuple(FaultModel(one.requirement.text, one.fault_model, one.mark) for one in findings)
        others = (self._results.of(choice) for choice in Configuration.each(self._level))
        return tuple(FaultModel(one.requirement.text, one.fault_model) for one in max(others, key=len))

    def _words(self) -> tuple[Outcome, str, str]:
        """Return the outcome, the banner, and the text below it."""
        results, name = self._results, self._choice.name
        if self.is_searching:
            choice, requirement = results.waiting[0]
            progress = f'"{requirement.text}": {results.positions} positions so far.'
            return "", f"kvlab attacks {choice.name}...", progress
        if results.holds(self._choice):
            parts = [_doubt(results.of(self._choice)), results.boss.text, self._limits()]
            banner = f"With {name}, kvlab found no attack. Your boss is happy."
            return "win", banner, " ".join(filter(None, parts))
        winner = self._winner()
        text = (
            f"Your win with {winner.name} stays."
            if winner
            else "Your boss wants a better setting. Choose one."
        )
        if broken := [f'"{finding.requirement.text}"' for finding in self._broken()]:
            return "loss", f"With {name}, kvlab breaks {listed(broken)}.", text
        return "", "Now you defend.", text

    def _limits(self) -> str:
        """Name the extra powers that have beaten the chosen setting."""
        powers = []
        for extra in self._results.boss.extras:
            if (finding := self._results.finding(self._choice, extra)) and finding.attack is not None:
                powers.append(extra.power)
        return f"But kvlab beats it with {listed(powers, 'or')}." if powers else ""

    # -- what the player can choose --------------------------------------------------------------

    def onward(self) -> Choices:
        """Return the one way on, once this boss is content. The last boss has none."""
        if self.is_searching or (winner := self._winner()) is None:
            return {}
        if (extra := self._next_extra()) is not None:
            return {Offer(EXTRA, f"Give kvlab {extra.power}"): partial(self._allow, winner, extra)}
        if self._round + 1 < len(self._defense.rounds):
            return {
                Offer(NEXT_BOSS, "Meet your next boss"): partial(self._begin_round, self._round + 1, winner)
            }
        return {}

    def offers(self) -> Choices:
        """Return all but the cells of the grid."""
        if self.is_searching:
            return {Offer(STOP, "Stop the search"): self._stop}
        offers = self.onward()
        if self._broken():
            offers[Offer(WATCH, "Watch that attack")] = self._shortest_attack
        if self._winner() and not all(map(self._results.of, Configuration.each(self._level))):
            offers[Offer(FILL, "Fill the grid")] = self._fill
        return offers

    def cells(self) -> Choices:
        return {
            offer_of(choice, enabled=not self.is_searching): partial(self._try, choice)
            for choice in Configuration.each(self._level)
        }

    # -- what a choice does ----------------------------------------------------------------------

    def _try(self, choice: Configuration) -> ScriptedMoves | None:
        self._results.ask(choice, self._results.wishes)
        self._choice, self._notice, self._after_search = choice, "", DefenseSession._shortest_attack
        return self._if_searched()

    def _allow(self, winner: Configuration, extra: Extra) -> ScriptedMoves | None:
        self._results.ask(winner, [extra])
        self._choice, self._notice, self._after_search = winner, "", DefenseSession._extra_attack
        return self._if_searched()

    def _fill(self) -> None:
        self._notice = ""
        for choice in Configuration.each(self._level):
            self._results.ask(choice, self._results.wishes)

    def work(self) -> ScriptedMoves | None:
        """Search for a moment. In the end, return the attack that kvlab has found. Raises UserError."""
        if self.is_searching:
            self._results.work()
        return self._if_searched()

    def _if_searched(self) -> ScriptedMoves | None:
        if self.is_searching or self._after_search is None:
            return None
        show, self._after_search = self._after_search, None
        return show(self)

    def _shortest_attack(self) -> ScriptedMoves | None:
        shortest = min(self._broken(), key=lambda finding: len(finding.attack or ()), default=None)
        return None if shortest is None else attack_on_a_requirement(self._choice, shortest)

    def _extra_attack(self) -> ScriptedMoves | None:
        extra = self._results.boss.extras[self._extras_seen]
        finding = self._results.finding(self._choice, extra)
        assert finding is not None
        self._extras_seen, self._challenged = self._extras_seen + 1, self._choice.name
        if finding.attack is not None:
            return attack_with_an_extra(self._choice, finding, extra)
        self._notice = f"With {extra.power}, it found none either. {_doubt([finding])}".strip()
        return None

    def _stop(self) -> None:
        self.cancel()
        self._notice = "You have stopped the search, so it shows nothing."

    def cancel(self) -> None:
        """Drop all searches that haven't ended."""
        self.close()
        self._results.waiting.clear()
        self._after_search = None

    def close(self) -> None:
        self._results.close()

    # -- keeping it ------------------------------------------------------------------------------

    def fork(self) -> DefenseSession:
        other = copy(self)
        other._results = self._results.fork()
        return other

    def state(self) -> DefenseState:
        asked = {choice.name for choice in Configuration.each(self._level) if self._results.is_asked(choice)}
        tried = tuple(sorted(asked.union(self._restored)))
        return DefenseState(self._round, self._choice.name, tried, self._extras_seen, self._challenged)

    def restore(self, state: DefenseState) -> None:
        """Search again for each setting that was tried, as far as the level still has it."""
        choices = {choice.name: choice for choice in Configuration.each(self._level)}
        if state.round >= len(self._defense.rounds) or state.chosen not in choices:
            return
        self.close()
        self._begin_round(state.round, choices[state.chosen])
        self._extras_seen, self._challenged, self._restored = state.extras_seen, state.challenged, state.tried
        for name, choice in choices.items():
            if name in state.tried:
                self._results.ask(choice, self._results.wishes)
            if name == state.challenged:
                self._results.ask(choice, self._results.boss.extras[: state.extras_seen])


def _doubt(findings: Sequence[Finding]) -> str:
    """Say so if a search has met an error, or has stopped before it had tried all its moves."""
    if errors := [finding.error for finding in findings if finding.error]:
        return f"But an error in the code may hide one: {errors[0].rstrip('.')}."
    positions = sum(finding.tried for finding in findings if not finding.is_done)
    return f"It stopped after {positions:,} positions, so there may still be one." if positions else ""
