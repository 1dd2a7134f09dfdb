"""The logs of stage 10, as their events tell them: the last entries of each node."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TypeAlias

import msgspec
from msgspec.structs import replace

from kvlab.messages import NodeId
from kvlab.trace.events import ENTRIES_SHOWN, Applied, Committed, LogCut, LogEntry, Logged, Snapshotted

LogEvent: TypeAlias = Logged | LogCut | Committed | Applied | Snapshotted


class NodeLog(msgspec.Struct, frozen=True):
    """One node's log. It's on the disk, so it stays while the node is down."""

    entries: tuple[LogEntry, ...] = ()
    """The last ENTRIES_SHOWN at most, oldest first. If events were lost, some are missing."""
    committed: int = 0
    """The node knows that the entries up to this index are committed."""
    snapshot: int = 0
    """It has replaced the entries up to this index with a snapshot."""
    snapshot_term: int = 0
    erased: tuple[LogEntry, ...] = ()
    """What the last cut has removed."""

    @property
    def end(self) -> int:
        """Return the index of the last entry."""
        return self.entries[-1].index if self.entries else self.snapshot

    def after(self, event: LogEvent) -> NodeLog:
        """Return the log after this event."""
        match event:
            case Logged(entry=entry):
                earlier = self.entries if self.end < entry.index else self._before(entry.index)
                return replace(self, entries=(*earlier[1 - ENTRIES_SHOWN :], entry))
            case LogCut(index=index):
                staying = self._before(index)
                erased = self.entries[len(staying) :]
                return replace(self, entries=staying, erased=erased)
            case Committed(index=index):
                return replace(self, committed=index)
            case Applied(index=index):
                entries = [replace(e, verdict=event.verdict) if e.index == index else e for e in self.entries]
                return replace(self, entries=tuple(entries))
            case Snapshotted(index=index):
                later = self.entries[len(self._before(index + 1)) :]
                committed = max(self.committed, index)
                return replace(
                    self, entries=later, committed=committed, snapshot=index, snapshot_term=event.term
                )

    def _before(self, index: int) -> tuple[LogEntry, ...]:
        return tuple([entry for entry in self.entries if entry.index < index])

    def summary(self, at_ms: float, node: NodeId) -> Iterator[LogEvent]:
        """Yield events that make an empty log into this one, without what it has erased."""
        if self.snapshot:
            yield Snapshotted(at_ms, node, self.snapshot, self.snapshot_term)
        for entry in self.entries:
            yield Logged(at_ms, node, entry)
        if self.committed:
            yield Committed(at_ms, node, self.committed)
