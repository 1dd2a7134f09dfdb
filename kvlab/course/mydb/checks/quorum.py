"""Chapter 5: quorums and read repair. Here and later, a, b and c are the replicas, and x and y the others."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.course.mydb.check_thresholds import COPY_MS
from kvlab.course.mydb.harness import CART, HOPS_MS, Harness, Run, rule_forbids, side_condition
from kvlab.explain import violation as v

TURNS = range(3)


def in_turn(run: Run, turn: int) -> Iterator[str]:
    """Yield the replicas, from this one on, and then the other servers."""
    *replicas, x, y = run.places()
    yield from (*replicas[turn:], *replicas[:turn], x, y)


@rule_forbids(v.TooSlow, v.NoAnswer)
def works_with_a_dead_replica(harness: Harness) -> None:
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


@rule_forbids(v.WrongOutcome)
def confirms_two_copies(harness: Harness) -> None:
    with harness.cluster() as run:
        a, _b, _c, x, _y = run.places()
        run.say("Ann's write can reach only one replica.")
        run.do(f"partition {a} | others")
        run.expect_honest_put("milk", a, copies=2)
        run.do(f"partition {a} {x} | others")
        run.expect_honest_put("bread", x, copies=2)


@rule_forbids(v.WrongRead)
def reads_the_newest(harness: Harness) -> None:
    for turn, (old, new) in enumerate((("milk", "bread"), ("bread", "milk"), ("eggs", "butter"))):
        with harness.cluster() as run:
            a, b, c, x, _y = in_turn(run, turn)
            run.say(f"{a} misses a write. Later, it's the first replica that answers a read.")
            run.put(old, c)
            run.put(old, c)  # a server that only counts its own writes is ahead now
            _miss(run, a, new, via=b)
            run.do(f"slow {b} 30ms", f"slow {c} 30ms")
            run.expect_read(x if turn else a, new)
    with harness.cluster() as run:
        a, b, *_ = run.places()
        run.say(f"{a} is cut off, and misses a write. It may refuse a read, but the cart isn't empty.")
        with run.cut_off(a):
            run.put("milk", b)
            run.expect_read_or_error(a, "milk")


@rule_forbids(v.WrongCopy)
def ignores_late_messages(harness: Harness) -> None:
    for restarts in (False, True):
        with harness.cluster() as run:
            a, b, c, _x, _y = run.places()
            run.say(f"Ann writes milk, and then bread. The milk reaches {a} last.")
            run.wait(100)  # so a clock that begins at each start is ahead now
            run.do(f"hold all to {a} for {HOPS_MS}ms as late")
            run.put("milk", b)
            run.wait()
            run.put("bread", c)
            with side_condition():
                run.expect_stored([a], "bread")
            if restarts:
                run.say(f"The replicas restart. Then an old message with milk reaches {a}.")
                run.restart(a, b, c)
                run.settle()
            run.do("release late")
            run.wait()
            run.expect_stored([a], "bread", within_ms=0)
            run.expect_read(a, "bread")
            run.say(
                f"Ann writes again{' after the restart' if restarts else ''}. That is the newest write now."
            )
            run.put("eggs", b)
            run.expect_read(c, "eggs")
    with harness.cluster() as run:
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
def repairs_on_a_read(harness: Harness) -> None:
    for turn in TURNS:
        with harness.cluster() as run:
            a, b, c, x, _y = in_turn(run, turn)
            run.say(f"{a} misses Ann's bread. Then {c} dies, so a read hears from {a} and {b}.")
            if turn != 1:  # once, it has no copy at all
                run.put("milk", b)
            _miss(run, a, "bread", via=c)
            run.kill(c)
            run.expect_read((x, b, a)[turn], "bread")
            run.expect_stored([a], "bread")
    with side_condition(), harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say("A slow read finds milk. Before its repair arrives, Ann writes bread.")
        _miss(run, a, "milk", via=b)
        run.do(f"slow {x} {b} 50ms", f"slow {x} {c} 50ms", f"begin get {CART} via {x} as ben")
        run.wait(70)
        run.put("bread", b)
        run.wait(150)
        run.expect_stored([a, b, c], "bread", within_ms=0)


@rule_forbids(v.WrongCopy)
def agrees_on_a_tie(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, _x, _y = run.places()
        run.say("Ann and Ben write at two replicas, in the same millisecond.")
        run.put_at_once(a, b)
        run.wait(COPY_MS)
        run.expect_stored([a, b], *(run.stored(c) or ["milk"]), within_ms=0)
    with harness.cluster() as run:
        run.say(f"Ann and Ben write at {a} in the same millisecond. The messages overtake each other.")
        for _ in range(8):
            run.put_at_once(a, a)
            run.wait(COPY_MS)
            run.expect_stored([a, b], *run.stored(c), within_ms=0)


def _miss(run: Run, replica: str, value: str, via: str) -> None:
    run.wait()
    with run.cut_off(replica):
        run.put(value, via)
