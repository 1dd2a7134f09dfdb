"""Chapter 3: each key has one owner, and few keys move when a server comes."""

from __future__ import annotations

from collections import Counter

import mmh3

from kvlab.course.mydb.check_thresholds import AGREE_S, MOVED_PERCENT, PLACED_CARTS, SHARE_PERCENT, SLOW_MS
from kvlab.course.mydb.harness import CART, EMPTY, ODD, Harness, Run, Sample, rule_forbids, side_condition
from kvlab.course.verdict import Measurement, RingKey
from kvlab.errors import Outcome
from kvlab.explain import violation as v

CARTS = [f"cart:{number}" for number in range(1, PLACED_CARTS + 1)]
"""The same for each seed, so a hash has no good or bad day."""
AT_THE_ENDS = ["cart:77539", "cart:92848"]
"""The hashes of these two are next to 0 and to 2**32, where the ring closes."""
ODD_KEYS = ["a", "Ann's cart", "panier-été"]
LAST_VALUES = ("eggs", EMPTY, ODD, "milk", "bread")
"""For a cart that had milk, and then bread."""


@rule_forbids(v.WrongReplicas)
def names_one_owner(harness: Harness) -> None:
    with harness.cluster() as run:
        expect_replica_count(run, replicas=1)


@rule_forbids(v.WrongReplicas)
def agrees_on_the_owner(harness: Harness) -> None:
    with harness.cluster() as run:
        expect_same_placement(run, replicas=1)


def expect_replica_count(run: Run, replicas: int) -> None:
    """The first server names so many replicas for each key."""
    carts = [CART, *AT_THE_ENDS, *ODD_KEYS, *CARTS]  # a walk may be too short for only a few
    for cart, answer in zip(carts, run.placement(carts), strict=True):
        if len(answer) != replicas:
            raise run.wrong(v.WrongReplicas(key=cart, node=run.nodes[0], found=tuple(answer), count=replicas))


def expect_same_placement(run: Run, replicas: int) -> None:
    """All servers name the same replicas for a key."""
    carts = [*CARTS[:40], *AT_THE_ENDS, *ODD_KEYS]
    first, *others = run.nodes
    named = {cart: run.places(cart, replicas)[:replicas] for cart in carts}
    carts.reverse()  # so an answer can't depend on the questions before it
    for node in others:
        for cart, answer in zip(carts, run.placement(carts, node), strict=True):
            if list(answer) != named[cart]:
                found, expected = tuple(answer), tuple(named[cart])
                raise run.wrong(
                    v.WrongReplicas(key=cart, node=node, found=found, expected=expected, other_node=first)
                )


@rule_forbids(v.WrongCopy, v.TooManyCopies, v.NoAnswer)
def stores_only_at_the_owner(harness: Harness) -> None:
    with harness.cluster() as run:
        _save_at_the_owner(run)
    with harness.cluster() as run:
        run.say("Ann changes her cart at each server.")
        owner, *others = run.places(replicas=1)
        for value, via in zip(LAST_VALUES, run.nodes, strict=True):
            run.put(value, via)
            run.expect_stored([owner], value)
            run.expect_stored(others, within_ms=0)


def _save_at_the_owner(run: Run) -> None:
    run.say("Ann saves her cart. The disks are nearly full, so only one server may store it.")
    run.put("milk", "n1")
    run.wait(1000 * AGREE_S)
    have = [node for node in run.nodes if run.stored(node)]
    if len(have) > 1 and not run.world.stage.places:
        raise run.wrong(
            v.TooManyCopies(key=CART, node=have[-1], stored_on=tuple(have)),
            f"{CART} at {have[-1]} = missing",
        )
    owner, *others = run.places(replicas=1)
    run.expect_stored([owner], "milk", already_waited_ms=1000 * AGREE_S)
    run.expect_stored(others, within_ms=0)


@rule_forbids(v.WrongRead)
def reads_from_the_owner(harness: Harness) -> None:
    with harness.cluster() as run:
        _save_at_the_owner(run)
        run.say("A customer opens it at another server.")
        run.expect_read(run.places(replicas=1)[-1], "milk")
    expect_copies_in_place(harness, replicas=1)


