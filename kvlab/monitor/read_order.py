"""ReadOrder: what the reads of one key have found so far. From that, it tells if a read goes back in time.

Source: Gibbons and Korach 1997, as in check/linearizability_zones.py, but for one read at a time.
Invariant: a conflict is certain. If several writes may have left a value, each of them must conflict.
"""

from __future__ import annotations

from collections.abc import Sequence
from math import inf
from typing import NamedTuple

from kvlab.check.history import Operation, sources_of
from kvlab.check.linearizability_zones import BEFORE_ALL
from kvlab.errors import Outcome

ZONES_MAX = 32
"""Writes for which to remember what reads have found."""


class Zone(NamedTuple):
    """A write has taken effect by `first_ms`, and no other write has replaced it before `last_ms`."""

    first_ms: float
    last_ms: float


class Conflict(NamedTuple):
    write: Operation
    """The write that the read had to find."""
    was_found: bool
    """Whether another read has found that write."""
    is_newer: bool
    """Whether it began after the answer's write had ended. If not, only linearizability objects."""


class ReadOrder:
    def __init__(self) -> None:
        self._zones: dict[tuple[float, bytes | None], Zone] = {}  # by the write's start and value
        self._siblings: dict[bytes, float] = {}  # when a read first found each one that had no ok

    def conflict(self, read: Operation, writes: Sequence[Operation]) -> Conflict | None:
        """Return a write that has taken effect after all that the read has found, but before the read."""
        if any(write.mortal for write in writes):
            return None
        conflicts = []
        for source in _sources(read.found, read, writes)[::-1]:  # the last one usually explains the answer
            if (conflict := self._conflict_with(source, read, writes)) is None:
                return None
            conflicts.append(conflict)
        return min(conflicts, key=lambda conflict: conflict.is_newer, default=None)

    def note(self, read: Operation, writes: Sequence[Operation]) -> None:
        """Note a right read. It proves that a write has taken effect, if no other one explains its answer."""
        if any(write.mortal for write in writes):
            return
        replacing = (write for write in writes if write.replaces is None and write.before(read))
        replaced_ms = max((write.start_ms for write in replacing), default=-inf)
        siblings: list[tuple[bytes, ...]] = [(value,) for value in read.found]
        for found in siblings or [()]:
            sources = [one for one in _sources(found, read, writes) if _ok_ms(one) >= replaced_ms]
            if len(sources) == 1:
                first_ms, last_ms = self._zone(sources[0])
                self._zones[_name(sources[0])] = Zone(min(first_ms, read.end_ms), max(last_ms, read.start_ms))
        while len(self._zones) > ZONES_MAX:
            del self._zones[next(iter(self._zones))]

    def was_found(self, write: Operation, read: Operation) -> bool:
        """Return whether another read had found this write when this read began."""
        return _name(write) in self._zones and self._zones[_name(write)].first_ms < read.start_ms

    def missing_sibling(self, read: Operation, writes: Sequence[Operation]) -> Operation | None:
        """Return a write that another read has found. This one has neither it, nor any that replaces it."""
        gone = [
            one for one, at_ms in self._siblings.items() if at_ms < read.start_ms and one not in read.found
        ]
        if not gone or any(write.mortal for write in writes):
            return None
        replacing = [write for write in writes if write.value is None or write.value in read.found]
        replaced: set[bytes] = set()
        while replacing:
            if any(write.replaces is None for write in replacing):
                return None
            more = {value for write in replacing for value in write.replaces or ()} - replaced
            replaced |= more
            replacing = [write for write in writes if write.value in more]
        missing = (one for one in writes if one.value in gone and one.value not in replaced)
        return next((one for one in missing if one.start_ms <= self._siblings[one.value or b""]), None)

    def note_siblings(self, read: Operation, writes: Sequence[Operation], *, is_wrong: bool) -> None:
        """Note the siblings that only this read vouches for. Unless it's wrong, what it lacks is replaced."""
        if not is_wrong:
            kept = self._siblings.items()
            self._siblings = {
                one: at_ms for one, at_ms in kept if one in read.found or at_ms >= read.start_ms
            }
        for write in writes:
            if write.value is not None and write.value in read.found and not write.before(read):
                self._siblings.setdefault(write.value, read.end_ms)
        while len(self._siblings) > ZONES_MAX:
            del self._siblings[next(iter(self._siblings))]

    def _conflict_with(
        self, source: Operation, read: Operation, writes: Sequence[Operation]
    ) -> Conflict | None:
        found_ms, conflicts = self._zone(source).first_ms, []
        for write in writes:
            first_ms, last_ms = self._zone(write)
            if write is source or first_ms >= read.start_ms or found_ms >= last_ms:
                continue
            was_found = _name(write) in self._zones
            if write.replaces is None or (was_found and _is_certain_sibling(write, source, read, writes)):
                conflicts.append(Conflict(write, was_found, source.before(write)))
        return max(conflicts, key=lambda one: (one.is_newer, one.was_found), default=None)

    def _zone(self, write: Operation) -> Zone:
        first_ms, last_ms = self._zones.get(_name(write), (inf, write.start_ms))
        return Zone(min(first_ms, _ok_ms(write)), last_ms)


def _name(write: Operation) -> tuple[float, bytes | None]:
    return write.start_ms, write.value


def _ok_ms(write: Operation) -> float:
    return write.end_ms if write.outcome is Outcome.OK else inf


def _sources(found: tuple[bytes, ...], read: Operation, writes: Sequence[Operation]) -> list[Operation]:
    if not found:
        return [BEFORE_ALL, *sources_of(None, read, writes)]
    return [source for value in found for source in sources_of(value, read, writes)]


def _is_certain_sibling(
    write: Operation, source: Operation, read: Operation, writes: Sequence[Operation]
) -> bool:
    """With contexts, only a later write can replace this one. The read would find that, unless it deletes."""
    deletes = [one for one in writes if one.value is None and not one.before(write)]
    return write.value not in read.found and source.before(write) and not deletes
