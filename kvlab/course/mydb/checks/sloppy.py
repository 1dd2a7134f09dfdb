"""Chapter 8: stand-ins take the writes of dead replicas, and hand them back."""

from __future__ import annotations

from kvlab.course.mydb.check_thresholds import HANDOFF_S, HINTED_CARTS
from kvlab.course.mydb.checks.gossip import expect_refusal, expect_steady
from kvlab.course.mydb.harness import CART, HOPS_MS, Harness, Run, rule_forbids, side_condition
from kvlab.course.projects.traffic import recording
from kvlab.explain import violation as v

HANDOFF_MS = 1000 * HANDOFF_S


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
        run.do(f"slow {c} 20ms")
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
    with harness.cluster() as run:
        _hand_back_many(run, dead=[a, b], via=x)


def _hand_back_many(run: Run, dead: list[str], via: str) -> None:
    carts = [f"cart:{number}" for number in range(1, HINTED_CARTS + 1)]
    run.say(f"Two servers are dead, and customers save {len(carts)} carts. Many hints mustn't delay gossip.")
    run.kill(*dead)
    run.settle(dead)
    for cart in carts:
        run.put("milk", via, cart)
    expect_steady(run, dead)
    run.say("The two servers come back, and must get all their carts.")
    run.restart(*dead)
    replicas = dict(zip(carts, run.placement(carts), strict=True))
    run.until(lambda: all(run.stored(node, cart) for cart in carts for node in replicas[cart]), HANDOFF_MS)
    for cart in carts:
        run.expect_stored(replicas[cart], "milk", key=cart, within_ms=0)


@rule_forbids(v.WrongCopy)
def keeps_hints_through_a_restart(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = _leave_hints(run)
        run.say("The third replica dies, and the stand-ins restart. Then the first two replicas come back.")
        run.kill(c)
        run.restart(x, y, a, b)
        run.expect_stored([a, b], "milk", within_ms=HANDOFF_MS)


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
        lost_ms = round(run.world.at_ms() - began_ms) + 1500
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


def _write_during_the_handoff(harness: Harness, *, others_die: bool) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say(f"{a} is dead, so a stand-in takes Ann's milk.")
        run.kill(a)
        run.settle(dead=[a])
        run.put("milk", b)
        run.wait(1000)
        if not run.stored(x):
            x, y = y, x
        run.say(f"Ann writes bread at {y}, which then dies. The bread is slow on its way to {x}.")
        run.do(f"hold all from {y} to {x} for {HOPS_MS}ms as late")
        run.put("bread", y)
        run.wait()
        run.kill(y)
        if others_die:
            run.kill(b, c)
        run.say(f"{a} comes back. While {x} waits for it to confirm the milk, Ann's newer bread reaches {x}.")
        run.restart(a)
        run.do(f"slow {x} {a} 50ms")
        run.until(lambda: bool(run.stored(a)), HANDOFF_MS, HOPS_MS)
        run.do("release late")
        run.expect_stored([a], "bread", within_ms=HANDOFF_MS)


@rule_forbids(v.NoAnswer)
def goes_around_cut_cables(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say(f"The cables from {c} to the other two replicas are cut. Gossip says that both are alive.")
        run.cut_cable(c, a)
        run.cut_cable(c, b)
        run.expect_honest_put("milk", c, copies=2)
        run.do("expect result = ok")
        run.expect_read(c, "milk", by="ann")
    with harness.cluster() as run:
        run.put("milk", x)
        run.wait()
        run.say(f"Two replicas have just died. {c} has the milk, but two empty servers can answer sooner.")
        run.kill(a, b)
        run.do(f"slow {c} 20ms")
        run.expect_read(x, "milk")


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
