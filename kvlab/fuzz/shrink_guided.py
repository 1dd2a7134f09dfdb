"""The guided passes of shrinking: use the way a design has failed to choose what to remove.

Each pass takes a plan that fails, and returns one that fails. A right guess removes many lines in one run.
Invariant: no pass turns a fault into a worse one. A node that was restarted is still restarted.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Collection, Mapping
from itertools import pairwise

from msgspec.structs import replace

from kvlab.fuzz.ddmin import before, ddmin
from kvlab.fuzz.fault_episodes import Episode
from kvlab.fuzz.plan import AT_ONCE_CHECKS, Plan
from kvlab.fuzz.renaming import renamed
from kvlab.fuzz.shrink_budget import ShrinkBudget
from kvlab.promises import LINEAR, ONWARDS, OWN
from kvlab.script.commands import At, Get, Heal, Hold, Release
from kvlab.script.noderef import NodeName

GAP_MS = 1000
"""The longest time between two lines that isn't worth shortening."""

STARTS_MAX = 4
"""How many of the last faults to try as the start of the run."""

TURN_MS = 50
"""The time for one operation, if they take turns in a run without faults."""


# -- the start and the end -----------------------------------------------------------------------


def later_start(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out all before one of the last faults, and let the nodes swap their roles.

    Early lines often only decide which node leads. Without them, the same fault must hit another node.
    """
    nodes = [NodeName(member.node) for member in plan.config().members()]
    swaps = [dict(zip(nodes, nodes[by:] + nodes[:by], strict=True)) for by in range(len(nodes))]
    wrong = attempts.of(plan).judged.wrong_keys
    starts = sorted({episode.lines[0].ms for episode in plan.episodes}, reverse=True)
    for ms in starts[:STARTS_MAX]:
        early = [at for at in plan.operations if at.ms < ms and _key(at) not in wrong]
        episodes = tuple(episode for episode in plan.episodes if episode.lines[0].ms >= ms)
        late = replace(_without(plan, early), episodes=episodes)
        if late == plan:
            break
        for swap in swaps:
            swapped: Plan = renamed(late, swap)
            if attempts.fails(swapped):
                return swapped
    return plan


def shorter_ending(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """If the ending fails, stop there. If it can't read a key, keep only its tries to read that one."""
    judged = attempts.of(plan).judged
    if not (ending := judged.ending_so_far):
        return plan
    guesses = [replace(plan, checks=(), ending=ending), replace(plan, ending=ending)]
    if judged.unread is not None:
        reads = [line for line in ending if isinstance(line, Get) and line.key == judged.unread]
        guesses.insert(0, replace(plan, checks=(), ending=(*reads, ending[-1])))
    return attempts.first(*guesses, otherwise=plan)


def to_the_witness(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """End the run, and each fault, right after the operations that the checker has named."""
    judged = attempts.of(plan).judged
    if judged.violated not in AT_ONCE_CHECKS or not judged.witness:
        return plan
    end_ms = 1 + int(min(plan.end_ms, max(op.end_ms for op in judged.witness)))
    shorter = _moved(before(plan, end_ms), {ms: min(ms, end_ms) for ms in _moments(plan)})
    return attempts.first(shorter, otherwise=plan)


# -- operations ----------------------------------------------------------------------------------


def fewer_keys(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Keep only the keys that went wrong. If the bug needs others, keep their writes, and only the first."""
    wrong = attempts.of(plan).judged.wrong_keys
    others = [at for at in plan.operations if _key(at) not in wrong]
    if attempts.fails(alone := _without(plan, others)):
        return alone
    reads = [at for at in others if isinstance(at.command, Get)]
    plan = attempts.first(_without(plan, reads), otherwise=plan)
    others = [at for at in others if at in plan.operations]
    needed = bisect_left(range(len(others)), True, key=lambda n: attempts.fails(_without(plan, others[n:])))
    return _without(plan, others[needed:])


def _key(operation: At) -> bytes | None:
    return getattr(operation.command, "key", None)


def _without(plan: Plan, operations: Collection[At]) -> Plan:
    gone = set(operations)
    return replace(plan, operations=tuple(at for at in plan.operations if at not in gone))


# -- faults --------------------------------------------------------------------------------------


def without_faults(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out all faults. They may only have kept the operations apart, so also let those take turns."""
    if not plan.episodes and not plan.losses:
        return plan
    calm = replace(plan, episodes=(), losses=())
    in_order = sorted(plan.operations, key=lambda at: at.ms)
    turns = tuple(At(GAP_MS + TURN_MS * turn, at.command) for turn, at in enumerate(in_order))
    return attempts.first(calm, replace(calm, operations=turns), otherwise=plan)


def without_idle_holds(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out each hold that has caught no message."""
    used = attempts.of(plan).used_holds

    def is_idle(episode: Episode) -> bool:
        first = episode.lines[0].command
        return used is not None and isinstance(first, Hold) and first.name not in used

    busy = tuple(episode for episode in plan.episodes if not is_idle(episode))
    return attempts.first(replace(plan, episodes=busy), otherwise=plan)


def fewer_kinds(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out all faults of one kind at once."""
    for fault in plan.faults:
        others = tuple(episode for episode in plan.episodes if episode.fault is not fault)
        plan = attempts.first(replace(plan, episodes=others), otherwise=plan)
    return plan


def fewer_heals(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Leave out `heal` and `release`, if the only check is of a promise that holds during a fault too."""
    if plan.ending or plan.checks not in ((LINEAR,), (OWN,), (ONWARDS,)):
        return plan
    closing = [at for episode in plan.episodes for at in episode.lines[1:]]
    heals = sorted((at for at in closing if isinstance(at.command, Heal | Release)), key=lambda at: -at.ms)

    def with_only(kept: Collection[At]) -> Plan:
        gone = set(heals) - set(kept)
        episodes = tuple(
            replace(episode, lines=tuple(at for at in episode.lines if at not in gone))
            for episode in plan.episodes
        )
        return replace(plan, episodes=episodes)

    return with_only(ddmin(heals, lambda kept: attempts.fails(with_only(kept))))


# -- time ----------------------------------------------------------------------------------------


def without_gaps(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Shorten each long gap that the failure doesn't need. Heartbeats make gaps expensive."""
    gaps = _long_gaps(plan)

    def with_only(kept: Collection[int]) -> Plan:
        return _with_gaps(plan, {end_ms: GAP_MS for end_ms in gaps if end_ms not in kept})

    return with_only(ddmin([*gaps], lambda kept: attempts.fails(with_only(kept))))


def halved_gaps(plan: Plan, attempts: ShrinkBudget) -> Plan:
    """Halve each long gap while the plan still fails. What is left is close to the timer that matters."""
    shorter: dict[int, int] = {}
    for end_ms, gap_ms in _long_gaps(plan).items():
        half_ms = gap_ms // 2
        while half_ms >= GAP_MS and attempts.fails(_with_gaps(plan, shorter | {end_ms: half_ms})):
            shorter[end_ms] = half_ms
            half_ms //= 2
    return _with_gaps(plan, shorter)


def _moments(plan: Plan) -> list[int]:
    return sorted({0, *(at.ms for at in (*plan.operations, *plan.fault_lines))})


def _long_gaps(plan: Plan) -> dict[int, int]:
    """Return the length of each long gap, by the time at which it ends."""
    return {end: end - start for start, end in pairwise(_moments(plan)) if end - start > GAP_MS}


def _with_gaps(plan: Plan, gaps: Mapping[int, int]) -> Plan:
    times = {0: 0}
    for start, end in pairwise(_moments(plan)):
        times[end] = times[start] + gaps.get(end, end - start)
    return _moved(plan, times)


def _moved(plan: Plan, times: Mapping[int, int]) -> Plan:
    def moved(lines: tuple[At, ...]) -> tuple[At, ...]:
        return tuple(At(times[at.ms], at.command) for at in lines)

    episodes = tuple(replace(episode, lines=moved(episode.lines)) for episode in plan.episodes)
    return replace(plan, operations=moved(plan.operations), episodes=episodes)
