"""Whether a read meets a write: which replicas counted for each, and which are in both groups.

quorum_counts.py counts every answer. Here, only the first W or R count, as for the coordinator, and the
others are late. This is for stage 5: later stages pass a write on, and let stand-ins answer.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, NamedTuple, TypeAlias

import msgspec
from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.facts.operation_requests import CONFIRMS, FINDS, RoundTrip, answers_to, end_of, requests_of
from kvlab.facts.quorum_counts import answers_needed
from kvlab.facts.stale_replicas import replicas_of
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import Sent, Stored
from kvlab.trace.operation import TracedOperation

Consistency: TypeAlias = Literal["weak", "eventual", "overlap", "strong"]
"""What the settings promise. `overlap` is R + W > N without write-back, which isn't strong yet."""


class Quorums(NamedTuple):
    """The three numbers."""

    n: int
    r: int
    w: int

    @property
    def must_overlap(self) -> bool:
        return self.r + self.w > self.n


class Group(msgspec.Struct, frozen=True):
    """The replicas that have answered one operation, in the order of their answers."""

    op: TracedOperation
    needs: int
    counted: tuple[NodeId, ...]
    late: tuple[NodeId, ...]  # the coordinator had enough answers already, or had given up
    values: dict[NodeId, tuple[bytes, ...]]  # in each answer to a read
    # Only a design has these:
    by: NodeId = NodeId("")  # the server that asks
    method: str = ""
    asked: tuple[NodeId, ...] = ()
    passed_on_by: tuple[NodeId, ...] = ()  # in a chain, these ask too, and get some of the answers
    raised: tuple[NodeId, ...] = ()
    shown: dict[NodeId, str] = {}  # each result that has counted, as Python

    @property
    def stored_itself(self) -> bool:
        """Whether the server that asks has stored a write without a call, before the client heard."""
        op = self.op
        own = (one for one in op.events if isinstance(one, Stored) and one.node == self.by)
        in_time = any(not op.outcome or one.at_ms <= end_of(op) for one in own)
        return in_time and op.kind != "get" and self.by not in self.asked

    @property
    def took_part(self) -> tuple[NodeId, ...]:
        return (self.by, *self.counted) if self.stored_itself else self.counted


class Overlap(msgspec.Struct, frozen=True):
    """The last write of a key, and the last read after it."""

    replicas: tuple[NodeId, ...]
    quorums: Quorums  # of these two operations, or else of the next ones
    write: Group | None
    read: Group | None

    @property
    def both(self) -> tuple[NodeId, ...] | None:
        """The replicas that counted for the write and for the read. None until both have got an ok.

        A design's server may read its own copy without a call. If only that could meet the write: None.
        """
        write, read = self.write, self.read
        if write is None or read is None or (write.op.outcome, read.op.outcome) != ("ok", "ok"):
            return None
        both = tuple(node for node in read.counted if node in write.took_part)
        return None if not both and read.by in write.took_part and read.by not in read.asked else both


def quorums_of(model: Model) -> Quorums:
    """Return the numbers for the next request: those of the last `quorum` line, or else the cluster's."""
    config, chosen = model.config, model.quorum
    return Quorums(config.n, chosen.r or config.r or 1, chosen.w or config.w or config.n)


def consistency_of(config: ClusterConfig, quorums: Quorums) -> Consistency:
    """Name what requests with these numbers can rely on."""
    if not quorums.must_overlap:
        return "eventual" if config.read_repair else "weak"
    # The read before a write, and the write after a read, use the cluster's own numbers.
    least = Quorums(quorums.n, min(quorums.r, config.r or 1), min(quorums.w, config.w or 1))
    return "strong" if config.read_write_back and least.must_overlap else "overlap"


def overlap_of(model: Model, key: Key, among: Iterable[TracedOperation] | None = None) -> Overlap:
    """Return the key's last write and read, of all operations or `among` these.

    One that was made with other numbers or replicas is left out.
    """
    last_write = last_read = None
    for op in sorted(model.operations.values() if among is None else among, key=lambda op: op.started_ms):
        if op.key == key and op.kind == "get":
            last_read = op
        elif op.key == key:
            last_write, last_read = op, None
    n, r, w = quorums_of(model)
    write, read = _current(model, last_write, w), _current(model, last_read, r)
    heard = [node for group in (write, read) if group for node in group.counted]
    replicas = tuple(dict.fromkeys([*replicas_of(model, key), *heard]))
    return Overlap(replicas, Quorums(n, read.needs if read else r, write.needs if write else w), write, read)


def _current(model: Model, op: TracedOperation | None, usual: int) -> Group | None:
    """Return the operation's group, unless the ring or its number has changed since it began."""
    if op is None or (model.ring_change is not None and op.started_ms < model.ring_change.at_ms):
        return None
    group = group_of(model, op)
    return None if group.needs != usual and op.started_ms < model.quorum.at_ms else group


def group_of(model: Model, op: TracedOperation) -> Group:
    """Return which answers have counted for an operation so far."""
    needs, first = answers_needed(model, op) or 0, dict[NodeId, RoundTrip]()
    for answer in answers_to(op.via, requests_of(op), FINDS) if op.kind == "get" else _confirmations(op):
        first.setdefault(answer.node, answer)
    counted = [node for node, answer in first.items() if answer.in_time]
    if model.config.own_code is None or op.kind == "get":  # the reader's write may wait for too many
        counted = counted[:needs]
    late = [node for node in first if node not in counted]
    return Group(op, needs, tuple(counted), tuple(late), {node: one.values for node, one in first.items()})


def _confirmations(op: TracedOperation) -> list[RoundTrip]:
    """Return the answers to the write itself. If it reads first, it may also send other copies around."""
    copies = [one for one in op.events if isinstance(one, Sent) and one.kind == "Keep"]
    values = () if op.value is None else (op.value,)
    written = values, max((one.timestamp_ms for one in copies if one.values == values), default=0.0)
    others = [one for one in copies if (one.values, one.timestamp_ms) != written]
    if others and others == copies:  # the write itself hasn't left yet
        return []
    own = replace(op, events=[event for event in op.events if event not in others])
    return answers_to(op.via, requests_of(own), CONFIRMS)
