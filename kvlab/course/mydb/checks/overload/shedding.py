"""A rush brings more requests than the servers can serve."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence

from kvlab.check.history import Operation
from kvlab.course.engine.harness import CheckFailed, no_answer
from kvlab.course.engine.traffic import Message, recording
from kvlab.course.mydb.check_thresholds import (
    CALM_RATE,
    COPY_MS,
    LATE_COPIES_PERCENT,
    OFFER_AGE_MS,
    RECOVERY_S,
    REPAIR_S,
    RETRY_RUSH_RATE,
    RETRY_RUSH_S,
    RUSH_RATE,
    RUSH_SERVED_PERCENT,
)
from kvlab.course.mydb.checks.overload.hot_key import TOO_OLD_MS, lonely_write
from kvlab.course.mydb.checks.replication import REPLICAS
from kvlab.course.mydb.harness import LOOK_MS, Harness, Run, rule_forbids, side_condition
from kvlab.course.mydb.load_run import (
    JUDGED_MS,
    OFFER,
    ONSET_MS,
    Phase,
    offer_load,
    offer_readers,
    one_after_another,
    shoppers,
)
from kvlab.course.verdict import Measurement
from kvlab.errors import Outcome
from kvlab.explain import violation as v
from kvlab.promises import DENIED, LOST, SAME, SIBLINGS
from kvlab.script.commands import At
from kvlab.script.parse import parse_line

CALM_MS = 500
"""The time before a rush. It shows in the chart that all was well."""
RETRIES = 2
OLD_OFFER, RUSH_OFFER = "milk", "butter"
RUSH_IS_OVER = "The chart shows the rush. That is long over, and the cut has healed."
CONTENDED_CARTS = [f"cart:{number}" for number in range(1, 11)]


@rule_forbids(v.TooFewServed)
def serves_during_a_rush(harness: Harness) -> None:
    with harness.cluster() as run:
        run.say(f"The rush is here: {RUSH_RATE} requests a second, about twice what five servers can serve.")
        loads = (
            shoppers(_calm_rate(run), CALM_MS),
            shoppers(RUSH_RATE, ONSET_MS),
            shoppers(RUSH_RATE, JUDGED_MS),
        )
        *_, rush = offer_load(run, *one_after_another(*loads))
        rush.expect_served("customers of the rush", RUSH_SERVED_PERCENT)


@rule_forbids(v.TooFewServed)
def recovers_after_a_rush(harness: Harness) -> None:
    with harness.cluster() as run:
        calm = _calm_rate(run)
        run.say(
            f"A short rush ends, and {calm} customers come each second. Each tries up to {1 + RETRIES} times."
        )
        rush, recovery = (RETRY_RUSH_RATE, round(1000 * RETRY_RUSH_S)), (calm, round(1000 * RECOVERY_S))
        phases = (calm, CALM_MS), rush, recovery, (calm, JUDGED_MS)
        *_, after = offer_load(run, *one_after_another(*(shoppers(*one, retries=RETRIES) for one in phases)))
        after.expect_served("customers after the rush")


def _calm_rate(run: Run) -> int:
    return CALM_RATE * len(run.nodes)


@rule_forbids(v.OverBudget)
def makes_three_copies_in_a_rush(harness: Harness) -> None:
    with harness.cluster() as run:
        run.say("In a rush, half of the customers write. Each write that is acknowledged needs three copies.")
        with recording(run.world) as messages:
            (rush,) = offer_load(run, At(0, shoppers(RUSH_RATE, ONSET_MS, reads=50)))
            run.wait(COPY_MS)
        writes = [op for op in run.shop.session.history if op.is_write and op.outcome is Outcome.OK]
        lacking = [write for write in writes if len(_servers_reached(run, write, messages)) < REPLICAS]
        what = f"acknowledged writes that haven't reached three servers after {COPY_MS} ms"
        percent = round(100 * len(lacking) / max(1, len(writes)))
        rush.expect_within(harness, Measurement(what, percent, LATE_COPIES_PERCENT, "%"), "messages")
    harness.check_run.measurement = None  # it's only news if it fails


def _servers_reached(run: Run, write: Operation, messages: Sequence[Message]) -> set[str]:
    """Return the servers that have got this write in time. A load names an operation like its value."""
    assert write.value is not None
    value = re.compile(re.escape(write.value) + rb"(?!\d)")  # load1.3 is no part of load1.31
    reached = {
        message.receiver
        for message in messages
        if message.at_ms <= write.end_ms + COPY_MS
        and (message.op == v.text(write.value) or value.search(message.payload))
    }
    (replicas,) = run.placement([v.text(write.key)])
    return reached | {write.via} if write.via in replicas else reached - {write.via}


@rule_forbids(v.BrokenPromise, v.WrongOutcome, v.WrongRead, v.WrongCopy)
def keeps_its_promises_in_a_rush(harness: Harness) -> None:
    with harness.cluster() as run:
        _leave_old_offers(run)
        run.say("In a rush, customers change ten carts all the time. Then n1 is cut off.")
        rush = shoppers(RUSH_RATE, ONSET_MS + JUDGED_MS, reads=50, carts=len(CONTENDED_CARTS))
        cut = At(ONSET_MS, parse_line("partition n1 | others"))
        phase, _ = offer_load(run, At(0, rush), At(0, offer_readers(_calm_rate(run), rush.ms)), cut)
        _expect_no_old_offer(phase, OLD_OFFER, since_ms=phase.from_ms)
        _expect_no_ok_from_one_server(phase, "n1", cut_ms=phase.from_ms + ONSET_MS)
        run.do("heal", "service-time 0ms")
        _change_the_offer_again(phase)
        run.until(lambda: _have_converged(run), 2000 * REPAIR_S, step_ms=500)
        _check_promises(phase, SAME)
        for cart in CONTENDED_CARTS:  # without these answers, the other promises would stay undecided
            _read_or_fail(phase, cart)
        _check_promises(phase, DENIED, LOST, SIBLINGS)


def _leave_old_offers(run: Run) -> None:
    """Let each server read the offer, and change it. A cache then has an entry that is too old to use."""
    with side_condition():
        run.put(OLD_OFFER, "n2", OFFER)
        for node in run.nodes:
            run.get(node, OFFER)
        run.put(RUSH_OFFER, "n2", OFFER)
    run.wait(TOO_OLD_MS)


def _change_the_offer_again(phase: Phase) -> None:
    """Raise CheckFailed if the offer can't be changed, or a cache entry from the rush lives too long."""
    run = phase.run
    deadline_ms = run.world.at_ms() + 1000 * REPAIR_S
    while (result := run.try_put("bread", "n2", OFFER)).outcome is not Outcome.OK:
        if run.world.at_ms() > deadline_ms:
            run.say(RUSH_IS_OVER)
            raise phase.wrong(no_answer(result))
        run.wait(LOOK_MS)
    run.wait(TOO_OLD_MS)
    since_ms = run.world.at_ms()
    # A read of the rush may have outlasted the write, and an entry's age may count from the end of its read.
    last_end_ms = dict.fromkeys(run.nodes, 0.0)
    for op in run.shop.session.history:
        if op.key == OFFER.encode():
            last_end_ms[op.via] = max(last_end_ms[op.via], op.end_ms)
    for node in sorted(run.nodes, key=last_end_ms.__getitem__):
        run.wait(max(0, math.ceil(last_end_ms[node] + TOO_OLD_MS - run.world.at_ms())))
        run.try_get(node, OFFER)
    _expect_no_old_offer(phase, RUSH_OFFER, since_ms)


