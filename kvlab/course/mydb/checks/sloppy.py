"""Chapter 8: stand-ins take the writes of dead replicas, and hand them back."""

from __future__ import annotations

from kvlab.course.mydb.check_thresholds import (
    COPY_MS,
    OUTAGE_S,
    RETRY_S,
    SLOW_MS,
    SLOWEST_MS,
)
from kvlab.course.mydb.checks import handoff
from kvlab.course.mydb.checks.gossip import WATCH_MS, expect_refused_write
from kvlab.course.mydb.checks.handoff import HANDOFF_MS, leave_hints
from kvlab.course.mydb.checks.quorum import TURNS, in_turn
from kvlab.course.mydb.harness import CART, EMPTY, HOPS_MS, Harness, Run, rule_forbids, side_condition
from kvlab.course.projects.traffic import recording
from kvlab.errors import listed
from kvlab.explain import violation as v


@rule_forbids(v.NoAnswer, v.WrongCopy)
def uses_stand_ins(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say("Two of the cart's replicas have been dead for a while, and three servers are fine.")
        run.kill(a, b)
        run.settle(dead=[a, b])
        run.put("bread", x)
        run.expect_quick()
        run.expect_stored([c, x, y], "bread")
        run.expect_read(y, "bread", by="ben")
        run.expect_quick()
    for turn in TURNS:
        _read_from_a_slow_replica(harness, turn, deaths_are_known=True)
    with harness.cluster() as run:
        run.say("Only one server is left, so a write can't get two copies.")
        run.kill(a, b, c, x)
        run.settle(dead=[a, b, c, x])
        if (named := tuple(run.places()[:3])) != (a, b, c):
            wrong = v.WrongReplicas(key=CART, node=y, found=named, expected=(a, b, c))
            raise run.wrong(wrong, f"replicas {CART} = {a} {b} {c}")
        expect_refused_write(run, y)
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
            run.expect_stored(keepers, EMPTY)
    with harness.cluster() as run:
        run.say(f"Only {c} has been dead for a while. One of the two other servers must stand in for it.")
        run.kill(c)
        run.settle(dead=[c])
        run.put("milk", a)
        run.wait(COPY_MS)
        run.expect_stored([a, b, y if run.stored(y) else x], "milk", within_ms=0)


@rule_forbids(v.WrongCopy)
def hands_back(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, _c, x, y = run.places()
        run.say(f"{a} is dead when Ann writes, and comes back some seconds later. No customer reads.")
        run.kill(a)
        run.settle(dead=[a])
        run.put("milk", b)
        run.wait(4000)
        run.restart(a)
        run.expect_stored([a], "milk", within_ms=HANDOFF_MS)
        run.expect_stored([x, y], within_ms=HANDOFF_MS)
    with harness.cluster() as run:
        a, b, c, x, y = leave_hints(run)
        run.put("eggs", y, by="ben")
        run.wait()
        run.say(f"The third replica dies too. {b} comes back, and later {a}. No customer reads.")
        run.kill(c)
        run.expect_read(x, "milk", "eggs")
        for replica in (b, a):
            run.restart(replica)
            run.expect_stored([replica], "milk", "eggs", within_ms=HANDOFF_MS)
        run.say("All replicas are back, so the stand-ins can delete their copies.")
        run.restart(c)
        run.expect_stored([x, y], within_ms=HANDOFF_MS)
        run.say(f"Ann writes at {x} again, which has deleted its copy.")
        run.settle()
        run.put("bread", x)
        run.expect_read(a, "bread", "eggs")
    for first, last, watch_ms in ((a, b, WATCH_MS), (b, a, 0)):
        with harness.cluster() as run:
            handoff.of_many_carts(run, first, last, watch_ms)
        with harness.cluster() as run:
            handoff.two_hints_at_one_stand_in(run, first, last)
    for trial in (
        handoff.after_a_long_time,
        handoff.again_and_again,
        handoff.of_an_old_cart,
        handoff.after_a_cut,
        handoff.of_the_same_value,
    ):
        with harness.cluster() as run:
            trial(run)


@rule_forbids(v.WrongCopy)
def keeps_hints_through_a_restart(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = leave_hints(run)
        run.say("The third replica dies, and the stand-ins restart. Then the first two replicas come back.")
        run.kill(c)
        run.restart(x, y, a, b)
        run.expect_stored([a, b], "milk", within_ms=HANDOFF_MS)
        run.say("The stand-ins restart once more, and the third replica comes back. No hint is needed now.")
        run.restart(x, y, c)
        with side_condition():
            run.expect_stored([x, y], within_ms=HANDOFF_MS)
    with harness.cluster() as run:
        leave_hints(run)
        run.say("Ann changes her cart again. The third replica dies, and the other four servers restart.")
        run.put("bread", y)
        run.wait()
        run.kill(c)
        run.restart(x, y, a, b)
        run.expect_stored([a, b], "bread", within_ms=HANDOFF_MS)


@rule_forbids(v.WrongCopy)
def repeats_a_lost_handoff(harness: Harness) -> None:
    """The first run finds out which messages carry the cart. The second loses those, and no gossip."""
    with side_condition(), harness.cluster() as run:
        a, b, c, _x, _y = leave_hints(run)
        run.say("The third replica dies, and the first two come back.")
        run.kill(c)
        run.restart(a, b)
        began_ms = run.world.at_ms()
        with recording(run.world) as messages:
            run.expect_stored([a, b], "milk", within_ms=HANDOFF_MS)
        lost_ms = round(run.world.at_ms() - began_ms) + 1500
    kinds = sorted({one.kind for one in messages if one.receiver in (a, b) and b"milk" in one.payload})
    # After a long loss, a stand-in may make long pauses. But it mustn't give up.
    for for_ms, within_ms in ((lost_ms, HANDOFF_MS), (1000 * OUTAGE_S, 1000 * RETRY_S)):
        with harness.cluster() as run:
            leave_hints(run)
            run.say(f"{a} and {b} come back, but each handoff to them gets lost for a while. Then {c} dies.")
            run.restart(a, b)
            run.do(*(f"hold {kind} to {node} for {for_ms}ms lost" for kind in kinds for node in (a, b)))
            run.wait(for_ms - HOPS_MS)
            run.kill(c)  # only now: a stand-in may keep its hint until it has tried all three replicas
            run.expect_stored([a, b], "milk", within_ms=within_ms)


@rule_forbids(v.WrongCopy)
def keeps_a_write_during_the_handoff(harness: Harness) -> None:
    """Some designs delete a hint only while all replicas live. In others, a replica hides the loss."""
    _write_during_the_handoff(harness, others_die=False)
    _write_during_the_handoff(harness, others_die=True)
    _write_during_the_handoff(harness, others_die=True, by="ben")


def _write_during_the_handoff(harness: Harness, *, others_die: bool, by: str = "ann") -> None:
    """Ann replaces her milk. Ben adds a sibling."""
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say(f"{a} is dead, so a stand-in takes Ann's milk.")
        run.kill(a)
        run.settle(dead=[a])
        run.put("milk", b)
        run.wait(1000)
        if not run.stored(x):
            x, y = y, x
        run.say(
            f"{by.capitalize()} writes bread at {y}, which then dies. The bread is slow on its way to {x}."
        )
        run.do(f"hold all from {y} to {x} for {HOPS_MS}ms as late")
        with recording(run.world) as messages:
            run.put("bread", y, by=by)
            run.wait()
        if run.stored(y) and not any(one.receiver == x and b"bread" in one.payload for one in messages):
            return  # it stands in itself, so the hint would die with it
        run.kill(y)
        if others_die:
            run.say(f"{b} and {c} die too.")
            run.kill(b, c)
        run.say(f"{a} comes back. While {x} waits for it to confirm the milk, the newer bread reaches {x}.")
        run.restart(a)
        run.do(f"slow {x} {a} {SLOWEST_MS}ms")
        run.until(lambda: bool(run.stored(a)), HANDOFF_MS, HOPS_MS)
        run.do("release late")
        run.expect_stored([a], *(["bread"] if by == "ann" else ["milk", "bread"]), within_ms=HANDOFF_MS)


@rule_forbids(v.NoAnswer)
def goes_around_cut_cables(harness: Harness) -> None:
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
            _expect_it_at_a_replica(run, [a, b])
    for turn in TURNS:
        _read_from_a_slow_replica(harness, turn, deaths_are_known=False)
    with harness.cluster() as run:
        a, b, c, _x, y = run.places()
        run.say(f"{y} has been dead for a while, and two replicas have just died. Two servers are left.")
        run.kill(y)
        run.settle(dead=[y])
        run.kill(a, b)
        run.put("milk", c)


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


def _expect_it_at_a_replica(run: Run, replicas: list[str]) -> None:
    """A read may hear from only these two."""
    run.say(f"The cuts heal. Later, a read hears only from {listed(replicas)}.")
    run.do("heal")
    run.until(lambda: any(run.stored(node) for node in replicas), HANDOFF_MS)
    with side_condition():
        run.expect_stored(run.places()[3:], within_ms=HANDOFF_MS)
        run.kill(*(node for node in run.nodes if node not in replicas))
        run.expect_read(replicas[0], "milk")
