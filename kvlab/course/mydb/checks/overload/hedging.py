"""A read asks one more server if it must wait, but only within a budget."""

from __future__ import annotations

from collections import Counter
from itertools import cycle, islice

from kvlab.course.engine.harness import no_answer, too_slow
from kvlab.course.engine.traffic import recording
from kvlab.course.mydb.check_thresholds import (
    BURST_READS,
    HEDGED_MESSAGES,
    LAG_MS,
    QUICK_MS,
    SLOW_SERVED_PERCENT,
    SLOWEST_MS,
)
from kvlab.course.mydb.checks.overload.read_cost import SAVED_CARTS, cost_of_a_read, save_carts
from kvlab.course.mydb.harness import CART, Harness, Run, Sample, rule_forbids, side_condition
from kvlab.course.mydb.load_run import offer_load, one_after_another, shoppers
from kvlab.course.verdict import Measurement
from kvlab.errors import Outcome
from kvlab.explain import violation as v
from kvlab.script.commands import At

SERVERS = 10
"""In a smaller cluster, so many reads need the lagging server that no budget would allow their hedges."""
SPREAD_CARTS = 60
LEARNING_MS = 750
"""The time that a design gets after each of two slow reads, to find out which server is slow."""
BURST_MS = 1750
"""The time in which a design uses up the hedges that it has saved."""
CARTS = [f"cart:{number}" for number in range(1, SPREAD_CARTS + 1)]
LONG_READS = 150
"""Reads at one server. They outlast the hedges that it began with, or would save up far too many."""
OPEN_READS_MAX = 7
"""More than a limit on requests can allow, so one read meets a server that is nearly full."""


@rule_forbids(v.OverBudget, v.TooFewServed)
def avoids_a_slow_server(harness: Harness) -> None:
    with harness.cluster(SERVERS) as run:
        slow, its_cart = _typical_replica(run)
        run.say(
            f"Each message to or from {slow} takes {LAG_MS} ms longer. Customers read at the other servers."
        )
        run.do(f"slow {slow} {LAG_MS}ms")
        for _ in range(2):  # so a design that chooses the fastest replicas has met the slow one
            run.do(*(f"begin get {its_cart} via {node}" for node in run.nodes if node != slow))
            run.wait(LEARNING_MS)
        (reads,) = offer_load(
            run, At(0, shoppers(80, 1500, reads=100, carts=SPREAD_CARTS, retries=1, avoid=slow))
        )
        reads.expect_served("reads", 99)
        p99_ms = reads.figures.p99_ms
        assert p99_ms is not None
        reads.expect_within(harness, Measurement("the p99 of a read", round(p99_ms), QUICK_MS, "ms"), "time")
    with harness.cluster() as run:
        a, b, *others = run.places()
        run.say(f"Only {a} and {b} are left, and {b} is slow. A read has no third server to ask.")
        run.put("milk", a)
        run.wait()
        run.kill(*others)
        run.settle(dead=others)
        run.do(f"slow {b} {SLOWEST_MS}ms")
        run.expect_read(a, "milk")


def _typical_replica(run: Run) -> tuple[str, str]:
    """Return the server whose share of the first two replicas is nearest to a fair one, and a cart of it."""
    with side_condition():
        first_two = {cart: replicas[:2] for cart, replicas in zip(CARTS, run.placement(CARTS), strict=True)}
    counts = Counter(node for nodes in first_two.values() for node in nodes)
    typical = min(counts, key=lambda node: abs(counts[node] - counts.total() / SERVERS))
    return typical, next(cart for cart, nodes in first_two.items() if typical in nodes)


