"""KeyHistory: what has happened to one key lately. It needs the same memory after any number of writes."""

from __future__ import annotations

from dataclasses import dataclass
from math import inf
from typing import NamedTuple

from kvlab.check.history import Operation
from kvlab.errors import Outcome
from kvlab.messages import NodeId, OpId
from kvlab.monitor.contract import Ruling
from kvlab.monitor.overwrites import Overwrites
from kvlab.monitor.read_order import ReadOrder
from kvlab.script.client import Begun
from kvlab.trace.events import Hinted, Stored

WRITES_MAX = 32
"""Acknowledged writes to keep, and as many unknown and failed ones."""


class AcknowledgedWrite(NamedTuple):
    operation: Operation
    op: OpId
    w: int | None  # None: that of the cluster


class BrokenPromise(NamedTuple):
    write: Operation
    """The write that a read has missed."""
    breaks: tuple[str, ...]
    ruling: Ruling


@dataclass
class LostDisk:
    """A server has lost its copy of the key. `node` is "" if only a value was damaged."""

    node: NodeId
    fault: str
    at_ms: float
    refilled_ms: float = inf
    """When it stored the key again."""


class KeyHistory:
    """An unknown write may take effect at any time. So if we have to forget one, we can't judge the key."""

    def __init__(self) -> None:
        self.acknowledged: list[AcknowledgedWrite] = []
        self.unknown: list[Operation] = []
        self.failed: list[Operation] = []
        self.forgotten_ms = -inf
        """When the last write ended that we have forgotten."""
        self.has_gaps = False
        """Whether a write is missing here that could explain any answer."""
        self.has_other_values = False
        """Whether a command has damaged a copy, or we have forgotten a failed write."""
        self.has_own_values = False
        """Whether a read has found a value that the design has made. Any later answer may be one, too."""
        self.has_expiry = False
        """Whether a write has had a time to live."""
        self.running: list[Begun] = []
        """The writes that have no answer yet."""
        self.reads = ReadOrder()
        self.overwrites: Overwrites | None = None
        """None until a customer uses the key, and in a store that reports its overwrites itself."""
        self.blind_delete: Operation | None = None
        """The last delete without a context."""
        self.servers: set[NodeId] = set()
        """Those that have taken part in a request."""
        self.keepers: set[NodeId] = set()
        """Those that have, or may have, saved something about the key."""
        self.lost_disks: list[LostDisk] = []
        self.broken: BrokenPromise | None = None
        """The last one."""
        self._has_overlap = False  # the last acknowledged write was concurrent with the one before
        self._current: set[bytes] = set()  # the acknowledged values that no acknowledged write has replaced

    def add(self, write: Operation, op: OpId, w: int | None) -> None:
        """Note a write that has ended. A compare-and-set that has found another value counts as failed."""
        self.has_expiry |= write.mortal
        if not write.perhaps_done:
            self.has_other_values |= len(self.failed) == WRITES_MAX
            self.failed = [*self.failed, write][-WRITES_MAX:]
        elif write.outcome is Outcome.OK:
            self._add_acknowledged(AcknowledgedWrite(write, op, w))
        elif len(self.unknown) < WRITES_MAX:
            self.unknown.append(write)
        else:
            self.has_gaps = True

    def _add_acknowledged(self, write: AcknowledgedWrite) -> None:
        self._has_overlap = any(not last.operation.before(write.operation) for last in self.acknowledged[-1:])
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

    def note_copy(self, event: Stored | Hinted) -> None:
        self.keepers.add(event.node)
        if isinstance(event, Stored):
            for disk in self.lost_disks:
                if disk.node == event.node:
                    disk.refilled_ms = min(disk.refilled_ms, event.at_ms)

    def lose_disk(self, disk: LostDisk) -> None:
        self.lost_disks = [*self.lost_disks, disk][-WRITES_MAX:]

    @property
    def is_sequential(self) -> bool:
        """Whether the order of the last writes is certain. Then a read can't reveal anything about it."""
        return not (self.running or self.unknown or self._has_overlap)

    def is_current(self, found: tuple[bytes, ...]) -> bool:
        """Return whether a read has found just what the last writes have left."""
        return len(self._current) == len(found) and self._current == set(found)

    def has_left(self, write: Operation) -> bool:
        """Return whether this write's value is one that no acknowledged write has replaced."""
        return write.value in self._current

    def writes(self) -> list[Operation]:
        return [*(write.operation for write in self.acknowledged), *self.unknown]

    def writes_since(self, found: tuple[bytes, ...]) -> list[Operation]:
        """Leave out the writes that ended before all of these values. Without siblings, they don't matter."""
        writes = [write.operation for write in self.acknowledged]
        starts_ms = [write.start_ms for write in writes if write.value in found]
        if not starts_ms or any(write.value in found for write in self.unknown):
            return writes + self.unknown
        oldest_ms = min(starts_ms)
        return [write for write in writes if write.end_ms >= oldest_ms] + self.unknown

    def details_of(self, write: Operation) -> AcknowledgedWrite:
        """A write without an ok has none."""
        unknown = AcknowledgedWrite(write, OpId(""), None)
        return next((one for one in self.acknowledged if one.operation is write), unknown)
