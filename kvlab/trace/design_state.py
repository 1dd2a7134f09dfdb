"""The part of the model that only a design has: what the probes of its nodes report (design/probes/).

Memory is bounded: the last 256 rows of each disk, 200 changes of beliefs, and 8 changes of a repair.
"""

from __future__ import annotations

from typing import NamedTuple, TypeAlias

import msgspec
from msgspec.structs import replace

from kvlab.messages import NodeId
from kvlab.trace import events as e

ROWS_MAX = 256
BELIEFS_MAX = 200
UPDATES_MAX = 8
NEW_CONDITIONS = (e.NodeReady, e.NodeResumed, e.Partitioned, e.LinkChanged)
"""After one of these, replicas may differ, or be able to talk again."""
FAULTS = (*NEW_CONDITIONS, e.NodeKilled, e.NodeDied, e.NodePaused)

Way: TypeAlias = tuple[frozenset[NodeId], str]
"""A pair of nodes, and a method."""


class Traffic(NamedTuple):
    """Calls and their answers."""

    messages: int = 0
    size: int = 0

    def plus(self, other: Traffic) -> Traffic:
        return Traffic(self.messages + other.messages, self.size + other.size)


class Repair(msgspec.Struct, frozen=True):
    """The changes that no request has caused since some moment, and the background traffic until the last."""

    since_ms: float
    last: tuple[e.Updated, ...]
    stored: int
    removed: int
    pairs: frozenset[frozenset[NodeId]]
    """Each node that has stored something, with the sender of the message before that."""
    traffic: dict[Way, Traffic]


class DesignState(msgspec.Struct):
    placements: dict[NodeId, e.Placed] = {}
    """Of the current members."""
    placed_before: e.Placed | None = None
    """One from before the last change of the members."""
    rows: dict[NodeId, dict[str, e.Saved]] = {}
    """The last rows that each node has saved, by name. A dead node's stay, like its disk."""
    sums: dict[NodeId, e.Summed] = {}
    beliefs: tuple[e.Believed, ...] = ()
    fault_ms: float = 0.0
    """When a server last stopped or started, or the network changed."""
    since_ms: float = 0.0
    """The last write, restart or change of the network."""
    traffic: dict[Way, Traffic] = {}
    """In the background since then."""
    repair: Repair | None = None

    def copy(self) -> DesignState:
        rows = {node: rows.copy() for node, rows in self.rows.items()}
        placements, sums, traffic = self.placements.copy(), self.sums.copy(), self.traffic.copy()
        return replace(self, placements=placements, rows=rows, sums=sums, traffic=traffic)

    def apply(self, event: e.AnyEvent) -> None:
        if isinstance(event, FAULTS):
            self.fault_ms = event.at_ms
        match event:
            case e.Sent(op=""):
                self._sent(event)
            case e.Believed():
                self.beliefs = (*self.beliefs, event)[-BELIEFS_MAX:]
            case e.Saved():
                self._saved(event)
            case e.Updated():
                self._updated(event)
            case e.Summed():
                self.sums[event.node] = event
            case e.Placed():
                self.placements[event.node] = event
            case e.NodeStarting() | e.NodeLeft():
                self.rows.pop(event.node, None)
                self.placements.pop(event.node, None)
                self.sums.pop(event.node, None)
            case e.NodeKilled() if event.unsynced:  # no event says what is left on its disk
                self.rows.pop(event.node, None)
            case _ if isinstance(event, NEW_CONDITIONS) or (type(event) is e.OpEnded and event.kind != "get"):
                self.since_ms, self.traffic = event.at_ms, {}

    def change_members(self, *, undone: bool) -> None:
        """Forget where keys belong, but keep one sample to compare with."""
        self.placed_before = None if undone else next(iter(self.placements.values()), None)
        self.placements = {}

    def _sent(self, event: e.Sent) -> None:
        """The event of a real process can come after the change that its message has caused."""
        if event.at_ms >= self.since_ms:
            _count(self.traffic, event)
        repair = self.repair
        if repair is not None and repair.since_ms <= event.at_ms < repair.last[-1].at_ms:
            self.repair = replace(repair, traffic=repair.traffic.copy())
            _count(self.repair.traffic, event)

    def _saved(self, event: e.Saved) -> None:
        rows = self.rows.setdefault(event.node, {})
        rows.pop(event.name, None)
        if event.shown:
            rows[event.name] = event
        if len(rows) > ROWS_MAX:
            del rows[next(iter(rows))]

    def _updated(self, event: e.Updated) -> None:
        repair = self.repair
        if repair is None or repair.since_ms != self.since_ms:
            repair = Repair(self.since_ms, (), 0, 0, frozenset(), {})
        is_copy = bool(event.values)
        self.repair = Repair(
            repair.since_ms,
            (*repair.last, event)[-UPDATES_MAX:],
            repair.stored + is_copy,
            repair.removed + (not is_copy),
            repair.pairs | {frozenset((event.node, event.sender))} if event.sender else repair.pairs,
            self.traffic.copy(),
        )


def _count(traffic: dict[Way, Traffic], sent: e.Sent) -> None:
    """An answer, such as `keep_ok`, counts for the method that was called."""
    method = (sent.answers and sent.kind.rpartition("_")[0]) or sent.kind
    way = frozenset((sent.node, sent.to)), method
    traffic[way] = traffic.get(way, Traffic()).plus(Traffic(1, sent.size))
