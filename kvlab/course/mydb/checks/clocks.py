"""Chapter 6, as far as plain vector clocks go: no two customers write at one server without a read."""

from __future__ import annotations

from kvlab.course.mydb.check_thresholds import COPY_MS, SKEW_S
from kvlab.course.mydb.harness import (
    EMPTY,
    HOPS_MS,
    Harness,
    Run,
    rule_forbids,
    side_condition,
    to_do,
)
from kvlab.explain import violation as v


def require_contexts(harness: Harness) -> None:
    if not harness.stage.contexts:
        raise to_do(
            "Give `put` a third parameter, with no default: `async def put(self, key, value, context)`"
        )


@rule_forbids(v.WrongRead)
def returns_a_list(harness: Harness) -> None:
    require_contexts(harness)
    with harness.cluster() as run:
        a, b, *_ = run.places()
        run.say("Ann writes milk, and then reads it.")
        run.put("milk", a)
        run.expect_read(b, "milk", by="ann")
        run.say("She opens a cart that was never saved.")
        run.expect_read(b, key="cart:7", by="ann")


@rule_forbids(v.WrongRead)
def outlives_a_clock_jump(harness: Harness) -> None:
    with harness.cluster() as run:
        _a, _b, c, _x, y = run.places()
        run.say(f"Ann writes milk at {c}. Its clock jumps {SKEW_S} s back, and she writes bread there.")
        run.put("milk", c)
        run.do(f"skew {c} -{SKEW_S}s")
        run.put("bread", c)
        if "bread" not in run.get(y):  # a later milestone asks that the milk goes
            run.expect_read(y, "bread")


@rule_forbids(v.WrongCopy)
def stores_both_writes(harness: Harness) -> None:
    """Ask for the first half of the next milestone. So a file that passes that one passes this too."""
    with harness.cluster() as run:
        _write_at_two_servers(run)
        run.get(run.places()[3], by="ann")  # the bad day replays this run, and must show what she finds


@rule_forbids(v.WrongRead, v.WrongCopy)
def keeps_both_writes(harness: Harness) -> None:
    with harness.cluster() as run:
        _write_at_two_servers(run)
        run.expect_read(run.places()[3], "milk", "bread", by="ann")


def _write_at_two_servers(run: Run) -> None:
    a, b, c, *_ = run.places()
    run.say("Ann adds milk, and Ben adds bread at another server. Neither has seen the other's write.")
    run.put("milk", a)
    run.put("bread", b, by="ben")
    run.expect_stored([a, b, c], "milk", "bread")


@rule_forbids(v.WrongRead)
def unites_two_copies(harness: Harness) -> None:
    with harness.cluster() as run:
        x = run.places()[3]
        _each_misses_a_write(run)
        run.expect_read(x, "milk", "bread")


