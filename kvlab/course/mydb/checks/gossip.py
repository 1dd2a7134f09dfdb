"""Chapter 7: each server finds out which others are alive."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from kvlab.course.engine.traffic import recording
from kvlab.course.mydb.check_thresholds import (
    FEW_CARTS,
    FEW_SERVERS,
    GROWTH,
    MANY_SERVERS,
    NOTICE_AMONG_MANY_S,
    NOTICE_S,
    OUTAGE_S,
    REPAIR_S,
    SKEW_S,
)
from kvlab.course.mydb.harness import CART, Harness, Run, Sample, rule_forbids, side_condition, to_do
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v

WATCH_MS = 1000 * (NOTICE_S + 1)
"""The time in which any timeout that the task allows runs out."""


@rule_forbids(v.WrongBelief)
def believes_in_the_living(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        _watch_a_quiet_day(run)


def _watch_a_quiet_day(run: Run) -> None:
    run.say("All servers run, and no customer comes.")
    expect_steady(run)


@rule_forbids(v.WrongBelief)
def ignores_a_clock_jump(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        _watch_a_quiet_day(run)
        run.say("All servers run, but the clock of n2 jumps ahead.")
        run.do(f"skew n2 +{SKEW_S}s")
        expect_steady(run, for_ms=1000)
        run.say("All servers run, but the clock of n3 jumps back.")
        run.do(f"skew n3 -{SKEW_S}s")
        run.wait(WATCH_MS)  # only one look, or bad luck in random gossip would be blamed on the clock
        run.expect_right_beliefs(about=["n3"])


def notices_one_death(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        took = _notice_the_first_death(run)
    harness.check_run.measurement = took


def _notice_the_first_death(run: Run) -> Measurement:
    run.wait(1000)
    run.say("n1 dies, and no customer comes.")
    run.kill("n1")
    took_s = _time_to_settle(run, dead=["n1"])
    expect_steady(run, dead=["n1"], for_ms=2000)
    return Measurement("the time until all know of a death", took_s, NOTICE_S, "s")


def remembers_a_death(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        took = _notice_the_first_death(run)
        expect_steady(run, dead=["n1"], for_ms=1000 * (OUTAGE_S - NOTICE_S), about=["n1"])
        run.say("n1 is still dead. Now n5 dies too, and the clock of n2 jumps back.")
        run.kill("n5")
        run.do(f"skew n2 -{SKEW_S}s")
        run.settle(dead=["n1", "n5"])
        run.say("n3 restarts, so it has never heard from the two dead servers.")
        run.restart("n3")
        run.settle(dead=["n1", "n5"])
        run.say("All servers but n3 are dead.")
        run.kill("n2", "n4")
        run.settle(dead=["n1", "n2", "n4", "n5"])
    harness.check_run.measurement = took


def notices_a_death_among_many(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster(MANY_SERVERS) as run:
        run.wait(1000)
        run.say(f"One of {MANY_SERVERS} servers dies.")
        run.kill("n2")
        run.settle(about=["n2"], within_s=NOTICE_AMONG_MANY_S)


def notices_a_healed_cut(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        run.wait(1000)
        _time_to_notice_a_heal(run)


def notices_a_restart(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        _time_to_notice_a_restart(run)


def _time_to_notice_a_heal(run: Run) -> float:
    run.say("n1 and n2 are cut off, until each side believes that the other is dead. The cut heals.")
    with run.cut_off("n1", "n2"):
        run.wait(1000 * NOTICE_S)
    return _time_to_settle(run)


def _time_to_notice_a_restart(run: Run) -> float:
    run.say("n3 runs for a while, dies, and starts again.")
    run.wait(WATCH_MS)  # a heartbeat that begins at 0 again needs as long to catch up
    run.kill("n3")
    run.settle(dead=["n3"])
    run.restart("n3")
    return _time_to_settle(run)


def notices_a_late_return(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        took_s = max(_time_to_notice_a_restart(run), _time_to_notice_a_heal(run))
        run.say(f"For {OUTAGE_S} s, n3 is dead, and n1 and n2 are cut off. Then the cut heals.")
        run.kill("n3")
        with run.cut_off("n1", "n2"):
            run.wait(1000 * OUTAGE_S)
        run.settle(dead=["n3"])
        run.say("n3 starts again, after a long time.")
        run.restart("n3")
        run.settle()
        run.say(
            "n5 has run for a long time, lately with a fast clock. It restarts at once, with the right time."
        )
        run.do(f"skew n5 +{SKEW_S}s", "wait 1s")
        run.restart("n5")
        run.wait(1000 * NOTICE_S)
        run.expect_right_beliefs(about=["n5"], waited_ms=1000 * NOTICE_S)
    harness.check_run.measurement = Measurement("the time until all know of a return", took_s, NOTICE_S, "s")


@rule_forbids(v.WrongBelief)
def hears_through_others(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        _watch_a_cut_cable(run)


def _watch_a_cut_cable(run: Run) -> None:
    run.say("The cable between n1 and n2 is cut. Both still reach the other three.")
    run.cut_cable("n1", "n2")
    expect_steady(run)


@rule_forbids(v.WrongBelief)
def hears_around_any_cable(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        _watch_a_cut_cable(run)
        for other in run.nodes[2:]:  # a design with fixed partners needs one of these
            run.say(f"Now only the cable between n1 and {other} is cut.")
            run.do("heal")
            run.cut_cable("n1", other)
            run.wait(1000 * NOTICE_S)
            run.expect_right_beliefs(about=["n1", other])
        run.say("That cable is still cut, and n1 restarts. So news of its start must go around the cut too.")
        run.restart("n1")
        run.wait(1000 * NOTICE_S)
        run.expect_right_beliefs(about=["n1"], waited_ms=1000 * NOTICE_S)


@rule_forbids(v.OverBudget)
def sends_few_messages(harness: Harness) -> None:
    _require_the_mark(harness)
    few, many = (_count_messages(harness, nodes, NOTICE_S) for nodes in (FEW_SERVERS, MANY_SERVERS))
    _compare_counts(harness, "what a server sends in a second", few.mean, many.mean, many.sample)
    if many.most > GROWTH * few.most:  # in a short time, that may be chance
        few, many = (_count_messages(harness, nodes, OUTAGE_S) for nodes in (FEW_SERVERS, MANY_SERVERS))
        _compare_counts(
            harness, "what the busiest server sends in a second", few.most, many.most, many.sample
        )


def _compare_counts(harness: Harness, what: str, few: float, many: float, sample: Sample) -> None:
    bars = (f"{FEW_SERVERS} servers", few), (f"{MANY_SERVERS} servers", many)
    harness.measured(Measurement(what, many, round(GROWTH * few, 1), "messages", bars), "messages", sample)


@rule_forbids(v.WrongReplicas, v.WrongCopy)
def keeps_its_replicas(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = _lose_two_replicas(run)
        run.try_put("bread", x)
        run.wait()
        if run.stored(x) or run.stored(y):  # only that is forbidden, but the marked method may show why
            (named,) = run.placement([CART], at=x)
            if x in named or y in named:
                wrong = v.WrongReplicas(key=CART, node=x, found=tuple(named), expected=(a, b, c))
                raise run.wrong(wrong, f"replicas {CART} = {a} {b} {c}")
        run.expect_stored([x, y], within_ms=0)


def _lose_two_replicas(run: Run) -> list[str]:
    """Return all servers, the two dead ones first."""
    with side_condition():
        servers = run.places()
    run.say("Two of the cart's replicas have been dead for a while. Ann must get a clear answer.")
    run.kill(*servers[:2])
    run.settle(dead=servers[:2])
    return servers


@rule_forbids(v.NoRefusal, v.TooSlow, v.WrongCopy)
def refuses_a_write(harness: Harness) -> None:
    with harness.cluster() as run:
        _a, _b, c, x, _y = _lose_two_replicas(run)
        for via in (x, c):
            expect_refused_write(run, via)
    with side_condition(), harness.cluster() as run:
        run.say("Only one replica has been dead for a while. That's no reason to refuse a write.")
        run.kill(c)
        run.settle(dead=[c])
        run.put("milk", x)


@rule_forbids(v.NoAnswer)
def serves_with_two_replicas(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say("Three servers have been dead for a while, but only one of them is a replica of the cart.")
        run.kill(b, x, y)
        run.settle(dead=[b, x, y])
        run.put("milk", a)
        run.expect_read(c, "milk", by="ann")


@rule_forbids(v.NoRefusal, v.TooSlow)
def refuses_a_read(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = _lose_two_replicas(run)
        _expect_refusal(run, x)
        run.say("One of two dead replicas comes back. Two replicas are enough.")
        run.restart(a)
        run.settle(dead=[b])
        run.put("milk", c)
        run.expect_read(x, "milk", by="ann")
    with harness.cluster() as run:
        run.say("Two replicas have been dead for a while, and Ann asks the third.")
        run.kill(b, c)
        run.settle(dead=[b, c])
        _expect_refusal(run, a)
        run.say("All three replicas have been dead for a while.")
        run.kill(a)
        run.settle(dead=[a, b, c])
        _expect_refusal(run, y)
    with harness.cluster() as run:
        run.say("Two other replicas have been dead for a while.")
        run.kill(a, c)
        run.settle(dead=[a, c])
        _expect_refusal(run, y)


def expect_refused_write(run: Run, via: str) -> None:
    """It fails at once, and leaves no copy."""
    run.expect_refused(run.try_put("bread", via))
    run.wait()
    run.expect_stored(run.running(), within_ms=0)


def _expect_refusal(run: Run, via: str) -> None:
    expect_refused_write(run, via)
    run.expect_refused(run.try_get(via, by="ann"))


def _require_the_mark(harness: Harness) -> None:
    if not harness.stage.watches:
        raise to_do("Write a method such as `def alive(self, node)`, and put `@kvlab.alive` above it")


def expect_steady(
    run: Run, dead: Sequence[str] = (), for_ms: int = WATCH_MS, about: Sequence[str] = ()
) -> None:
    """Random gossip errs now and then. So a long watch asks only `about` the servers that it's for."""
    if run.until(lambda: run.wrong_belief(dead, about) is not None, for_ms, step_ms=250):
        run.expect_right_beliefs(dead, about)


def _time_to_settle(run: Run, dead: Sequence[str] = ()) -> float:
    began_ms = run.world.at_ms()
    run.settle(dead, within_s=NOTICE_S)
    return round((run.world.at_ms() - began_ms) / 1000, 1)


class _Rates(NamedTuple):
    """The messages that a server sends in a second, with its answers."""

    mean: float
    most: float
    sample: Sample


def _count_messages(harness: Harness, nodes: int, for_s: int) -> _Rates:
    with harness.cluster(nodes) as run:
        run.wait(500)  # a greeting to all at the start is fine
        if (
            "convergence" in harness.requirements.promises
        ):  # servers that share no cart have nothing to compare
            run.fill(f"cart:{number}" for number in range(FEW_CARTS))
            run.wait(1000 * REPAIR_S)
        with recording(run.world) as messages:
            run.wait(1000 * for_s)
        sent = Counter(message.sender for message in messages)
        mean, most = sent.total() / nodes, max(sent.values(), default=0)
        return _Rates(round(mean / for_s, 1), round(most / for_s, 1), Sample(run, messages=messages))
