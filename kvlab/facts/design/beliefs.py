"""What each running server of a design believes about the others, as its @kvlab.alive answers."""

from __future__ import annotations

import msgspec

from kvlab.facts.server_phrases import number_of
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model, TracedNode
from kvlab.trace.events import UNKNOWN_BELIEF, Believed


class Beliefs(msgspec.Struct, frozen=True):
    nodes: dict[NodeId, TracedNode]  # the members, by their numbers
    history: tuple[Believed, ...]  # the last changes, oldest first
    fault_ms: float  # when a server last stopped or started, or the network changed
    now_ms: float

    def observers(self, peer: NodeId) -> list[NodeId]:
        return [name for name, node in self.nodes.items() if node.state == "up" and name != peer]

    def of(self, node: NodeId, peer: NodeId) -> str:
        """Return alive, failed or unknown."""
        return self.nodes[node].beliefs.get(peer, UNKNOWN_BELIEF)

    def believing(self, peer: NodeId, belief: str) -> list[NodeId]:
        return [name for name in self.observers(peer) if self.of(name, peer) == belief]

    def is_false(self, node: NodeId, peer: NodeId) -> bool:
        """Return whether the peer runs and counts as dead, or the other way round."""
        return (self.of(node, peer), self.nodes[peer].state) in (("failed", "up"), ("alive", "down"))

    def changes(self, node: NodeId, peer: NodeId) -> list[Believed]:
        """Return what the node has believed about the peer since its start, as far as that's remembered."""
        me = self.nodes[node]
        found = [one for one in self.history if (one.node, one.peer) == (node, peer)]
        found = [one for one in found if one.at_ms >= me.since_ms]
        if not found and peer in me.beliefs:
            return [Believed(me.believed_ms[peer], node, peer, me.beliefs[peer])]
        return found

    def doubted(self) -> list[NodeId]:
        """Return the servers that are down, or that some server believes dead."""
        running = (node for node in self.nodes.values() if node.state == "up")
        accused = {peer for node in running for peer, belief in node.beliefs.items() if belief == "failed"}
        return [name for name, node in self.nodes.items() if node.state == "down" or name in accused]


def beliefs_of(model: Model) -> Beliefs:
    members = sorted((name for name, node in model.nodes.items() if node.state != "left"), key=number_of)
    nodes = {name: model.nodes[name] for name in members}
    return Beliefs(nodes, model.design.beliefs, model.design.fault_ms, model.at_ms)
