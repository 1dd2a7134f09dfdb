"""Shrink a failing plan: leave out everything that the failure doesn't need.

The blind passes (ddmin.py) come first. A design's failure then gets the aimed ones too (shrink_guided.py).
Invariant: the result fails in the same way as the whole plan, and has no more lines than the blind passes
    leave. Don't begin with the guesses: in a design with elections, a lucky guess can lead to a dead end.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from msgspec.structs import replace

from kvlab import stages
from kvlab.fuzz import ddmin, shrink_guided
from kvlab.fuzz.judge import Judged, MakeWorld, judge
from kvlab.fuzz.plan import Plan
from kvlab.fuzz.shrink_budget import ShrinkBudget
from kvlab.world.sim import SimWorld

Pass = Callable[[Plan, ShrinkBudget], Plan]

WORK = 200_000
"""The most work for one failure, if a person waits (shrink_budget.py). No verdict depends on it."""

BLIND_SHARE, AIMED_SHARE, POLISH_SHARE = 0.5, 0.4, 0.1
"""The shares of the work. What one part doesn't use goes to the next."""

SMALL_LINES = 10
"""The most lines of a failure that isn't worth a second start."""

AIMED: tuple[Pass, ...] = (
    ddmin.one_check,
    shrink_guided.shorter_ending,
    shrink_guided.to_the_witness,
    shrink_guided.without_faults,
    shrink_guided.without_gaps,
    shrink_guided.without_idle_holds,
    shrink_guided.fewer_keys,
    shrink_guided.fewer_kinds,
    ddmin.roughly,
    shrink_guided.to_the_witness,
    ddmin.minimal,
    shrink_guided.later_start,
    ddmin.minimal,
)
POLISH: tuple[Pass, ...] = (
    shrink_guided.without_idle_holds,
    shrink_guided.fewer_heals,
    shrink_guided.without_gaps,
    shrink_guided.halved_gaps,
    ddmin.minimal,
)


def shrink(failing: Judged, make_world: MakeWorld = SimWorld, *, work: float = WORK) -> Judged:
    """Return the same failure with its events, as small as it gets with this much work.

    If the plan doesn't fail again, return `failing` with `repeats` off.
    """
    if failing.stuck:  # the line of the loop says it all
        return failing
    attempts = ShrinkBudget(failing, make_world)
    attempts.allow(BLIND_SHARE * work)
    plan = ddmin.blindly(failing.plan, attempts)
    if stages.find(plan.config().stage).file:
        attempts.allow(AIMED_SHARE * work)
        plan = _aimed(plan, attempts)
        attempts.allow(POLISH_SHARE * work)
        plan = _through(POLISH, plan, attempts)
    small = judge(plan, make_world, recorded=True)
    return small if small.same_failure(failing) else replace(failing, repeats=False)


def _aimed(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Go on from this plan. It may be a dead end, so then start again from the whole run.

    For example, the blind passes keep the first wrong answer with all its faults. A later one may need none.
    """
    whole = attempts.failing.plan
    plan = _through(AIMED, plan, attempts)
    start = shrink_guided.without_faults(whole, attempts) if plan.episodes or plan.losses else whole
    if start == whole and len(plan.commands()) <= SMALL_LINES:
        return plan
    return min(plan, _through(AIMED, start, attempts), key=_size)


def _through(passes: Iterable[Pass], plan: Plan, attempts: ShrinkBudget) -> Plan:
    for smaller in passes:
        plan = smaller(plan, attempts)
    return plan


def _size(plan: Plan) -> tuple[int, int]:
    return len(plan.commands()), len(plan.fault_lines) + len(plan.losses)
