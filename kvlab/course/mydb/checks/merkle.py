"""Chapter 9: replicas find their differences by themselves, and with few bytes."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import permutations

from kvlab.course.mydb.check_thresholds import (
    FEW_CARTS,
    GROWTH,
    HANDOFF_S,
    LARGE_STORE,
    LOST_CARTS,
    MANY_CARTS,
    NAME_BYTES,
    OUTAGE_S,
    REPAIR_KB,
    REPAIR_S,
    SLOWEST_MS,
)
from kvlab.course.mydb.checks.clocks import expect_the_new_milk
from kvlab.course.mydb.checks.quorum import TURNS, in_turn
from kvlab.course.mydb.harness import CART, EMPTY, HOPS_MS, Harness, Run, Sample, rule_forbids, side_condition
from kvlab.course.projects.harness import CALM, CheckFailed
from kvlab.course.projects.step_budget import METER
from kvlab.course.projects.traffic import Message, recording
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v

REPAIR_MS = 1000 * REPAIR_S
SMALL_STORE = 250
BEHIND = "n1"
"""The replica that misses writes of several carts."""
OURS_IDLE_KB = 3.7
"""What our file sends in a second, with its trees and its gossip. A test measures it."""
CARTS = [f"cart:{number}-".ljust(NAME_BYTES, "x") for number in range(1, MANY_CARTS + 1)]


@rule_forbids(v.WrongCopy)
def repairs_a_missing_cart(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, _c, x, y = run.places()
        run.say(f"{a} is dead when Ann adds bread. Then its stand-in dies too, with the hint.")
        run.kill(a)
        run.settle(dead=[a])
        run.put("bread", x)
        run.wait()
        run.kill(x, y)
        run.say(f"{a} comes back without the bread, and its hint is gone. No customer opens that cart.")
        run.restart(a)
        run.expect_stored([a, b], "bread", within_ms=REPAIR_MS)


@rule_forbids(v.WrongCopy)
def repairs_again_and_again(harness: Harness) -> None:
    with harness.cluster() as run:
        run.put("milk", "n1")
        run.wait()
        for turn, value in zip(TURNS, ("bread", "eggs", "butter"), strict=True):
            a, b, c, x, y = in_turn(run, turn)
            run.say(f"{a} misses a write, and gets no hint. No customer reads.")
            _miss(run, a, value, via=x)
            run.expect_stored([a, b, c], value, within_ms=REPAIR_MS)
            run.expect_stored([x, y], within_ms=0)
        run.say(f"{a} misses Ann's milk, and {b} misses Ben's bread. Then the third replica dies.")
        run.settle()
        with run.cut_off(a):
            run.put("milk", c)
        with run.cut_off(b):
            run.put("bread", c, by="ben")
        run.kill(c)
        run.expect_stored([a, b], "milk", "bread", within_ms=REPAIR_MS)
    for behind, dead in permutations(TURNS, 2):
        with harness.cluster() as run:
            _repair_from_one_replica(run, behind, dead)
    for trial in (_repair_odd_changes, _repair_after_failed_tries, _write_during_a_repair):
        with harness.cluster() as run:
            trial(run)
    with harness.cluster() as run:
        _repair_many(run)
        took_ms = _repair_a_few(run, SMALL_STORE)
    if took_ms * LARGE_STORE / SMALL_STORE > REPAIR_MS:  # else even a walk through all carts would be in time
        _repair_in_a_large_store(harness, took_ms)


def _repair_from_one_replica(run: Run, behind: int, dead: int) -> None:
    servers = run.places()
    run.say(f"{servers[behind]} misses a write, and {servers[dead]} dies. The third replica has the cart.")
    _miss(run, servers[behind], "milk", via=servers[-1])
    run.kill(servers[dead])
    run.expect_stored([servers[behind]], "milk", within_ms=REPAIR_MS)


def _write_during_a_repair(run: Run) -> None:
    a, b, c, x, y = run.places()
    run.say(f"{a} gets the milk that it had missed. Before the others hear that, it misses Ann's bread.")
    _miss(run, a, "milk", via=x)
    run.do(f"slow {a} {SLOWEST_MS}ms")
    run.until(lambda: bool(run.stored(a)), REPAIR_MS, HOPS_MS)
    run.do(*(f"cut from {node} to {a}" for node in (b, c, y)))
    run.put("bread", y)
    run.restart(y)
    run.do("wait 1s", "heal")
    run.expect_stored([a], "bread", within_ms=REPAIR_MS)


def _repair_odd_changes(run: Run) -> None:
    a, b, c, x, _y = run.places()
    run.put("milk", x)
    run.put("eggs", x, by="ben")
    run.expect_read(x, "milk", "eggs", by="ann")
    run.say(f"All replicas agree for {OUTAGE_S} s.")
    run.wait(1000 * OUTAGE_S)
    for value, what in (
        ("milk", "keeps one of two siblings"),
        (EMPTY, "empties the cart"),
        ("milk", "fills it"),
    ):
        run.say(f"{a} misses the write with which Ann {what}.")
        _miss(run, a, value, via=x)
        run.expect_stored([a], value, within_ms=REPAIR_MS)
    run.settle()
    run.expect_read(x, "milk", by="ben")
    run.say(f"Ann saves her milk again, and {a} misses that. It's a new write, which Ben hasn't seen.")
    _miss(run, a, "milk", via=x)
    run.wait(REPAIR_MS)
    run.say("The other two replicas die.")
    run.kill(b, c)
    run.settle(dead=[b, c])
    expect_the_new_milk(run, a)


def _repair_after_failed_tries(run: Run) -> None:
    a, b, c, _x, _y = run.places()
    run.say(f"{a} seems alive, but its cables to the other replicas are cut for a while. It misses a write.")
    run.cut_cable(a, b)
    run.cut_cable(a, c)
    run.put("milk", b)
    run.restart(b)
    run.do(f"wait {REPAIR_S}s", "heal")
    run.expect_stored([a], "milk", within_ms=REPAIR_MS)


def _repair_many(run: Run) -> None:
    """With many carts, some share a bucket. The replica must get only its own."""
    own, foreign = _carts_of(run, BEHIND, SMALL_STORE)
    own = own[:LOST_CARTS]
    run.fill(foreign)
    run.say(f"{BEHIND} misses {len(own)} new carts. It must get those, and none that it isn't a replica of.")
    _miss_all(run, own, "bread")

    def is_repaired() -> bool:
        run.expect_all_stored({cart: [BEHIND] for cart in foreign}, within_ms=0)
        return all(run.stored(BEHIND, cart) for cart in own)

    run.until(is_repaired, REPAIR_MS)
    run.expect_all_stored({cart: [BEHIND] for cart in own}, "bread", within_ms=0)


def _repair_a_few(run: Run, carts: int, before: str = "") -> float:
    """Change some carts from all parts of the store. Return the time until they are repaired."""
    own, _ = _carts_of(run, BEHIND, carts)
    missed = own[:: len(own) // 10 + 1]
    run.say(f"The servers have {carts} carts, and {BEHIND} misses a write of {len(missed)} of them.{before}")
    run.settle()
    for cart in missed:
        run.get("n2", cart, by="ann")
    _miss_all(run, missed, "eggs")
    began_ms = run.world.at_ms()
    run.expect_all_stored({cart: [BEHIND] for cart in missed}, "eggs", within_ms=REPAIR_MS)
    return run.world.at_ms() - began_ms


def _repair_in_a_large_store(harness: Harness, small_ms: float) -> None:
    """The task allows slow code. So running out of steps ends this run, but doesn't fail it."""
    with METER.apart():
        try:
            with harness.cluster() as run:
                run.say(f"Customers save {LARGE_STORE} carts.")
                run.do(f"load {LARGE_STORE // 2}/s for 2s fill=cart: value=milk")
                run.wait(2500)
                _repair_a_few(
                    run, LARGE_STORE, f" Among {SMALL_STORE} carts, the repair took {small_ms / 1000:.1f} s."
                )
        except CheckFailed:
            if METER.error is None:
                raise


