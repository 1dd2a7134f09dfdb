"""What can go wrong between two nodes, and what happens to a single message.

Both worlds ask `Link.fate` for every message. So `lose n1 n4 10%` means the same on real sockets and in the
simulator. A partition is as silent as a cut cable: no error and no reset, only a timeout at the node that
waits.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from random import Random
from typing import Literal, TypeAlias

import msgspec

from kvlab.messages import NodeId

Fate: TypeAlias = Literal["now", "lost", "twice"]
"""What a person can do with one message in flight."""


class Link(msgspec.Struct, frozen=True):
    """What happens to messages from one node to another."""

    cut: bool = False
    delay_ms: float = 0.0
    jitter_ms: float = 0.0  # uniform, plus or minus
    loss: float = 0.0  # share of messages, 0 to 1
    duplication: float = 0.0  # share of messages, 0 to 1

    def fate(self, random: Random) -> list[float]:
        """Return the extra delay of each copy of a message, in ms. [] means that it's lost.

        A partition isn't checked here, but on delivery. So it also stops messages in flight.
        """
        if self.loss and random.random() < self.loss:
            return []
        copies = 2 if self.duplication and random.random() < self.duplication else 1
        return [self._delay(random) for _ in range(copies)]

    def _delay(self, random: Random) -> float:
        if not self.jitter_ms:
            return self.delay_ms
        return max(0.0, self.delay_ms + random.uniform(-self.jitter_ms, self.jitter_ms))


CLEAR = Link()


class Faults:
    """The state of the whole network: the partition, and what is wrong with each link, by (from, to)."""

    def __init__(self, zone_delay_ms: int = 0, zone_of: Callable[[NodeId], str] = lambda node: "") -> None:
        self.zone_delay_ms, self._zone_of = zone_delay_ms, zone_of
        self.groups: tuple[tuple[NodeId, ...], ...] = ()
        self.links: dict[tuple[NodeId, NodeId], Link] = {}

    def partition(self, groups: Sequence[Sequence[NodeId]]) -> None:
        """Let only nodes of one group hear each other. A node in no group hears no other node."""
        self.groups = tuple(tuple(group) for group in groups)

    def heal(self) -> None:
        """End the partition and all delay, loss and duplication."""
        self.groups = ()
        self.links.clear()

    def forget(self, node: NodeId) -> list[tuple[NodeId, NodeId]]:
        """Take a node out of the partition and the links. Return the links that it had."""
        groups = [rest for group in self.groups if (rest := [one for one in group if one != node])]
        self.partition(groups if len(groups) > 1 else ())
        ended = [ends for ends in self.links if node in ends]
        for ends in ended:
            del self.links[ends]
        return ended

    def set(self, sender: NodeId, receiver: NodeId, **ailments: float) -> Link:
        """Change this about one link, and leave the rest as it is. Return the link."""
        link = msgspec.structs.replace(self.links.get((sender, receiver), CLEAR), **ailments)
        self.links[sender, receiver] = link
        return link

    def cut(self, sender: NodeId, receiver: NodeId) -> bool:
        """Return whether the partition cuts these two nodes off from each other."""
        if not self.groups or sender == receiver:
            return False
        for group in self.groups:  # noqa: SIM110  # each message asks, and `any` takes twice as long
            if sender in group and receiver in group:
                return False
        return True

    def distance_ms(self, sender: NodeId, receiver: NodeId) -> int:
        """Return the delay between the zones of two nodes. It's no fault, so `heal` doesn't end it."""
        return self.zone_delay_ms if self._zone_of(sender) != self._zone_of(receiver) else 0

    def link(self, sender: NodeId, receiver: NodeId) -> Link:
        """Return what happens now to messages from `sender` to `receiver`."""
        link = self.links.get((sender, receiver), CLEAR)
        if self.zone_delay_ms:
            link = msgspec.structs.replace(link, delay_ms=link.delay_ms + self.distance_ms(sender, receiver))
        return msgspec.structs.replace(link, cut=True) if self.cut(sender, receiver) else link

    def links_from(self, sender: NodeId, receivers: Iterable[NodeId]) -> dict[NodeId, Link]:
        """Return the links from this node that have a fault, by receiver."""
        links = {to: self.link(sender, to) for to in receivers if to != sender}
        return {to: link for to, link in links.items() if link != CLEAR}
