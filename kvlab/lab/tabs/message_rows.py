"""The rows of the messages tab: messages in flight, messages that have arrived, and lost ones.

In both worlds and in recordings, events say what was sent and hasn't arrived. The simulator knows more: when
each message will arrive, and which ones arrive twice.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from kvlab.facts.message_labels import is_call, with_type
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import BATCH_MS, AnyEvent, Delivered, MessageDropped, Sent
from kvlab.trace.operation import causal_order
from kvlab.world.sim.network import InFlight

AGE_MS_MAX = 8000
"""A message counts as lost after this long. Its sender may have died before it could report the loss."""


class MessageRow(msgspec.Struct, frozen=True):
    """One message. `name` is what the events call it."""

    name: str
    sender: NodeId
    to: NodeId
    kind: str
    says: str  # its type and its values
    key: bytes | None
    why: str  # the operation that it belongs to, or "" for background work
    at_ms: float | None
    """When it was sent, if we know. After it has arrived or was lost: when that happened."""
    due_ms: float | None = None  # when it will arrive, if that's known
    copies: int = 1
    nth: int = 1  # its place among those in flight with this type, sender and receiver
    lost: str = ""  # why it never arrives

    def line(self, verb: str) -> str:
        """Return the command that delivers, loses or repeats it."""
        nth = f" nth={self.nth}" if self.nth > 1 else ""
        return f"{verb} {self.kind} from {self.sender} to {self.to}{nth}"


def arrived(model: Model) -> tuple[MessageRow, ...]:
    """Return the last messages that have arrived, without heartbeats, newest first.

    kvlab can't tell which calls of a design are heartbeats. So those of the last request come first.
    """
    rows, own = _Rows(model), [one for one in _of_last_request(model) if isinstance(one, Delivered)]
    events = [*(one for one in model.arrived if one not in own), *own]
    return tuple(rows.of(event, event.at_ms) for event in reversed(events))


def _of_last_request(model: Model) -> list[AnyEvent]:
    last = next(reversed(model.operations.values()), None)
    return causal_order(last.events) if last is not None and is_call(model) else []


def lost(model: Model, dropped: Sequence[MessageDropped]) -> tuple[MessageRow, ...]:
    """Return the last of these messages, newest first."""
    rows = _Rows(model)
    return tuple(rows.of(event, event.at_ms) for event in reversed(dropped))


def in_flight(model: Model, now_ms: float, known: Sequence[InFlight] | None) -> tuple[MessageRow, ...]:
    """Return the messages in flight, oldest first, then the heartbeats. `known`: by the simulator."""
    rows = _Rows(model)
    if known is None:
        awaited = (sent for sent in model.in_flight.values() if now_ms <= _given_up_ms(model, sent))
        found = [rows.of(sent, sent.at_ms) for sent in awaited if not _may_have_arrived(model, sent, now_ms)]
    else:
        found = _by_simulator(rows, known)
    turns = {name: turn for turn, name in enumerate(rows.sent)}  # while time stands still, only these differ
    found.sort(key=lambda row: (row.kind in model.heartbeats, row.at_ms or 0.0, turns.get(row.name, 0)))
    return tuple(found)


def _may_have_arrived(model: Model, sent: Sent, now_ms: float) -> bool:
    """A design's real process reports its background messages a little later."""
    return model.is_design and model.has_processes and not sent.op and now_ms < sent.at_ms + 2 * BATCH_MS


def _given_up_ms(model: Model, sent: Sent) -> float:
    link = model.links.get((sent.node, sent.to))
    return sent.at_ms + AGE_MS_MAX + (0.0 if link is None else link.delay_ms)


def _by_simulator(rows: _Rows, known: Sequence[InFlight]) -> list[MessageRow]:
    """Return one row for all copies of a message, due when the first of them is."""
    copies = Counter(message.msg for message in known)
    alike: Counter[tuple[str, NodeId, NodeId]] = Counter()
    found: dict[str, MessageRow] = {}
    for message in sorted(known, key=InFlight.turn):
        way = message.kind, message.sender, message.to
        alike[way] += 1
        if message.msg not in found:
            sent = rows.sent.get(message.msg)
            row = rows.of(message, sent.at_ms if sent is not None else None)
            found[message.msg] = replace(row, due_ms=message.due_ms, copies=copies[row.name], nth=alike[way])
    return list(found.values())


class _Rows:
    """Makes rows of what a model still knows about messages and their operations."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._places = {op: place for place, op in enumerate(model.operations, start=1)}
        own = [one for one in _of_last_request(model) if isinstance(one, Sent)]
        self.sent = {sent.msg: sent for sent in (*own, *model.sent)} | model.in_flight

    def of(self, message: Sent | Delivered | MessageDropped | InFlight, at_ms: float | None) -> MessageRow:
        """Number the operation as its tab does, and take the key from it if the message has none."""
        sender = message.sender if isinstance(message, Delivered | InFlight) else message.node
        to = message.node if isinstance(message, Delivered) else message.to
        sent = self.sent.get(message.msg)
        key = sent.key if sent is not None else None
        lost = message.why if isinstance(message, MessageDropped) else ""
        why = "a client" if message.op else ""
        if (operation := self._model.operations.get(message.op)) is not None and operation.kind:
            why = f"{operation.kind} {self._places[message.op]}"
            key = key if key is not None else operation.key or None
        says = message.kind if sent is None else with_type(sent, self._model)
        return MessageRow(message.msg, sender, to, message.kind, says, key, why, at_ms, lost=lost)
