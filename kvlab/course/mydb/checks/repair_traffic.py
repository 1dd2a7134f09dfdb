"""Chapter 9: replicas compare and repair their carts with few bytes."""

from __future__ import annotations

import math
from collections.abc import Sequence
from statistics import fmean
from typing import NamedTuple

from kvlab.core.hashing import hash32
from kvlab.course.engine.harness import CALM
from kvlab.course.engine.step_budget import METER
from kvlab.course.engine.traffic import Message, recording
from kvlab.course.mydb.check_thresholds import (
    FEW_CARTS,
    GROWTH,
    HANDOFF_S,
    MANY_CARTS,
    NAME_BYTES,
    REPAIR_KB,
    REPAIR_S,
)
from kvlab.course.mydb.checks.merkle import REPAIR_MS, miss, miss_all
from kvlab.course.mydb.checks.quorum import TURNS
from kvlab.course.mydb.harness import Harness, Run, Sample, rule_forbids, side_condition
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v

OURS_IDLE_KB = 3.7
"""What our file sends in a second, with its trees and its gossip. A test measures it."""
NO_GROWTH = 1.02
"""The growth with twice the carts that is only noise. A list grows more, if it's to reach GROWTH."""
CARTS = [f"cart:{number}-".ljust(NAME_BYTES, "x") for number in range(1, MANY_CARTS + 1)]


class _Idle(NamedTuple):
    """The traffic of all servers in a second, and the messages that were counted for it."""

    kb: float
    messages: list[Message]


@rule_forbids(v.OverBudget)
def is_quiet_with_many_carts(harness: Harness) -> None:
    with harness.cluster() as run:
        run.fill(CARTS[:FEW_CARTS])
        few = _idle_kb(run)
        run.fill(CARTS[FEW_CARTS : 2 * FEW_CARTS])
        if _idle_kb(run, NO_GROWTH * few.kb).kb <= NO_GROWTH * few.kb:
            return  # that saves time, and the next milestone has all carts
        run.fill(CARTS[2 * FEW_CARTS :])
        many = _calm_kb(run, GROWTH * few.kb)
    _compare_idle(harness, run, few, many)


@rule_forbids(v.OverBudget)
def is_quiet_in_any_order(harness: Harness) -> None:
    with harness.cluster() as run:
        run.fill(CARTS[:FEW_CARTS])
        few = _idle_kb(run)
        # n1 gets keys and siblings in another order than its peers: by a repair, and by slow messages.
        miss_all(run, CARTS[-FEW_CARTS:], "milk")
        run.settle()
        run.do("slow n1 40ms+-30ms")
        for cart in CARTS[FEW_CARTS : 2 * FEW_CARTS]:
            run.put("milk", "n2", cart)
            run.put("eggs", "n3", cart, by="ben")
        run.fill(CARTS[2 * FEW_CARTS : -FEW_CARTS])
        run.do("heal")
        many = _calm_kb(run, GROWTH * few.kb)
        if many.kb <= GROWTH * few.kb:
            _live_through_faults(run)
            many = _calm_kb(run, GROWTH * few.kb)
    _compare_idle(harness, run, few, many)


def _compare_idle(harness: Harness, run: Run, few: _Idle, many: _Idle) -> None:
    bars = (f"{FEW_CARTS} carts", few.kb), (f"{MANY_CARTS} carts", many.kb)
    what, goal = "the traffic in a second, while all replicas agree", round(GROWTH * few.kb, 2)
    measurement = Measurement(what, many.kb, goal, "kB", bars, ours=("our tree", OURS_IDLE_KB))
    smaller = Sample(run, CARTS[FEW_CARTS - 1], few.messages)
    harness.measured(measurement, "bytes", Sample(run, CARTS[2 * FEW_CARTS - 1], many.messages, smaller))


def _live_through_faults(run: Run) -> None:
    """Hashes must also agree after a restart, a handoff and a repair."""
    cart = CARTS[-1]
    a, b, c, x, y = run.places(cart)
    with side_condition():
        run.kill(a)
        run.settle(dead=[a])
        run.put("bread", b, cart)
        run.restart(a)
        run.expect_stored([a], "bread", key=cart, within_ms=1000 * HANDOFF_S)
        run.expect_stored([x, y], key=cart, within_ms=1000 * HANDOFF_S)
        miss(run, c, "eggs", x, cart)
        run.expect_stored([c], "eggs", key=cart, within_ms=REPAIR_MS)


