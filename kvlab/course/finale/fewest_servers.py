"""The open challenge of mydb-load: find the fewest servers with which a file gets through a whole busy day.

    for attempt in find_fewest_servers(path):    # several for each cluster size, as its day goes on
        show(attempt)
    # the last one `is_through`, or has SERVERS_MAX servers

One more server can make a ring less even, so each size is tried, from the smallest. The day is always the
same, so a file's result is too. It tests no promise: offer it only for a file that passes all its checks.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.run_checks import cluster_of
from kvlab.course.engine.step_budget import METER
from kvlab.course.engine.traffic import recording
from kvlab.course.mydb.check_thresholds import LAG_MS, PATIENCE_MS, SERVICE_MS
from kvlab.course.mydb.harness import Harness, Run
from kvlab.course.mydb.load_run import offer_readers, shoppers
from kvlab.course.mydb.registry import LOAD
from kvlab.course.mydb.step import mydb_step
from kvlab.course.verdict import DayAttempt
from kvlab.explain.text.violations import headline_for, unserved_in_words
from kvlab.facts.bottleneck import describe_bottleneck, find_bottleneck
from kvlab.facts.load import summarize
from kvlab.script.commands import At, Load
from kvlab.script.load_meter import collecting_samples
from kvlab.script.parse import parse_line
from kvlab.trace.events import SAMPLE_MS, LoadSampled

SERVERS_MIN, SERVERS_MAX = 3, 30
DAY_SERVED_PERCENT = 99
"""A day's customers who must be served. So a day that a file gets through has a p99."""
PERIOD_MS = 1500
RETRIES = 2
SLOW_NODE = "n2"


class Period(NamedTuple):
    """A part of the day, with its requests a second."""

    name: str
    cart_rate: int
    offer_rate: int = 0
    has_a_slow_server: bool = False


DAY = (
    Period("the morning", 200),
    Period("the offer", 200, offer_rate=200),
    Period("the rush", 600),
    Period("the time after the rush", 200),
    Period("a slow server", 300, has_a_slow_server=True),
    Period("all at once", 400, offer_rate=200, has_a_slow_server=True),
)


OURS = {
    "our chapter 9": DayAttempt(servers=20, is_through=True, p99_ms=437.0, messages_per_request=8.0),
    "our solution": DayAttempt(servers=12, is_through=True, p99_ms=132.0, messages_per_request=4.3),
}
"""The results of chapter_9.py and step_load.py. The search takes long, so only a test repeats it."""


def rules() -> str:
    """Say what the day is, and what it takes to get through it."""
    *earlier, last = (period.name for period in DAY)
    peak = max(period.cart_rate + period.offer_rate for period in DAY)
    return (
        f"The day has {len(DAY)} periods of {PERIOD_MS / 1000:g} s, with up to {peak} requests a second: "
        f"{', '.join(earlier)}, and {last}. Your file gets through if {DAY_SERVED_PERCENT}% of the day's "
        f"customers hear ok. Each tries up to {1 + RETRIES} times, and waits {PATIENCE_MS} ms each time. "
        "The p99 counts from their first try."
    )


def find_fewest_servers(path: Path) -> Iterator[DayAttempt]:
    """Yield the progress of one cluster size after the other, until one gets through. Raises PieceError."""
    for servers in range(SERVERS_MIN, SERVERS_MAX + 1):
        for attempt in simulate_day(path, servers):
            yield attempt
        if attempt.is_through:
            return


def simulate_day(path: Path, servers: int) -> Iterator[DayAttempt]:
    """Run the day on so many servers, and yield its progress. The last attempt `is_over`."""
    step = mydb_step(LOAD)
    harness = Harness(CheckRun(step, cluster_of(step, path, seed=1)), step.chapter)
    yield (attempt := DayAttempt(servers=servers, period=DAY[0].name))
    try:
        with harness.cluster(servers) as run:
            for attempt in _run_day(run):
                yield attempt
    except CheckFailed as failure:
        yield replace(attempt, is_over=True, problem=headline_for(failure.violation))


def _run_day(run: Run) -> Iterator[DayAttempt]:
    """Stop as soon as too many customers are lost, because a collapse is slow to simulate."""
    world, timeline = run.world, _timeline()
    day_ms = PERIOD_MS * len(DAY)
    expected = sum(period.cart_rate + period.offer_rate for period in DAY) * PERIOD_MS / 1000
    run.do(f"service-time {SERVICE_MS}ms")
    began_ms = world.at_ms()

    async def play() -> None:
        await asyncio.gather(*map(run.shop.session.do, timeline))

    with collecting_samples(world) as samples, recording(world) as messages:
        day = world.submit(lambda _: play())
        while not day.done():
            METER.renew()
            world.run_to(world.at_ms() + SAMPLE_MS)
            run.shop.raise_if_failed()
            share = min(1.0, (world.at_ms() - began_ms) / day_ms)
            period = _period_at(world.at_ms() - began_ms)
            attempt = DayAttempt(servers=len(run.nodes), period=period.name, share_done=share)
            # The day may get more customers than expected, and then may lose more.
            if summarize(samples).unserved > 1.2 * expected * (100 - DAY_SERVED_PERCENT) / 100:
                yield replace(attempt, is_over=True, losses=_losses(samples, began_ms))
                return
            yield attempt
        day.result()
    whole = summarize(samples)
    if (p99_ms := whole.latencies.percentile_ms(DAY_SERVED_PERCENT / 100)) is None:
        yield replace(attempt, is_over=True, losses=_losses(samples, began_ms))
    else:
        each = round(len(messages) / whole.counts.offered, 1)
        yield replace(attempt, is_over=True, is_through=True, p99_ms=p99_ms, messages_per_request=each)


def _period_at(ms: float) -> Period:
    return DAY[min(int(ms // PERIOD_MS), len(DAY) - 1)]


def _losses(samples: Sequence[LoadSampled], began_ms: float) -> str:
    """Describe the period in which most customers were lost."""
    by_period = groupby(samples, lambda sample: _period_at(sample.middle_ms - began_ms))
    summaries = {period.name: summarize([*its_samples]) for period, its_samples in by_period}
    name, worst = max(summaries.items(), key=lambda item: item[1].unserved)
    lost = unserved_in_words(failed=worst.counts.failed, late=worst.counts.late)
    customers, bottleneck = worst.ended, describe_bottleneck(find_bottleneck(worst))
    return f'The worst period was "{name}". Of {customers} customers, {lost}. {bottleneck}'


def _timeline() -> list[At]:
    timeline = []
    for index, period in enumerate(DAY):
        avoid = SLOW_NODE if period.has_a_slow_server else ""
        carts = shoppers(period.cart_rate, PERIOD_MS, retries=RETRIES, avoid=avoid)
        offer: list[Load] = []
        if period.offer_rate:
            offer = [replace(offer_readers(period.offer_rate, PERIOD_MS), retries=RETRIES, avoid=carts.avoid)]
        lag = parse_line(f"slow {SLOW_NODE} {LAG_MS if period.has_a_slow_server else 0}ms")
        timeline += [At(index * PERIOD_MS, command) for command in (lag, carts, *offer)]
    return timeline
