"""The simulator's disks, and what a power failure does to them."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence
from typing import NamedTuple

from kvlab.env import Change
from kvlab.world.group_commit import Then
from kvlab.world.machine_interfaces import Disk
from kvlab.world.sim.loop import SimLoop

WRITE_BACK_S = 30
"""After this long, the system writes to the disk without being asked. That's the default of Linux."""


class MemoryDisk:
    """The disk of one simulated node. It survives the node, but not the world."""

    def __init__(self) -> None:
        self._tables: dict[str, dict[bytes, bytes]] = {}

    def keep(self, table: str, key: bytes, data: bytes | None) -> None:
        rows = self._tables.setdefault(table, {})
        if data is None:
            rows.pop(key, None)
        else:
            rows[key] = data

    def keep_all(self, changes: Sequence[Change]) -> None:
        for change in changes:
            self.keep(*change)

    def kept(self, table: str) -> dict[bytes, bytes]:
        return dict(self._tables.get(table, {}))

    def row(self, table: str, key: bytes) -> bytes | None:
        return self._tables.get(table, {}).get(key)

    def rows(self) -> list[bytes]:
        """Return the data of all tables."""
        return [data for rows in self._tables.values() for data in rows.values()]


class TappedDisk:
    """Tells a function of each write, before the disk has it."""

    def __init__(self, disk: Disk, tap: Callable[[Sequence[Change]], None]) -> None:
        self._disk, self._tap, self.kept, self.row = disk, tap, disk.kept, disk.row

    def keep(self, table: str, key: bytes, data: bytes | None) -> None:
        self.keep_all([(table, key, data)])

    def keep_all(self, changes: Sequence[Change]) -> None:
        self._tap(changes)
        self._disk.keep_all(changes)


class Unsynced(NamedTuple):
    """A write that only the system has so far."""

    number: int
    at_s: float
    undo: list[Change]


class CachedDisk:
    """A disk as its node sees it: through the system's memory, which survives a kill but no power failure.

    With `whole_steps`, a sync also takes the later writes of the moment at which it began. That's for a
    design: on real processes, all its changes between two awaits are one write.
    """

    def __init__(self, disk: Disk, loop: SimLoop, sync_ms: int, *, whole_steps: bool = False) -> None:
        self.disk, self._loop, self.sync_ms, self._whole_steps = disk, loop, sync_ms, whole_steps
        self.kept, self.row = disk.kept, disk.row
        self.syncs = 0
        """How many have begun."""
        self._writes = 0
        self._unsynced: deque[Unsynced] = deque()

    def keep(self, table: str, key: bytes, data: bytes | None) -> None:
        before = self.row(table, key)
        self.disk.keep(table, key, data)
        self._note([(table, key, before)])

    def keep_all(self, changes: Sequence[Change]) -> None:
        undo = [(table, key, self.row(table, key)) for table, key, _ in changes]
        self.disk.keep_all(changes)
        self._note(undo)

    def _note(self, undo: list[Change]) -> None:
        self._write_back()
        self._writes += 1
        self._unsynced.append(Unsynced(self._writes, self._loop.now, undo))

    def _write_back(self) -> None:
        while self._unsynced and self._unsynced[0].at_s + WRITE_BACK_S <= self._loop.now:
            self._unsynced.popleft()

    def begin_sync(self, then: Then) -> None:
        """Sync the writes so far, and then call this."""
        self.syncs += 1
        self._loop.call_later(self.sync_ms / 1000, self._end_sync, self._writes, self._loop.now, then)

    def _end_sync(self, number: int, begun_s: float, then: Then) -> None:
        unsynced = self._unsynced
        while unsynced and (
            unsynced[0].at_s <= begun_s if self._whole_steps else unsynced[0].number <= number
        ):
            unsynced.popleft()
        then()

    def lose_power(self) -> int:
        """Forget all writes that aren't synced. Return how many these were."""
        self._write_back()
        lost = len(self._unsynced)
        while self._unsynced:
            self.disk.keep_all(self._unsynced.pop().undo)
        return lost
