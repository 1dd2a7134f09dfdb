"""Chapter 8's runs in which replicas come back, and stand-ins must hand their carts back to them."""

from __future__ import annotations

from itertools import cycle

from kvlab.course.mydb.check_thresholds import (
    COPY_MS,
    HANDOFF_S,
    HINTED_CARTS,
    NOTICE_S,
    OUTAGE_S,
)
from kvlab.course.mydb.checks.clocks import expect_the_new_milk
from kvlab.course.mydb.checks.gossip import expect_steady
from kvlab.course.mydb.harness import EMPTY, Run, side_condition

HANDOFF_MS = 1000 * HANDOFF_S
OTHER_CART = "cart:7"


def leave_hints(run: Run) -> list[str]:
    """Write while the first two replicas are dead. Return the replicas, and then the stand-ins."""
    a, b, c, x, y = run.places()
    run.say(f"{a} and {b} are dead, so {x} and {y} stand in for them.")
    run.kill(a, b)
    run.settle(dead=[a, b])
    with side_condition():
        run.put("milk", x)
        run.expect_stored([c, x, y], "milk")
    return [a, b, c, x, y]


def two_hints_at_one_stand_in(run: Run, first: str, second: str) -> None:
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


def after_a_cut(run: Run) -> None:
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


def of_the_same_value(run: Run) -> None:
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


def after_a_long_time(run: Run) -> None:
    """Two lengths of an outage, because pauses that double could end just in time for one."""
    a, b, _c, _x, _y = leave_hints(run)
    written_ms = run.world.at_ms()
    for replica, after_s in ((a, OUTAGE_S - HANDOFF_S), (b, OUTAGE_S)):
        run.say(f"{replica} comes back {after_s} s after the write. No customer reads.")
        run.wait(max(0, round(written_ms + 1000 * after_s - run.world.at_ms())))
        run.restart(replica)
        run.expect_stored([replica], "milk", within_ms=HANDOFF_MS)


def again_and_again(run: Run) -> None:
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


def of_an_old_cart(run: Run) -> None:
    a, b, c, x, y = leave_hints(run)
    run.say("The stand-ins die, and the replicas come back. Ann and Ben write, so the hints are old now.")
    run.kill(x, y)
    run.restart(a, b)
    run.settle(dead=[x, y])
    run.put("bread", a)
    run.put("eggs", b, by="ben")
    run.say("The stand-ins come back with their old milk.")
    run.restart(x, y)
    run.until(lambda: not run.stored(x) and not run.stored(y), HANDOFF_MS)
    run.expect_stored([a, b, c], "bread", "eggs", within_ms=0)


def of_many_carts(run: Run, first: str, last: str, watch_ms: int) -> None:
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
    run.expect_all_stored(others, within_ms=HANDOFF_MS)
    run.expect_all_stored(replicas, "milk", within_ms=0)
