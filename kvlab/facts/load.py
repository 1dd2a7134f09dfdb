"""Throughput, latency and utilization over some samples of a load.

    summary = summarize(last_samples(model.load_samples, 1000))

A percentile is None if too few requests were served to have it: see trace/request_counts.py.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence

import msgspec

from kvlab.copies import Key
from kvlab.messages import NodeId
from kvlab.trace.events import LoadSampled, ServerSample
from kvlab.trace.request_counts import Latencies, RequestCounts, merge_counts


class ServerLoad(msgspec.Struct, frozen=True):
    """One server. `service_ms` and `queued` are from the last sample, and the rest is about all of them."""

    node: NodeId
    service_ms: int
    busy: float
    """Its utilization, from 0 to 1."""
    queued: int
    dropped: int
    work_ms: float
    """The service time of the jobs that it has finished. The next three are parts of this."""
    abandoned_ms: float
    kinds: dict[str, float]
    keys: dict[Key, float]
    """Only the keys with the most work, so these may be too low."""


class LoadSummary(msgspec.Struct, frozen=True):
    """What happened during `duration_ms`. Rates are per second."""

    duration_ms: float
    service_ms: int
    """The cluster's service time. 0: it has none, though one of its servers may."""
    counts: RequestCounts
    latencies: Latencies
    """Of reads and writes together. `counts` has each kind."""
    servers: tuple[ServerLoad, ...]
    """Those that have a queue, and were up at the last sample."""

    def per_second(self, count: float) -> float:
        return count * 1000 / self.duration_ms if self.duration_ms else 0.0

    @property
    def offered_rate(self) -> float:
        return self.per_second(self.counts.offered)

    @property
    def retry_rate(self) -> float:
        return self.per_second(self.counts.retried)

    @property
    def served_rate(self) -> float:
        return self.per_second(self.latencies.served)

    @property
    def served_share(self) -> float | None:
        """Of the requests that have ended. None if none has."""
        return self.latencies.served / self.latencies.ended if self.latencies.ended else None

    @property
    def stale_share(self) -> float | None:
        """Of the reads that were served. None if none was."""
        return self.counts.stale / self.counts.reads.served if self.counts.reads.served else None

    @property
    def p50_ms(self) -> float | None:
        return self.latencies.percentile_ms(0.5)

    @property
    def p99_ms(self) -> float | None:
        return self.latencies.percentile_ms(0.99)


def last_samples(samples: Sequence[LoadSampled], duration_ms: float) -> list[LoadSampled]:
    """Return the samples that end within this time before the newest one."""
    return [sample for sample in samples if sample.at_ms > samples[-1].at_ms - duration_ms]


def summarize(samples: Iterable[LoadSampled]) -> LoadSummary:
    """Add up samples, which come oldest first."""
    samples = list(samples)
    counts = merge_counts(sample.counts for sample in samples)
    by_node: defaultdict[NodeId, list[tuple[float, ServerSample]]] = defaultdict(list)
    for sample in samples:
        for server in sample.servers:
            by_node[server.node].append((sample.at_ms - sample.since_ms, server))
    newest = samples[-1].servers if samples else ()
    return LoadSummary(
        duration_ms=sum(sample.at_ms - sample.since_ms for sample in samples),
        service_ms=samples[-1].service_ms if samples else 0,
        counts=counts,
        latencies=counts.latencies,
        servers=tuple(_server_load(by_node[server.node]) for server in newest),
    )


def _server_load(timed: Sequence[tuple[float, ServerSample]]) -> ServerLoad:
    """Add up the samples of one server. Each comes with its duration."""
    kinds: Counter[str] = Counter()
    keys: Counter[Key] = Counter()
    samples = [sample for _, sample in timed]
    for sample in samples:
        kinds.update(sample.kinds)
        keys.update(dict(sample.keys))
    return ServerLoad(
        node=samples[-1].node,
        service_ms=samples[-1].service_ms,
        busy=min(1.0, sum(sample.busy_ms for sample in samples) / sum(ms for ms, _ in timed)),
        queued=samples[-1].queued,
        dropped=sum(sample.dropped for sample in samples),
        work_ms=sum(kinds.values()),
        abandoned_ms=sum(sample.abandoned_ms for sample in samples),
        kinds=dict(kinds),
        keys=dict(keys),
    )
