"""Overwrites: find the acknowledged write that another client has replaced without having seen it.

That is a lost update. A write without a context may do it, so no checker of `check/` objects.
Nor does one if an earlier write without an ok wins over an acknowledged one.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Literal, NamedTuple, TypeAlias

from kvlab.check.history import Operation, sources_of
from kvlab.errors import Outcome
from kvlab.facts.stale_replicas import copies_of
from kvlab.messages import NodeId, OpId
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import Removed
from kvlab.trace.operation import TracedOperation

DEFAULT_CLIENT = "ann"
"""The client of a line without `as`."""

Fate: TypeAlias = Literal["beaten", "newest", "unclear"]
"""What has become of a write that a read lacks: the servers prefer the answer, or they prefer this write."""


class Overwrite(NamedTuple):
    lost: Operation
    by: Operation


class _Write(NamedTuple):
    operation: Operation
    op: OpId


class Overwrites:
    """The writes of one key that customers have made. A load's clients never read before they write."""

    def __init__(self) -> None:
        self._unseen: dict[str, _Write] = {}
        """Each client's last write, until another write builds on it."""
        self._read: dict[str, tuple[bytes, ...]] = {}  # what each client has read last
        self._reported: set[str] = set()

    def note(self, operation: Operation, op: OpId) -> None:
        """Note a customer's request that has ended."""
        client = operation.session.partition(" as ")[2].lower() or DEFAULT_CLIENT
        if operation.kind == "get" and operation.outcome is Outcome.OK:
            self._read[client] = operation.found
        if not operation.perhaps_done:
            return
        seen = (*self._read.get(client, ()), *operation.expected)
        self._unseen = {
            name: _Write(write, its_op)
            for name, (write, its_op) in self._unseen.items()
            if name not in (client, *self._reported) and write.value not in seen and _drops(operation, write)
        }
        self._unseen[client], self._reported = _Write(operation, op), set()

    def found_by(self, read: Operation, model: Model) -> Overwrite | None:
        """Return the write that this read would have found, if another one hadn't taken its place."""
        winners = [one for one in self._unseen.values() if _left_by(one.operation) == read.found]
        if not winners:
            return None
        for name, loser in reversed(self._unseen.items()):
            write, by = loser.operation, winners[0].operation
            is_a_loser = write.before(read) and not write.mortal and _drops(by, write)
            if is_a_loser and _has_given_way(loser, winners[0], read, model):
                self._reported.add(name)
                return Overwrite(write, by)
        return None


def writes_after(read: Operation, writes: Sequence[Operation]) -> list[Operation]:
    """Return the writes that began when all that may have left the read's answer had ended."""
    sources = [one for value in read.found or (None,) for one in sources_of(value, read, writes)]
    if not sources or any(write.mortal for write in writes):
        return []
    ended_ms = max(source.end_ms for source in sources)
    return [write for write in writes if write.start_ms > ended_ms]


def last_acknowledged(writes: Sequence[Operation], read: Operation) -> Operation | None:
    """Return the last of these writes that had its ok when the read began."""
    return max((one for one in writes if one.before(read)), key=lambda one: one.start_ms, default=None)


def fate_of(write: Operation, op: OpId, read: Operation, model: Model) -> Fate:
    """Return why the read has found an earlier write than this one. No disk may have been lost since."""
    copies, traced = copies_of(model, read.key), model.operations.get(op)
    values = _left_by(write)
    holders = {copy.node for copy in copies.stored if copy.values == values and not copy.nothing}
    reachable = {node for node in model.side_of(NodeId(read.via)) if model.nodes[node].state == "up"}
    stored_on = [] if traced is None else traced.stored_on()
    has_given_way = any(
        copy.node in stored_on and copy.values == read.found and not copy.nothing for copy in copies.stored
    )
    if copies.version is not None and copies.values == values:
        return "newest"
    if holders and holders.isdisjoint(reachable):
        return "beaten" if has_given_way else "unclear"
    if not all(copy.known for copy in copies.stored):
        return "unclear"
    if copies.version is None:  # only the store knows which of two copies it prefers
        return "beaten" if has_given_way and not holders else "unclear"
    may_have_died = not holders and not has_given_way and not reachable.issuperset(stored_on)
    return "beaten" if copies.values == read.found and not may_have_died else "unclear"


def _left_by(write: Operation) -> tuple[bytes, ...]:
    return () if write.value is None else (write.value,)


def _drops(write: Operation, earlier: Operation) -> bool:
    """Return whether a write leaves out an item of an earlier cart. A delete leaves out all."""
    if write.value is None or earlier.value is None:
        return earlier.value is not None
    return not set(re.split(b"[, ]", earlier.value)) <= set(re.split(b"[, ]", write.value))


def _has_given_way(loser: _Write, winner: _Write, read: Operation, model: Model) -> bool:
    """Return whether the servers have chosen the read's value over this write. In a cut, they haven't yet."""
    copies, traced = copies_of(model, read.key), model.operations.get(loser.op)
    holders = {copy.node for copy in copies.stored if loser.operation.value in copy.values}
    if holders and winner.operation.outcome is not Outcome.OK:  # the next read may find either
        return False
    deleted_on = _removed_on(model.operations.get(winner.op))  # a lost disk leaves nothing, too
    winners = {
        copy.node
        for copy in copies.stored
        if copy.values == read.found and (not copy.nothing or copy.node in deleted_on)
    }
    if traced is not None and not winners.isdisjoint(traced.stored_on()):
        return True
    is_newest = copies.version is not None and copies.values == read.found
    return is_newest and bool(holders) and holders.issubset(model.side_of(NodeId(read.via)))


def _removed_on(write: TracedOperation | None) -> set[NodeId]:
    return set() if write is None else {event.node for event in write.events if isinstance(event, Removed)}
