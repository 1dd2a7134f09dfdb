"""Chapter 4: three replicas, and an ok means that all of them have the write."""

from __future__ import annotations

from itertools import combinations, cycle

from kvlab.course.engine.harness import GROCERIES
from kvlab.course.mydb.check_thresholds import SLOW_MS
from kvlab.course.mydb.checks.ring import (
    change_behind_its_back,
    expect_copies_in_place,
    expect_replica_count,
    expect_same_placement,
)
from kvlab.course.mydb.harness import CART, EMPTY, Harness, rule_forbids, side_condition
from kvlab.explain import violation as v

REPLICAS = 3


@rule_forbids(v.WrongReplicas)
def names_three_replicas(harness: Harness) -> None:
    with harness.cluster() as run:
        expect_replica_count(run, REPLICAS)
        expect_same_placement(run, REPLICAS)


@rule_forbids(v.WrongCopy)
def stores_three_copies(harness: Harness) -> None:
    expect_copies_in_place(harness, REPLICAS)


@rule_forbids(v.WrongRead, v.NoAnswer)
def survives_a_death(harness: Harness) -> None:
    with harness.cluster() as run:
        (replicas,) = run.placement([CART])
        run.say("Ann saves her cart. Then its first server dies, and she opens the cart again.")
        with side_condition():
            run.put("milk", "n1")
        run.wait()
        run.kill(replicas[0])
        run.expect_read(run.running()[0], "milk", by="ann")


@rule_forbids(v.WrongRead, v.NoAnswer)
def survives_any_two_deaths(harness: Harness) -> None:
    for dead, value in zip(combinations(harness.nodes, 2), cycle(("milk", "milk", EMPTY))):
        with harness.cluster() as run:
            slow = next(node for node in run.places() if node not in dead)
            run.say(f"{slow} is slow. Right after Ann hears ok, {dead[0]} and {dead[1]} die.")
            run.do(f"slow {slow} {SLOW_MS}ms")
            with side_condition():
                run.put(value, dead[0])
            run.kill(*dead)
            for node in dict.fromkeys([slow, *run.running()]):
                run.expect_read(node, value)
    with harness.cluster() as run:
        a, b, _c, x, _y = run.places()
        run.say("Two replicas are dead, and a customer opens a cart that was never saved.")
        run.kill(a, b)
        run.expect_read(x)


@rule_forbids(v.WrongOutcome)
def confirms_three_copies(harness: Harness) -> None:
    for place in range(REPLICAS):
        with harness.cluster() as run:
            servers = run.places()
            run.say("A replica is dead, so Ann's cart can't get three copies.")
            run.kill(servers[place])
            for value, via in zip(GROCERIES, run.running(), strict=True):
                run.expect_honest_tries(value, via, REPLICAS)
            run.expect_stored(servers[REPLICAS:], within_ms=0)


@rule_forbids(v.WrongRead)
def invents_no_answer(harness: Harness) -> None:
    with harness.cluster() as run:
        servers = run.places()
        change_behind_its_back(run, servers[-1], via=servers[0])
        run.say("All three replicas are dead. Ann may get an error, but no wrong answer.")
        run.kill(*servers[:REPLICAS])
        run.expect_read_or_error(servers[-1], "milk")
