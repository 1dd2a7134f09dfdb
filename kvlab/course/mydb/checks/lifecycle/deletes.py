"""A delete removes what its customer has seen, and no hint or repair brings that back."""

from __future__ import annotations

from collections.abc import Callable

from kvlab.course.mydb.check_thresholds import NOTICE_S, OUTAGE_S, SLOW_MS
from kvlab.course.mydb.checks.clocks import require_contexts
from kvlab.course.mydb.checks.hints import HANDOFF_MS, leave_hints
from kvlab.course.mydb.checks.lifecycle.disk_replacement import HEALED_MS
from kvlab.course.mydb.checks.lifecycle.membership import MOVE_MS, NEW, find_a_move, known_only_to
from kvlab.course.mydb.checks.merkle import REPAIR_MS
from kvlab.course.mydb.harness import EMPTY, Harness, Run, rule_forbids, side_condition, to_do
from kvlab.explain import violation as v


def _run_each(harness: Harness, *trials: Callable[[Run], None]) -> None:
    require_contexts(harness)
    if not harness.stage.deletes:
        raise to_do("Write the method `async def delete(self, key, context)`")
    for trial in trials:
        with harness.cluster() as run:
            trial(run)


@rule_forbids(v.WrongRead, v.WrongCopy)
def deletes_a_cart(harness: Harness) -> None:
    _run_each(harness, _delete_her_milk, _delete_at_a_slow_server)


@rule_forbids(v.WrongRead, v.WrongCopy)
def deletes_without_a_context(harness: Harness) -> None:
    _run_each(harness, _delete_without_a_context)


@rule_forbids(v.WrongRead, v.WrongCopy)
def spares_unseen_values(harness: Harness) -> None:
    _run_each(harness, _delete_beside_a_sibling, _delete_behind_a_cut)


@rule_forbids(v.WrongRead, v.WrongCopy)
def writes_after_a_delete(harness: Harness) -> None:
    _run_each(harness, _delete_and_write_again)


@rule_forbids(v.FailedExpectation)
def says_whether_it_existed(harness: Harness) -> None:
    _run_each(harness, _delete_twice)


@rule_forbids(v.WrongRead, v.WrongCopy)
def deletes_what_a_read_misses(harness: Harness) -> None:
    _run_each(harness, _delete_what_a_read_misses)


def _delete_her_milk(run: Run) -> None:
    a, b, c, x, _y = run.places()
    run.say("Ann saves milk, and then deletes her cart.")
    run.put("milk", x)
    run.wait()
    run.delete(x)
    run.expect_read(b)
    run.expect_stored([a, b, c])


def _delete_without_a_context(run: Run) -> None:
    a, _b, c, x, _y = run.places()
    run.say("Ann saves milk. Cleo has never opened the cart, and deletes it.")
    run.put("milk", a)
    run.delete(x, by="cleo")
    run.expect_read(c)


def _delete_and_write_again(run: Run) -> None:
    a, b, c, x, _y = run.places()
    past = ""
    for value, via in (("milk", x), (EMPTY, x), ("milk", a), ("bread", a)):
        saves = f"Ann saves {value or 'an empty cart'} at {via}"
        run.say(f"{past}{saves}.")
        run.put(value, via)
        run.expect_read(b, value)
        run.say(f"{saves}, and then deletes her cart there.")
        past = "The cart is deleted. Then "
        run.delete(via)
        run.expect_read(b)
        run.expect_stored([a, b, c])
    run.say("Ann and Ben each save a cart. Cleo has no context, so her delete removes all that a read finds.")
    run.put("milk", a)
    run.put("eggs", b, by="ben")
    run.delete(x, by="cleo")
    run.expect_read(c)


