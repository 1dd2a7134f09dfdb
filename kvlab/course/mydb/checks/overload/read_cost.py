"""A read asks only the servers that it needs."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.course.engine.traffic import Message, recording
from kvlab.course.mydb.check_thresholds import CALM_RATE, COPY_MS, READ_MESSAGES
from kvlab.course.mydb.checks import quorum
from kvlab.course.mydb.harness import Harness, Run, rule_forbids, side_condition
from kvlab.course.mydb.load_run import Phase, offer_load, shoppers
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v
from kvlab.script.commands import At

SAVED_CARTS = 10
COPIED_CARTS = 20
IDLE_MS = 1000
"""How long to listen for the methods that the servers call without a customer."""


@rule_forbids(v.OverBudget)
def asks_only_two(harness: Harness) -> None:
    with harness.cluster() as run:
        background = save_carts(run)
        rate = CALM_RATE * len(run.nodes)
        run.say(f"All servers are fine, and customers read {rate} carts a second.")
        with recording(run.world) as messages:
            (reads,) = offer_load(run, At(0, shoppers(rate, 1250, reads=100, carts=SAVED_CARTS)))
        reads.expect_served("reads")
        what, cost = "the average cost of a read", cost_of_a_read(reads, messages, background)
        reads.expect_within(harness, Measurement(what, cost, READ_MESSAGES, "messages"), "messages")


@rule_forbids(v.WrongRead, v.WrongOutcome, v.WrongCopy)
def keeps_its_quorums(harness: Harness) -> None:
    """Smaller quorums and fewer copies save messages too."""
    quorum.trusts_no_single_replica(harness)
    quorum.confirms_two_copies(harness)
    quorum.still_writes_to_all_three(harness)
    with harness.cluster() as run:  # among so few writes, repairs may happen to bring each third copy in time
        run.say("On a good day, customers save many carts. No read follows that could repair a copy.")
        carts = [f"cart:{number}" for number in range(1, COPIED_CARTS + 1)]
        run.fill(carts)
        for cart, replicas in zip(carts, run.placement(carts), strict=True):
            run.compare_copies(replicas, ["milk"], cart, waited_ms=COPY_MS)


def save_carts(run: Run) -> set[str]:
    """Fill the carts that the customers will read. Return the kinds of message that need no customer."""
    with side_condition():
        run.fill(f"cart:{number}" for number in range(1, SAVED_CARTS + 1))
    with recording(run.world) as messages:
        run.wait(IDLE_MS)
    return {message.kind for message in messages}


def cost_of_a_read(reads: Phase, messages: Sequence[Message], background: set[str]) -> float:
    """Return the messages for each served read of the last phase. Those of a batch may have no operation."""
    earlier_ops = {message.op for message in messages if message.at_ms < reads.from_ms}
    count = sum(
        message.op not in earlier_ops if message.op else message.kind not in background
        for message in messages
        if message.at_ms >= reads.from_ms
    )
    return round(count / reads.figures.served, 1)
