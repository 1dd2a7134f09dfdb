"""Chapter 5: quorums and read repair. Here and later, a, b and c are the replicas, and x and y the others."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise, product

from kvlab.course.mydb.check_thresholds import COPY_MS, SLOW_MS, SLOWEST_MS
from kvlab.course.mydb.harness import CART, EMPTY, HOPS_MS, Harness, Run, rule_forbids, side_condition
from kvlab.explain import violation as v
from kvlab.script.parse import parse_line

TURNS = range(3)
CHANGES = (("milk", "bread"), ("bread", "milk"), ("eggs", "butter"), ("milk", EMPTY), (EMPTY, "milk"))
"""An old value and a new one, which is greater or less, longer or shorter."""


def in_turn(run: Run, turn: int) -> Iterator[str]:
    """Yield the replicas, from this one on, and then the other servers."""
    *replicas, x, y = run.places()
    yield from (*replicas[turn % 3 :], *replicas[: turn % 3], x, y)


@rule_forbids(v.TooSlow, v.NoAnswer)
def goes_on_with_a_dead_replica(harness: Harness) -> None:
    for turn in TURNS:
        with harness.cluster() as run:
            a, b, _c, x, _y = in_turn(run, turn)
            run.say("One of the cart's three replicas has just died. Ann goes on shopping.")
            run.kill(a)
            for value, via in (("milk", x), ("bread", b)):
                run.put(value, via)
                run.expect_quick()
                run.expect_read(via, value, by="ann")
                run.expect_quick()


@rule_forbids(v.WrongCopy)
def still_writes_to_all_three(harness: Harness) -> None:
    with harness.cluster() as run:
        run.say("On a good day, Ann writes. No read follows that could repair a copy.")
        for cart, place in ((CART, 3), ("cart:1", 0), ("cart:2", 2)):
            servers = a, b, c, _x, _y = run.places(cart)
            run.put("milk", servers[place], cart)
            run.expect_stored([a, b, c], "milk", key=cart)


@rule_forbids(v.WrongOutcome)
def confirms_two_copies(harness: Harness) -> None:
    for turn in TURNS:
        with harness.cluster() as run:
            a, _b, _c, x, _y = in_turn(run, turn)
            run.say("Ann's write can reach only one replica.")
            run.do(f"partition {a} | others")
            run.expect_honest_tries("milk", a, copies=2)
            run.do(f"partition {a} {x} | others")
            run.expect_honest_tries("bread", x, copies=2)


@rule_forbids(v.WrongRead)
def trusts_no_single_replica(harness: Harness) -> None:
    for has_a_copy in (True, False):
        with harness.cluster() as run:
            a, b, *_ = run.places()
            run.say(f"{a} is cut off, and misses a write. It may refuse a read, but give no wrong answer.")
            if has_a_copy:
                run.put("bread", a)
                run.wait()
            with run.cut_off(a):
                run.put("milk", b)
                run.expect_read_or_error(a, "milk")


@rule_forbids(v.TooSlow, v.NoAnswer)
def counts_an_empty_answer(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say(f"{a} has just died, and Ann opens a cart that was never saved.")
        run.kill(a)
        run.expect_read(x, by="ann")
        run.expect_quick()
    with harness.cluster() as run:
        run.say(f"{b} misses a write, and then {a} dies. So the two answers to a read differ.")
        _miss(run, b, "milk", via=c)
        run.kill(a)
        run.get(x)
        run.expect_quick()


@rule_forbids(v.WrongRead)
def finds_the_newer_answer(harness: Harness) -> None:
    for is_first, (turn, (old, new)) in product((True, False), enumerate(CHANGES)):
        with harness.cluster() as run:
            a, b, c, x, _y = in_turn(run, turn)
            place = "first" if is_first else "second"
            run.say(f"{a} misses a write. Later, it's the {place} replica that answers a read.")
            run.put(old, c)
            run.put(old, c)  # a server that only counts its own writes is ahead now
            _miss(run, a, new, via=b)
            if is_first:
                run.do(f"slow {b} {SLOW_MS}ms", f"slow {c} {SLOW_MS}ms")
                run.expect_read(x if turn else a, new)
            else:
                run.do(f"slow {a} 10ms", f"slow {c} {SLOW_MS}ms")
                run.expect_read(x if turn else b, new)
    with harness.cluster() as run:
        run.say("Ann changes her cart twice within a few milliseconds, at two servers.")
        for first, second in pairwise(run.nodes):
            run.put("milk", first)
            run.put("bread", second)
            run.expect_read(first, "bread")
        a, b, c, x, _y = run.places()
        run.say("Two replicas are slow, but they answer.")
        run.do(f"slow {a} {SLOW_MS}ms", f"slow {b} {SLOW_MS}ms")
        run.put("eggs", x)
        run.expect_read(c, "eggs")
    for turn, new in enumerate(("milk", EMPTY)):
        with harness.cluster() as run:
            a, b, c, *_ = in_turn(run, turn)
            run.say(f"{a} misses the cart's first write. A read hears from {a} and {b}.")
            _miss(run, a, new, via=b)
            run.do(f"slow {c} {SLOW_MS}ms")
            run.expect_read(b if turn else a, new)


@rule_forbids(v.WrongCopy)
def ignores_a_late_message(harness: Harness) -> None:
    for new in ("bread", EMPTY):
        _deliver_milk_late(harness, new, restarts=False)
    with harness.cluster() as run:
        a, b, c, _x, _y = run.places()
        run.say(f"Ann writes milk, bread, and milk again. The bread reaches {a} last.")
        run.put("milk", b)
        run.wait()
        run.do(f"hold all to {a} for {HOPS_MS}ms as late")
        run.put("bread", b)
        run.wait()
        run.put("milk", c)
        run.wait()
        run.do("release late")
        run.wait()
        run.expect_stored([a], "milk", within_ms=0)


@rule_forbids(v.WrongCopy)
def ignores_it_after_a_restart(harness: Harness) -> None:
    _deliver_milk_late(harness, "bread", restarts=True)


def _deliver_milk_late(harness: Harness, new: str, *, restarts: bool) -> None:
    with harness.cluster() as run:
        a, b, c, _x, _y = run.places()
        run.say(f"Ann writes milk, and then {new or 'an empty cart'}. The milk reaches {a} last.")
        run.wait(100)  # so a clock that begins at each start is ahead now
        run.do(f"hold all to {a} for {HOPS_MS}ms as late")
        run.put("milk", b)
        run.wait()
        run.put(new, c)
        with side_condition():
            run.expect_stored([a], new)
        if restarts:
            run.say(f"The replicas restart. Then an old message with milk reaches {a}.")
            run.restart(a, b, c)
            run.settle()
        run.do("release late")
        run.wait()
        run.expect_stored([a], new, within_ms=0)
        run.expect_read(a, new)
        run.say(f"Ann writes again{' after the restart' if restarts else ''}. That is the newest write now.")
        run.put("eggs", b)
        run.expect_read(c, "eggs")


@rule_forbids(v.WrongCopy)
def repairs_an_old_answer(harness: Harness) -> None:
    changes = (
        ("milk", "bread"),
        (None, "bread"),
        ("milk", "bread"),
        ("milk", EMPTY),
        (None, EMPTY),
        (EMPTY, "milk"),
    )
    for turn, (old, new) in enumerate(changes):
        with harness.cluster() as run:
            a, b, c, x, _y = in_turn(run, turn)
            run.say(
                f"{a} misses Ann's {new or 'empty cart'}. Then {c} dies, so a read hears from {a} and {b}."
            )
            if old is not None:
                run.put(old, b)
            _miss(run, a, new, via=c)
            run.kill(c)
            run.expect_read((x, b, a)[turn % 3], new)
            run.expect_stored([a], new)


@rule_forbids(v.WrongCopy)
def keeps_a_write_during_a_repair(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say("A slow read finds milk. Before its repair arrives, Ann writes bread.")
        _miss(run, a, "milk", via=b)
        run.do(
            f"slow {x} {b} {SLOWEST_MS}ms", f"slow {x} {c} {SLOWEST_MS}ms", f"begin get {CART} via {x} as ben"
        )
        run.wait(70)
        run.put("bread", b)
        run.wait(150)
        run.expect_stored([a, b, c], "bread", within_ms=0)


@rule_forbids(v.WrongCopy)
def breaks_a_tie(harness: Harness) -> None:
    for one, other in ((0, 1), (2, 3), (3, 4)):
        with harness.cluster() as run:
            servers = a, b, c, _x, _y = run.places()
            run.say(f"Ann writes at {servers[one]} and Ben at {servers[other]}, in the same millisecond.")
            run.put_at_once(servers[one], servers[other])
            run.wait(COPY_MS)
            _expect_agreement(run, c, [a, b])
            run.expect_stored([c], *(run.stored(c) or ["milk"]), within_ms=0)
    with harness.cluster() as run:
        run.say(f"Ann and Ben write at {a} in the same millisecond. The messages overtake each other.")
        for _ in range(8):
            run.put_at_once(a, a)
            run.wait(COPY_MS)
            _expect_agreement(run, c, [a, b])


def _expect_agreement(run: Run, replica: str, others: list[str]) -> None:
    """Either value may win, so the saved run mustn't name one."""
    winner = tuple(run.stored(replica))
    for node in others:
        if set(found := tuple(run.stored(node))) != set(winner):
            wrong = v.WrongCopy(key=CART, node=node, found=found, expected=winner, other_node=replica)
            raise run.shop.failure(wrong, parse_line("check convergence"))


def _miss(run: Run, replica: str, value: str, via: str) -> None:
    run.wait()
    with run.cut_off(replica):
        run.put(value, via)
