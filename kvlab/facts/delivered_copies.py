"""The copies in a message, and which message has made a node store one.

Only a message's own event says what it carries. Its receiver has more after a merge, and its sender may have
changed since. The event has the values of a single copy. Of several copies, it has only the number.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from kvlab.copies import Key
from kvlab.messages import NodeId, kinds
from kvlab.trace import events as e
from kvlab.trace.cluster_state import IN_FLIGHT_MAX

STORING_MS = 50.0
"""The longest time from the arrival of a message until its copies are stored."""
NOTHING_TO_STORE = frozenset(kinds()) - {*e.LISTS, "Keep", "Restore"}
"""Messages that bring a store nothing outside an operation. Any message of a reader's own stage may."""


class Payload(NamedTuple):
    """What a message carries, as far as its event says."""

    keys: int = 0  # 0: none, or unknown
    key: Key | None = None  # if there is only one, and the message names it
    values: tuple[bytes, ...] = ()  # of its only copy

    def values_of(self, key: Key) -> tuple[bytes, ...]:
        """Return its values, unless they are another key's. The answer to a read names no key."""
        return self.values if self.key in (key, None) else ()


def payload_of(sent: e.Sent) -> Payload:
    """Return what this message carries."""
    return Payload(sent.copies) if sent.values is None else Payload(1, sent.key, sent.values)


class Delivery(NamedTuple):
    """A message that has arrived outside an operation."""

    arrival: e.Delivered
    payload: Payload


class Deliveries:
    """Follows the messages outside operations: hints, mirrors, transfers, and repairs after a comparison."""

    def __init__(self, in_flight: Iterable[e.Sent] = (), *, calls: bool) -> None:
        """`calls`: the cluster runs a design, whose methods can have any name."""
        self._ignored = frozenset() if calls else NOTHING_TO_STORE
        self._payload = {sent.msg: payload_of(sent) for sent in in_flight}
        self._last: dict[NodeId, Delivery] = {}

    def follow(self, event: e.AnyEvent) -> None:
        """Take the next event."""
        if isinstance(event, e.NodeStarting):  # what it reports now comes from its disk
            self._last.pop(event.node, None)
        if not isinstance(event, e.Sent | e.Delivered) or event.op or event.kind in self._ignored:
            return
        if isinstance(event, e.Delivered):  # its payload stays, because it may arrive twice
            self._last[event.node] = Delivery(event, self._payload.get(event.msg, Payload()))
            return
        self._payload[event.msg] = payload_of(event)
        if len(self._payload) > IN_FLIGHT_MAX:
            del self._payload[next(iter(self._payload))]

    def before(self, stored: e.Stored) -> Delivery | None:
        """Return the message that has just come, if it can have brought this key."""
        last = self._last.get(stored.node)
        if last is None or stored.op or stored.at_ms > last.arrival.at_ms + STORING_MS:
            return None
        return last if last.payload.key in (stored.key, None) else None