@rule_forbids(v.WrongCopy)
def repairs_both_copies(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, _c, x, _y = run.places()
        _each_misses_a_write(run)
        run.get(x)
        run.expect_stored([a, b], "milk", "bread")


def _each_misses_a_write(run: Run) -> None:
    a, b, c, *_ = run.places()
    run.say(f"{a} misses Ann's milk, and {b} misses Ben's bread. Then a read hears from these two.")
    with run.cut_off(a):
        run.put("milk", b)
    with run.cut_off(b):
        run.put("bread", a, by="ben")
    run.kill(c)


@rule_forbids(v.WrongRead, v.WrongCopy)
def replaces_her_own_write(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, _x, y = run.places()
        run.say(f"Ann writes milk at {a}, and then bread. She has seen her own milk.")
        run.put("milk", a)
        run.put("bread", a)
        run.expect_read(y, "bread")
        run.expect_stored([a, b, c], "bread")
        for value, via in (("eggs", b), ("butter", a)):
            run.say(f"Ann changes her cart to {value}, now at {via}. She has seen each of her own writes.")
            run.put(value, via)
            run.expect_read(y, value)
            run.expect_stored([a, b, c], value)


@rule_forbids(v.WrongRead, v.WrongCopy)
def replaces_a_value_after_a_read(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say("Ann writes milk. Ben reads it, and then writes bread at another server.")
        run.put("milk", a)
        run.expect_read(x, "milk", by="ben")
        run.put("bread", b, by="ben")
        run.expect_read(x, "bread")
        run.say("Ben writes eggs. Ann reads them, and then writes butter at another server.")
        run.put("eggs", b, by="ben")
        run.expect_read(x, "eggs", by="ann")
        run.put("butter", c)
        run.expect_read(x, "butter")
        run.expect_stored([a, b, c], "butter")


@rule_forbids(v.WrongRead)
def replaces_what_was_read(harness: Harness) -> None:
    for slow in (0, 1):
        with harness.cluster() as run:
            a, b, c, x, _y = run.places()
            run.say(f"{a} misses Ann's milk. Ben's read hears from {a} and {b}, and then he writes bread.")
            with run.cut_off(a):
                run.put("milk", b)
            run.kill(c)
            run.do(f"slow {(a, b)[slow]} 10ms")
            if run.get(x, by="ben") == ("milk",):  # another check judges that read
                run.put("bread", a, by="ben")
                run.expect_read(x, "bread")


@rule_forbids(v.WrongRead)
def resolves_siblings(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say("Ann's milk and Ben's bread are siblings. Ann reads both, and puts them together.")
        run.put("milk", a)
        run.put("bread", b, by="ben")
        with side_condition():
            run.expect_read(x, "milk", "bread", by="ann")
            run.expect_stored([a, b, c], "milk", "bread")
        run.put("milk, bread", c)
        run.expect_read(x, "milk, bread", by="ben")


def keeps_an_unseen_write(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say("Ben writes bread. Ann doesn't see it, and writes milk and then eggs at another server.")
        run.put("bread", b, by="ben")
        run.put("milk", a)
        run.put("eggs", a)
        run.expect_read(x, "bread", "eggs")
    _write_after_both_have_read(harness, "butter")
    with harness.cluster() as run:
        run.say("Both open the cart before it exists, and then each writes it.")
        run.expect_read(x, by="ann")
        run.expect_read(c, by="ben")
        run.put("milk", x)
        run.put("bread", c, by="ben")
        run.expect_read(a, "milk", "bread")


def _write_after_both_have_read(harness: Harness, her_last: str) -> None:
    with harness.cluster() as run:
        a, b, _c, x, _y = run.places()
        run.say(f"Both see milk. Ann writes bread and then {her_last}. Ben writes eggs at another server.")
        run.put("milk", a)
        run.expect_read(b, "milk", by="ben")
        run.put("bread", a)
        run.put(her_last, a)
        run.put("eggs", b, by="ben")
        run.expect_read(x, her_last, "eggs")


def keeps_a_replaced_value_away(harness: Harness) -> None:
    for is_first in (True, False):
        with harness.cluster() as run:
            a, b, c, x, _y = run.places()
            run.say(
                f"Ann replaces her milk with bread, and {a} misses that. Then a read hears from {a} and {b}."
            )
            run.put("milk", b)
            run.wait()
            with run.cut_off(a):
                run.put("bread", b)
            run.kill(c)
            run.do(f"slow {b if is_first else a} 10ms")
            run.expect_read(x, "bread", by="ben")
            run.say("Ben has read the bread from one old and one new copy. He replaces it with eggs.")
            run.put("eggs", a, by="ben")
            run.expect_read(x, "eggs")
    with harness.cluster() as run:
        run.say(f"Ann writes milk, bread and eggs. {a} misses the bread, so the eggs must replace its milk.")
        run.put("milk", x)
        run.wait()
        with run.cut_off(a):
            run.put("bread", b)
        run.put("eggs", c)
        run.expect_stored([a], "eggs")


def ignores_the_time(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say("Ann changes her cart again and again. She has seen each of her own writes.")
        run.expect_read(y)
        for value, via in (("milk", a), ("bread", a), ("eggs", x), (EMPTY, c), ("milk", b), ("milk", y)):
            run.put(value, via)
            run.expect_read(y, value)
        run.say("Ben opens the cart, and then changes it at a server with a slow clock.")
        run.do(f"skew {c} -{SKEW_S}s")
        run.expect_read(b, "milk", by="ben")
        run.put("butter", c, by="ben")
        run.expect_read(y, "butter")
        run.expect_stored([a, b, c], "butter")
        run.say("He changes it at a server with a fast clock, and then at one with the right time.")
        run.do(f"skew {x} +{SKEW_S}s")
        run.put("eggs", x, by="ben")
        run.put("bread", a, by="ben")
        run.expect_read(y, "bread")


def tells_equal_values_apart(harness: Harness) -> None:
    for value in ("milk", EMPTY):
        replace_one_of_two(harness, value, "ann")
    _write_after_both_have_read(harness, "milk")


def replace_one_of_two(harness: Harness, value: str, name: str) -> None:
    with harness.cluster() as run:
        a, b, _c, x, _y = run.places()
        run.say(
            f"Ann at {a} and Ben at {b} each write {value or 'an empty cart'}. "
            f"Then {name.capitalize()} writes bread at {a}, without a read."
        )
        run.put(value, a)
        run.put(value, b, by="ben")
        run.put("bread", a, by=name)
        run.expect_read(x, value, "bread")


def repairs_an_equal_value(harness: Harness) -> None:
    with harness.cluster() as run:
        a, _b, c, x, _y = run.places()
        run.put("milk", x)
        run.expect_read(x, "milk", by="ben")
        run.say(f"Ann saves her milk again, and {a} misses that. Then {c} dies, and a read must repair {a}.")
        with run.cut_off(a):
            run.put("milk", x)
        run.kill(c)
        run.expect_read(x, "milk")
        run.wait(COPY_MS)
        expect_the_new_milk(run, a)


def expect_the_new_milk(run: Run, replica: str) -> None:
    """Two writes of milk look the same in `store`. A customer who has seen only one tells them apart."""
    run.say(f"Ben has seen only the first milk, and writes eggs. So {replica} must keep the second milk.")
    run.put("eggs", replica, by="ben")
    run.expect_stored([replica], "milk", "eggs", within_ms=HOPS_MS)
