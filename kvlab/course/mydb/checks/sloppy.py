"""Chapter 8's reads and writes: stand-ins take the places of replicas that don't answer."""

from __future__ import annotations

from kvlab.course.mydb.check_thresholds import COPY_MS, NOTICE_S, SLOW_MS
from kvlab.course.mydb.checks.gossip import expect_refused_write
from kvlab.course.mydb.checks.hints import (
    HANDOFF_MS,
    expect_gone,
    expect_kept,
    expect_no_hints,
    expect_one_hint,
    find_hint_place,
    leave_hints,
)
from kvlab.course.mydb.checks.quorum import TURNS, goes_on_with_a_dead_replica, in_turn
from kvlab.course.mydb.harness import CART, EMPTY, HOPS_MS, Harness, Run, rule_forbids, side_condition
from kvlab.course.mydb.hint_search import HintPlace
from kvlab.course.mydb.task import TIMEOUT_MS
from kvlab.errors import listed
from kvlab.explain import violation as v


@rule_forbids(v.NoAnswer, v.WrongCopy)
def writes_to_stand_ins(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        _write_without_two_replicas(run)
    with harness.cluster() as run:
        run.say(f"Only {c} has been dead for a while. One of the two other servers must stand in for it.")
        run.kill(c)
        run.settle(dead=[c])
        run.put("milk", a)
        run.wait(COPY_MS)
        run.expect_stored([a, b], "milk", within_ms=0)
        expect_one_hint(run, "milk", x, y)


def _write_without_two_replicas(run: Run) -> None:
    a, b, c, x, y = run.places()
    run.say("Two of the cart's replicas have been dead for a while, and three servers are fine.")
    run.kill(a, b)
    run.settle(dead=[a, b])
    run.put("bread", x)
    run.expect_quick()
    expect_kept(run, [c, x, y], "bread")


@rule_forbids(v.WrongReplicas)
def names_dead_replicas_too(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, *_ = run.places()
        run.say(f"{a} has been dead for a while. It's still one of the cart's replicas.")
        run.kill(a)
        run.settle(dead=[a])
        _expect_replicas(run, a, b, c)


def _expect_replicas(run: Run, *replicas: str) -> None:
    if (named := tuple(run.places()[:3])) != replicas:
        wrong = v.WrongReplicas(key=CART, node=run.running()[0], found=named, expected=replicas)
        raise run.wrong(wrong, f"replicas {CART} = {' '.join(replicas)}")


@rule_forbids(v.NoAnswer, v.WrongRead)
def reads_from_stand_ins(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = leave_hints(run)
        run.say(f"All three replicas have been dead for a while. Only {x} and {y} have Ann's milk.")
        run.kill(c)
        run.settle(dead=[a, b, c])
        run.expect_read(x, "milk", by="ann")
    with harness.cluster() as run:
        with side_condition():
            _write_without_two_replicas(run)
        run.expect_read(y, "bread", by="ben")
        run.expect_quick()


@rule_forbids(v.NoAnswer, v.TooSlow)
def skips_dead_stand_ins(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
    for dead, keepers in (([b, x], [a, c, y]), ([a, b, c], [x, y]), ([a, c, y], [b, x])):
        with harness.cluster() as run:
            run.say(f"Ann goes on shopping, although {listed(dead)} died a while ago.")
            run.kill(*dead)
            run.settle(dead)
            for value, via in (("milk", keepers[0]), (EMPTY, keepers[-1])):
                run.put(value, via)
                run.expect_quick()
                run.expect_read(via, value, by="ann")
                run.expect_quick()
            expect_kept(run, keepers, EMPTY)


@rule_forbids(v.NoRefusal, v.WrongCopy, v.Leftovers)
def refuses_when_alone(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say("Only one server is left, so a write can't get two copies.")
        run.kill(a, b, c, x)
        run.settle(dead=[a, b, c, x])
        _expect_replicas(run, a, b, c)
        expect_refused_write(run, y)
        expect_gone(run, place, {CART: [y]}, "bread", within_ms=0)


@rule_forbids(v.WrongRead)
def hears_a_real_replica(harness: Harness) -> None:
    for turn in TURNS:
        _read_from_a_slow_replica(harness, turn, deaths_are_known=True)


@rule_forbids(v.NoAnswer)
def asks_further_servers(harness: Harness) -> None:
    place = find_hint_place(harness)
    for turn, is_a_replica in zip(TURNS, (True, False, False), strict=True):
        with harness.cluster() as run:
            a, b, c, x, y = in_turn(run, turn)
            via = c if is_a_replica else (x, y)[turn % 2]
            run.say(
                f"The cables from {via} to the replicas {a} and {b} are cut. Gossip says that both are alive."
            )
            run.cut_cable(via, a)
            run.cut_cable(via, b)
            run.expect_honest_put("milk", via, copies=2)
            run.do("expect result = ok")
            run.expect_read(via, "milk", by="ann")
            _expect_it_at_a_replica(run, place, [a, b])
    with harness.cluster() as run:
        a, b, c, _x, y = run.places()
        run.say(f"{y} has been dead for a while, and two replicas have just died. Two servers are left.")
        run.kill(y)
        run.settle(dead=[y])
        run.kill(a, b)
        run.put("milk", c)


@rule_forbids(v.NoAnswer, v.WrongRead)
def reads_after_sudden_deaths(harness: Harness) -> None:
    for turn in TURNS:
        _read_from_a_slow_replica(harness, turn, deaths_are_known=False)


@rule_forbids(v.WrongOutcome)
def stays_honest_between_tries(harness: Harness) -> None:
    """A write takes several timeouts. In one of these runs, gossip changes its mind during the first one."""
    for pause_ms in (0, TIMEOUT_MS):
        with harness.cluster() as run:
            via = run.places()[0]
            run.say(f"{via} is cut off. Ann writes there again and again, until it knows that it's alone.")
            run.do(f"partition {via} | others")
            run.wait(HOPS_MS + pause_ms)
            for count in range(2, 2 + 1000 * NOTICE_S // TIMEOUT_MS):
                run.expect_honest_put(f"{count} eggs", via, copies=2)
                if not run.keeps(via, f"{count} eggs"):
                    break  # it refuses at once now


def _read_from_a_slow_replica(harness: Harness, turn: int, *, deaths_are_known: bool) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = in_turn(run, turn)
        run.put("milk", x)
        run.wait()
        died = "die after the write" if deaths_are_known else "have just died"
        run.say(f"Two replicas {died}. {c} has the milk, but two empty servers can answer sooner.")
        run.kill(a, b)
        run.do(f"slow {c} {SLOW_MS}ms")
        if deaths_are_known:
            run.settle(dead=[a, b])
        run.expect_read(x, "milk")


def _expect_it_at_a_replica(run: Run, place: HintPlace, replicas: list[str]) -> None:
    """A read may hear from only these two."""
    run.say(f"The cuts heal. Later, a read hears only from {listed(replicas)}.")
    run.do("heal")
    run.until(lambda: any(run.stored(node) for node in replicas), HANDOFF_MS)
    with side_condition():
        expect_no_hints(run, place, "milk")
        run.kill(*(node for node in run.nodes if node not in replicas))
        run.expect_read(replicas[0], "milk")


def still_waits_for_only_two(harness: Harness) -> None:
    """A read that waits for all servers hears a real replica too. This shows what that costs."""
    goes_on_with_a_dead_replica(harness)
