"""Count the operations that ended in each quarter of a second, with their outcomes and latencies.

The load tab plots this. Like the model, it has no clock, and its memory is bounded, however many operations
end. Latencies keep two digits, so percentiles are accurate to 5%.
"""

from __future__ import annotations

from collections import Counter, deque
from copy import copy

import msgspec

from kvlab.trace.request_counts import Latencies, merge_latencies

QUARTER_MS = 250
QUARTERS_MAX = 240
"""One minute."""
DIGITS = 2


class Quarter(msgspec.Struct, frozen=True):
    """The operations that ended in a quarter of a second."""

    number: int
    """It starts `number` times 250 ms after the world did."""
    latencies: Latencies
    ok: int = 0
    failed: int = 0
    unknown: int = 0


class Series:
    """The last minute. Quarters without any ended operation are left out."""

    def __init__(self) -> None:
        self._over: deque[Quarter] = deque(maxlen=QUARTERS_MAX)
        self._number = -1
        self._outcomes: Counter[str] = Counter()
        self._latencies = Latencies()

    def copy(self) -> Series:
        """Return an independent copy."""
        again = Series()
        vars(again).update({name: copy(value) for name, value in vars(self).items()})
        again._latencies = merge_latencies([self._latencies])
        return again

    def add(self, at_ms: float, outcome: str, took_ms: float) -> None:
        """Count one operation. If its quarter of a second is already over, count it in the current one."""
        number = int(at_ms // QUARTER_MS)
        if number > self._number:
            self._over.extend(self.quarters()[-1:])
            self._number, self._outcomes, self._latencies = number, Counter(), Latencies()
        self._outcomes[outcome] += 1
        self._latencies.add(took_ms, is_served=outcome == "ok", digits=DIGITS)

    def quarters(self) -> tuple[Quarter, ...]:
        """Return the quarters in which operations ended, oldest first. The last one may still be running."""
        if not self._outcomes:
            return ()
        last = Quarter(self._number, merge_latencies([self._latencies]), **self._outcomes)
        return (*self._over, last)
