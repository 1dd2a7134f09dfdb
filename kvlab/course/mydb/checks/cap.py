"""Chapter 2: copies on three servers. The file chooses its promise: a bank is CP, and a shop is AP."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import cycle, product

from kvlab.course.engine.harness import GROCERIES
from kvlab.course.engine.requirements import Promise
from kvlab.course.mydb.check_thresholds import AGREE_S, CARTS_MAX, MISSED_CARTS, OUTAGE_S, SLOWEST_MS
from kvlab.course.mydb.harness import (
    CART,
    EMPTY,
    HOPS_MS,
    ODD,
    Harness,
    Run,
    rule_forbids,
    side_condition,
    to_do,
)
from kvlab.explain import violation as v

BANK: Promise = "linearizable"
SHOP: Promise = "convergence"
CHANGES = (("bread", EMPTY), (EMPTY, "bread"), ("bread", "milk"))
"""Two writes in a row, to a cart that had milk."""


def chosen_promise(harness: Harness) -> Promise:
    declared = {promise.guarantee for promise in harness.stage.promises}
    chosen = [promise for promise in (BANK, SHOP) if promise in declared]
    if len(chosen) != 1:
        raise to_do(f'Choose one: `promises = ["{BANK}"]` for a bank, or `promises = ["{SHOP}"]` for a shop')
    return chosen[0]


@rule_forbids(v.WrongRead)
def has_no_limit(harness: Harness) -> None:
    carts = harness.carts(CARTS_MAX + 1)
    with harness.cluster() as run:
        run.say(f"Customers save {len(carts)} carts at n1, and open them again. There is no limit now.")
        for cart, value in zip(carts, cycle(GROCERIES)):
            run.put(value, "n1", cart)
            run.expect_stored(["n1"], value, key=cart)
        for cart, value in zip(carts, cycle(GROCERIES)):
            run.expect_read("n1", value, key=cart)


@rule_forbids(v.WrongCopy)
def copies_each_write(harness: Harness) -> None:
    carts = [CART, *harness.carts(CARTS_MAX + 1)]
    with harness.cluster() as run:
        run.say("On a good day, customers write at each server.")
        run.expect_read("n2")
        for cart, node in zip(carts, cycle(run.nodes)):
            run.put("milk", node, cart)
            run.expect_stored(run.nodes, "milk", key=cart)
        run.say("They open their carts again. There is no limit on carts now.")
        for cart, node in zip(carts, cycle(reversed(run.nodes))):
            run.expect_read(node, "milk", key=cart)
        run.say("Ann changes her cart at each server.")
        for value, node in zip(("eggs", "bread", "butter", EMPTY, ODD), cycle(reversed(run.nodes))):
            run.put(value, node)
            run.expect_stored(run.nodes, value)
            with side_condition():
                run.expect_read("n2", value)


@rule_forbids(v.NoAnswer)
def keeps_its_promise_in_a_cut(harness: Harness) -> None:
    for alone, other in _sides(harness):
        with harness.cluster() as run:
            _stock(run, alone)
            run.do(f"partition {alone} | others")
            if chosen_promise(harness) == SHOP:
                run.say(f"Your file is a shop. {alone} is cut off, and both sides must go on.")
                run.put("bread", other)
                run.expect_read(other, "bread")
                run.put("eggs", alone, by="ben")
                run.expect_read(alone, "eggs")
                run.expect_read(alone, key=_own_cart(alone))
            else:
                run.say(f"Your file is a bank. {alone} is cut off, and no read may find an old value.")
                run.try_put("bread", other)
                _expect_one_order(run)
                run.expect_honest_tries("eggs", alone, copies=2)
                _expect_one_order(run)
                run.try_put(EMPTY, other)
                _expect_one_order(run)


@rule_forbids(v.WrongCopy, v.NoAnswer)
def catches_up_after_a_cut(harness: Harness) -> None:
    is_a_shop = chosen_promise(harness) == SHOP
    for value, cut_ms in (("milk", 0), (EMPTY, 1000 * OUTAGE_S)):
        with harness.cluster() as run:
            run.say(f"n3 is cut off, while Ann saves {value or 'an empty cart'} at n1. The cut heals.")
            with run.cut_off("n3"):
                run.try_put(value, "n1")
                run.wait(cut_ms)
            if is_a_shop:
                run.expect_stored(run.nodes, value, within_ms=1000 * AGREE_S)
            else:
                _expect_an_open_bank(run)
    if is_a_shop:
        _miss_many_carts(harness)


@rule_forbids(v.WrongCopy)
def keeps_the_latest_write(harness: Harness) -> None:
    for alone, other in _sides(harness):
        with harness.cluster() as run:
            _stock(run, alone)
            for first, second, cut_ms in ((alone, other, 0), (other, alone, 1000 * OUTAGE_S)):
                run.say(
                    f"{alone} is cut off. Ann writes at {first}, and then Ben at {second}. The cut heals."
                )
                with run.cut_off(alone):
                    _write_on_both_sides(run, first, second)
                    run.wait(cut_ms)
                _expect_recovery(harness, run, first)
    if chosen_promise(harness) == SHOP:
        _write_on_three_sides(harness)


def _write_on_three_sides(harness: Harness) -> None:
    """The latest write may be an empty cart, or the value that its server already has."""
    for (one, other), (earlier, latest) in zip(_sides(harness), CHANGES, strict=True):
        with harness.cluster() as run:
            _stock(run, one)
            run.say(f"All cables are cut. Ann writes at {one}, and then Ben at {other}. The cuts heal.")
            run.do(f"partition {' | '.join(run.nodes)}")
            run.try_put(earlier, one)
            run.try_put(latest, other, by="ben")
            run.wait()
            run.do("heal")
            run.expect_stored(run.nodes, latest, within_ms=1000 * AGREE_S)


@rule_forbids(v.WrongCopy)
def delivers_a_write_during_the_recovery(harness: Harness) -> None:
    if chosen_promise(harness) == BANK:
        return
    with harness.cluster() as run:
        run.say("n2 is dead, and n3 misses Ann's milk.")
        run.kill("n2")
        with run.cut_off("n3"):
            run.try_put("milk", "n1")
        run.say("n3 gets the milk that it had missed. Before n1 hears that, Ann's bread is lost on its way.")
        run.do(f"slow n1 n3 {SLOWEST_MS}ms")
        run.until(lambda: bool(run.stored("n3")), 1000 * AGREE_S, HOPS_MS)
        run.do("cut from n1 to n3")
        run.try_put("bread", "n1")
        run.do("wait 1s", "heal")
        run.restart("n2")
        run.expect_stored(run.nodes, "bread", within_ms=1000 * AGREE_S)


def _miss_many_carts(harness: Harness) -> None:
    carts = [f"cart:{number}" for number in range(1, MISSED_CARTS + 1)]
    with harness.cluster() as run:
        run.say(f"n3 is cut off, while customers save {len(carts)} carts at n1. The cut heals.")
        with run.cut_off("n3"):
            for cart in carts:
                run.try_put("milk", "n1", cart)
        run.expect_all_stored(dict.fromkeys(carts, run.nodes), "milk", within_ms=1000 * AGREE_S)


@rule_forbids(v.WrongCopy, v.NoAnswer)
def recovers_after_a_restart(harness: Harness) -> None:
    for alone, other in _sides(harness):
        with harness.cluster() as run:
            _stock(run, alone)
            run.say("Ann and Ben write on the two sides of a cut. All servers restart before it heals.")
            with run.cut_off(alone):
                _write_on_both_sides(run, other, alone)
                run.restart(*run.nodes)
            _expect_recovery(harness, run, other)
            run.say(f"{alone} is dead while Ann writes, and then it starts again.")
            run.kill(alone)
            _write_on_both_sides(run, other, other)
            run.wait()
            run.restart(alone)
            _expect_recovery(harness, run, other)


@rule_forbids(v.BrokenPromise)
def agrees_on_a_tie(harness: Harness) -> None:
    for is_cut, (one, other) in product((False, True), _sides(harness)):
        with harness.cluster() as run:
            run.say("Ann and Ben write at two servers, whose clocks show exactly the same time.")
            if is_cut:
                run.do(f"partition {one} | others")
            # A shop's write can end at once, which moves all clocks by a microsecond. So we set one back.
            run.do(f"slow {one} 20ms", f"begin put {CART} milk via {one} as ann", "wait 1ms")
            run.do(f"skew {other} -1ms", f"begin put {CART} eggs via {other} as ben")
            if is_cut:
                run.do("wait 1s", "heal")
            _expect_one_winner(harness, run)
    with harness.cluster() as run:
        run.say("Ann and Ben write at n1 in the same millisecond. The messages overtake each other.")
        for _ in range(4):
            run.put_at_once("n1", "n1")
            _expect_one_winner(harness, run)


def _expect_one_winner(harness: Harness, run: Run) -> None:
    run.wait(1000 * AGREE_S)
    if chosen_promise(harness) == SHOP:
        run.do(f"check {SHOP}")
    else:
        _expect_one_order(run)


def _sides(harness: Harness) -> Iterator[tuple[str, str]]:
    """Yield each server, with one of the others."""
    nodes = harness.nodes[::-1]
    return zip(nodes, nodes[1:] + nodes[:1], strict=True)


def _stock(run: Run, via: str) -> None:
    with side_condition():
        run.put("milk", via)
    run.wait()


def _own_cart(node: str) -> str:
    return f"cart:{node.removeprefix('n')}"


def _write_on_both_sides(run: Run, first: str, second: str) -> None:
    """The last write has the smallest value and the lowest count. So only its time speaks for it."""
    run.try_put("milk", first, _own_cart(first))
    run.try_put("butter", first)
    run.try_put("eggs", first)
    run.try_put("bread", second, by="ben")


def _expect_recovery(harness: Harness, run: Run, first: str) -> None:
    if chosen_promise(harness) == SHOP:
        run.expect_stored(run.nodes, "bread", within_ms=1000 * AGREE_S)
        run.expect_stored(run.nodes, "milk", key=_own_cart(first), within_ms=1000 * AGREE_S)
    else:
        _expect_an_open_bank(run)
    run.put("milk", first)
    with side_condition():
        run.expect_stored(run.nodes, "milk")


def _expect_an_open_bank(run: Run) -> None:
    run.wait(1000 * AGREE_S)
    for node in run.nodes:
        run.get(node)
    run.do(f"check {BANK}")


def _expect_one_order(run: Run) -> None:
    """Read twice at each server. An old value is wrong once another read has found the new one."""
    for node in run.nodes * 2:
        run.try_get(node)
        run.wait(1)
    run.do(f"check {BANK}", "check failed-is-failed")
