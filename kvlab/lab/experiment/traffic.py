"""Throughput and latency for each column of a chart.

They come from the samples of a load. Where no load ran, they come from the operations that the nodes have
ended, so the charts also show single requests, Redis clients, and recordings that have no samples.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.facts.load import LoadFigures, summarize
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import SAMPLE_MS, LoadSampled
from kvlab.trace.request_counts import merge_latencies
from kvlab.trace.time_series import QUARTER_MS, Quarter

COLUMN_MS = 500
COLUMNS = 120
"""One minute."""


class Traffic(NamedTuple):
    """Requests a second, and their latency. A percentile is None if too few were served to have it."""

    offered: float = 0.0
    retried: float = 0.0
    served: float = 0.0
    p50_ms: float | None = None
    p99_ms: float | None = None
    unserved: int = 0  # requests, not a rate
    is_idle: bool = True  # no request has ended


class _Samples:
    """Some samples as the key of a cache. Events never change, so the same objects give the same summary."""

    def __init__(self, samples: Sequence[LoadSampled]) -> None:
        self.samples, self._ids = samples, tuple(map(id, samples))

    def __hash__(self) -> int:
        return hash(self._ids)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Samples) and self._ids == other._ids


def summary_of(samples: Sequence[LoadSampled], *, with_servers: bool = True) -> LoadFigures:
    """Add up samples. Each frame asks for the same ones again, so the last results are kept."""
    return _summary_of(_Samples(samples), with_servers)


@lru_cache(maxsize=8)
def _summary_of(key: _Samples, with_servers: bool) -> LoadFigures:
    return summarize(key.samples, with_servers=with_servers)


def traffic_of(summary: LoadFigures) -> Traffic:
    rates = summary.offered_rate, summary.retry_rate, summary.served_rate
    latencies = summary.latencies
    return Traffic(*rates, summary.p50_ms, summary.p99_ms, latencies.unserved, is_idle=not latencies.ended)


@lru_cache(maxsize=2 * COLUMNS)
def _column_of(key: _Samples) -> Traffic:
    """A load may begin or end within a column. Its rates are about all of that time."""
    requests = summary_of(key.samples, with_servers=False)
    return traffic_of(replace(requests, duration_ms=max(COLUMN_MS, requests.duration_ms)))


def traffic_of_quarters(quarters: Sequence[Quarter], duration_ms: float) -> Traffic:
    if not quarters:
        return Traffic()
    latencies = merge_latencies(quarter.latencies for quarter in quarters)
    return traffic_of(LoadFigures.of_operations(latencies, duration_ms))


def has_requests(sample: LoadSampled) -> bool:
    """Work for clients who have left counts too. Its nodes still end it with an ok, but serve no client."""
    counts, is_abandoned = sample.counts, any(server.abandoned_ms for server in sample.servers)
    return bool(counts.offered or counts.reads.ended or counts.writes.ended or is_abandoned)


def end_of_columns(model: Model, now_ms: float) -> int:
    """Return the number of the first column that isn't complete. Real processes report a sample late."""
    if model.load_samples and now_ms - model.load_samples[-1].at_ms < 2 * SAMPLE_MS:
        now_ms = model.load_samples[-1].at_ms + SAMPLE_MS / 10
    return math.floor(now_ms / COLUMN_MS)


def columns_of(model: Model, end: int) -> list[Traffic]:
    """Return the columns of the minute before the column `end`, oldest first."""
    samples: defaultdict[int, list[LoadSampled]] = defaultdict(list)
    for sample in model.load_samples:
        samples[int((sample.since_ms + sample.at_ms) / 2 // COLUMN_MS)].append(sample)
    quarters: defaultdict[int, list[Quarter]] = defaultdict(list)
    for quarter in model.ended.quarters():
        quarters[quarter.number * QUARTER_MS // COLUMN_MS].append(quarter)
    return [
        _column_of(_Samples(samples[number]))
        if any(map(has_requests, samples[number]))
        else traffic_of_quarters(quarters[number], COLUMN_MS)
        for number in range(end - COLUMNS, end)
    ]


def last_second(model: Model, now_ms: float) -> list[Quarter]:
    """Return the operations of the last four quarters of a second. The running one is left out."""
    end = int(now_ms // QUARTER_MS)
    return [one for one in model.ended.quarters() if end - 1000 // QUARTER_MS <= one.number < end]
