"""Count the requests of a load, and their latencies as the clients see them.

A request is **served** if its client hears ok before it gives up. Its latency runs from its first attempt to
that answer. Any other request counts as infinitely slow. So a store can't improve a percentile by refusing
requests, or by answering too late.
"""

from __future__ import annotations

import math
from collections.abc import Iterable

import msgspec

DIGITS = 3
"""The significant digits of a latency that are kept, so the counts don't grow with the number of requests."""


class Latencies(msgspec.Struct, omit_defaults=True):
    """A histogram of the requests that have ended."""

    by_us: dict[int, int] = {}
    """How many served requests took this many microseconds."""
    unserved: int = 0

    @property
    def served(self) -> int:
        return sum(self.by_us.values())

    @property
    def ended(self) -> int:
        return self.served + self.unserved

    def add(self, took_ms: float, *, is_served: bool = True, digits: int = DIGITS) -> None:
        """Count a request that has ended."""
        if not is_served:
            self.unserved += 1
            return
        us = round(took_ms * 1000)
        us = round(us, digits - len(str(us)))
        self.by_us[us] = self.by_us.get(us, 0) + 1

    def percentile_ms(self, share: float) -> float | None:
        """Return the nearest-rank percentile. None if fewer than this share of the requests were served."""
        rank = math.ceil(share * self.ended)
        for us in sorted(self.by_us):
            rank -= self.by_us[us]
            if rank <= 0:
                return us / 1000
        return None

    def mean_ms(self) -> float | None:
        """Return the mean. None unless all requests were served."""
        if self.unserved or not self.by_us:
            return None
        return round(sum(us * count for us, count in self.by_us.items()) / self.served / 1000, 3)


class RequestCounts(msgspec.Struct, omit_defaults=True):
    """What became of some requests. One is `offered` when it arrives, and counted again when it ends."""

    offered: int = 0
    retried: int = 0
    """The attempts after a request's first one."""
    failed: int = 0
    """The last attempt was answered with an error."""
    late: int = 0
    """The last attempt got no answer in time."""
    held_back: int = 0
    """Never sent: too many were in flight, or this machine was too slow."""
    stale: int = 0
    """Served reads that missed a write of their load, although it was acknowledged before they began."""
    reads: Latencies = msgspec.field(default_factory=Latencies)
    writes: Latencies = msgspec.field(default_factory=Latencies)

    @property
    def latencies(self) -> Latencies:
        """Those of reads and writes together."""
        return merge_latencies((self.reads, self.writes))


def merge_latencies(parts: Iterable[Latencies]) -> Latencies:
    """Add up histograms."""
    total = Latencies()
    for part in parts:
        total.unserved += part.unserved
        for us, count in part.by_us.items():
            total.by_us[us] = total.by_us.get(us, 0) + count
    return total


def merge_counts(parts: Iterable[RequestCounts]) -> RequestCounts:
    """Add up counts."""
    parts = list(parts)
    return RequestCounts(
        offered=sum(part.offered for part in parts),
        retried=sum(part.retried for part in parts),
        failed=sum(part.failed for part in parts),
        late=sum(part.late for part in parts),
        held_back=sum(part.held_back for part in parts),
        stale=sum(part.stale for part in parts),
        reads=merge_latencies(part.reads for part in parts),
        writes=merge_latencies(part.writes for part in parts),
    )
