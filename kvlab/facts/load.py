"""LoadFigures: the one place that computes the figures of a load. All other code only shows them.

A load returns the figures of all its requests. Samples give those of a part of its time:

    figures = summarize(last_samples(model.load_samples, 1000))

A request that wasn't served counts as infinitely slow. A latency that includes one is None.
"""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property

import msgspec

from kvlab.copies import Key
from kvlab.messages import NodeId
from kvlab.trace.events import LoadSampled, ServerSample
from kvlab.trace.request_counts import Latencies, RequestCounts, merge_counts

JSON_KEYS = (
    "duration_ms", "offered", "served", "failed", "late", "held_back", "retried", "stale",
    "mean_ms", "p50_ms", "p99_ms", "busy",
)  # fmt: skip
"""The figures that docs/load.md offers, in `--json` and as attributes."""
IN_FLIGHT_MS = 100
IN_FLIGHT_FEW = 5
"""A healthy store also has requests in flight: a few, or as many as arrive in this time."""


class ServerLoad(msgspec.Struct, frozen=True):
    """One server. `service_ms` and `queued` are from the last sample, and the rest is about all of them."""

    node: NodeId
    service_ms: int
    busy: float
    """Its utilization while it was up, from 0 to 1."""
    queued: int
    dropped: int
    work_ms: float
    """The service time of the jobs that it has finished. The next three are parts of this."""
    abandoned_ms: float
    kinds: dict[str, float]
    keys: dict[Key, float]
    """Only the keys with the most work, so these may be too low."""


class LoadFigures(msgspec.Struct, frozen=True, dict=True):
    """What the clients saw during `duration_ms`, and how busy the nodes were. Rates are per second.

    Each request of a whole load has ended, so `served` and `unserved` add up to `offered`. In a part of a
    load, a request is offered when it arrives, and may end in a later part.
    """

    duration_ms: float
    counts: RequestCounts
    busy_ms: Mapping[NodeId, float] = {}
    service_ms: int = 0
    """The cluster's service time, if samples have said it. One of its servers may have another."""
    servers: tuple[ServerLoad, ...] = ()
    """Those that have a queue, and were up at the last sample."""

    @classmethod
    def of_operations(cls, latencies: Latencies, duration_ms: float) -> LoadFigures:
        """Return the figures of operations of which only the latencies are known."""
        counts = RequestCounts(offered=latencies.ended, failed=latencies.unserved, reads=latencies)
        return cls(duration_ms, counts)

    # -- counts ----------------------------------------------------------------------------------

    @property
    def offered(self) -> int:
        return self.counts.offered

    @property
    def served(self) -> int:
        return self.counts.reads.served + self.counts.writes.served

    @property
    def failed(self) -> int:
        return self.counts.failed

    @property
    def late(self) -> int:
        return self.counts.late

    @property
    def held_back(self) -> int:
        return self.counts.held_back

    @property
    def retried(self) -> int:
        return self.counts.retried

    @property
    def stale(self) -> int:
        return self.counts.stale

    @property
    def unserved(self) -> int:
        return self.failed + self.late + self.held_back

    @property
    def ended(self) -> int:
        return self.served + self.unserved

    @property
    def waiting(self) -> int:
        """How many more requests have arrived than ended. They count as not served.

        A healthy store also has some in flight, so a small difference is 0. At 400 requests a second, that's
        up to 40 (those of IN_FLIGHT_MS), but only 10 in a quarter of a second (a tenth of all).
        """
        piled_up = self.offered - self.ended
        usual = max(IN_FLIGHT_FEW, min(self._usually_in_flight, self.offered / 10))
        return piled_up if piled_up > usual else 0

    @property
    def _usually_in_flight(self) -> float:
        return self.offered_rate * IN_FLIGHT_MS / 1000

    # -- rates and shares ------------------------------------------------------------------------

    def per_second(self, count: float) -> float:
        return count * 1000 / self.duration_ms if self.duration_ms else 0.0

    @property
    def offered_rate(self) -> float:
        return self.per_second(self.offered)

    @property
    def retry_rate(self) -> float:
        return self.per_second(self.retried)

    @property
    def served_rate(self) -> float:
        return self.per_second(self.served)

    @property
    def requests(self) -> int:
        """How many requests have ended, or are `waiting`. Shares and latencies are about these."""
        return self.ended + self.waiting

    @property
    def served_share(self) -> float | None:
        """None without `requests`."""
        return self.served / self.requests if self.requests else None

    @property
    def stale_share(self) -> float | None:
        """Of the reads that were served. None if none was."""
        return self.stale / self.counts.reads.served if self.counts.reads.served else None

    @property
    def busy(self) -> dict[NodeId, float]:
        """Each node's utilization, from 0 to 1. Empty without a service time."""
        duration_ms = max(1.0, self.duration_ms)
        return {node: round(min(1.0, ms / duration_ms), 4) for node, ms in self.busy_ms.items()}

    @property
    def busiest(self) -> NodeId | None:
        return max(self.busy_ms, key=self.busy.__getitem__, default=None)

    # -- latencies -------------------------------------------------------------------------------

    @cached_property
    def latencies(self) -> Latencies:
        """Those of reads and writes together."""
        return self.with_waiting(self.counts.latencies)

    def with_waiting(self, ended: Latencies) -> Latencies:
        """Add their part of the `waiting` requests to the latencies of the reads, the writes, or both."""
        if self.waiting <= self._usually_in_flight:  # in a short time, chance would decide about p99
            return ended
        part = ended.ended / self.ended if self.ended else 1
        return Latencies(ended.by_us, ended.unserved + math.ceil(part * self.waiting))

    @property
    def mean_ms(self) -> float | None:
        return self.latencies.mean_ms()

    @property
    def p50_ms(self) -> float | None:
        return self.latencies.percentile_ms(0.5)

    @property
    def p99_ms(self) -> float | None:
        return self.latencies.percentile_ms(0.99)

    # -- as text ---------------------------------------------------------------------------------

    def as_json(self) -> dict[str, object]:
        return {name: getattr(self, name) for name in JSON_KEYS}

    def __repr__(self) -> str:
        return f"LoadFigures({', '.join(f'{name}={value!r}' for name, value in self.as_json().items())})"

    def __str__(self) -> str:
        others = {"failed": self.failed, "late": self.late, "held back": self.held_back}
        others |= {"waiting": self.waiting, "retries": self.retried, "stale": self.stale}
        counts = [f"{self.offered} offered", f"{self.served} served"]
        counts += [f"{count} {name}" for name, count in others.items() if count]
        parts = [", ".join(counts)]
        if self.offered:
            parts.append(f"p50 {_latency_text(self.p50_ms)}, p99 {_latency_text(self.p99_ms)}")
        if self.busiest:
            parts.append(f"{self.busiest} was {self.busy[self.busiest]:.0%} busy")
        return "; ".join(parts)


