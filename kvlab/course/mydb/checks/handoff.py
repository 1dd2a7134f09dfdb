"""Chapter 8's handoff: replicas come back, and stand-ins must hand their carts back to them."""

from __future__ import annotations

from itertools import cycle

from kvlab.course.engine.traffic import recording
from kvlab.course.mydb.check_thresholds import (
    COPY_MS,
    HANDOFF_S,
    HINTED_CARTS,
    NOTICE_S,
    OUTAGE_S,
    RETRY_S,
    SLOWEST_MS,
)
from kvlab.course.mydb.checks.clocks import expect_the_new_milk
from kvlab.course.mydb.checks.gossip import WATCH_MS, expect_steady
from kvlab.course.mydb.checks.hints import (
    HANDOFF_MS,
    expect_gone,
    expect_no_hints,
    find_hint_place,
    holder_first,
    leave_hints,
)
from kvlab.course.mydb.checks.quorum import TURNS, in_turn
from kvlab.course.mydb.harness import EMPTY, HOPS_MS, Harness, Run, rule_forbids, side_condition
from kvlab.course.mydb.hint_search import HintPlace
from kvlab.explain import violation as v

OTHER_CART = "cart:7"


@rule_forbids(v.WrongCopy)
def hands_a_cart_back(harness: Harness) -> None:
    for turn in TURNS:
        with harness.cluster() as run:
            _miss_a_write_and_return(run, turn)
            via = run.places()[0]
            run.say("The milk that was handed back is still Ann's write. So her bread replaces it.")
            run.settle()
            run.put("bread", via)
            run.wait()
            run.expect_read(via, "bread")


def _miss_a_write_and_return(run: Run, turn: int = 0) -> None:
    a, b, *_ = in_turn(run, turn)
    run.say(f"{a} is dead when Ann writes, and comes back some seconds later. No customer reads.")
    run.kill(a)
    run.settle(dead=[a])
    run.put("milk", b)
    run.wait(4000)
    run.restart(a)
    run.expect_stored([a], "milk", within_ms=HANDOFF_MS)