def _carts_of(run: Run, replica: str, count: int) -> tuple[list[str], list[str]]:
    """Split so many carts into those of this replica, and the others."""
    carts = [f"cart:{number}" for number in range(1, count + 1)]
    servers = dict(zip(carts, run.placement(carts), strict=True))
    own = [cart for cart in carts if replica in servers[cart]]
    return own, [cart for cart in carts if replica not in servers[cart]]


def _miss_all(run: Run, carts: Sequence[str], value: str) -> None:
    with run.cut_off(BEHIND):
        for cart in carts:
            run.put(value, "n2", cart)
        run.restart("n2")


@rule_forbids(v.WrongCopy)
def repairs_after_a_restart(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.put("milk", x)
        run.wait()
        run.say(f"{a} misses Ann's bread. Then all servers restart.")
        with run.cut_off(a):
            run.put("bread", x)
            run.restart(*run.nodes)
        run.expect_stored([a, b, c], "bread", within_ms=REPAIR_MS)


@rule_forbids(v.OverBudget)
def is_quiet_when_replicas_agree(harness: Harness) -> None:
    with harness.cluster() as run:
        run.fill(CARTS[:FEW_CARTS])
        few, early = _idle_kb(run)
        # n1 gets keys and siblings in another order than its peers: by a repair, and by slow messages.
        _miss_all(run, CARTS[-FEW_CARTS:], "milk")
        run.settle()
        run.do("slow n1 40ms+-30ms")
        for cart in CARTS[FEW_CARTS : 2 * FEW_CARTS]:
            run.put("milk", "n2", cart)
            run.put("eggs", "n3", cart, by="ben")
        run.fill(CARTS[2 * FEW_CARTS : -FEW_CARTS])
        run.do("heal")
        many, messages = _calm_kb(run, GROWTH * few)
        if many <= GROWTH * few:
            _live_through_faults(run)
            many, messages = _calm_kb(run, GROWTH * few)
    bars = (f"{FEW_CARTS} carts", few), (f"{MANY_CARTS} carts", many)
    what = "the traffic in a second, while all replicas agree"
    measurement = Measurement(what, many, round(GROWTH * few, 2), "kB", bars, ours=("our tree", OURS_IDLE_KB))
    smaller = Sample(run, CARTS[FEW_CARTS - 1], early)
    harness.measured(measurement, "bytes", Sample(run, CARTS[2 * FEW_CARTS - 1], messages, smaller))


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
        _miss(run, c, "eggs", x, cart)
        run.expect_stored([c], "eggs", key=cart, within_ms=REPAIR_MS)


@rule_forbids(v.OverBudget)
def repairs_with_few_bytes(harness: Harness) -> None:
    with harness.cluster() as run:
        run.fill(CARTS[:-1])
        idle_kb, _ = _idle_kb(run)
        repairs = [_repair_kb(run, CARTS[100 * turn], turn, idle_kb) for turn in TURNS]
        repairs.append(_repair_kb(run, CARTS[-1], 0, idle_kb, meanwhile=CARTS[:-1]))  # a new cart
    bars = tuple((f"repair {number}", kb) for number, (kb, _) in enumerate(repairs, 1))
    most_kb, sample = max(repairs, key=lambda repair: repair[0])
    what = f"the traffic to repair one cart among {MANY_CARTS}"
    harness.measured(Measurement(what, most_kb, REPAIR_KB, "kB", bars), "bytes", sample)


def _miss(run: Run, replica: str, value: str, via: str, key: str = CART) -> None:
    """The coordinator restarts before its call times out. So it neither tries again nor leaves a hint."""
    run.settle()
    with run.cut_off(replica):
        run.put(value, via, key)
        run.restart(via)


def _kb(messages: Sequence[Message]) -> float:
    return sum(len(message.payload) for message in messages) / 1000


def _idle_kb(run: Run) -> tuple[float, list[Message]]:
    """Return the traffic of all servers in a second. Any round that repairs in time is part of it."""
    METER.renew()
    with recording(run.world) as messages:
        run.wait(REPAIR_MS)
    return round(_kb(messages) / REPAIR_S, 2), messages


def _calm_kb(run: Run, goal_kb: float) -> tuple[float, list[Message]]:
    """Count again if it's above the goal: the servers may still have been busy with the last writes."""
    kb, messages = _idle_kb(run)
    return (kb, messages) if kb <= goal_kb else _idle_kb(run)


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
    _miss(run, replica, "bread", servers[-1], cart)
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
