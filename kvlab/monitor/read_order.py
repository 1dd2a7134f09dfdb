"""ReadOrder: what the reads of one key have found so far. From that, it tells if a read goes back in time.

Source: Gibbons and Korach 1997, as in check/linearizability_zones.py, but for one read at a time.
Invariant: a conflict is certain. If several writes may have left a value, each of them must conflict.
    If a read has found such a value, we can't tell whose it was. What follows from one of them is a doubt.
"""

from __future__ import annotations

from collections.abc import Sequence
from math import inf
from typing import NamedTuple, TypeAlias

from kvlab.check.history import Operation, sources_of
from kvlab.check.linearizability_zones import BEFORE_ALL
from kvlab.errors import Outcome

ZONES_MAX = 32
"""Writes for which to remember what reads have found."""

Name: TypeAlias = tuple[float, bytes | None]
"""A write's start and value."""


class Zone(NamedTuple):
    """A write has taken effect by `first_ms`, and no other write has replaced it before `last_ms`."""

    first_ms: float
    last_ms: float


_NEVER = Zone(inf, -inf)


class Conflict(NamedTuple):
    write: Operation
    """The write that the read had to find."""
    was_found: bool
    """Whether another read has found that write."""
    is_newer: bool
    """Whether it began after the answer's write had ended. If not, only linearizability objects."""


class ReadOrder:
    def __init__(self) -> None:
        self._zones: dict[Name, Zone] = {}
        self._possible: dict[Name, Zone] = {}  # as if each read had found all writes of its value
        self._retried: dict[Name, float] = {}  # when a read first found this write, or a retry of it
        self._siblings: dict[bytes, float] = {}  # when a read first found each one that had no ok

    def conflict(self, read: Operation, writes: Sequence[Operation]) -> Conflict | None:
        """Return a write that has taken effect after all that the read has found, but before the read."""
        return self._conflict(read, writes, in_doubt=False)

    def possible_conflict(self, read: Operation, writes: Sequence[Operation]) -> Conflict | None:
        """Return a conflict that depends on which of several writes with one value a read has found."""
        return self._conflict(read, writes, in_doubt=True) if self._possible else None

    def _conflict(self, read: Operation, writes: Sequence[Operation], *, in_doubt: bool) -> Conflict | None:
        if any(write.mortal for write in writes):
            return None
        conflicts = []
        for source in _sources(read.found, read, writes)[::-1]:  # the last one usually explains the answer
            if (conflict := self._conflict_with(source, read, writes, in_doubt=in_doubt)) is None:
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
                _widen(self._zones, sources[0], read)
            elif sources:
                self._note_one_of(sources, read)
        for table in (self._zones, self._possible, self._retried):
            while len(table) > ZONES_MAX:
                del table[next(iter(table))]

    def _note_one_of(self, sources: Sequence[Operation], read: Operation) -> None:
        """The first write stands for them all, because what is older than it is older than each of them."""
        for source in sources:
            _widen(self._possible, source, read)
        if len({client_of(source) for source in sources}) == 1:  # a mark names the client
            self._retried.setdefault(_name(min(sources, key=lambda one: one.start_ms)), read.end_ms)

    def was_found(self, write: Operation, read: Operation) -> bool:
        """Return whether another read had found this write, or a retry of it, when this read began."""
        first_ms = self._zones.get(_name(write), _NEVER).first_ms
        return min(first_ms, self._retried.get(_name(write), inf)) < read.start_ms

    def may_have_been_found(self, write: Operation, read: Operation) -> bool:
        return self._possible.get(_name(write), _NEVER).first_ms < read.start_ms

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
        self, source: Operation, read: Operation, writes: Sequence[Operation], *, in_doubt: bool
    ) -> Conflict | None:
        found_ms, conflicts = self._zone(source, in_doubt=in_doubt).first_ms, []
        for write in writes:
            if write is source or (in_doubt and write.value == source.value):
                continue
            name, (first_ms, last_ms) = _name(write), self._zone(write, in_doubt=in_doubt)
            was_found = name in self._zones or (in_doubt and name in self._possible)
            if name in self._retried and write.value != source.value and found_ms < write.start_ms:
                first_ms, was_found = min(first_ms, self._retried[name]), True
            if first_ms >= read.start_ms or found_ms >= last_ms:
                continue
            if write.replaces is None or (was_found and _is_certain_sibling(write, source, read, writes)):
                conflicts.append(Conflict(write, was_found, source.before(write)))
        return max(conflicts, key=lambda one: (one.is_newer, one.was_found), default=None)

    def _zone(self, write: Operation, *, in_doubt: bool) -> Zone:
        first_ms, last_ms = self._zones.get(_name(write), _NEVER)
        if in_doubt:
            possible = self._possible.get(_name(write), _NEVER)
            first_ms, last_ms = min(first_ms, possible.first_ms), max(last_ms, possible.last_ms)
        return Zone(min(first_ms, _ok_ms(write)), max(last_ms, write.start_ms))


def client_of(operation: Operation) -> str:
    return operation.session.partition(" as ")[2]


def _widen(zones: dict[Name, Zone], write: Operation, read: Operation) -> None:
    first_ms, last_ms = zones.get(_name(write), _NEVER)
    zones[_name(write)] = Zone(min(first_ms, _ok_ms(write), read.end_ms), max(last_ms, read.start_ms))


def _name(write: Operation) -> Name:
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