@rule_forbids(v.OverBudget)
def limits_its_hedges(harness: Harness) -> None:
    with harness.cluster() as run:
        background = save_carts(run)
        rate = 100
        run.say(f"Now each message takes {SLOWEST_MS} ms longer, and customers read {rate} carts a second.")
        run.do(*(f"slow {node} {SLOWEST_MS}ms" for node in run.nodes))
        loads = (shoppers(rate, ms, reads=100, carts=SAVED_CARTS) for ms in (BURST_MS, 1250))
        with recording(run.world) as messages:
            _, reads = offer_load(run, *one_after_another(*loads))
        reads.expect_served("reads", SLOW_SERVED_PERCENT)
        what, cost = "the cost of a read while all are slow", cost_of_a_read(reads, messages, background)
        reads.expect_within(harness, Measurement(what, cost, HEDGED_MESSAGES, "messages"), "messages")
    harness.check_run.measurement = None  # the check shows its p99


@rule_forbids(v.TooSlow)
def keeps_hedging(harness: Harness) -> None:
    with harness.cluster() as run:
        with side_condition():
            replicas = dict(zip(CARTS, run.placement(CARTS), strict=True))
        slow = replicas[CARTS[0]][0]
        via = next(node for node in run.nodes if node != slow)
        other_carts = [cart for cart in CARTS if slow not in replicas[cart]][:1]
        with side_condition():
            run.put("milk", via, CARTS[0])
        run.say(f"{slow} stays slow. Of {LONG_READS} reads at {via}, it's a replica for one in five.")
        run.do(f"slow {slow} {LAG_MS}ms")
        for done in range(LONG_READS // 5):
            result = run.try_get(via, CARTS[0])
            if result.outcome is not Outcome.OK:
                raise run.wrong(no_answer(result), "result = ok")
            if result.took_ms > QUICK_MS:
                if done:
                    run.say(f"{slow} is slow. {via} has read this cart quickly {done} times, and now waits.")
                failure = run.wrong(too_slow(result, QUICK_MS))
                failure.replays = False  # the cause is in the reads before, so a trace would say little
                raise failure
            for cart in other_carts * 4:
                run.get(via, cart)


@rule_forbids(v.OverBudget)
def saves_up_few_hedges(harness: Harness) -> None:
    with harness.cluster() as run:
        via, carts = "n1", _carts_in_each_place(run, "n1")
        run.say(f"{via} has {LONG_READS} quick reads. Then all its messages get slow, and it reads on.")
        for cart in islice(cycle(carts), LONG_READS):
            run.get(via, cart)
        run.do(f"slow {via} {SLOWEST_MS}ms")
        for cart in islice(cycle(carts), BURST_READS):
            run.get(via, cart)
        run.wait(2 * QUICK_MS)
        with recording(run.world) as messages:
            for cart in carts * 4:
                run.get(via, cart)
            run.wait(2 * QUICK_MS)
        of_reads = [message for message in messages if message.op]
        what, cost = (
            f"the cost of a read after {BURST_READS} slow ones",
            round(len(of_reads) / len(carts * 4), 1),
        )
        harness.measured(Measurement(what, cost, HEDGED_MESSAGES, "messages"), "messages", Sample(run))
    harness.check_run.measurement = None


@rule_forbids(v.WrongRead)
def waits_for_two_answers(harness: Harness) -> None:
    for open_reads in range(OPEN_READS_MAX + 1):
        with harness.cluster() as run:
            a, b, c, x, y = run.places()
            busy = f" {x} has other reads open." if open_reads else ""
            run.say(f"{a} misses a write. It answers a read at {x} long before the slow {b} and {c}.{busy}")
            run.put("bread", y)
            run.wait()
            with run.cut_off(a):
                run.put("milk", y)
            run.do(*(f"slow {x} {replica} {LAG_MS}ms" for replica in (b, c)))
            run.do(*[f"begin get {CART} via {x} as cleo"] * open_reads)
            run.expect_read_or_error(x, "milk")


def _carts_in_each_place(run: Run, node: str) -> list[str]:
    """Return five carts of average cost for this node: it's each replica once, and twice no replica."""
    with side_condition():
        replicas = dict(zip(CARTS, run.placement(CARTS), strict=True))
    places = {cart: nodes.index(node) if node in nodes else None for cart, nodes in replicas.items()}
    return [
        next((cart for cart in CARTS if places[cart] == place), CARTS[0]) for place in (0, 1, 2, None, None)
    ]
