"""Count the operations that ended in each quarter of a second, with their outcomes and latencies.

The load tab plots this. Like the model, it has no clock, and its memory is bounded, however many operations
end. Latencies are counted in bins, eight for each doubling, so percentiles are accurate to 5%.
"""

from __future__ import annotations

import math
from collections import Counter, deque
from collections.abc import Iterable
from copy import copy
from typing import TypeVar

import msgspec

Number = TypeVar("Number", int, float)

QUARTER_MS = 250
QUARTERS_MAX = 240
"""One minute."""
BINS_A_DOUBLING = 8
SHORTEST_MS = 0.01
"""The shortest latency that is counted. Shorter ones count as this."""


class Quarter(msgspec.Struct, frozen=True):
    """The operations that ended in a quarter of a second. The percentiles are in ms, of all outcomes."""

    number: int
    """It starts `number` times 250 ms after the world did."""
    ok: int = 0
    failed: int = 0
    unknown: int = 0
    p50_ms: float = 0.0
    p99_ms: float = 0.0
    bins: dict[int, int] = {}

    @property
    def ended(self) -> int:
        return self.ok + self.failed + self.unknown


def percentile(times: Counter[Number], share: float) -> float:
    """Return the nearest-rank percentile of the values that were counted, or 0 if there are none."""
    rank = max(1, math.ceil(share * times.total()))
    for value in sorted(times):
        rank -= times[value]
        if rank <= 0:
            return value
    return 0


def latency_ms(quarters: Iterable[Quarter], share: float) -> float:
    """Return this percentile of all operations in these quarters, or 0 if there are none."""
    bins = sum((Counter(quarter.bins) for quarter in quarters), Counter[int]())
    return _middle_ms(percentile(bins, share)) if bins else 0.0


def _middle_ms(of_bin: float) -> float:
    return float(SHORTEST_MS * 2 ** ((of_bin + 0.5) / BINS_A_DOUBLING))


class Series:
    """The last minute. Quarters without any ended operation are left out."""

    def __init__(self) -> None:
        self._over: deque[Quarter] = deque(maxlen=QUARTERS_MAX)
        self._number = -1
        self._outcomes: Counter[str] = Counter()
        self._bins: Counter[int] = Counter()

    def copy(self) -> Series:
        """Return an independent copy."""
        again = Series()
        vars(again).update({name: copy(value) for name, value in vars(self).items()})
        return again

    def add(self, at_ms: float, outcome: str, took_ms: float) -> None:
        """Count one operation. If its quarter of a second is already over, count it in the current one."""
        number = int(at_ms // QUARTER_MS)
        if number > self._number:
            self._over.extend(self.quarters()[-1:])
            self._number, self._outcomes, self._bins = number, Counter(), Counter()
        self._outcomes[outcome] += 1
        self._bins[int(BINS_A_DOUBLING * math.log2(max(took_ms, SHORTEST_MS) / SHORTEST_MS))] += 1

    def quarters(self) -> tuple[Quarter, ...]:
        """Return the quarters in which operations ended, oldest first. The last one may still be running."""
        if not self._bins:
            return ()
        p50_ms, p99_ms = (_middle_ms(percentile(self._bins, share)) for share in (0.5, 0.99))
        last = Quarter(self._number, p50_ms=p50_ms, p99_ms=p99_ms, bins=dict(self._bins), **self._outcomes)
        return (*self._over, last)