def _expect_no_old_offer(phase: Phase, old: str, since_ms: float) -> None:
    for op in phase.run.shop.session.history:
        if op.start_ms >= since_ms and op.key == OFFER.encode() and v.texts(op.found) == (old,):
            phase.run.say(f"The servers have been busy. {old!r} was replaced over {OFFER_AGE_MS} ms ago.")
            raise phase.wrong(v.WrongRead(key=OFFER, node=op.via, found=(old,), allowed=()))


def _read_or_fail(phase: Phase, cart: str) -> None:
    if (result := phase.run.try_get("n1", cart)).outcome is not Outcome.OK:
        phase.run.say(RUSH_IS_OVER)
        raise phase.wrong(no_answer(result))


def _check_promises(phase: Phase, *promises: str) -> None:
    try:
        phase.run.do(*(f"check {promise}" for promise in promises))
    except CheckFailed as failure:
        if isinstance(failure.violation, v.BrokenPromise):
            phase.with_profile(failure)
        raise


def _have_converged(run: Run) -> bool:
    """Return whether each cart is on three servers, which agree, and on no other."""
    for cart in CONTENDED_CARTS:
        copies = [copy for node in run.nodes if (copy := run.stored(node, cart))]
        if copies and (len(copies) != REPLICAS or any(set(copy) != set(copies[0]) for copy in copies)):
            return False
    return True


def _expect_no_ok_from_one_server(phase: Phase, alone: str, cut_ms: float) -> None:
    """Raise CheckFailed if a server that is cut off acknowledged a write, or gave a read an old value."""
    run = phase.run
    since_the_cut = [
        op for op in run.shop.session.history if op.outcome is Outcome.OK and op.start_ms > cut_ms
    ]
    for op in (op for op in since_the_cut if op.via == alone):
        key = v.text(op.key)
        if op.value is not None:
            raise phase.wrong(lonely_write(key, alone, v.text(op.value)))
        for write in since_the_cut:
            if write.key == op.key and write.value is not None and write.before(op):
                missed = f"{write.via} has acknowledged {v.text(write.value)!r} for that cart"
                run.say(f"In a rush, {alone} is cut off. Since then, {missed}. So {alone} must refuse.")
                raise phase.wrong(v.WrongRead(key=key, node=alone, found=v.texts(op.found), allowed=()))
