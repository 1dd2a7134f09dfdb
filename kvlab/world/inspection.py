"""Look into single nodes, as no client can: what each one stores and believes."""

from __future__ import annotations

from contextlib import suppress

from kvlab.copies import Key
from kvlab.errors import (
    NodeDown,
    OperationError,
)
from kvlab.messages import NodeId
from kvlab.stages import Stage
from kvlab.world import node_calls
from kvlab.world.base import BaseWorld, NodeState
from kvlab.world.control_messages import Counted, Standing


class Inspection(BaseWorld):
    """The questions that a `World` answers. None of them changes anything."""

    async def peek(self, node: str, key: Key) -> tuple[bytes, ...]:
        """Return the values that this node itself has for the key. () if it has none."""
        return await self.at(self._looked_at(node), node_calls.peek, key)

    async def replicas(self, key: Key) -> tuple[NodeId, ...]:
        """Return the key's preference list, by the ring of the first node that is up."""
        return await self.at(self._any_up(), node_calls.replicas, key)

    async def count(self, node: str) -> Counted:
        """Return how many keys and bytes this node has."""
        return await self.at(self._looked_at(node), node_calls.count)

    async def keys(self, node: str) -> tuple[Key, ...]:
        """Return every key that this node itself has."""
        return await self.at(self._looked_at(node), node_calls.keys)

    async def belief(self, node: str, other: str) -> str:
        """Return what this node believes about another one: alive, suspect, failed or left."""
        return await self.at(self._looked_at(node), node_calls.belief, self.info(other).node)

    async def hints(self, node: str) -> dict[NodeId, int]:
        """Return how many hints this node keeps, by owner."""
        return await self.at(self._looked_at(node), node_calls.hints)

    async def standing(self, node: str) -> Standing:
        """Return this node's role and term, and the length of its log."""
        self.stage.require(Stage.elections, "leader")
        return await self.at(self._looked_at(node), node_calls.standing)

    async def leader(self) -> NodeId | None:
        """Return the running node that leads the newest term. An older leader may not know that yet."""
        leading = []
        for node in self.up():
            with suppress(OperationError):  # it was killed in the meantime
                if (standing := await self.standing(node)).role == "leader":
                    leading.append((standing.term, node))
        return max(leading)[1] if leading else None

    def _looked_at(self, node: str) -> NodeId:
        info = self.info(node)
        if info.state is not NodeState.UP:
            raise NodeDown(f"{node} is {info.state.word}, so we can't look into it")
        return info.node