@rule_forbids(v.OverBudget)
def finds_a_missing_cart_cheaply(harness: Harness) -> None:
    """If leaves go by position, a new key moves all after it. So take the first by name, and by hash."""
    missing = [min(CARTS), min(CARTS, key=lambda cart: hash32(cart.encode())), CARTS[MANY_CARTS // 2]]
    with harness.cluster() as run:
        run.fill(cart for cart in CARTS if cart not in missing)
        idle_kb = _idle_kb(run).kb
        repairs = {}
        for turn in TURNS:
            repairs[f"missing cart {turn + 1}"] = _repair_kb(run, missing[turn], turn, idle_kb)
            if round(sum(kb for kb, _ in repairs.values()) / len(TURNS), 1) > REPAIR_KB:
                break  # even free repairs couldn't save the mean
    # Two replicas may happen to open one bucket at the same time. The mean forgives that.
    mean_kb = round(fmean(kb for kb, _ in repairs.values()), 1)
    _compare_repairs(
        harness, f"the mean traffic to repair a missing cart among {MANY_CARTS}", mean_kb, repairs
    )


@rule_forbids(v.OverBudget)
def finds_an_old_copy_cheaply(harness: Harness) -> None:
    with harness.cluster() as run:
        run.fill(CARTS[:-1])
        idle_kb = _idle_kb(run).kb
        repairs = {}
        for turn in TURNS:
            kb, _ = repairs[f"old copy {turn + 1}"] = _repair_kb(run, CARTS[100 * turn], turn, idle_kb)
            if kb > REPAIR_KB:
                break
        else:
            repairs["missing cart"] = _repair_kb(run, CARTS[-1], 0, idle_kb, meanwhile=CARTS[:-1])
    most_kb = max(kb for kb, _ in repairs.values())
    _compare_repairs(harness, f"the traffic to repair one cart among {MANY_CARTS}", most_kb, repairs)


def _compare_repairs(
    harness: Harness, what: str, value_kb: float, repairs: dict[str, tuple[float, Sample]]
) -> None:
    bars = tuple((label, kb) for label, (kb, _) in repairs.items())
    _, sample = max(repairs.values(), key=lambda repair: repair[0])
    harness.measured(Measurement(what, value_kb, REPAIR_KB, "kB", bars), "bytes", sample)


def _kb(messages: Sequence[Message]) -> float:
    return sum(len(message.payload) for message in messages) / 1000


def _idle_kb(run: Run, goal_kb: float = math.inf) -> _Idle:
    """Count for so long that any round that repairs in time is part of it.

    Stop as soon as even silence for the rest of that time would miss the goal.
    """
    METER.renew()
    seconds = 0
    with recording(run.world) as messages:
        while seconds < REPAIR_S and round(_kb(messages) / REPAIR_S, 2) <= goal_kb:
            run.wait(1000)
            seconds += 1
    return _Idle(round(_kb(messages) / seconds, 2), messages)


def _calm_kb(run: Run, goal_kb: float) -> _Idle:
    """Count again if it's above the goal: the servers may still have been busy with the last writes."""
    first = _idle_kb(run)
    if first.kb <= goal_kb:
        return first
    second = _idle_kb(run, goal_kb)
    return second._replace(kb=min(first.kb, second.kb))  # a short count may have seen only one burst


def _repair_kb(
    run: Run, cart: str, place: int, idle_kb: float, meanwhile: Sequence[str] = ()
) -> tuple[float, Sample]:
    """Let one replica miss a write. Return the traffic until it has it, beyond that of an idle cluster.

    A cart of `meanwhile` with the same replicas is written afterward. So the missed write isn't the last one.
    """
    servers = run.places(cart)
    replica = servers[place]
    placed = zip(meanwhile, run.placement(meanwhile), strict=True)
    neighbor = next((other for other, replicas in placed if set(replicas) == set(servers[:3])), None)
    miss(run, replica, "bread", servers[-1], cart)
    if neighbor is not None:
        run.put("eggs", replica, neighbor)
    began_ms = run.world.at_ms()
    with recording(run.world) as messages:
        run.shop.situation = f"{replica} has missed a write of one cart among {MANY_CARTS}"
        run.expect_stored([replica], "bread", key=cart, within_ms=REPAIR_MS)
        run.shop.situation = CALM
        run.wait(100)
    anyway_kb = idle_kb * (run.world.at_ms() - began_ms) / 1000
    return round(max(0, _kb(messages) - anyway_kb), 1), Sample(run, cart, messages)
