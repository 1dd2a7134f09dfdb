"""Let nodes join and leave the ring of a running world. For a design, member_restart.py does the work."""

from __future__ import annotations

from collections.abc import Callable

from kvlab.config import check_range
from kvlab.config_check import check_node_count
from kvlab.env import Work
from kvlab.errors import (
    OperationError,
    RingChangeFailed,
    UserError,
)
from kvlab.messages import Member, NodeId
from kvlab.trace import events
from kvlab.world import node_calls
from kvlab.world.base import NodeInfo, NodeState
from kvlab.world.control_messages import Changed
from kvlab.world.member_restart import MemberRestart

ZONE_NAMES_MAX = 20


class ResizeCommands(MemberRestart):
    """The commands of a `World` that change its members."""

    async def add(self, node: str, *, zone: str | None = None, weight: int = 1) -> Changed:
        """Start a new node and let it join the ring. Returns when it has its keys."""
        name = NodeId(node)
        self.stage.require_ring("join")
        if not (node[:1] == "n" and node[1:].isdecimal() and node[1:] == str(int(node[1:]))):
            raise UserError(f"nodes are called n1, n2, ..., so {node!r} doesn't work")
        if name in self.members():
            raise UserError(f"there already is a node {node}. The next free name is {self.next_name()}")
        check_node_count(self.config, len(self.members()) + 1, self.nodes_max)
        if self.stage.restarts_to_resize:
            self.stage.require_plain_member(zone, weight)
            return await self._restart_with(NodeInfo(Member(name, "z1")), joins=True)
        check_range("a weight", weight, 1, 16, "a node of weight 2 gets twice the keys")
        if zone is not None and not (zone.isalnum() and len(zone) <= ZONE_NAMES_MAX):
            raise UserError(f"a zone is a short word such as z1, not {zone!r}")
        info = NodeInfo(Member(name, zone or f"z{len(self.members()) % self.config.zones + 1}", weight))
        if old := self.nodes.get(name):
            info.generation = old.generation + 1
        self.nodes[name] = info
        self.tell(events.NodeStarting(self.at_ms(), name, info.member.zone, weight))
        self._joining.add(name)
        try:
            await self._forget(info)  # an earlier node with this name may have left data
            await self._learn_ring()
            try:
                await self._launch(info)
            except OperationError as error:
                raise RingChangeFailed(
                    f"{error}, so {name} didn't join. The ring hasn't changed. "
                    f"Heal the network, or lower the load. Then add {name} again"
                ) from error
            await self._push_faults()
            return await self._change_ring(name, node_calls.join, info.member)
        except BaseException as error:
            await self._end(info)
            await self._learn_ring()
            if name not in [member.node for member in self.ring.members]:
                info.state = NodeState.LEFT
                await self._forget(info)
                self.tell(events.NodeLeft(self.at_ms(), name, handed_over=False))
                raise
            info.state = NodeState.DOWN
            self.tell(events.NodeKilled(self.at_ms(), name))
            if not isinstance(error, Exception):  # it was canceled
                raise
            raise RingChangeFailed(
                f"{error}. But the others had already added {name} to the ring. It's a member now, and "
                "it's dead. Restart it or remove it"
            ) from error
        finally:
            self._joining.discard(name)

    async def remove(self, node: str) -> Changed:
        """Let a node hand over its keys and leave. If it is down, the others remove it from the ring."""
        info = self.info(node)
        self.stage.require_ring("leave")
        if self.stage.restarts_to_resize:
            if len(self.members()) == 1:
                raise UserError(f"{node} is the last server, so it can't leave. Add another one first")
            return await self._restart_with(info, joins=False)
        if info.state is NodeState.PAUSED:
            raise UserError(f"{node} is paused and can't hand over its keys. Resume it or kill it first")
        if info.state is NodeState.STARTING or info.node in self._joining:
            raise UserError(f"{node} is still joining and has no keys to hand over. Wait until it has joined")
        if info.node in self._leaving:  # a second removal could end a new node with this name
            raise UserError(f"{node} is already leaving. Wait until that's done")
        driver = info.node
        dead: tuple[NodeId, ...] = ()
        if info.state is NodeState.DOWN:
            dead, driver = (info.node,), self._any_up()
        self._leaving.add(info.node)
        try:
            changed = await self._change_ring(driver, node_calls.leave, info.node, dead)
            if not dead:  # it must still answer requests that used the old ring
                await self.sleep(self.config.timeout_ms / 1000)
            info.state = NodeState.LEFT
            await self._end(info)
            await self._forget(info)
        finally:
            self._leaving.discard(info.node)
        await self._push_faults()
        self.tell(events.NodeLeft(self.at_ms(), info.node, handed_over=not dead))
        return changed

    def next_name(self) -> str:
        """Return the name for the next new node."""
        taken = set(self.members())
        return next(f"n{i}" for i in range(1, len(taken) + 2) if f"n{i}" not in taken)

    async def _change_ring(
        self, driver: NodeId, change: Callable[..., Work[Changed]], *arguments: object
    ) -> Changed:
        try:
            changed = await self.at(driver, change, *arguments, timeout_ms=60_000)
        except UserError as error:
            raise RingChangeFailed(str(error)) from None
        if changed.ring.epoch > self.ring.epoch:  # a driver that was cut off may answer after a later change
            self.ring = changed.ring
        return changed
