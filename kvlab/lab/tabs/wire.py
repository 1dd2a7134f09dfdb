"""The rows of the messages tab: messages in flight, messages that have arrived, and lost ones.

In both worlds and in recordings, events say what was sent and hasn't arrived. The simulator knows more: when
each message will arrive, and which ones arrive twice.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

import msgspec

from kvlab.messages import NodeId
from kvlab.trace.events import Delivered, MessageDropped, Sent
from kvlab.trace.model import Model
from kvlab.world.sim.network import InFlight

AGE_MS_MAX = 8000
"""A message counts as lost after this long. Its sender may have died before it could report the loss."""


class MessageRow(msgspec.Struct, frozen=True):
    """One message. `name` is what the events call it."""

    name: str
    sender: NodeId
    to: NodeId
    kind: str
    key: bytes | None
    why: str  # the operation that it belongs to, or "" for background work
    at_ms: float | None
    """When it was sent, if we know. After it has arrived or was lost: when that happened."""
    due_ms: float | None = None  # when it will arrive, if that's known
    copies: int = 1
    lost: str = ""  # why it never arrives


def arrived(model: Model) -> tuple[MessageRow, ...]:
    """Return the last messages that have arrived, without heartbeats, newest first."""
    return tuple(_row(model, event, event.at_ms) for event in reversed(model.arrived))


def lost(model: Model, dropped: Sequence[MessageDropped]) -> tuple[MessageRow, ...]:
    """Return the last of these messages, newest first."""
    return tuple(_row(model, event, event.at_ms) for event in reversed(dropped))


def in_flight(model: Model, now_ms: float, known: Sequence[InFlight] | None) -> tuple[MessageRow, ...]:
    """Return the messages in flight, newest first, then the heartbeats. `known`: by the simulator."""
    if known is None:
        sent = (one for one in model.in_flight.values() if now_ms <= _given_up_ms(model, one))
        rows = [_row(model, one, one.at_ms) for one in sent]
    else:
        rows = _by_simulator(model, known)
    return tuple(sorted(rows, key=lambda row: (row.kind in model.heartbeats, -(row.at_ms or 0.0))))


def _given_up_ms(model: Model, sent: Sent) -> float:
    link = model.links.get((sent.node, sent.to))
    return sent.at_ms + AGE_MS_MAX + (0.0 if link is None else link.delay_ms)


def _by_simulator(model: Model, known: Sequence[InFlight]) -> list[MessageRow]:
    """Return one row for all copies of a message, due when the first of them is."""
    copies = Counter(one.msg for one in known)
    rows: dict[str, MessageRow] = {}
    for one in known:
        if one.msg not in rows:
            sent = model.in_flight.get(one.msg)
            row = _row(model, one, sent.at_ms if sent is not None else None)
            rows[one.msg] = msgspec.structs.replace(row, due_ms=one.due_ms, copies=copies[one.msg])
    return list(rows.values())


def _row(
    model: Model, message: Sent | Delivered | MessageDropped | InFlight, at_ms: float | None
) -> MessageRow:
    """Name the operation, and take the key from it if the message has none."""
    sender = message.sender if isinstance(message, Delivered | InFlight) else message.node
    to = message.node if isinstance(message, Delivered) else message.to
    key = message.key if isinstance(message, Sent | InFlight) else None
    lost = message.why if isinstance(message, MessageDropped) else ""
    why = str(message.op)
    if (operation := model.operations.get(message.op)) is not None:
        why = f"{operation.kind} {why}".strip()
        key = key if key is not None else operation.key or None
    return MessageRow(message.msg, sender, to, message.kind, key, why, at_ms, lost=lost)
