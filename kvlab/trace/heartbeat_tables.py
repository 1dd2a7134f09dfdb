"""The heartbeat tables of all nodes, as their gossip shows them (core/membership.py).

Each message of gossip has its sender's whole table, so no node has to report anything else. When a message
arrives, we merge it as its receiver does. The receiver's next message then confirms that, within one period.
"""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from kvlab.messages import NodeId, Row
from kvlab.trace import events as e

QUESTIONS_MAX = 64
"""Messages of one node that wait for an answer. Those to a dead node never get one."""


class Told(msgspec.Struct, frozen=True, gc=False):
    """One row of a message, as it was sent."""

    msg: str
    sender: NodeId
    row: Row


class KnownRow(msgspec.Struct, frozen=True, gc=False):
    """What one node's table says about another node."""

    row: Row
    heard_ms: float
    """When the age of its heartbeat was 0."""
    brought: Told | None = None
    """The message that brought its heartbeat. None: the events don't say."""
    changed: Told | None = None
    """The last message that changed it: that one, or a later one with more accusers."""
    failed_at_ms: int | None = None
    """The age of its heartbeat when the node marked the other one as failed."""


def place_of(row: Row) -> tuple[int, bool, int]:
    """Return what orders the rows about one node. The greater one is newer."""
    return row.generation, row.left, row.heartbeat


def same_heartbeat(a: Row, b: Row) -> bool:
    return a.heartbeat == b.heartbeat and a.generation == b.generation


class Tables(msgspec.Struct):
    """Follows the gossip."""

    timeout_ms: float
    """How long a node waits for the answer to its table."""
    rows: dict[NodeId, dict[NodeId, KnownRow]] = {}
    """The table of each running node, by the node that a row is about."""
    confirmed: dict[NodeId, dict[NodeId, KnownRow]] = {}
    """The same as of each node's last message, without what we have merged since. These never change."""
    sent: dict[NodeId, e.Sent] = {}
    """The last message of each node, also of a dead one."""
    asked_ms: dict[NodeId, dict[str, float]] = {}
    """When each node sent the messages that have no answer yet."""

    def copy(self) -> Tables:
        rows = {node: rows.copy() for node, rows in self.rows.items()}
        asked_ms = {node: asked.copy() for node, asked in self.asked_ms.items()}
        return Tables(self.timeout_ms, rows, self.confirmed.copy(), self.sent.copy(), asked_ms)

    def forget(self, node: NodeId) -> None:
        """Drop the table of a node whose memory is gone."""
        self.rows.pop(node, None)
        self.confirmed.pop(node, None)
        self.asked_ms.pop(node, None)

    def note_sent(self, sent: e.Sent) -> None:
        """Take the sender's table as the message has it."""
        before, table = self.rows.get(sent.node, {}), {}
        for row in sent.rows[1:]:  # the first one is its own
            known, heard_ms = before.get(row.node), sent.at_ms - row.age_ms
            if known is not None and same_heartbeat(row, known.row):
                table[row.node] = KnownRow(row, heard_ms, known.brought, known.changed, known.failed_at_ms)
            else:
                table[row.node] = KnownRow(row, heard_ms)
        self.rows[sent.node], self.confirmed[sent.node], self.sent[sent.node] = table.copy(), table, sent
        if not sent.answers:
            asked = self.asked_ms.setdefault(sent.node, {})
            asked[sent.msg] = sent.at_ms
            if len(asked) > QUESTIONS_MAX:
                del asked[next(iter(asked))]

    def note_arrived(self, sent: e.Sent, at_ms: float) -> None:
        """Merge the message into its receiver's table, unless it's an answer that comes too late."""
        if len(sent.rows) == 1:  # in a large cluster, events have only the sender's own row
            return
        if sent.answers:
            asked_ms = self.asked_ms.get(sent.to, {}).pop(sent.answers, None)
            if asked_ms is None or at_ms - asked_ms > self.timeout_ms:
                return
        table = self.rows.setdefault(sent.to, {})
        for row in sent.rows:
            if row.node != sent.to and (merged := _merged(table.get(row.node), row, sent, at_ms)):
                table[row.node] = merged

    def note_failed(self, event: e.Believed) -> None:
        table = self.rows.get(event.node, {})
        if (known := table.get(event.peer)) is not None:
            table[event.peer] = replace(known, failed_at_ms=round(event.at_ms - known.heard_ms))


def _merged(known: KnownRow | None, row: Row, sent: e.Sent, at_ms: float) -> KnownRow | None:
    """Return what the receiver knows after this row of a message, or None if the row has no news."""
    if known is None or place_of(row) > place_of(known.row):
        told, heard_ms = Told(sent.msg, sent.node, row), at_ms - row.age_ms
        if known is not None and row.generation == known.row.generation:
            heard_ms = max(heard_ms, known.heard_ms)
        return KnownRow(row, heard_ms, told, told)
    if row.accusers and same_heartbeat(row, known.row) and not set(row.accusers) <= set(known.row.accusers):
        accusers = tuple(sorted({*known.row.accusers, *row.accusers}))
        return replace(
            known, row=replace(known.row, accusers=accusers), changed=Told(sent.msg, sent.node, row)
        )
    return None
