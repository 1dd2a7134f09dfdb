"""The model checker's results for one round, and the queue of pending checks."""

from __future__ import annotations

from collections.abc import Iterable
from copy import copy
from typing import NamedTuple

from kvlab.game.defense.configuration import Configuration, Options, defense_of
from kvlab.game.defense.cost import Costs, price_of
from kvlab.game.defense.requirement_check import Finding, RequirementCheck
from kvlab.game.level import Level, Requirement, Round


class Job(NamedTuple):
    choice: Configuration
    requirement: Requirement


class Results:
    """Queue checks with `ask`, and call `work` until no job is `waiting`."""

    def __init__(self, level: Level, boss: Round) -> None:
        self.boss = boss
        self.wishes = [requirement for requirement in defense_of(level).wishes if boss.cares_for(requirement)]
        self.waiting: list[Job] = []
        self.prices: dict[Options, Costs] = {}
        self._found: list[tuple[Job, Finding]] = []
        self._check: RequirementCheck | None = None

    def finding(self, choice: Configuration, requirement: Requirement) -> Finding | None:
        return next((finding for job, finding in self._found if job == (choice, requirement)), None)

    def of(self, choice: Configuration) -> list[Finding]:
        """Return a finding for each wish of the boss. []: one of them is missing."""
        found = [finding for requirement in self.wishes if (finding := self.finding(choice, requirement))]
        return found if len(found) == len(self.wishes) else []

    def holds(self, choice: Configuration) -> bool:
        findings = self.of(choice)
        return bool(findings) and all(finding.attack is None for finding in findings)

    def is_asked(self, choice: Configuration) -> bool:
        return bool(self.of(choice)) or any(job.choice == choice for job in self.waiting)

    @property
    def positions(self) -> int:
        """Return how many the present search has tried."""
        return 0 if self._check is None else self._check.checker.states_explored

    def ask(self, choice: Configuration, wishes: Iterable[Requirement]) -> None:
        for requirement in wishes:
            if self.finding(choice, requirement) is None and (choice, requirement) not in self.waiting:
                self.waiting.append(Job(choice, requirement))

    def work(self) -> None:
        """Search for a moment. Raises UserError."""
        job = self.waiting[0]
        if job.choice.options not in self.prices:
            self.prices[job.choice.options] = price_of(job.choice)
            return
        self._check = self._check or RequirementCheck(*job)
        if (finding := self._check.step()) is not None:
            self._found.append((self.waiting.pop(0), finding))
            self._check = None

    def close(self) -> None:
        """Free the cluster of the present search. The next `work` begins that search again."""
        if self._check is not None:
            self._check.close()
            self._check = None

    def fork(self) -> Results:
        self.close()
        other = copy(self)
        other.waiting, other.prices, other._found = list(self.waiting), dict(self.prices), list(self._found)
        return other
