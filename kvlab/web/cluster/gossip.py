"""Who has heard of whom, and on which way. The heartbeats come from trace/heartbeat_tables.py."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.messages import NodeId
from kvlab.trace import events as e
from kvlab.trace.heartbeat_tables import Tables
from kvlab.web.cluster.scene_schema import DrawnGossip, GossipMessage


class Arrival(NamedTuple):
    """A heartbeat has reached the last server of its `way`. The first one has sent it."""

    at_ms: float
    heartbeat: int
    way: list[str]


class GossipTrail:
    """Follows the gossip of a cluster, from its events."""

    def __init__(self, fail_ms: int, gossip_ms: int) -> None:
        self.fail_ms, self.loop_ms = fail_ms, 2 * gossip_ms
        self.arrived: list[Arrival] = []
        self.messages: dict[str, GossipMessage] = {}
        self._ways: dict[tuple[NodeId, NodeId, int, int], list[str]] = {}
        """By the server that has a heartbeat, and that heartbeat's server, generation and number."""

    def observe(self, event: e.AnyEvent, tables: Tables) -> None:
        """Take an event that the tables have seen already."""
        match event:
            case e.Sent(kind="Gossip" | "Gossiped", msg=msg, node=node, to=to, at_ms=now):
                self.messages[msg] = GossipMessage(node, to, now)
            case e.MessageDropped(msg=msg) if msg in self.messages:
                self.messages[msg].lost = True
            case e.Delivered(msg=msg, node=node, sender=sender) if msg in self.messages:
                for peer, known in tables.rows.get(node, {}).items():
                    if known.brought is not None and known.brought.msg == msg:
                        heartbeat = peer, known.row.generation, known.row.heartbeat
                        way = [*self._ways.get((sender, *heartbeat), [sender]), node]
                        self._ways[node, *heartbeat] = way
                        self.arrived.append(Arrival(event.at_ms, known.row.heartbeat, way))
                        self.messages[msg].news[peer] = round(known.heard_ms, 1)

    def after(self, at_ms: float) -> DrawnGossip | None:
        """Return what the page draws from this time on: messages that still count. None if there are none."""
        since = at_ms - self.fail_ms
        messages = [message for message in self.messages.values() if message.sent >= since]
        return DrawnGossip(self.fail_ms, self.loop_ms, messages) if messages else None

    def nearest(self, peer: str, node: str, since: float) -> Arrival | None:
        """Return the heartbeat of `peer` that has reached `node` on the shortest way since this time."""
        later = (arrival for arrival in reversed(self.arrived) if arrival.at_ms >= since)
        fitting = (arrival for arrival in later if (arrival.way[0], arrival.way[-1]) == (peer, node))
        return min(fitting, key=lambda arrival: len(arrival.way), default=None)
