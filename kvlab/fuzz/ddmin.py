"""The blind passes of shrinking: leave out parts of a plan, without a look at why it fails.

Source: Zeller and Hildebrandt 2002, "Simplifying and Isolating Failure-Inducing Input": ddmin leaves out
    halves, then quarters, and so on down to single parts.
This works because a message's delay and loss depend on its name (world/sim/network.py). If you leave out an
operation, nothing is renumbered, and the messages of the others arrive as before.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

from msgspec.structs import replace

from kvlab import stages
from kvlab.fuzz.plan import Plan
from kvlab.fuzz.shrink_budget import ShrinkBudget
from kvlab.script.commands import LoseMessage
from kvlab.script.noderef import NodeName
from kvlab.trace.events import MessageDropped

T = TypeVar("T")


def blindly(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out all that the failure doesn't need."""
    plan = one_check(plan, attempts)
    if stages.find(plan.config().stage).file:  # a design's runs are long, and each step depends on the last
        plan = sooner_over(plan, attempts)
    return minimal(by_message(minimal(plan, attempts), attempts), attempts)


def one_check(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out the ending and the other checks, unless their reads matter for this failure."""
    if attempts.failing.violated in plan.checks:
        plan = attempts.first(replace(plan, checks=(attempts.failing.violated,)), otherwise=plan)
    return attempts.first(replace(plan, ending=()), otherwise=plan)


def sooner_over(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out all that begins after some moment. That changes nothing before it, so it's the safest cut."""
    moments = sorted({at.ms for at in plan.operations})
    first = bisect_left(moments, True, key=lambda ms: attempts.fails(before(plan, ms)))
    return before(plan, moments[first]) if first < len(moments) else plan


def before(plan: Plan, ms: int) -> Plan:
    """Return the plan with only what begins before this time."""
    operations = tuple(at for at in plan.operations if at.ms < ms)
    episodes = tuple(episode for episode in plan.episodes if episode.lines[0].ms < ms)
    return replace(plan, operations=operations, episodes=episodes)


def roughly(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out large pieces of both kinds before small ones of either, because the work may run out."""
    for pieces in (2, 4, 8, 16):
        for part in ("operations", "episodes"):
            if (size := len(getattr(plan, part)) // pieces) > 1:
                plan = _fewer(plan, part, attempts, partial(_without_pieces, size))
    return plan


def minimal(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out operations, faults and lost messages until every part that's left is needed."""
    while True:
        larger = plan
        for part in ("episodes", "operations", "losses"):
            plan = _fewer(plan, part, attempts, ddmin)
        if plan == larger:
            return plan


def _fewer(plan: Plan, part: str, attempts: ShrinkBudget, choose: Callable[..., list[object]]) -> Plan:
    def with_only(kept: Sequence[object]) -> Plan:
        return replace(plan, **{part: tuple(kept)})

    return with_only(choose(getattr(plan, part), lambda kept: attempts.fails(with_only(kept))))


def by_message(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """If the plan still fails, lose a few single messages instead of cutting or losing a whole link."""
    if attempts.used_up or not plan.episodes:
        return plan
    names = {getattr(at.command, "name", None) for at in plan.operations}
    lost = [
        LoseMessage(event.kind, event.op, NodeName(event.node), NodeName(event.to))
        for event in attempts.events(plan)
        if isinstance(event, MessageDropped) and event.op in names and event.why in ("loss", "partition")
    ]
    losses = tuple(dict.fromkeys([*plan.losses, *lost]))
    for episode in plan.episodes:
        others = tuple(other for other in plan.episodes if other != episode)
        plan = attempts.first(replace(plan, episodes=others, losses=losses), otherwise=plan)
    return plan


def ddmin(parts: Sequence[T], fails: Callable[[Sequence[T]], bool]) -> list[T]:
    """Return as few of the parts as still fail. All together must fail, and that isn't tried again."""
    kept = list(parts)
    size = len(kept)
    while size:
        kept = _without_pieces(size, kept, fails)
        size //= 2
    return kept


def _without_pieces(size: int, parts: Sequence[T], fails: Callable[[Sequence[T]], bool]) -> list[T]:
    """Leave out each piece of this size that the failure doesn't need."""
    kept, at = list(parts), 0
    while at < len(kept):
        rest = kept[:at] + kept[at + size :]
        if fails(rest):
            kept = rest
        else:
            at += size
    return kept