def _latency_text(ms: float | None) -> str:
    return "not served" if ms is None else f"{ms:.1f} ms"


def percent(share: float) -> str:
    """Format a share of requests. It's rounded down, so only all is 100%. But only none is 0%."""
    if 0 < share < 0.01:
        return f"{max(1, math.floor(1000 * share)) / 10:g}%"
    return f"{math.floor(round(100 * share, 9))}%"  # 100 * 0.29 is a little under 29


def last_samples(samples: Sequence[LoadSampled], duration_ms: float) -> list[LoadSampled]:
    """Return the samples that end within this time before the newest one."""
    return [sample for sample in samples if sample.at_ms > samples[-1].at_ms - duration_ms]


def summarize(samples: Iterable[LoadSampled], *, with_servers: bool = True) -> LoadFigures:
    """Add up samples, which come oldest first. In a large cluster, `servers` takes most of the time."""
    samples = list(samples)
    by_node: defaultdict[NodeId, list[tuple[float, ServerSample]]] = defaultdict(list)
    for sample in samples:
        for server in sample.servers:
            by_node[server.node].append((sample.at_ms - sample.since_ms, server))
    newest = samples[-1].servers if samples and with_servers else ()
    return LoadFigures(
        duration_ms=sum(sample.at_ms - sample.since_ms for sample in samples),
        counts=merge_counts(sample.counts for sample in samples),
        busy_ms={node: sum(server.busy_ms for _, server in timed) for node, timed in by_node.items()},
        service_ms=samples[-1].service_ms if samples else 0,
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
        busy=min(1.0, sum(sample.busy_ms for sample in samples) / (sum(ms for ms, _ in timed) or 1)),
        queued=samples[-1].queued,
        dropped=sum(sample.dropped for sample in samples),
        work_ms=sum(kinds.values()),
        abandoned_ms=sum(sample.abandoned_ms for sample in samples),
        kinds=dict(kinds),
        keys=dict(keys),
    )