@rule_forbids(v.WrongCopy, v.Leftovers)
def deletes_its_hint(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        replicas = run.places()[:3]
        with side_condition():
            _miss_a_write_and_return(run)
        run.say(f"{replicas[0]} is back, and has the milk that it had missed. No hint is needed now.")
        expect_no_hints(run, place, "milk")
        with side_condition():
            run.expect_stored(replicas, "milk", within_ms=0)


@rule_forbids(v.WrongRead)
def counts_on_after_a_handoff(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        a, b, _c, x, _y = leave_hints(run)
        run.say(f"Ann saves milk and then eggs at {x}. It hands them back, and she saves bread there.")
        run.put("eggs", x)
        run.wait()
        run.restart(a, b)
        with side_condition():
            run.expect_stored([a, b], "eggs", within_ms=HANDOFF_MS)
            expect_no_hints(run, place, "eggs")
        run.settle()
        run.put("bread", x)
        run.expect_read(a, "bread")


@rule_forbids(v.WrongCopy)
def serves_each_replica(harness: Harness) -> None:
    """Two lengths of an outage, because pauses that double could end just in time for one."""
    with harness.cluster() as run:
        a, b, _c, _x, _y = leave_hints(run)
        written_ms = run.world.at_ms()
        for replica, after_s in ((a, OUTAGE_S - HANDOFF_S), (b, OUTAGE_S)):
            run.say(f"{replica} comes back {after_s} s after the write. No customer reads.")
            run.wait(max(0, round(written_ms + 1000 * after_s - run.world.at_ms())))
            run.restart(replica)
            run.expect_stored([replica], "milk", within_ms=HANDOFF_MS)
    for first, second in ((a, b), (b, a)):
        with harness.cluster() as run:
            _two_hints_at_one_stand_in(run, first, second)


def _two_hints_at_one_stand_in(run: Run, first: str, second: str) -> None:
    _a, _b, c, x, y = run.places()
    run.say(f"{first} dies, and Ann writes. Then {second} dies too, and she writes again.")
    run.kill(first)
    run.settle(dead=[first])
    run.put("milk", c)
    run.wait(COPY_MS)
    later_stand_in = holder_first(run, "milk", x, y)[1]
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


@rule_forbids(v.NoAnswer, v.WrongRead)
def reads_without_a_replica(harness: Harness) -> None:
    with harness.cluster() as run:
        _a, _b, c, x, _y = leave_hints(run)
        run.say(
            f"The third replica, {c}, has just died, and still seems alive. Both stand-ins have the milk."
        )
        run.kill(c)
        run.expect_read(x, "milk")


@rule_forbids(v.WrongCopy, v.WrongRead)
def hands_back_siblings(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        a, b, c, x, y = leave_hints(run)
        run.put("eggs", y, by="ben")
        run.wait()
        run.say(f"The third replica dies too, and a customer reads. Then {b} comes back, and later {a}.")
        run.kill(c)
        run.expect_read(x, "milk", "eggs")
        for replica in (b, a):
            run.restart(replica)
            run.expect_stored([replica], "milk", "eggs", within_ms=HANDOFF_MS)
        run.say("All replicas are back, so the stand-ins can delete their copies.")
        run.restart(c)
        with side_condition():
            expect_no_hints(run, place, "milk", "eggs")
        run.say(f"Ann writes at {x} again, which has deleted its copy.")
        run.settle()
        run.put("bread", x)
        with side_condition():
            run.expect_read(a, "bread", "eggs")


@rule_forbids(v.WrongCopy)
def hands_back_each_new_write(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        a, b, c, _x, y = run.places()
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
        with side_condition():
            expect_no_hints(run, place, "milk", "bread")
    with harness.cluster() as run:
        _save_the_same_value(run)


def _save_the_same_value(run: Run) -> None:
    a, b, _c, x, _y = leave_hints(run)
    run.expect_read(x, "milk", by="ben")
    run.say(f"{a} comes back, gets the milk, and dies again. Then Ann saves her milk again.")
    run.restart(a)
    run.expect_stored([a], "milk", within_ms=HANDOFF_MS)
    run.wait(1000 * NOTICE_S)  # until both stand-ins know that
    run.kill(a)
    run.settle(dead=[a, b])
    run.put("milk", x)
    run.wait()
    run.say(f"{a} comes back, and must get that write too.")
    run.restart(a)
    run.wait(HANDOFF_MS)
    expect_the_new_milk(run, a)


@rule_forbids(v.WrongCopy, v.Leftovers)
def leaves_no_copy_after_a_read(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.put("milk", a)
        run.wait()
        run.say(
            f"{b} and {c} die after Ann's write. She only reads her cart at {x}, and then they come back."
        )
        run.kill(b, c)
        run.settle(dead=[b, c])
        run.get(x, by="ann")
        run.wait()
        run.restart(b, c)
        run.settle()
        expect_no_hints(run, place, "milk")


@rule_forbids(v.WrongCopy)
def hands_back_after_a_cut(harness: Harness) -> None:
    """No server restarts here. And a read may give the stand-ins a copy, as a repair."""
    place = find_hint_place(harness)
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.put("milk", a)
        run.say(f"{b} and {c} are cut off for a while. Ann reads one cart and writes another. The cut heals.")
        with run.cut_off(b, c):
            run.wait(1000 * NOTICE_S)
            run.get(x)
            run.put("bread", x, OTHER_CART)
        run.expect_stored(run.places(OTHER_CART)[:3], "bread", key=OTHER_CART, within_ms=HANDOFF_MS)
        with side_condition():
            expect_no_hints(run, place, "milk")


@rule_forbids(v.WrongCopy)
def merges_an_old_hint(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = leave_hints(run)
        run.say("The stand-ins die, and the replicas come back. Ann and Ben write, so the hints are old now.")
        run.kill(x, y)
        run.restart(a, b)
        run.settle(dead=[x, y])
        run.put("bread", a)
        run.put("eggs", b, by="ben")
        run.say("The stand-ins come back with their old milk.")
        run.restart(x, y)
        run.until(lambda: not any(run.stored(node) or run.keeps(node, "milk") for node in (x, y)), HANDOFF_MS)
        run.expect_stored([a, b, c], "bread", "eggs", within_ms=0)


@rule_forbids(v.WrongCopy, v.WrongBelief)
def hands_back_many_carts(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        a, b, *_ = run.places()
        _hand_back_many(run, place, a, b, WATCH_MS)
    with harness.cluster() as run:
        _hand_back_many(run, place, b, a, watch_ms=0)


def _hand_back_many(run: Run, place: HintPlace, first: str, last: str, watch_ms: int) -> None:
    """These two servers come back one after the other. Until then, the last might be dead forever."""
    dead, via = [first, last], run.places()[3]
    carts = [f"cart:{number}" for number in range(1, HINTED_CARTS + 1)]
    run.say(f"Two servers are dead, and customers save {len(carts)} carts. Many hints mustn't delay gossip.")
    run.kill(*dead)
    run.settle(dead)
    for cart in carts:
        run.put("milk", via, cart)
    expect_steady(run, dead, for_ms=watch_ms)
    replicas = dict(zip(carts, run.placement(carts), strict=True))
    for server, story in ((first, f"while {last} stays dead"), (last, "too")):
        run.say(f"{server} comes back {story}. It must get all its carts.")
        run.restart(server)
        own = {cart: [server] for cart in carts if server in replicas[cart]}
        run.expect_all_stored(own, "milk", within_ms=HANDOFF_MS)
    run.say("All are back. The stand-ins delete their copies, and the replicas keep theirs.")
    others = {cart: [node for node in run.nodes if node not in replicas[cart]] for cart in carts}
    with side_condition():
        expect_gone(run, place, others, "milk", within_ms=HANDOFF_MS)
    run.expect_all_stored(replicas, "milk", within_ms=0)


@rule_forbids(v.WrongCopy)
def keeps_hints_through_a_restart(harness: Harness) -> None:
    place = find_hint_place(harness)
    with harness.cluster() as run:
        a, b, c, x, y = leave_hints(run)
        run.say("The third replica dies, and the stand-ins restart. Then the first two replicas come back.")
        run.kill(c)
        run.restart(x, y, a, b)
        run.expect_stored([a, b], "milk", within_ms=HANDOFF_MS)
        run.say("The stand-ins restart once more, and the third replica comes back. No hint is needed now.")
        run.restart(x, y, c)
        with side_condition():
            expect_no_hints(run, place, "milk")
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
        x, y = holder_first(run, "milk", x, y)
        run.say(
            f"{by.capitalize()} writes bread at {y}, which then dies. The bread is slow on its way to {x}."
        )
        run.do(f"hold all from {y} to {x} for {HOPS_MS}ms as late")
        with recording(run.world) as messages:
            run.put("bread", y, by=by)
            run.wait()
        has_a_copy = run.stored(y) or run.keeps(y, "bread")
        if has_a_copy and not any(one.receiver == x and b"bread" in one.payload for one in messages):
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