def _delete_beside_a_sibling(run: Run) -> None:
    a, b, c, x, _y = run.places()
    run.say("Ann opens the cart before it exists. Then Ben saves eggs, and Ann deletes what she has seen.")
    run.expect_read(x, by="ann")
    run.put("eggs", b, by="ben")
    run.delete(x)
    run.expect_read(c, "eggs")
    run.say("Ann saves milk, and deletes her cart. She has never seen Ben's eggs.")
    run.put("milk", b)
    run.delete(a)
    run.expect_read(x, "eggs")
    run.expect_stored([a, b, c], "eggs")
    run.say("Ann saves bread, opens the cart, and deletes both siblings.")
    run.put("bread", a)
    run.expect_read(x, "bread", "eggs", by="ann")
    run.delete(c)
    run.expect_read(x)


def _delete_twice(run: Run) -> None:
    a, _b, _c, x, _y = run.places()
    for value, via, name in (("milk", x, "ann"), (EMPTY, a, "ann"), ("eggs", x, "cleo")):
        deletes = f"{name.capitalize()} deletes the cart at {via}"
        run.say(f"Ann saves {value or 'an empty string, which is a value too'}. Then {deletes}.")
        run.put(value, a)
        run.wait()
        run.delete(via, by=name)
        run.do("expect existed = true")
        run.wait()
        run.say(f"{deletes}, and then again. The second time, the cart has no value.")
        run.delete(via, by=name)
        run.do("expect existed = false")


def _delete_at_a_slow_server(run: Run) -> None:
    a, b, *_ = run.places()
    run.say(f"{a} is slow. Ann deletes her milk there, and hears ok. So two replicas must have the delete.")
    run.put("milk", a)
    run.wait()
    run.do(f"slow {a} {SLOW_MS}ms")
    run.delete(a)
    run.expect_read(b)


def _delete_behind_a_cut(run: Run) -> None:
    a, b, c, x, _y = run.places()
    run.put("milk", a)
    run.expect_read(b, "milk", by="ben")
    run.say("The network is cut. On one side, Ben replaces the milk. On the other, Ann deletes it later.")
    with run.cut_off(a, x):
        run.wait(1000 * NOTICE_S)
        run.put("eggs", a, by="ben")
        run.delete(b)
    run.expect_stored([a, b, c], "eggs", within_ms=HEALED_MS)


def _delete_what_a_read_misses(run: Run) -> None:
    a, b, c, x, y = leave_hints(run)
    run.say(
        f"Only {c}, {x} and {y} have Ann's milk, and they die. She deletes it at {a}, "
        "where a read finds nothing. Then they come back."
    )
    run.kill(c, x, y)
    run.restart(a, b)
    run.settle(dead=[c, x, y])
    run.delete(a)
    run.restart(c, x, y)
    run.expect_stored([a, b, c], within_ms=HEALED_MS)


@rule_forbids(v.WrongRead, v.WrongCopy)
def repairs_a_missed_delete(harness: Harness) -> None:
    _run_each(harness, _repair_a_missed_delete)


@rule_forbids(v.WrongRead, v.WrongCopy)
def remembers_a_delete(harness: Harness) -> None:
    _run_each(harness, _repair_after_a_restart, _hand_back_a_deleted_cart)


@rule_forbids(v.WrongRead, v.WrongCopy)
def hands_back_a_delete(harness: Harness) -> None:
    _run_each(harness, _hand_back_a_delete)


@rule_forbids(v.WrongRead, v.WrongCopy)
def repairs_a_second_delete(harness: Harness) -> None:
    _run_each(harness, _repair_a_second_delete)


@rule_forbids(v.WrongRead, v.WrongCopy)
def moves_a_delete(harness: Harness) -> None:
    _run_each(harness, _delete_and_replace_a_disk)
    cart, leaver = find_a_move(harness)
    with harness.cluster() as run:
        _move_a_missed_delete(run, cart, leaver)


def _miss_a_delete(run: Run, replica: str, via: str) -> None:
    """The coordinator restarts before its call times out. So it neither tries again nor leaves a hint."""
    with side_condition():
        run.put("milk", via)
        run.wait()
    with run.cut_off(replica):
        run.delete(via)
        run.restart(via)


