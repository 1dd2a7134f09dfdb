"""Find the stale reads of a load as they happen, in constant time for each.

A read is stale if a write was acknowledged before the read began, and all that it found is older: each value
was acknowledged before that write began. In doubt, a read isn't stale. check/durability.py decides more
cases, but needs the whole history.
"""

from __future__ import annotations

import math
from collections import OrderedDict
from collections.abc import Sequence

from kvlab.copies import Key

WRITES_REMEMBERED = 50_000


class StaleReadDetector:
    """Knows the acknowledged writes of one load."""

    def __init__(self) -> None:
        self._since_ms = -math.inf
        self._newest_ms: dict[Key, float] = {}
        self._acknowledged_ms: OrderedDict[tuple[Key, bytes], float] = OrderedDict()

    def start_over(self, now_ms: float) -> None:
        """From now on, a read only has to find the writes that begin after this moment."""
        self._since_ms = now_ms
        self._newest_ms.clear()

    def acknowledge(self, key: Key, value: bytes, began_ms: float, now_ms: float) -> None:
        """Note that a write has just been acknowledged."""
        if began_ms >= self._since_ms:
            self._newest_ms[key] = max(began_ms, self._newest_ms.get(key, began_ms))
        self._acknowledged_ms[key, value] = now_ms
        if len(self._acknowledged_ms) > WRITES_REMEMBERED:
            self._acknowledged_ms.popitem(last=False)

    def newest_ms(self, key: Key) -> float | None:
        """Return when the newest acknowledged write of this key began. Ask when a read begins."""
        return self._newest_ms.get(key)

    def is_stale(self, key: Key, found: Sequence[bytes], newest_ms: float | None) -> bool:
        """Return whether a read has missed the write that began at `newest_ms`."""
        if newest_ms is None:
            return False
        return all(self._acknowledged_ms.get((key, value), math.inf) < newest_ms for value in found)
