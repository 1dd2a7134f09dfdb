"""Shrink a failing plan: leave out everything that the failure doesn't need.

Source: Zeller and Hildebrandt 2002, "Simplifying and Isolating Failure-Inducing Input": ddmin leaves out
    halves, then quarters, and so on down to single parts.
Invariant: the result fails in the same way as the whole plan. Without any one part of it, it doesn't.
This works because a message's delay and loss depend on its name (world/sim/network.py). If you leave out an
operation, nothing is renumbered, and the messages of the others arrive as before.
"""

from __future__ import annotations

import math
import time
from bisect import bisect_left
from collections.abc import Callable, Sequence
from typing import TypeVar

import msgspec

from kvlab import stages
from kvlab.fuzz.judge import Judged, MakeWorld, judge
from kvlab.fuzz.plan import Plan
from kvlab.script.commands import LoseMessage
from kvlab.script.noderef import NodeName
from kvlab.trace.events import AnyEvent, MessageDropped
from kvlab.world.sim import SimWorld

T = TypeVar("T")

RUNS_MAX = 600
"""How many smaller plans to try at most. This was enough for every failure so far, and limits your wait."""


def shrink(failing: Judged, make_world: MakeWorld = SimWorld, *, within_s: float = math.inf) -> Judged:
    """Return the same failure with its events, as small as it gets within this time.

    If the plan doesn't fail again, return `failing` with `repeats` off.
    """
    if failing.stuck:  # the line of the loop says it all
        return failing
    until = time.time() + within_s
    tried: dict[object, bool] = {}  # each round tries many plans of the round before

    def fails(plan: Plan) -> bool:
        parts = plan.operations, plan.episodes, plan.losses, plan.checks, plan.ending
        if parts not in tried and len(tried) < RUNS_MAX and time.time() < until:
            tried[parts] = judge(plan, make_world, until=until).same_failure(failing)
        return tried.get(parts, False)

    plan = failing.plan
    if failing.claim in plan.checks:
        alone = msgspec.structs.replace(plan, checks=(failing.claim,))
        plan = alone if fails(alone) else plan  # the reads of an earlier check may matter for this failure
    if plan.ending and fails(shorter := msgspec.structs.replace(plan, ending=())):
        plan = shorter
    if stages.find(plan.config().stage).file:  # a design's runs are long, and each step depends on the last
        plan = _sooner_over(plan, fails)
    plan = _smaller(plan, fails)
    if time.time() < until:
        recording = judge(plan, make_world, recorded=True, until=until).events
        plan = _smaller(_by_message(plan, recording, fails), fails)
    small = judge(plan, make_world, recorded=True)
    return small if small.same_failure(failing) else msgspec.structs.replace(failing, repeats=False)


def _sooner_over(plan: Plan, fails: Callable[[Plan], bool]) -> Plan:
    """Leave out all that begins after some moment. That changes nothing before it, so it's the safest cut."""

    def before(ms: int) -> Plan:
        operations = tuple(at for at in plan.operations if at.ms < ms)
        episodes = tuple(episode for episode in plan.episodes if episode.lines[0].ms < ms)
        return msgspec.structs.replace(plan, operations=operations, episodes=episodes)

    moments = sorted({at.ms for at in plan.operations})
    first = bisect_left(moments, True, key=lambda ms: fails(before(ms)))
    return before(moments[first]) if first < len(moments) else plan


def _smaller(plan: Plan, fails: Callable[[Plan], bool]) -> Plan:
    """Leave out operations, faults and lost messages until every part that's left is needed."""
    while True:
        before = plan
        for part in ("episodes", "operations", "losses"):
            plan = _fewer(plan, part, fails)
        if plan == before:
            return plan


def _fewer(plan: Plan, part: str, fails: Callable[[Plan], bool]) -> Plan:
    def with_only(kept: Sequence[object]) -> Plan:
        return msgspec.structs.replace(plan, **{part: tuple(kept)})

    return with_only(ddmin(getattr(plan, part), lambda kept: fails(with_only(kept))))


def _by_message(plan: Plan, recording: Sequence[AnyEvent], fails: Callable[[Plan], bool]) -> Plan:
    """If the plan still fails, lose a few single messages instead of cutting or losing a whole link."""
    names = {getattr(at.command, "name", None) for at in plan.operations}
    lost = [
        LoseMessage(event.kind, event.op, NodeName(event.node), NodeName(event.to))
        for event in recording
        if isinstance(event, MessageDropped) and event.op in names and event.why in ("loss", "partition")
    ]
    losses = tuple(dict.fromkeys([*plan.losses, *lost]))
    for episode in plan.episodes:
        others = tuple(other for other in plan.episodes if other != episode)
        named = msgspec.structs.replace(plan, episodes=others, losses=losses)
        if fails(named):
            plan = named
    return plan


def ddmin(parts: Sequence[T], fails: Callable[[Sequence[T]], bool]) -> list[T]:
    """Return as few of the parts as still fail. All together must fail, and that isn't tried again."""
    kept = list(parts)
    size = len(kept)
    while size:
        at = 0
        while at < len(kept):
            rest = kept[:at] + kept[at + size :]
            if fails(rest):
                kept = rest
            else:
                at += size
        size //= 2
    return kept
