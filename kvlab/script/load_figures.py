"""LoadFigures: the result of one load, for `--json`, `expect` and `kvlab.Cluster`."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from kvlab.messages import NodeId
from kvlab.trace.request_counts import RequestCounts


class LoadFigures(msgspec.Struct, frozen=True, kw_only=True):
    """What the clients of a load saw, and how busy the nodes were.

    A request that wasn't served counts as infinitely slow. A latency that includes one is None.
    """

    duration_ms: float
    """For how long requests arrived."""
    offered: int
    served: int
    failed: int
    late: int
    held_back: int
    """`served`, `failed`, `late` and `held_back` add up to `offered`."""
    retried: int
    stale: int
    mean_ms: float | None
    p50_ms: float | None
    p99_ms: float | None
    busy: dict[NodeId, float]
    """Each node's utilization while requests arrived, from 0 to 1. Empty without a service time."""

    @classmethod
    def from_counts(
        cls, counts: RequestCounts, duration_ms: float, busy_ms: Mapping[NodeId, float]
    ) -> LoadFigures:
        latencies = counts.latencies
        return cls(
            duration_ms=round(duration_ms, 3),
            offered=counts.offered,
            served=latencies.served,
            failed=counts.failed,
            late=counts.late,
            held_back=counts.held_back,
            retried=counts.retried,
            stale=counts.stale,
            mean_ms=latencies.mean_ms(),
            p50_ms=latencies.percentile_ms(0.5),
            p99_ms=latencies.percentile_ms(0.99),
            busy={node: round(min(1.0, ms / max(1.0, duration_ms)), 4) for node, ms in busy_ms.items()},
        )

    def __str__(self) -> str:
        others = {"failed": self.failed, "late": self.late, "held back": self.held_back}
        others |= {"retries": self.retried, "stale": self.stale}
        counts = [f"{self.offered} offered", f"{self.served} served"]
        counts += [f"{count} {name}" for name, count in others.items() if count]
        parts = [", ".join(counts)]
        if self.offered:
            parts.append(f"p50 {format_latency(self.p50_ms)}, p99 {format_latency(self.p99_ms)}")
        if self.busy:
            busiest = max(self.busy, key=self.busy.__getitem__)
            parts.append(f"{busiest} was {self.busy[busiest]:.0%} busy")
        return "; ".join(parts)


def format_latency(ms: float | None) -> str:
    return "not served" if ms is None else f"{ms:.1f} ms"
