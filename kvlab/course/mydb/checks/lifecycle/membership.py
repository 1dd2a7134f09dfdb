"""A server joins, and a dead one is retired. Each cart ends up on exactly its three replicas."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from kvlab.course.mydb.check_thresholds import MOVE_S, OUTAGE_S, REPAIR_S
from kvlab.course.mydb.checks.clocks import require_contexts
from kvlab.course.mydb.checks.hints import expect_gone, find_hint_place, leave_hints
from kvlab.course.mydb.checks.lifecycle.disk_replacement import CARTS
from kvlab.course.mydb.harness import CART, Harness, Run, rule_forbids, side_condition
from kvlab.course.mydb.hint_search import HintPlace
from kvlab.explain import violation as v

MOVE_MS = 1000 * MOVE_S
NEW, OLD = "n6", "n2"


@rule_forbids(v.WrongCopy, v.Leftovers)
def moves_one_cart(harness: Harness) -> None:
    require_contexts(harness)
    place = find_hint_place(harness)
    cart, leaver = find_a_move(harness)
    with harness.cluster() as run:
        run.say(f"Ann saves milk. {NEW} joins, and takes the place of {leaver}. No customer reads.")
        run.put("milk", leaver, cart)
        run.wait()
        run.add(NEW)
        _expect_only_at_replicas(run, place, [cart], "milk")


@rule_forbids(v.WrongCopy)
def merges_a_moved_cart(harness: Harness) -> None:
    place = find_hint_place(harness)
    cart, leaver = find_a_move(harness)
    with harness.cluster() as run:
        _move_a_missed_write(run, cart, leaver)
    with harness.cluster() as run:
        _write_during_the_move(run, place, cart, leaver)


@rule_forbids(v.WrongCopy)
def moves_the_last_copy(harness: Harness) -> None:
    cart, leaver = find_a_move(harness)
    for is_seen_alive in (False, True):
        with harness.cluster() as run:
            _move_the_last_copy(run, cart, leaver, is_seen_alive=is_seen_alive)


@rule_forbids(v.WrongCopy, v.Leftovers)
def moves_many_carts(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        with side_condition():
            run.fill(CARTS)
        run.say(f"The servers have {len(CARTS)} carts, and {NEW} joins. No customer reads.")
        run.add(NEW)
        _expect_only_at_replicas(run, place, CARTS, "milk")


def find_a_move(harness: Harness) -> tuple[str, str]:
    """Return a cart of the new server, and the server that is no longer its replica."""
    with harness.cluster() as run:
        run.say(f"{NEW} joins, and must become a replica of some carts.")
        before = run.placement(CARTS)
        run.add(NEW)
        for cart, old, new in zip(CARTS, before, run.placement(CARTS), strict=True):
            leavers = [node for node in old if node not in new]
            if NEW in new and leavers:
                return cart, leavers[0]
        raise run.wrong(v.WrongMove(key=CART, node=NEW, newcomer=NEW))


@contextmanager
def known_only_to(run: Run, cart: str, leaver: str) -> Iterator[None]:
    """Save milk, and keep this block's write from the other replicas. Then the new server gets their copy.

    The leaver comes back last. The stand-ins stay dead, or their hints would do its job.
    """
    places = run.places(cart)
    others = [node for node in places[:3] if node != leaver]
    run.say(f"Ann saves milk. Then {others[0]} and {others[1]} die, and miss the next change of her cart.")
    with side_condition():
        run.put("milk", leaver, cart)
        run.wait()
        run.kill(*others)
        run.settle(dead=others)
        yield
    run.wait()
    run.kill(leaver, *places[3:])
    run.restart(*others)
    run.add(NEW)
    run.until(lambda: bool(run.stored(NEW, cart)), 1000 * REPAIR_S)
    run.restart(leaver)


def _move_a_missed_write(run: Run, cart: str, leaver: str) -> None:
    with known_only_to(run, cart, leaver):
        run.put("eggs", leaver, cart, by="ben")
    run.say(f"{NEW} has joined, and takes the place of {leaver}. Only {leaver} has Ben's eggs.")
    run.expect_stored(run.places(cart)[:3], "eggs", "milk", key=cart, within_ms=MOVE_MS)


def _write_during_the_move(run: Run, place: HintPlace, cart: str, leaver: str) -> None:
    run.say(f"Ann and Ben each save a cart. {NEW} joins, and Ann replaces her milk there with bread.")
    run.put("milk", leaver, cart)
    run.put("eggs", leaver, cart, by="ben")
    run.wait()
    run.add(NEW)
    run.settle()
    run.put("bread", NEW, cart)
    _expect_only_at_replicas(run, place, [cart], "bread", "eggs")


def _move_the_last_copy(run: Run, cart: str, leaver: str, *, is_seen_alive: bool) -> None:
    """While the other replicas live, they would repair a copy that was dropped too early."""
    others = [node for node in run.places(cart)[:3] if node != leaver]
    run.put("milk", leaver, cart)
    run.wait()
    run.say(
        f"Two replicas die, so {leaver} has the last copy. {NEW} joins, and takes its place. "
        f"For a while, {leaver} can't reach {NEW}. Then {leaver} restarts, and the cut heals."
    )
    run.kill(*others)
    if is_seen_alive:
        run.add(NEW)
        run.cut_cable(leaver, NEW)
    else:
        run.do(f"partition {others[0]} | others")  # a server that joins during a cut reaches no other
        run.add(NEW)
    run.wait(1000 * (OUTAGE_S - REPAIR_S))
    run.restart(leaver)
    run.do("heal")
    run.expect_stored([NEW], "milk", key=cart, within_ms=MOVE_MS)


@rule_forbids(v.WrongCopy, v.Leftovers)
def retires_a_replica(harness: Harness) -> None:
    require_contexts(harness)
    place = find_hint_place(harness)
    with harness.cluster() as run:
        _retire_a_writer(run, place)


@rule_forbids(v.WrongCopy, v.Leftovers)
def redirects_its_hints(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        _retire_the_owner_of_a_hint(run, place)
    with harness.cluster() as run:  # the first stand-in becomes a replica, and the second one doesn't
        a, b, *_ = leave_hints(run)
        run.say(f"Stand-ins have Ann's milk for {a} and {b}. {a} comes back, and {b} is retired.")
        run.restart(a)
        run.remove(b)
        _expect_only_at_replicas(run, place, [CART], "milk")
    with harness.cluster() as run:
        _retire_among_many_carts(run, place)


def _retire_a_writer(run: Run, place: HintPlace) -> None:
    retired, via, *_ = run.places()
    run.say(f"Ann saves milk at {retired}, and Ben saves eggs there. {retired} dies, and is retired.")
    run.put("milk", retired)
    run.put("eggs", retired, by="ben")
    run.wait(1000)
    run.kill(retired)
    run.remove(retired)
    _expect_only_at_replicas(run, place, [CART], "eggs", "milk")
    run.say(f"Ann saved her milk at {retired}, which is retired now. She replaces the milk with bread.")
    run.settle()
    run.put("bread", via)
    run.expect_read(via, "bread", "eggs")


def _retire_the_owner_of_a_hint(run: Run, place: HintPlace) -> None:
    a, b, _c, _x, _y = leave_hints(run)
    run.say(f"{b} comes back, but {a} never does. {NEW} joins, and {a} is retired. No customer reads.")
    run.restart(b)
    run.add(NEW)
    run.remove(a)
    _expect_only_at_replicas(run, place, [CART], "milk")


def _retire_among_many_carts(run: Run, place: HintPlace) -> None:
    half = len(CARTS) // 2
    with side_condition():
        run.fill(CARTS[:half])
        run.wait(1000 * REPAIR_S)
        run.say(f"{OLD} dies, and customers save more carts. Stand-ins keep them for {OLD}.")
        run.kill(OLD)
        run.settle(dead=[OLD])
        for cart in CARTS[half:]:
            run.put("milk", "n1", cart)
        run.wait()
    run.say(f"The servers have {len(CARTS)} carts. {NEW} joins, and {OLD} is retired. No customer reads.")
    run.add(NEW)
    run.wait(1000)
    run.remove(OLD)
    _expect_only_at_replicas(run, place, CARTS, "milk")


def _expect_only_at_replicas(run: Run, place: HintPlace, carts: Sequence[str], *values: str) -> None:
    """Wait until each cart is on its three replicas, and then until it has left all other servers."""
    servers = {cart: run.places(cart) for cart in carts}
    replicas = {cart: servers[cart][:3] for cart in carts}
    ends_ms = run.world.at_ms() + MOVE_MS
    run.expect_all_stored(replicas, *values, within_ms=MOVE_MS)
    others = {cart: servers[cart][3:] for cart in carts}
    expect_gone(run, place, others, *values, within_ms=max(0, round(ends_ms - run.world.at_ms())))
    run.expect_all_stored(replicas, *values, within_ms=0)