def expect_copies_in_place(harness: Harness, replicas: int) -> None:
    """Any server takes a request, and exactly the named servers store the key."""
    with harness.cluster() as run:
        run.say("On a good day, customers write and read at each server.")
        for cart, via, last in zip(CARTS, run.nodes, LAST_VALUES, strict=False):
            servers = run.places(cart, replicas)
            run.expect_read(via, key=cart)
            for value, writer in (("milk", via), ("bread", servers[-1]), (last, servers[0])):
                run.put(value, writer, cart)
                run.expect_read(servers[-2], value, key=cart)
                run.expect_stored(servers[:replicas], value, key=cart)
                run.expect_stored(servers[replicas:], key=cart, within_ms=0)
        (cart,) = harness.carts(1)
        run.put("butter", "n1", cart)
        run.expect_read("n2", "butter", key=cart)


@rule_forbids(v.WrongOutcome, v.WrongRead)
def waits_for_the_owner(harness: Harness) -> None:
    with harness.cluster() as run:
        owner, other, *_ = run.places(replicas=1)
        change_behind_its_back(run, other, via=owner)
        run.say("The cart's owner dies. A customer may get an error, but no wrong answer.")
        run.kill(owner)
        run.expect_read_or_error(other, "milk")
        run.say("The owner comes back.")
        run.restart(owner)
        with side_condition():
            run.expect_read(other, "milk")
            run.say("The owner is slow, but it answers.")
            run.do(f"slow {owner} {SLOW_MS}ms")
            run.put("milk", other)
            run.expect_read(other, "milk")
        run.say("The owner is dead again, so it can't store Ann's bread.")
        run.kill(owner)
        for via in [other, *run.running()]:
            if run.try_put("bread", via).outcome is Outcome.OK:
                wrong = v.WrongOutcome(
                    key=CART, node=via, client="ann", value="bread", outcome="ok", dead_replicas=(owner,)
                )
                raise run.wrong(wrong, "result != ok")
        run.expect_stored(run.running(), within_ms=0)


def change_behind_its_back(run: Run, witness: str, via: str) -> None:
    """The cart gets milk. What the witness may remember about it is old then."""
    with side_condition():
        run.put("eggs", witness)
        run.get(witness)
        run.put("milk", via)


@rule_forbids(v.OverBudget)
def shares_fairly(harness: Harness) -> None:
    with harness.cluster() as run:
        owners = [servers[0] for servers in run.placement(CARTS)]
    owned = Counter(owners)
    ((fullest, count),) = owned.most_common(1)
    bars = tuple((node, _percent(owned[node])) for node in run.nodes)
    measurement = Measurement("the fullest server's share", _percent(count), SHARE_PERCENT, "%", bars)
    harness.measured(measurement, "placement", Sample(run, CARTS[owners.index(fullest)]))


@rule_forbids(v.OverBudget, v.WrongMove)
def moves_few_carts(harness: Harness) -> None:
    with harness.cluster() as run:
        before = run.placement(CARTS)
    with harness.cluster(len(harness.nodes) + 1) as run:
        after, newcomer = run.placement(CARTS), run.nodes[-1]
    changes = list(zip(CARTS, before, after, strict=True))
    ring = tuple(RingKey(mmh3.hash(cart, signed=False) / 2**32, old[0], new[0]) for cart, old, new in changes)
    moved = [cart for cart, old, new in changes if old[0] != new[0]]
    needless = [(cart, old, new) for cart, old, new in changes if not set(new) <= {*old, newcomer}]
    what = "carts that a sixth server moves"
    measurement = Measurement(what, _percent(len(moved)), MOVED_PERCENT, "%", ring=ring)
    example = [*(cart for cart, _, _ in needless), *moved, CART][0]
    harness.measured(measurement, "placement", Sample(run, example))
    if not moved:
        with side_condition():
            raise run.wrong(v.WrongMove(key=CART, node=newcomer, newcomer=newcomer))
    for cart, old, new in needless:
        raise run.wrong(
            v.WrongMove(key=cart, node=run.nodes[0], newcomer=newcomer, before=tuple(old), after=tuple(new))
        )


def _percent(carts: int) -> float:
    return round(100 * carts / len(CARTS), 1)
