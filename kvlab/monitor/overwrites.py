"""Overwrites: find the acknowledged write that another client has replaced without having seen it.

That is a lost update. A store without contexts may do it, so no checker of `check/` objects.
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

DEFAULT_CLIENT = "ann"
"""The client of a line without `as`."""

Fate: TypeAlias = Literal["beaten", "out of reach", "unclear"]
"""Why a read has found an earlier write: the servers prefer that, or it couldn't reach the later one."""


class Overwrite(NamedTuple):
    lost: Operation
    by: Operation


class Overwrites:
    """The writes of one key that customers have made. A load's clients never read before they write."""

    def __init__(self) -> None:
        self._unseen: dict[str, tuple[Operation, OpId]] = {}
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
            name: (write, its_op)
            for name, (write, its_op) in self._unseen.items()
            if name not in (client, *self._reported) and write.value not in seen and _drops(operation, write)
        }
        self._unseen[client], self._reported = (operation, op), set()

    def found_by(self, read: Operation, model: Model) -> Overwrite | None:
        """Return the write that this read would have found, if another one hadn't taken its place."""
        winners = [write for write, _ in self._unseen.values() if (write.value,) == read.found]
        if not winners:
            return None
        for name, (write, op) in reversed(self._unseen.items()):
            is_a_loser = write.before(read) and not write.mortal and _drops(winners[0], write)
            if is_a_loser and _has_given_way(write, op, winners[0], read, model):
                self._reported.add(name)
                return Overwrite(write, winners[0])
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
    values = () if write.value is None else (write.value,)
    holders = {copy.node for copy in copies.stored if copy.values == values and not copy.nothing}
    reachable = {node for node in model.side_of(NodeId(read.via)) if model.nodes[node].state == "up"}
    stored_on = [] if traced is None else traced.stored_on()
    has_given_way = any(
        copy.node in stored_on and copy.values == read.found and not copy.nothing for copy in copies.stored
    )
    if holders and holders.isdisjoint(reachable):
        return "beaten" if has_given_way else "out of reach"
    if not all(copy.known for copy in copies.stored):
        return "unclear"
    if copies.version is None:  # only the store knows which of two copies it prefers
        return "beaten" if has_given_way and not holders else "unclear"
    may_have_died = not holders and not has_given_way and not reachable.issuperset(stored_on)
    return "beaten" if copies.values == read.found and not may_have_died else "unclear"


def _drops(write: Operation, earlier: Operation) -> bool:
    """Return whether a write leaves out an item of an earlier cart. A delete does that on purpose."""
    if write.value is None or earlier.value is None:
        return False
    return not set(re.split(b"[, ]", earlier.value)) <= set(re.split(b"[, ]", write.value))


def _has_given_way(write: Operation, op: OpId, winner: Operation, read: Operation, model: Model) -> bool:
    """Return whether the servers have chosen the read's value over this write. In a cut, they haven't yet."""
    copies, traced = copies_of(model, read.key), model.operations.get(op)
    holders = {copy.node for copy in copies.stored if write.value in copy.values}
    if holders and winner.outcome is not Outcome.OK:  # the next read may find either
        return False
    winners = {copy.node for copy in copies.stored if copy.values == read.found}
    if traced is not None and not winners.isdisjoint(traced.stored_on()):
        return True
    is_newest = copies.version is not None and copies.values == read.found
    return is_newest and bool(holders) and holders.issubset(model.side_of(NodeId(read.via)))
