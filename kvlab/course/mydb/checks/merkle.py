"""Chapter 9: replicas find their differences by themselves, and repair them."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import permutations

from kvlab.course.engine.harness import CheckFailed
from kvlab.course.engine.step_budget import METER
from kvlab.course.mydb.check_thresholds import (
    LARGE_STORE,
    LOST_CARTS,
    OUTAGE_S,
    REPAIR_S,
    SLOWEST_MS,
)
from kvlab.course.mydb.checks.quorum import TURNS, in_turn
from kvlab.course.mydb.harness import CART, EMPTY, HOPS_MS, Harness, Run, rule_forbids, side_condition
from kvlab.explain import violation as v

REPAIR_MS = 1000 * REPAIR_S
SMALL_STORE = 250
BEHIND = "n1"
"""The replica that misses writes of several carts."""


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
def repairs_an_old_copy(harness: Harness) -> None:
    with harness.cluster() as run:
        _repair_each_replica(run, looks_at_others=False)


def _repair_each_replica(run: Run, *, looks_at_others: bool) -> None:
    run.put("milk", "n1")
    run.wait()
    for turn, value in zip(TURNS, ("bread", "eggs", "butter"), strict=True):
        a, b, c, x, y = in_turn(run, turn)
        run.say(f"{a} misses a write, and gets no hint. No customer reads.")
        miss(run, a, value, via=x)
        run.expect_stored([a, b, c], value, within_ms=REPAIR_MS)
        if looks_at_others:
            run.expect_stored([x, y], within_ms=0)


@rule_forbids(v.WrongCopy)
def repairs_only_replicas(harness: Harness) -> None:
    with harness.cluster() as run:
        a, _b, _c, x, y = run.places()
        run.say(f"Ann saves milk while all servers run. {x} and {y} aren't replicas of her cart.")
        run.put("milk", a)
        # One look would miss a copy that is handed back as a hint.
        run.until(lambda: bool(run.stored(x) or run.stored(y)), REPAIR_MS)
        run.expect_stored([x, y], within_ms=0)


@rule_forbids(v.WrongCopy)
def repairs_both_sides(harness: Harness) -> None:
    with harness.cluster() as run:
        with side_condition():
            _repair_each_replica(run, looks_at_others=True)
        a, b, c, _x, _y = in_turn(run, TURNS[-1])
        run.say(f"{a} misses Ann's milk, and {b} misses Ben's bread. Then the third replica dies.")
        run.settle()
        with run.cut_off(a):
            run.put("milk", c)
        with run.cut_off(b):
            run.put("bread", c, by="ben")
        run.kill(c)
        run.expect_stored([a, b], "milk", "bread", within_ms=REPAIR_MS)


@rule_forbids(v.WrongCopy)
def repairs_from_any_replica(harness: Harness) -> None:
    for behind, dead in permutations(TURNS, 2):
        with harness.cluster() as run:
            _repair_from_one_replica(run, behind, dead)


@rule_forbids(v.WrongCopy)
def repairs_many_carts(harness: Harness) -> None:
    with harness.cluster() as run:
        _repair_many(run)
        took_ms = _repair_a_few(run, SMALL_STORE)
    if took_ms * LARGE_STORE / SMALL_STORE > REPAIR_MS:  # else even a walk through all carts would be in time
        _repair_in_a_large_store(harness, took_ms)


def _repair_from_one_replica(run: Run, behind: int, dead: int) -> None:
    servers = run.places()
    run.say(f"{servers[behind]} misses a write, and {servers[dead]} dies. The third replica has the cart.")
    miss(run, servers[behind], "milk", via=servers[-1])
    run.kill(servers[dead])
    run.expect_stored([servers[behind]], "milk", within_ms=REPAIR_MS)


@rule_forbids(v.WrongCopy)
def repairs_a_write_during_a_repair(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say(f"{a} gets the milk that it had missed. Before the others hear that, it misses Ann's bread.")
        miss(run, a, "milk", via=x)
        run.do(f"slow {a} {SLOWEST_MS}ms")
        run.until(lambda: bool(run.stored(a)), REPAIR_MS, HOPS_MS)
        run.do(*(f"cut from {node} to {a}" for node in (b, c, y)))
        run.put("bread", y)
        run.restart(y)
        run.do("wait 1s", "heal")
        run.expect_stored([a], "bread", within_ms=REPAIR_MS)


@rule_forbids(v.WrongCopy)
def repairs_any_change(harness: Harness) -> None:
    with harness.cluster() as run:
        a, _b, _c, x, _y = run.places()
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
            miss(run, a, value, via=x)
            run.expect_stored([a], value, within_ms=REPAIR_MS)
        _repair_the_same_milk(run)


@rule_forbids(v.WrongCopy)
def repairs_an_equal_value(harness: Harness) -> None:
    with harness.cluster() as run:
        run.put("milk", run.places()[3])
        run.wait()
        _repair_the_same_milk(run)


def _repair_the_same_milk(run: Run) -> None:
    a, b, c, x, _y = run.places()
    run.settle()
    run.expect_read(x, "milk", by="ben")
    run.say(f"Ann saves her milk again, and {a} misses that. It's a new write, which Ben hasn't seen.")
    miss(run, a, "milk", via=x)
    run.wait(REPAIR_MS)
    run.say("The other two replicas die.")
    run.kill(b, c)
    run.settle(dead=[b, c])
    run.say(
        f"Ann saved milk twice. {a} missed the second write, and had {REPAIR_S} s to get it by a repair. "
        "Now Ben's eggs replace only the first milk, so the second must be left."
    )
    run.put("eggs", a, by="ben")
    run.expect_stored([a], "milk", "eggs", within_ms=HOPS_MS)


@rule_forbids(v.WrongCopy)
def repairs_after_failed_tries(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, _x, _y = run.places()
        run.say(
            f"{a} seems alive, but its cables to the other replicas are cut for a while. It misses a write."
        )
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
    miss_all(run, own, "bread")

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
    miss_all(run, missed, "eggs")
    began_ms = run.world.at_ms()
    run.expect_all_stored({cart: [BEHIND] for cart in missed}, "eggs", within_ms=REPAIR_MS)
    return run.world.at_ms() - began_ms


def _repair_in_a_large_store(harness: Harness, small_ms: float) -> None:
    """The task allows slow code. So running out of steps ends this run, but doesn't fail it."""
    with METER.separate_budget():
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


def miss_all(run: Run, carts: Sequence[str], value: str) -> None:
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


def miss(run: Run, replica: str, value: str, via: str, key: str = CART) -> None:
    """The coordinator restarts before its call times out. So it neither tries again nor leaves a hint."""
    run.settle()
    with run.cut_off(replica):
        run.put(value, via, key)
        run.restart(via)
