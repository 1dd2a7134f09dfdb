"""Run smaller plans of one failure, until an amount of work is used up.

Work is counted, and never timed. So a slow laptop tries the same plans, and gets the same explanation.
Its unit is one step of the simulator, such as a message that arrives.
"""

from __future__ import annotations

from dataclasses import dataclass

from kvlab.fuzz.judge import Judged, Kind, MakeWorld, judge
from kvlab.fuzz.plan import Plan
from kvlab.trace.events import AnyEvent
from kvlab.world.sim.held_messages import Catch

START_WORK, LINE_WORK = 50, 6
"""The work to start a cluster, and to run and check one line."""

GIVING_UP_WORK = 20_000
"""The work of an endless loop, or of a checker that gives up. Both take long, but no steps."""

RUNS_MAX = 600
"""The most runs that one call of `allow` adds, however cheap they are."""


@dataclass(frozen=True)
class Attempt:
    judged: Judged
    work: int = 0
    used_holds: frozenset[str | None] | None = None
    """The names of the holds that have caught a message. None: we haven't seen this run."""


def attempt(plan: Plan, make_world: MakeWorld, *, recorded: bool = False) -> Attempt:
    """Judge a plan, and count the work."""
    world = make_world(plan.config())
    judged = judge(plan, lambda _: world, recorded=recorded)
    work = START_WORK + LINE_WORK * len(plan.commands()) + world.loop.steps
    if judged.stuck or judged.kind is Kind.UNDECIDED:
        work += GIVING_UP_WORK
    return Attempt(judged, work, frozenset(hit.name for hit in world.network.hits if isinstance(hit, Catch)))


class ShrinkBudget:
    """Remembers each plan that has run, because each round tries many plans of the round before."""

    def __init__(self, failing: Judged, make_world: MakeWorld) -> None:
        self.failing, self._make_world = failing, make_world
        self._failed = {_parts(failing.plan): Attempt(failing)}
        self._passed: set[object] = set()
        self._work_left, self._runs_left = 0.0, 0

    def allow(self, work: float) -> None:
        """Add to the work that is left. A run that has begun may go beyond it."""
        self._work_left = max(0, self._work_left) + work
        self._runs_left += RUNS_MAX

    @property
    def used_up(self) -> bool:
        return self._work_left <= 0 or self._runs_left <= 0

    def fails(self, plan: Plan) -> bool:
        """Return whether this plan fails in the same way. When the work is used up, no new plan does."""
        parts = _parts(plan)
        if not (self.used_up or parts in self._failed or parts in self._passed):
            tried = self._run(plan)
            if tried.judged.same_failure(self.failing):
                self._failed[parts] = tried
            else:
                self._passed.add(parts)
        return parts in self._failed

    def first(self, *guesses: Plan, otherwise: Plan) -> Plan:
        """Return the first guess that fails."""
        return next(filter(self.fails, guesses), otherwise)

    def of(self, plan: Plan) -> Attempt:
        """Return the run of a plan that has failed."""
        return self._failed[_parts(plan)]

    def events(self, plan: Plan) -> tuple[AnyEvent, ...]:
        """Run a plan again, and return all that happened."""
        return self._run(plan, recorded=True).judged.events

    def _run(self, plan: Plan, *, recorded: bool = False) -> Attempt:
        tried = attempt(plan, self._make_world, recorded=recorded)
        self._work_left -= tried.work
        self._runs_left -= 1
        return tried


def _parts(plan: Plan) -> object:
    return plan.operations, plan.episodes, plan.losses, plan.checks, plan.ending
