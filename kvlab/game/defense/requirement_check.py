"""Trial: kvlab attacks one wish under one choice, in small steps."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from typing import NamedTuple

from kvlab.errors import UserError
from kvlab.game.defense.configuration import Choice, defense_of
from kvlab.game.defense.fault_model import fault_model_of
from kvlab.game.defense.model import LevelTable, search_on
from kvlab.game.game import Game
from kvlab.game.level import Requirement, Round
from kvlab.game.moves import Move
from kvlab.game.view import Mark

POSITIONS_MAX = 1000
"""For one wish. That takes a few seconds."""

POSITIONS_PER_STEP = 10
"""Between two steps, a screen can show the progress and read a key."""


class Finding(NamedTuple):
    """What the search for one wish has found."""

    requirement: Requirement
    attack: tuple[Move, ...] | None
    tried: int
    """Positions."""
    is_done: bool
    """It has tried all moves, or all that could make its attack shorter."""
    fault_model: str
    error: str
    """The first one that the code of a server has raised. A crash can stop an attack, but is no defense."""

    @property
    def length(self) -> str:
        moves = len(self.attack or ())
        return "1 move" if moves == 1 else f"{moves} moves"

    @property
    def mark(self) -> Mark:
        if self.attack is not None:
            return Mark("broken", self.requirement.harm)
        if self.error:
            return Mark("open", "code error")
        return Mark("held", "no attack") if self.is_done else Mark("open", "none found yet")


class RequirementCheck:
    """Call `step` until it returns a finding. Close it if you stop earlier."""

    def __init__(self, choice: Choice, requirement: Requirement) -> None:
        self._template, self._level = requirement, choice.level_for(requirement)
        self._table = LevelTable(self._level)
        self.search = search_on(self._table)

    def step(self) -> Finding | None:
        """Raises UserError if the level has a mistake."""
        search = self.search
        for _ in range(POSITIONS_PER_STEP):
            search.try_one()
            if search.is_done or search.tried == POSITIONS_MAX:
                self.close()
                return self._finding()
        return None

    def _finding(self) -> Finding:
        """An attack cuts the search short. Without one, only the moves that came up count as tried."""
        search, table = self.search, self._table
        fault_model = fault_model_of(
            self._level, table.servers, table.most if search.shortest is None else None
        )
        return Finding(
            self._template, search.shortest, search.tried, search.is_done, fault_model, table.error
        )

    def close(self) -> None:
        self._table.close()


def finding_on(choice: Choice, requirement: Requirement) -> Finding:
    """Run a whole trial. Raises UserError."""
    with closing(RequirementCheck(choice, requirement)) as trial:
        while True:
            if (finding := trial.step()) is not None:
                return finding


def findings_on(choice: Choice) -> list[Finding]:
    """Return one for each wish of the defense. Raises UserError."""
    return [finding_on(choice, requirement) for requirement in defense_of(choice.level).wishes]


def wanted_by(boss: Round, findings: Sequence[Finding]) -> list[Finding]:
    """Return those for the wishes of this boss."""
    return [finding for finding in findings if boss.cares_for(finding.requirement)]


def is_content(boss: Round, findings: Sequence[Finding]) -> bool:
    return all(finding.attack is None for finding in wanted_by(boss, findings))


def played(choice: Choice, finding: Finding) -> Game:
    """Make the moves of kvlab's attack in a game, which has their pictures. Raises UserError."""
    assert finding.attack is not None
    with closing(Game(choice.level_for(finding.requirement), is_watched=True)) as game:
        for move in finding.attack:
            if (same := game.find(move.line)) is not None:
                game.make(same)
    if not game.position.won:
        raise UserError("the same moves have led to two different games. Does its design depend on chance?")
    return game
