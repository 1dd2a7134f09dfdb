"""Desk: where the player defends. It has the dials, the table of what they have tried, and the boss."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.course.breaking import Became
from kvlab.errors import listed
from kvlab.game import view as shown
from kvlab.game.cure import with_cure
from kvlab.game.defense.choice import Choice, defense_of
from kvlab.game.defense.price import PRICES, price_of
from kvlab.game.defense.trial import Finding, Trial, is_content, played, wanted_by
from kvlab.game.game import Game
from kvlab.game.level import Cure, Dial, Level, Round
from kvlab.game.show import Show
from kvlab.game.view import Defending, Offer, Tried, View

ATTACK, STOP, NEXT_BOSS = "attack", "stop", "next boss"
DEFEND = "defend"
"""The id of the offer that leads from an attack back to the desk."""


Choices = dict[Offer, Callable[[], Show | None]]


class Row(NamedTuple):
    findings: Sequence[Finding]
    price: tuple[str, ...]


class Desk:
    """What a choice does may return an attack to show on the board. After that, the desk is back."""

    def __init__(self, level: Level) -> None:
        self._defense = defense_of(level)
        self._choice = Choice.first(level)
        self._table: dict[tuple[str, ...], Row] = {}  # by the options
        self._round = 0
        self._trial: Trial | None = None
        self._notice = ""
        self._has_attacked = False

    @property
    def is_searching(self) -> bool:
        return self._trial is not None

    @property
    def is_done(self) -> bool:
        """Return whether the last boss is content with the chosen settings."""
        return self._round == len(self._defense.rounds) - 1 and self._is_granted()

    @property
    def _boss(self) -> Round:
        return self._defense.rounds[self._round]

    def _is_granted(self) -> bool:
        row = self._table.get(self._choice.options)
        return row is not None and is_content(self._boss, row.findings)

    # -- what the player sees --------------------------------------------------------------------

    def view(self, of_the_game: View) -> View:
        banner, text = self._words()
        return replace(
            of_the_game,
            phase="searching" if self.is_searching else "defending",
            goal=self._boss.goal,
            rule=self._defense.rule,
            defense=self._desk(),
            code=None,
            banner=banner,
            text=f"{self._notice} {text}".strip(),
        )

    def _desk(self) -> Defending:
        dials = []
        for dial, chosen in self._choice.by_dial():
            options = tuple(_option(dial, option) for option in dial.options)
            dials.append(shown.Dial(dial.name, options, list(dial.options).index(chosen), dial.means))
        table = []
        for choice in Choice.each(self._choice.level):  # in this order, a pattern is easy to see
            if (row := self._table.get(choice.options)) is not None:
                marks = tuple(finding.mark for finding in row.findings)
                is_chosen = choice.options == self._choice.options
                table.append(Tried(choice.name, marks, row.price, is_chosen, choice.options))
        return Defending(
            wishes=tuple(wish.text for wish in self._defense.wishes),
            prices=tuple(PRICES[price][0] for price in self._defense.prices),
            dials=tuple(dials),
            table=tuple(table),
            is_done=self.is_done and not self.is_searching,
        )

    def _words(self) -> tuple[str, str]:
        """Return the banner, and the text below it."""
        name = self._choice.name
        if (trial := self._trial) is not None:
            return f"kvlab attacks {name}...", f'"{trial.wish.text}": {trial.search.tried} positions so far.'
        if (row := self._table.get(self._choice.options)) is None:
            return (
                "Now you defend.",
                "Choose your settings. Then your own attack runs again, and kvlab looks for another.",
            )
        wanted = wanted_by(self._boss, row.findings)
        if broken := [finding for finding in wanted if finding.attack is not None]:
            return (
                f"With {name}, kvlab breaks {_named(broken)}.",
                "Change your settings, and let it try again.",
            )
        text = f"{_effort(wanted)} {self._boss.text}"
        if len(wanted) < len(row.findings):
            return f"kvlab found no attack on {_named(wanted)}. That's all that this boss wants.", text
        return f"With {name}, kvlab found no attack. Your boss is happy.", text

    # -- what the player can choose --------------------------------------------------------------

    def offers(self, won: Game) -> Choices:
        """Return those for a numbered list. `won` has the player's own attack."""
        if self.is_searching:
            return {Offer(STOP, "Stop the search"): self._stop}
        offers: Choices = {}
        if not self._is_granted():
            again = " again" if self._choice.options in self._table else ""
            offers[Offer(ATTACK, f"Let kvlab attack{again}")] = partial(self._attack, won)
        elif not self.is_done:
            offers[Offer(NEXT_BOSS, "Meet your next boss")] = self._next_round
        for dial, chosen in self._choice.by_dial():
            options = list(dial.options)
            following = options[(options.index(chosen) + 1) % len(options)]
            turn = Offer(f"turn {dial.name}", f"Set {dial.name} = {following}")
            offers[turn] = partial(self._set, dial, following)
        return offers

    def options(self) -> Choices:
        """Return those that a click on a dial chooses."""
        options: Choices = {}
        if not self.is_searching:
            for dial in self._defense.dials:
                options |= {_option(dial, one): partial(self._set, dial, one) for one in dial.options}
        return options

    # -- what a choice does ----------------------------------------------------------------------

    def _set(self, dial: Dial, option: str) -> None:
        self._choice, self._notice = self._choice.turned(dial, option), ""

    def _next_round(self) -> None:
        self._round += 1

    def _attack(self, won: Game) -> Show:
        """Play the player's own attack. The search waits until they have seen that."""
        name = self._choice.name
        replay = with_cure(won, Cure("", name, cluster=self._choice.cluster))
        works = replay.verdict.became is Became.BROKEN
        is_known, self._has_attacked = self._has_attacked, True
        self._trial, self._notice = Trial(self._choice), ""
        return Show(
            "cure",
            f"Your attack on {name}",
            replay.pictures,
            f"With {name}, your attack {'still works' if works else 'fails'}.",
            code=replay.code,
            rule=self._defense.rule,
            leave=Offer(DEFEND, "Let kvlab look for another attack"),
            begins_at_the_end=is_known,
        )

    def work(self) -> Show | None:
        """Search for a moment. In the end, return the attack that kvlab has found. Raises UserError."""
        trial = self._trial
        if trial is None:
            return None
        trial.step()
        if not trial.is_over:
            return None
        row, self._trial = Row(trial.findings, price_of(self._choice)), None
        self._table = {**self._table, self._choice.options: row}  # a copy of the desk keeps its own
        found = [finding for finding in wanted_by(self._boss, row.findings) if finding.attack is not None]
        return self._show(min(found, key=lambda finding: len(finding.attack or ()))) if found else None

    def _show(self, finding: Finding) -> Show:
        game, name = played(self._choice, finding), self._choice.name
        first, *others = [position.picture for position in game.positions]
        first = replace(first, said=f"The start, with {name}. Now kvlab is the network.")
        return Show(
            "cure",
            f"kvlab's attack on {name}",
            [first, *others],
            f'With {name}, kvlab breaks "{finding.wish.text}" in {finding.length}.',
            code=game.code,
            goal=f'kvlab attacks the wish "{finding.wish.text}".',
            rule=self._defense.rule,
            leave=Offer(DEFEND, "Change your settings"),
        )

    def close(self) -> None:
        """End a search, if there is one. It leaves no row."""
        if self._trial is not None:
            self._trial.close()
            self._trial = None

    def _stop(self) -> None:
        self.close()
        self._notice = "You have stopped the search, so it shows nothing."


def _option(dial: Dial, option: str) -> Offer:
    return Offer(f"set {dial.name} = {option}", option)


def _named(findings: Sequence[Finding]) -> str:
    return listed(f'"{finding.wish.text}"' for finding in findings)


def _effort(findings: Sequence[Finding]) -> str:
    """Say how far the search has come. It only knows the moves of this level, so it never proves anything."""
    positions = sum(finding.tried for finding in findings)
    if all(finding.is_done for finding in findings):
        return f"It tried all moves that it has here: {positions:,} positions."
    return f"It stopped after {positions:,} positions, so there may still be one."
