"""A server restarts with an empty disk. It gets its carts back, and a write through it loses nothing."""

from __future__ import annotations

from collections.abc import Callable

from kvlab.course.mydb.check_thresholds import COPY_MS, GROWN_CARTS, HANDOFF_S, NOTICE_S
from kvlab.course.mydb.checks.clocks import require_contexts
from kvlab.course.mydb.checks.merkle import REPAIR_MS
from kvlab.course.mydb.harness import Harness, Run, rule_forbids, side_condition
from kvlab.errors import Outcome
from kvlab.explain import violation as v

CARTS = [f"cart:{number}" for number in range(1, GROWN_CARTS + 1)]
HEALED_MS = 1000 * HANDOFF_S + REPAIR_MS
"""The time until all replicas agree after a cut: a handoff to one of them, and a repair of the others."""


@rule_forbids(v.WrongRead, v.WrongCopy)
def writes_after_a_new_disk(harness: Harness) -> None:
    require_contexts(harness)
    _at_two_servers(harness, _write_later)


@rule_forbids(v.WrongRead, v.WrongCopy)
def writes_right_after_the_start(harness: Harness) -> None:
    _at_two_servers(harness, _write_at_once)


@rule_forbids(v.WrongRead, v.WrongCopy)
def writes_with_one_peer(harness: Harness) -> None:
    _at_two_servers(harness, _write_behind_a_cut)
    with harness.cluster() as run:
        _write_after_an_old_copy(run)


@rule_forbids(v.WrongRead, v.WrongCopy)
def writes_after_a_second_disk(harness: Harness) -> None:
    with harness.cluster() as run:
        _write_behind_two_cuts(run)


def _at_two_servers(harness: Harness, trial: Callable[[Run, str], None]) -> None:
    for place in (0, -1):  # a replica, and a server that only counts the cart's writes
        with harness.cluster() as run:
            trial(run, run.places()[place])


def _write_twice(run: Run, via: str) -> None:
    with side_condition():
        run.put("milk", via)
        run.put("bread", via)
        run.wait()


def _write_later(run: Run, via: str) -> None:
    run.say(f"Ann saves milk at {via}, and then bread. {via} gets a new disk, and she saves eggs there.")
    _write_twice(run, via)
    run.replace_disk(via)
    run.wait(1000)
    run.settle()
    run.put("eggs", via)
    run.wait()
    run.expect_read(run.places()[1], "eggs")


def _write_at_once(run: Run, via: str) -> None:
    replicas, siblings = run.places()[:3], ["bread"]
    _write_twice(run, via)
    for name, value, disk in (("ben", "eggs", "a new disk"), ("cleo", "butter", "another new disk")):
        run.say(f"{via} gets {disk}. At once, {name.capitalize()} saves {value} there, without a read.")
        run.replace_disk(via)
        outcome = run.try_put(value, via, by=name).outcome
        if outcome is Outcome.UNKNOWN:
            return  # it may not know its peers yet. Now no result is the only right one
        run.settle()
        if outcome is Outcome.FAILED:
            run.put(value, via, by=name)
        siblings.append(value)
        run.expect_stored(replicas, *siblings, within_ms=HEALED_MS)
    run.say("Ben has seen only his eggs, and replaces them with milk.")
    run.put("milk", via, by="ben")
    run.expect_read(via, "bread", "butter", "milk")


def _write_behind_a_cut(run: Run, via: str) -> None:
    *replicas, stand_in, _ = run.places()
    _write_twice(run, via)
    run.say(f"{via} gets a new disk, and reaches only {stand_in}. Ben saves eggs there, and the cut heals.")
    with run.cut_off(via, stand_in):
        run.replace_disk(via)
        run.wait(1000 * NOTICE_S)
        run.put("eggs", via, by="ben")
    run.expect_stored(replicas, "bread", "eggs", within_ms=HEALED_MS)


def _write_after_an_old_copy(run: Run) -> None:
    """A copy from a peer doesn't tell how far this server had counted."""
    a, b, c, _x, _y = run.places()
    run.say(f"Ann saves milk at {a}, and then bread, which {c} misses. {a} gets a new disk.")
    run.put("milk", a)
    run.wait()
    run.do(f"partition {c} | others")
    run.put("bread", a)
    run.kill(a)
    run.wait()
    run.say(f"{a} reaches only {c}, which has the old milk. Ben saves eggs at {a}, and the cut heals.")
    with run.cut_off(a, c):
        run.replace_disk(a)
        run.wait(REPAIR_MS)
        run.put("eggs", a, by="ben")
    run.expect_stored([a, b, c], "bread", "eggs", within_ms=HEALED_MS)


def _write_behind_two_cuts(run: Run) -> None:
    """No peer can tell this server how many disks it has had."""
    a, b, c, x, y = run.places()
    run.say(f"{a} gets a new disk, and reaches only {x}. Ben saves eggs there.")
    with side_condition():
        run.put("milk", a)
        run.wait()
    run.do(f"partition {a} {x} | others")
    run.replace_disk(a)
    run.wait(1000 * NOTICE_S)
    run.put("eggs", a, by="ben")
    run.kill(a)
    run.wait()
    run.say(
        f"Only {x} knows of Ben's eggs, which he saved at {a}. {a} gets its second new disk, "
        f"and reaches only {y}. Cleo saves butter at {a}, and the cut heals."
    )
    run.do(f"partition {a} {y} | {x} | others")
    run.replace_disk(a)
    run.wait(1000 * NOTICE_S)
    run.put("butter", a, by="cleo")
    run.do("heal")
    run.expect_stored([a, b, c], "butter", "eggs", "milk", within_ms=HEALED_MS)


@rule_forbids(v.WrongCopy)
def fills_a_new_disk(harness: Harness) -> None:
    with harness.cluster() as run:  # first one cart, because a report can follow that line by line
        a, b, *_ = run.places()
        run.say(f"All replicas have Ann's milk. Then {a} gets a new disk. No customer reads.")
        with side_condition():
            run.put("milk", b)
        run.wait(REPAIR_MS)
        run.replace_disk(a)
        run.expect_stored([a], "milk", within_ms=REPAIR_MS)
    with harness.cluster() as run:
        with side_condition():
            run.fill(CARTS)
        replicas = dict(zip(CARTS, run.placement(CARTS), strict=True))
        for node, dead in (("n1", ""), ("n1", ""), ("n3", "n2")):
            run.wait(REPAIR_MS)  # until each server believes that its peers have all carts
            death = f"{dead} dies, and " if dead else ""
            run.say(f"All replicas agree. Then {death}{node} gets a new disk. No customer reads.")
            run.kill(*filter(None, [dead]))
            run.replace_disk(node)
            own = {cart: [node] for cart in CARTS if node in replicas[cart]}
            run.expect_all_stored(own, "milk", within_ms=REPAIR_MS)
            run.wait(COPY_MS)
            run.expect_all_stored({cart: [node] for cart in CARTS if cart not in own}, within_ms=0)
