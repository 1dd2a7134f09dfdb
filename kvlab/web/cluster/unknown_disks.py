"""The servers that may have a figure's key on their disk, although no event has said so."""

from __future__ import annotations

from collections import Counter

from kvlab.copies import Key
from kvlab.messages import NodeId
from kvlab.trace import events as e


class UnknownDisks:
    """A power failure loses some writes, and a node that starts with many keys reports only a few.

    A figure's model can't tell this, because it gets the events of one key only.
    """

    def __init__(self, key: Key) -> None:
        self._key = key
        self._reported: Counter[NodeId] = Counter()  # how many keys, since the node's start
        self._has_reported_ours: set[NodeId] = set()
        self.nodes: set[NodeId] = set()

    def observe(self, event: e.AnyEvent) -> None:
        node = event.node
        match event:
            case e.NodeKilled() if event.unsynced:
                self.nodes.add(node)
            case e.NodeStarting():
                self._reported[node] = 0
                self._has_reported_ours.discard(node)
                self.nodes.discard(node)
            case e.Stored() | e.Removed() if event.key == self._key:
                self._has_reported_ours.add(node)
                self.nodes.discard(node)
            case e.Stored():
                self._reported[node] += 1
            case e.NodeReady() if node not in self._has_reported_ours:
                if event.kept_keys > self._reported[node]:
                    self.nodes.add(node)
