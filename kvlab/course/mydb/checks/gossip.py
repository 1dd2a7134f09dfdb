"""Chapter 7: each server finds out which others are alive."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.course.mydb.check_thresholds import FEW_SERVERS, GROWTH, MANY_SERVERS, NOTICE_S
from kvlab.course.mydb.harness import CART, Harness, Run, Sample, rule_forbids, to_do
from kvlab.course.projects.traffic import recording
from kvlab.course.verdict import Measurement
from kvlab.errors import Outcome
from kvlab.explain import violation as v

WATCH_MS = 1000 * (NOTICE_S + 1)
"""The time in which any timeout that the task allows runs out."""
COUNT_S = 4


@rule_forbids(v.WrongBelief)
def knows_the_living(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        run.say("All servers run, and no customer comes.")
        expect_steady(run)
        run.say("All servers run, but the clock of n2 jumps ahead.")
        run.do("skew n2 +1m")
        expect_steady(run, for_ms=1000)


def notices_a_death(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        run.wait(1000)
        run.say("n1 dies. The others still have its last heartbeat.")
        run.kill("n1")
        took_s = _time_to_settle(run, dead=["n1"])
        expect_steady(run, dead=["n1"], for_ms=2000)
    harness.measurement = Measurement("the time until all know of a death", took_s, NOTICE_S, "s")


def notices_a_return(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        run.say("n3 runs for a while, dies, and starts again.")
        run.wait(WATCH_MS)  # a heartbeat that begins at 0 again needs as long to catch up
        run.kill("n3")
        run.settle(dead=["n3"])
        run.restart("n3")
        took_s = _time_to_settle(run)
        run.say("n1 and n2 are cut off, until each side believes that the other is dead. The cut heals.")
        with run.cut_off("n1", "n2"):
            run.wait(1000 * NOTICE_S)
        took_s = max(took_s, _time_to_settle(run))
    harness.measurement = Measurement("the time until all know of a return", took_s, NOTICE_S, "s")


@rule_forbids(v.WrongBelief)
def hears_around_a_cut_cable(harness: Harness) -> None:
    _require_the_mark(harness)
    with harness.cluster() as run:
        run.say("The cable between n1 and n2 is cut. Both still reach the other three.")
        run.cut_cable("n1", "n2")
        expect_steady(run)


@rule_forbids(v.OverBudget)
def sends_few_messages(harness: Harness) -> None:
    _require_the_mark(harness)
    (few, _), (many, sample) = (_messages_per_second(harness, nodes) for nodes in (FEW_SERVERS, MANY_SERVERS))
    bars = (f"{FEW_SERVERS} servers", few), (f"{MANY_SERVERS} servers", many)
    measurement = Measurement(
        "what a server sends in a second", many, round(GROWTH * few, 1), "messages", bars
    )
    harness.measured(measurement, "messages", sample)


@rule_forbids(v.NoRefusal, v.TooSlow)
def refuses_at_once(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say("Two of the cart's replicas have been dead for a while. Ann must get a clear answer.")
        run.kill(a, b)
        run.settle(dead=[a, b])
        expect_refusal(run, x)
        run.say("One of two dead replicas comes back. Two replicas are enough.")
        run.restart(a)
        run.settle(dead=[b])
        run.put("milk", c)
        run.expect_read(x, "milk", by="ann")
    with harness.cluster() as run:
        run.say("Two replicas have been dead for a while, and Ann asks the third.")
        run.kill(b, c)
        run.settle(dead=[b, c])
        expect_refusal(run, a)


def expect_refusal(run: Run, via: str) -> None:
    """A write fails at once and leaves no copy. A read gets an error at once."""
    if (result := run.try_put("bread", via)).outcome is not Outcome.FAILED:
        wrong = v.NoRefusal(
            key=CART, node=via, client="ann", outcome=str(result.outcome), took_ms=result.took_ms
        )
        raise run.wrong(wrong, "result = failed")
    run.expect_quick()
    run.wait()
    run.expect_stored(run.running(), within_ms=0)
    run.try_get(via, by="ann")
    run.expect_quick()
    run.do("expect result != ok")


def _require_the_mark(harness: Harness) -> None:
    if not harness.stage.watches:
        raise to_do("Write a method such as `def alive(self, node)`, and put `@kvlab.alive` above it")


def expect_steady(run: Run, dead: Sequence[str] = (), for_ms: int = WATCH_MS) -> None:
    run.until(lambda: run.wrong_belief(dead) is not None, for_ms, step_ms=250)
    if complaint := run.wrong_belief(dead):
        raise complaint


def _time_to_settle(run: Run, dead: Sequence[str] = ()) -> float:
    began_ms = run.world.at_ms()
    run.settle(dead)
    return round((run.world.at_ms() - began_ms) / 1000, 1)


def _messages_per_second(harness: Harness, nodes: int) -> tuple[float, Sample]:
    """Return the mean of all servers, with their answers."""
    with harness.cluster(nodes) as run:
        run.wait(500)  # a greeting to all at the start is fine
        before = run.world.network.messages
        with recording(run.world) as messages:
            run.wait(1000 * COUNT_S)
        return round((run.world.network.messages - before) / nodes / COUNT_S, 1), Sample(
            run, messages=messages
        )
