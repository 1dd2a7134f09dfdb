"""More servers must serve more customers."""

from __future__ import annotations

from statistics import mean

from kvlab.course.mydb.check_thresholds import CALM_RATE, FEW_SERVERS, GROWTH, MANY_SERVERS
from kvlab.course.mydb.checks.gossip import notices_one_death
from kvlab.course.mydb.harness import Harness, Run, rule_forbids
from kvlab.course.mydb.load_run import Phase, offer_load, shoppers
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v
from kvlab.script.commands import At

REQUESTS = 120
"""In each cluster. So the small one runs longer."""


@rule_forbids(v.OverBudget, v.TooFewServed)
def serves_more_with_more_servers(harness: Harness) -> None:
    with harness.cluster(FEW_SERVERS) as run:
        few = _calm_morning(run)
    with harness.cluster(MANY_SERVERS) as run:
        many = _calm_morning(run)
        few_busy, many_busy = (mean(one.figures.busy.values()) for one in (few, many))
        what = f"a server's work, {MANY_SERVERS} servers against {FEW_SERVERS}"
        many.expect_within(
            harness, Measurement(what, round(many_busy / few_busy, 1), GROWTH, "times"), "messages"
        )


def _calm_morning(run: Run) -> Phase:
    rate = CALM_RATE * len(run.nodes)
    run.say(f"It's a calm morning. {len(run.nodes)} servers get {rate} requests a second.")
    (morning,) = offer_load(run, At(0, shoppers(rate, 1000 * REQUESTS // rate)))
    morning.expect_served("customers")
    return morning


@rule_forbids(v.WrongBelief)
def still_notices_a_death(harness: Harness) -> None:
    """Less gossip leaves more time for customers, so it's a tempting way to pass the later milestones."""
    notices_one_death(harness)
    harness.check_run.measurement = None  # the check shows that of the servers' work
