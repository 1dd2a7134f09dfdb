"""Overwrites: find the acknowledged write that another client has replaced without having seen it.

That is a lost update. A store without contexts may do it, so no checker of `check/` objects.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from kvlab.check.history import Operation
from kvlab.errors import Outcome
from kvlab.facts.stale_replicas import copies_of
from kvlab.messages import NodeId, OpId
from kvlab.trace.cluster_state import Model

DEFAULT_CLIENT = "ann"
"""The client of a line without `as`."""


class Overwrite(NamedTuple):
    lost: Operation
    by: Operation


class Overwrites:
    """The writes of one key that customers have made. A load's clients never read before they write."""

    def __init__(self) -> None:
        self._unseen: dict[
            str, tuple[Operation, OpId]
        ] = {}  # each client's last write, until one builds on it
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
