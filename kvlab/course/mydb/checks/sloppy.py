"""Chapter 8: stand-ins take the writes of dead replicas, and hand them back."""

from __future__ import annotations

from itertools import cycle

from kvlab.course.mydb.check_thresholds import (
    COPY_MS,
    HANDOFF_S,
    HINTED_CARTS,
    NOTICE_S,
    OUTAGE_S,
    SLOW_MS,
    SLOWEST_MS,
)
from kvlab.course.mydb.checks.gossip import expect_refusal, expect_steady
from kvlab.course.mydb.checks.quorum import TURNS, in_turn
from kvlab.course.mydb.harness import CART, EMPTY, HOPS_MS, Harness, Run, rule_forbids, side_condition
from kvlab.course.projects.traffic import recording
from kvlab.errors import listed
from kvlab.explain import violation as v

HANDOFF_MS = 1000 * HANDOFF_S
OTHER_CART = "cart:7"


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
    with harness.cluster() as run:
        run.put("milk", x)
        run.wait()
        run.say(f"Two replicas die after the write. {c} has the milk, but the empty stand-ins answer first.")
        run.kill(a, b)
        run.do(f"slow {c} {SLOW_MS}ms")
        run.settle(dead=[a, b])
        run.expect_read(x, "milk")
    with harness.cluster() as run:
        run.say("Only one server is left, so a write can't get two copies.")
        run.kill(a, b, c, x)
        run.settle(dead=[a, b, c, x])
        if (named := tuple(run.places()[:3])) != (a, b, c):
            wrong = v.WrongReplicas(key=CART, node=y, found=named, expected=(a, b, c))
            raise run.wrong(wrong, f"replicas {CART} = {a} {b} {c}")
        expect_refusal(run, y)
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
        a, b, c, x, y = _leave_hints(run)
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
    for first, last in ((a, b), (b, a)):
        with harness.cluster() as run:
            _hand_back_many(run, first, last, via=x)
        with harness.cluster() as run:
            _keep_two_hints(run, first, last)
    for trial in (
        _hand_back_late,
        _hand_back_again_and_again,
        _hand_back_an_old_cart,
        _hand_back_after_a_cut,
    ):
        with harness.cluster() as run:
            trial(run)


def _keep_two_hints(run: Run, first: str, second: str) -> None:
    _a, _b, c, x, y = run.places()
    run.say(f"{first} dies, and Ann writes. Then {second} dies too, and she writes again.")
    run.kill(first)
    run.settle(dead=[first])
    run.put("milk", c)
    run.wait(COPY_MS)
    later_stand_in = y if run.stored(x) else x
    run.kill(second)
    run.settle(dead=[first, second])
    run.put("bread", c)
    run.wait()
    run.say(
        f"{later_stand_in} dies. But the other stand-in still owes {first} a cart, and {first} comes back."
    )
    run.kill(later_stand_in)
    run.restart(first)
    if not run.until(lambda: bool(run.stored(first)), HANDOFF_MS):  # the milk would do
        run.expect_stored([first], "bread", within_ms=0)


def _hand_back_after_a_cut(run: Run) -> None:
    """No server restarts here. And a read may give the stand-ins a copy, as a repair."""
    a, b, c, x, y = run.places()
    run.put("milk", a)
    run.say(f"{b} and {c} are cut off for a while. Ann reads one cart and writes another. The cut heals.")
    with run.cut_off(b, c):
        run.wait(1000 * NOTICE_S)
        run.get(x)
        run.put("bread", x, OTHER_CART)
    run.expect_stored(run.places(OTHER_CART)[:3], "bread", key=OTHER_CART, within_ms=HANDOFF_MS)
    run.expect_stored([x, y], within_ms=HANDOFF_MS)


def _hand_back_late(run: Run) -> None:
    """Two lengths of an outage, because pauses that double could end just in time for one."""
    a, b, _c, _x, _y = _leave_hints(run)
    written_ms = run.world.at_ms()
    for replica, after_s in ((a, OUTAGE_S - HANDOFF_S), (b, OUTAGE_S)):
        run.say(f"{replica} comes back {after_s} s after the write. No customer reads.")
        run.wait(max(0, round(written_ms + 1000 * after_s - run.world.at_ms())))
        run.restart(replica)
        run.expect_stored([replica], "milk", within_ms=HANDOFF_MS)


def _hand_back_again_and_again(run: Run) -> None:
    a, b, c, x, y = run.places()
    dead: list[str] = []
    values, last = cycle(("milk", "bread", EMPTY)), ""
    for replica in (a, b, a, a, a, c, b, c, a, a):  # each dies, or comes back if it's dead
        if replica in dead:
            run.say(f"{replica} comes back, and must get Ann's last write. No customer reads.")
            dead.remove(replica)
            run.restart(replica)
            run.expect_stored([replica], last, within_ms=HANDOFF_MS)
        else:
            run.say(f"{replica} dies, and Ann changes her cart.")
            dead.append(replica)
            run.kill(replica)
        run.settle(dead)
        run.put(last := next(values), y)
        run.wait()
    run.say("All replicas are back, so the stand-ins can delete their copies.")
    run.expect_stored([x, y], within_ms=HANDOFF_MS)