def _repair_a_missed_delete(run: Run) -> None:
    a, b, c, x, _y = run.places()
    run.say(f"Ann deletes her milk. {a} misses that, gets no hint, and must catch up before any read.")
    _miss_a_delete(run, a, via=x)
    run.expect_stored([a, b, c], within_ms=REPAIR_MS)
    run.settle()
    run.expect_read(x)


def _repair_after_a_restart(run: Run) -> None:
    a, b, c, x, y = run.places()
    run.say(f"{a} misses Ann's delete, and dies. The others restart, and {a} comes back after {OUTAGE_S} s.")
    _miss_a_delete(run, a, via=x)
    run.kill(a)
    run.restart(b, c, x, y)
    run.wait(1000 * OUTAGE_S)
    run.restart(a)
    run.expect_stored([a, b, c], within_ms=REPAIR_MS)


def _hand_back_a_delete(run: Run) -> None:
    a, b, c, x, y = run.places()
    run.put("milk", x)
    run.wait()
    run.say(f"{a} and {b} are dead when Ann deletes her milk, so two stand-ins take the delete.")
    run.kill(a, b)
    run.settle(dead=[a, b])
    run.delete(x)
    run.wait()
    run.say(
        f"{a} and {b} were dead when Ann deleted her milk. {c} dies, so only the stand-ins {x} and {y} "
        f"can know of the delete. They restart, and {a} and {b} come back with the milk."
    )
    run.kill(c)
    run.restart(x, y, a, b)
    run.expect_stored([a, b], within_ms=HANDOFF_MS)


def _hand_back_a_deleted_cart(run: Run) -> None:
    a, b, c, x, y = leave_hints(run)
    run.say("The stand-ins die, and the replicas come back. Ann deletes her milk.")
    run.kill(x, y)
    run.restart(a, b)
    run.settle(dead=[x, y])
    run.delete(a)
    run.wait(1000 * (OUTAGE_S - 2 * NOTICE_S))
    _expect_no_return(run, [a, b, c], stand_ins=[x, y])


def _repair_a_second_delete(run: Run) -> None:
    """All replicas have an empty cart, and yet one of them is behind."""
    a, b, c, x, y = run.places()
    run.put("milk", b)
    run.delete(b)
    run.wait()
    run.say(f"Ann has deleted her cart. {a} dies, she saves bread, and the stand-ins die with their hint.")
    run.kill(a)
    run.settle(dead=[a])
    run.put("bread", b)
    run.wait()
    run.kill(x, y)
    run.say(f"Ann deletes the bread too. {a} comes back in time to learn of that. Then {b} and {c} die.")
    run.delete(b)
    run.restart(b, a)
    run.wait(REPAIR_MS)
    run.kill(b, c)
    _expect_no_return(run, [a], stand_ins=[x, y])


def _expect_no_return(run: Run, replicas: list[str], stand_ins: list[str]) -> None:
    run.say("The stand-ins return, and hand back the cart that Ann has deleted.")
    run.restart(*stand_ins)
    run.until(lambda: any(run.stored(node) for node in replicas), HANDOFF_MS)
    run.expect_stored(replicas, within_ms=0)


def _delete_and_replace_a_disk(run: Run) -> None:
    a, b, c, x, _y = run.places()
    run.say(f"{c} misses Ann's delete, and dies. {a} gets a new disk, and has time to fill it.")
    _miss_a_delete(run, c, via=x)
    run.kill(c)
    run.replace_disk(a)
    run.wait(REPAIR_MS)
    run.say(f"{b} dies, and {c} comes back with the milk. Only {a} can know of the delete.")
    run.kill(b)
    run.restart(c)
    run.expect_stored([a, c], within_ms=REPAIR_MS)


def _move_a_missed_delete(run: Run, cart: str, leaver: str) -> None:
    with known_only_to(run, cart, leaver):
        run.do(f"del {cart} via {leaver} as ann", "expect result = ok")
    run.say(f"{NEW} has joined, and takes the place of {leaver}. Only {leaver} knows of Ann's delete.")
    run.expect_stored(run.places(cart)[:3], key=cart, within_ms=MOVE_MS)
