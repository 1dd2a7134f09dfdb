"""Damage the network of a world: cut it, or let its links delay, lose and repeat messages."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.errors import (
    UserError,
)
from kvlab.messages import NodeId
from kvlab.trace import events
from kvlab.world.base import BaseWorld


class LinkCommands(BaseWorld):
    """The commands of a `World` that change what happens to messages."""

    async def partition(self, groups: Sequence[Sequence[str]]) -> None:
        """Cut the network. Only nodes of the same group hear each other."""
        named = [[self.info(node).node for node in group] for group in groups]
        everyone = [node for group in named for node in group]
        if len(named) < 2 or not all(named):
            raise UserError("a partition needs two groups or more, for example: partition n1 n2 | n3 n4 n5")
        for node in everyone:
            if everyone.count(node) > 1:
                raise UserError(f"{node} is in two groups, but it can only be on one side of a partition")
        if left_out := [node for node in self.members() if node not in everyone]:
            raise UserError(f"a partition must name every node. Add {', '.join(left_out)} to a group")
        self.faults.partition(named)
        self.tell(events.Partitioned(self.at_ms(), NodeId(""), self.faults.groups))
        await self._push_faults()

    async def heal(self) -> None:
        """Heal the network. No partition, delay, loss or duplication is left."""
        self.faults.heal()
        self.tell(events.Partitioned(self.at_ms(), NodeId(""), ()))  # first: a `slow` may come in between
        await self._push_faults()

    async def slow(self, a: str, b: str | None, delay_ms: float, jitter_ms: float = 0.0) -> None:
        """Delay what a and b send to each other. Without b, delay everything that a sends and receives."""
        if delay_ms < 0 or jitter_ms < 0:
            raise UserError(f"a delay can't be negative: {min(delay_ms, jitter_ms):g}ms")
        await self._degrade(a, b, delay_ms=delay_ms, jitter_ms=jitter_ms)

    async def lose(self, a: str, b: str | None, share: float) -> None:
        """Lose this share (0 to 1) of the messages between a and b. Without b, of all of a's messages."""
        await self._degrade(a, b, loss=share)

    async def cut(self, sender: str, receiver: str) -> None:
        """Lose all that one node sends to another. The other direction stays as it is."""
        ends = self.info(sender).node, self.info(receiver).node
        if sender == receiver:
            raise UserError(f"{sender} has no link to itself. Name two nodes")
        self._set_link(*ends, loss=1.0)
        await self._push_faults()

    async def duplicate(self, a: str, b: str | None, share: float) -> None:
        """Deliver this share (0 to 1) of the messages twice."""
        await self._degrade(a, b, duplication=share)

    async def _degrade(self, a: str, b: str | None, **faults: float) -> None:
        first = self.info(a).node
        others = [self.info(b).node] if b is not None else [n for n in self.members() if n != first]
        for share in (faults.get("loss", 0), faults.get("duplication", 0)):
            if not 0 <= share <= 1:
                raise UserError(f"a share of messages must be 0% to 100%, not {share:.0%}")
        if first in others:
            raise UserError(f"{a} has no link to itself. Name two nodes")
        for other in others:
            self._set_link(first, other, **faults)
            self._set_link(other, first, **faults)
        await self._push_faults()

    def _set_link(self, sender: NodeId, receiver: NodeId, **faults: float) -> None:
        link = self.faults.set(sender, receiver, **faults)
        state = link.delay_ms, link.jitter_ms, link.loss, link.duplication
        self.tell(events.LinkChanged(self.at_ms(), sender, receiver, *state))
