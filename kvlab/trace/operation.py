"""One client operation: what its events say, and the order in which they happened."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from kvlab.messages import NodeId, OpId, Write
from kvlab.trace.events import (
    AnomalyFound,
    Answered,
    AnsweredItself,
    AnyEvent,
    Asked,
    ContextPassed,
    Repaired,
    Stored,
)


class TracedOperation(msgspec.Struct, eq=False):
    """One client operation and its events, in order of arrival. `causal_order` sorts them."""

    op: OpId
    started_ms: float
    via: NodeId
    kind: str = ""
    key: bytes = b""
    value: bytes | None = None
    took_ms: float = 0.0
    outcome: str = ""
    """"" while it runs."""
    error: str = ""
    text: str = ""
    values: tuple[bytes, ...] = ()
    events: list[AnyEvent] = []
    cut: int = 0
    """How many events were too many to keep."""
    client: str = ""
    needs: int = 0
    """Its own r or w. 0: that of the cluster."""
    own_answers: tuple[AnsweredItself, ...] = ()
    """What nodes answered to their own requests. These aren't in `events`, because nothing traveled."""
    write: Write | None = None
    """As in OpStarted."""
    probed: tuple[Asked | Answered | ContextPassed, ...] = ()
    """What the probes of a design say about it. These aren't in `events`, because they only repeat others."""
    anomaly: AnomalyFound | None = None
    """What is wrong with its answer."""
    is_right: bool = False
    """Whether this is a read whose answer was checked, and is right."""

    def copy(self) -> TracedOperation:
        """Return a copy that doesn't get this one's later events."""
        return msgspec.structs.replace(self, events=self.events.copy())

    def stored_on(self) -> list[NodeId]:
        """Return the nodes that stored its value, in order of arrival, each once."""
        return list(dict.fromkeys(event.node for event in self.events if isinstance(event, Stored)))

    def repaired(self) -> list[NodeId]:
        """Return the replicas that it has repaired."""
        return list(dict.fromkeys(event.peer for event in self.events if isinstance(event, Repaired)))


def causal_order(events: Sequence[AnyEvent]) -> list[AnyEvent]:
    """Sort the events by time: every cause comes before its effects, because all nodes share one clock."""
    return sorted(events, key=lambda event: event.at_ms)
