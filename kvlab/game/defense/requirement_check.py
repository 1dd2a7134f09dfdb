"""Model-check one requirement under one configuration, a few states at a time."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from typing import NamedTuple

from kvlab.errors import UserError
from kvlab.game.defense.configuration import Configuration, defense_of
from kvlab.game.defense.fault_model import fault_model_of
from kvlab.game.defense.level_model import LevelModel, checker_for
from kvlab.game.level import Requirement, Round
from kvlab.game.move_history import Game
from kvlab.game.moves import Move
from kvlab.game.view_model import Mark

STATES_MAX = 1000
"""The bound on the states for one requirement. Exploring them takes a few seconds."""

STATES_PER_STEP = 10
"""Between two steps, a screen can show the progress and read a key."""


class Finding(NamedTuple):
    """The model checker's result for one requirement."""

    requirement: Requirement
    attack: tuple[Move, ...] | None
    tried: int
    """The number of explored states."""
    is_done: bool
    """The state space is exhausted: within the depth bound, there is no attack, or no shorter one."""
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

    def __init__(self, choice: Configuration, requirement: Requirement) -> None:
        self._requirement, self._level = requirement, choice.level_for(requirement)
        self._model = LevelModel(self._level)
        self.checker = checker_for(self._model)

    def step(self) -> Finding | None:
        """Raises UserError if the level has a mistake."""
        checker = self.checker
        for _ in range(STATES_PER_STEP):
            checker.step()
            if checker.is_exhausted or checker.states_explored == STATES_MAX:
                self.close()
                return self._finding()
        return None

    def _finding(self) -> Finding:
        """An attack cuts the search short. Without one, only the moves that came up count as tried."""
        checker, model = self.checker, self._model
        fault_model = fault_model_of(
            self._level, model.servers, model.most if checker.counterexample is None else None
        )
        return Finding(
            self._requirement,
            checker.counterexample,
            checker.states_explored,
            checker.is_exhausted,
            fault_model,
            model.error,
        )

    def close(self) -> None:
        self._model.close()


def finding_on(choice: Configuration, requirement: Requirement) -> Finding:
    """Run the check to its end. Raises UserError."""
    with closing(RequirementCheck(choice, requirement)) as check:
        while True:
            if (finding := check.step()) is not None:
                return finding


def findings_on(choice: Configuration) -> list[Finding]:
    """Check each requirement of the defense. Raises UserError."""
    return [finding_on(choice, requirement) for requirement in defense_of(choice.level).wishes]


def wanted_by(boss: Round, findings: Sequence[Finding]) -> list[Finding]:
    """Return the findings for the requirements of this round."""
    return [finding for finding in findings if boss.cares_for(finding.requirement)]


def is_content(boss: Round, findings: Sequence[Finding]) -> bool:
    return all(finding.attack is None for finding in wanted_by(boss, findings))


def played(choice: Configuration, finding: Finding) -> Game:
    """Make the moves of kvlab's attack in a game, which has their pictures. Raises UserError."""
    assert finding.attack is not None
    with closing(Game(choice.level_for(finding.requirement), is_watched=True)) as game:
        for move in finding.attack:
            if (same := game.find(move.line)) is not None:
                game.make(same)
    if not game.position.won:
        raise UserError("the same moves have led to two different games. Does its design depend on chance?")
    return game
