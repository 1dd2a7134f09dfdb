"""Trial: kvlab attacks each wish of the boss under one choice, in small steps."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from typing import NamedTuple

from kvlab.errors import UserError
from kvlab.game.defense.choice import Choice, defense_of
from kvlab.game.defense.opponent import LevelTable, search_on
from kvlab.game.game import Game
from kvlab.game.level import BossWish, Round
from kvlab.game.moves import Move
from kvlab.game.view import Mark

POSITIONS_MAX = 1000
"""For one wish. That takes a few seconds."""

POSITIONS_PER_STEP = 10
"""Between two steps, a screen can show the progress and read a key."""


class Finding(NamedTuple):
    """What the search for one wish has found."""

    wish: BossWish
    attack: tuple[Move, ...] | None
    tried: int
    """Positions."""
    is_done: bool
    """It has tried all moves, or all that could make its attack shorter."""

    @property
    def length(self) -> str:
        moves = len(self.attack or ())
        return "1 move" if moves == 1 else f"{moves} moves"

    @property
    def mark(self) -> Mark:
        if self.attack is not None:
            return Mark("broken", self.wish.harm)
        return Mark("held", "no attack") if self.is_done else Mark("open", "none found yet")


class Trial:
    """Call `step` until it `is_over`. Close it if you stop earlier."""

    def __init__(self, choice: Choice) -> None:
        self.choice = choice
        self.findings: list[Finding] = []
        self._wishes = defense_of(choice.level).wishes
        self._begin()

    def _begin(self) -> None:
        self.wish = self._wishes[len(self.findings)]
        self._table = LevelTable(self.choice.level_for(self.wish))
        self.search = search_on(self._table)

    @property
    def is_over(self) -> bool:
        return len(self.findings) == len(self._wishes)

    def step(self) -> None:
        """Raises UserError if the level has a mistake."""
        search = self.search
        for _ in range(POSITIONS_PER_STEP):
            search.try_one()
            if search.is_done or search.tried == POSITIONS_MAX:
                self.close()
                self.findings.append(Finding(self.wish, search.shortest, search.tried, search.is_done))
                if not self.is_over:
                    self._begin()
                return

    def close(self) -> None:
        self._table.close()


def findings_on(choice: Choice) -> list[Finding]:
    """Run a whole trial. Raises UserError."""
    with closing(Trial(choice)) as trial:
        while not trial.is_over:
            trial.step()
    return trial.findings


def wanted_by(boss: Round, findings: Sequence[Finding]) -> list[Finding]:
    """Return those for the wishes of this boss."""
    return [finding for finding in findings if not boss.wants or finding.wish.text in boss.wants]


def is_content(boss: Round, findings: Sequence[Finding]) -> bool:
    return all(finding.attack is None for finding in wanted_by(boss, findings))


def played(choice: Choice, finding: Finding) -> Game:
    """Make the moves of kvlab's attack in a game, which has their pictures. Raises UserError."""
    assert finding.attack is not None
    with closing(Game(choice.level_for(finding.wish))) as game:
        for move in finding.attack:
            if (same := game.find(move.line)) is not None:
                game.make(same)
    if not game.position.won:
        raise UserError("the same moves have led to two different games. Does its design depend on chance?")
    return game
