"""Put a check's cluster under load, and judge what its customers saw. docs/load.md explains the model.

A run is a timeline of loads. Each is one phase, and a request counts for the phase in which it arrives.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from kvlab.course.engine.harness import CheckFailed
from kvlab.course.mydb.check_thresholds import PATIENCE_MS, SERVED_PERCENT, SERVICE_MS
from kvlab.course.mydb.harness import Harness, Run
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v
from kvlab.explain.load_profile import profile_of
from kvlab.explain.pipeline import unexplained
from kvlab.facts.load import LoadFigures
from kvlab.script.commands import At, Load
from kvlab.script.load_meter import collecting_samples
from kvlab.script.noderef import NodeName
from kvlab.trace.events import SAMPLE_MS, LoadSampled

READS_PERCENT = 80
CART_COUNT = 1000
OFFER = "offer:1"
ONSET_MS = 500
"""The time in which too many requests fill the queues. Until then, even a wrong design serves them."""
JUDGED_MS = 750


def shoppers(
    rate: int,
    ms: int,
    *,
    reads: int = READS_PERCENT,
    carts: int = CART_COUNT,
    retries: int = 0,
    avoid: str = "",
) -> Load:
    """Return a load of customers who read and write their carts. `reads` is a percentage."""
    return Load(
        rate,
        ms,
        reads=reads,
        keys=carts,
        arrivals="random",
        patience=PATIENCE_MS,
        retries=retries or None,
        prefix=b"cart:",
        avoid=NodeName(avoid) if avoid else None,
    )


def offer_readers(rate: int, ms: int) -> Load:
    """Return a load of customers who all read OFFER."""
    return replace(shoppers(rate, ms, reads=100, carts=1), prefix=OFFER.removesuffix("1").encode())


def one_after_another(*loads: Load) -> list[At]:
    """Return a timeline in which each load begins when the one before it ends. The queues get no break."""
    return [At(sum(earlier.ms for earlier in loads[:index]), load) for index, load in enumerate(loads)]


def offer_load(run: Run, *timeline: At) -> list[Phase]:
    """Give the servers a service time, and run these commands. Return a phase for each load among them."""
    if not run.world.has_service_time:
        run.do(f"service-time {SERVICE_MS}ms")
    run.wait(round(-run.world.at_ms() % SAMPLE_MS))  # so no sample has parts of two phases
    with collecting_samples(run.world) as samples:
        steps = run.shop.overlap(*timeline)
    return [Phase(run, samples, step.at_ms, step.load) for step in steps if step.load is not None]


@dataclass
class Phase:
    """One load of a timeline. Its failures have the chart of the whole timeline in place of a trace."""

    run: Run
    samples: Sequence[LoadSampled]
    from_ms: float
    figures: LoadFigures

    @property
    def until_ms(self) -> float:
        """Return when its last request could arrive."""
        return self.from_ms + self.figures.duration_ms

    def wrong(self, violation: v.Violation) -> CheckFailed:
        """Return the failure for a violation that this phase has shown."""
        return self.with_profile(self.run.wrong(violation))

    def with_profile(self, failure: CheckFailed) -> CheckFailed:
        """Add the load's profile to a failure. Tracing hundreds of requests would take far too long."""
        profile = profile_of(self.samples, self.from_ms, self.until_ms)
        found = unexplained(failure.violation, self.run.world.stage.file)
        failure.counterexample, failure.replays = replace(found, load=profile), False
        return failure

    def expect_served(self, what: str, percent: int = SERVED_PERCENT) -> None:
        """Raise CheckFailed unless this share of the requests got an ok in time. `what` names them."""
        offered, served, failed = self.figures.offered, self.figures.served, self.figures.failed
        if 100 * served < percent * offered:
            late = self.figures.late + self.figures.held_back
            raise self.wrong(
                v.TooFewServed(what=what, served=served, failed=failed, late=late, goal_percent=percent)
            )

    def expect_within(self, harness: Harness, measurement: Measurement, cost: v.Cost) -> None:
        """Keep a number for the report, and raise CheckFailed if it's above its goal."""
        harness.check_run.measurement = measurement
        what, value, goal, unit = measurement.what, measurement.value, measurement.goal, measurement.unit
        if value > goal:
            raise self.wrong(v.OverBudget(cost=cost, what=what, value=value, limit=goal, unit=unit))