def _hand_back_an_old_cart(run: Run) -> None:
    a, b, c, x, y = _leave_hints(run)
    run.say("The stand-ins die, and the replicas come back. Ann and Ben write, so the hints are old now.")
    run.kill(x, y)
    run.restart(a, b)
    run.settle(dead=[x, y])
    run.put("bread", a)
    run.put("eggs", b, by="ben")
    run.say("The stand-ins come back with their old milk.")
    run.restart(x, y)
    with side_condition():
        run.until(lambda: not run.stored(x) and not run.stored(y), HANDOFF_MS)
    run.expect_stored([a, b, c], "bread", "eggs", within_ms=0)


def _hand_back_many(run: Run, first: str, last: str, via: str) -> None:
    """These two servers come back one after the other. Until then, the last might be dead forever."""
    dead = [first, last]
    carts = [f"cart:{number}" for number in range(1, HINTED_CARTS + 1)]
    run.say(f"Two servers are dead, and customers save {len(carts)} carts. Many hints mustn't delay gossip.")
    run.kill(*dead)
    run.settle(dead)
    for cart in carts:
        run.put("milk", via, cart)
    if first < last:
        expect_steady(run, dead)
    replicas = dict(zip(carts, run.placement(carts), strict=True))
    for server, story in ((first, f"while {last} stays dead"), (last, "too")):
        run.say(f"{server} comes back {story}. It must get all its carts.")
        run.restart(server)
        own = {cart: [server] for cart in carts if server in replicas[cart]}
        run.expect_all_stored(own, "milk", within_ms=HANDOFF_MS)
    run.say("All are back. The stand-ins delete their copies, and the replicas keep theirs.")
    others = {cart: [node for node in run.nodes if node not in replicas[cart]] for cart in carts}
    run.expect_all_stored(others, within_ms=HANDOFF_MS)
    run.expect_all_stored(replicas, "milk", within_ms=0)


@rule_forbids(v.WrongCopy)
def keeps_hints_through_a_restart(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = _leave_hints(run)
        run.say("The third replica dies, and the stand-ins restart. Then the first two replicas come back.")
        run.kill(c)
        run.restart(x, y, a, b)
        run.expect_stored([a, b], "milk", within_ms=HANDOFF_MS)
        run.say("The stand-ins restart once more, and the third replica comes back. No hint is needed now.")
        run.restart(x, y, c)
        with side_condition():
            run.expect_stored([x, y], within_ms=HANDOFF_MS)
    with harness.cluster() as run:
        _leave_hints(run)
        run.say("Ann changes her cart again, and then all servers restart.")
        run.put("bread", y)
        run.wait()
        run.kill(c)
        run.restart(x, y, a, b)
        run.expect_stored([a, b], "bread", within_ms=HANDOFF_MS)


@rule_forbids(v.WrongCopy)
def repeats_a_lost_handoff(harness: Harness) -> None:
    """The first run finds out which messages carry the cart. The second loses those, and no gossip."""
    with side_condition(), harness.cluster() as run:
        a, b, c, _x, _y = _leave_hints(run)
        run.say("The third replica dies, and the first two come back.")
        run.kill(c)
        run.restart(a, b)
        began_ms = run.world.at_ms()
        with recording(run.world) as messages:
            run.expect_stored([a, b], "milk", within_ms=HANDOFF_MS)
        lost_ms = round(run.world.at_ms() - began_ms) + HANDOFF_MS
    kinds = sorted({one.kind for one in messages if one.receiver in (a, b) and b"milk" in one.payload})
    with harness.cluster() as run:
        _leave_hints(run)
        run.say("The two replicas come back, but each handoff to them gets lost for a while.")
        run.restart(a, b)
        run.do(*(f"hold {kind} to {node} for {lost_ms}ms lost" for kind in kinds for node in (a, b)))
        run.wait(lost_ms - HOPS_MS)
        run.kill(c)  # only now: a stand-in may keep its hint until it has tried all three replicas
        run.expect_stored([a, b], "milk", within_ms=HANDOFF_MS)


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
        run.put("bread", y, by=by)
        run.wait()
        run.kill(y)
        if others_die:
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
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.put("milk", x)
        run.wait()
        run.say(f"Two replicas have just died. {c} has the milk, but two empty servers can answer sooner.")
        run.kill(a, b)
        run.do(f"slow {c} {SLOW_MS}ms")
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


def _leave_hints(run: Run) -> list[str]:
    """Write while the first two replicas are dead. Return the replicas, and then the stand-ins."""
    a, b, c, x, y = run.places()
    run.say(f"{a} and {b} are dead, so {x} and {y} stand in for them.")
    run.kill(a, b)
    run.settle(dead=[a, b])
    with side_condition():
        run.put("milk", x)
        run.expect_stored([c, x, y], "milk")
    return [a, b, c, x, y]
