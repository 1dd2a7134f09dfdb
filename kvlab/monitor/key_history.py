"""KeyHistory: the recent writes of one key. It needs the same memory after any number of them."""

from __future__ import annotations

from math import inf
from typing import NamedTuple

from kvlab.check.history import Operation
from kvlab.errors import Outcome
from kvlab.messages import OpId

WRITES_MAX = 32
"""Acknowledged writes to keep, and as many unknown ones."""


class AcknowledgedWrite(NamedTuple):
    operation: Operation
    op: OpId
    w: int | None  # None: that of the cluster


class KeyHistory:
    """An unknown write may take effect at any time. So if we have to forget one, we can't judge the key."""

    def __init__(self) -> None:
        self.acknowledged: list[AcknowledgedWrite] = []
        self.unknown: list[Operation] = []
        self.forgotten_ms = -inf
        """When the last write ended that we have forgotten."""
        self.has_gaps = False
        """Whether a write is missing here that could explain any answer."""
        self._current: set[bytes] = set()  # the acknowledged values that no acknowledged write has replaced

    def add(self, write: Operation, op: OpId, w: int | None) -> None:
        """Note a write that has ended."""
        if write.outcome is Outcome.OK:
            self._add_acknowledged(AcknowledgedWrite(write, op, w))
        elif write.outcome is Outcome.UNKNOWN and len(self.unknown) < WRITES_MAX:
            self.unknown.append(write)
        elif write.outcome is Outcome.UNKNOWN:
            self.has_gaps = True

    def _add_acknowledged(self, write: AcknowledgedWrite) -> None:
        self.acknowledged.append(write)
        if len(self.acknowledged) > WRITES_MAX:
            self.forgotten_ms = self.acknowledged.pop(0).operation.end_ms
        value, replaces = write.operation.value, write.operation.replaces
        if replaces is None or len(self._current) > WRITES_MAX:
            self._current.clear()
        else:
            self._current.difference_update(replaces)
        if value is not None:
            self._current.add(value)

    def is_current(self, found: tuple[bytes, ...]) -> bool:
        """Return whether a read has found just what the last writes have left. Then it needs no checker."""
        return self._current == set(found)

    def writes(self) -> list[Operation]:
        return [*(write.operation for write in self.acknowledged), *self.unknown]

    def writes_since(self, found: tuple[bytes, ...]) -> list[Operation]:
        """Leave out the writes that ended before all of these values. Without siblings, they don't matter."""
        places = (place for place, write in enumerate(self.acknowledged) if write.operation.value in found)
        return [*(write.operation for write in self.acknowledged[next(places, 0) :]), *self.unknown]

    def details_of(self, write: Operation) -> AcknowledgedWrite:
        return next(one for one in self.acknowledged if one.operation is write)
