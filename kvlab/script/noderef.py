"""Node references: a script names a node by its name, its place for a key (`cart:42#1`), or its role."""

from __future__ import annotations

from contextvars import ContextVar
from typing import TypeAlias

import msgspec

from kvlab.copies import Key
from kvlab.errors import NoSuchReplica, UserError
from kvlab.messages import NodeId
from kvlab.text.script_words import quoted
from kvlab.world.world import World


class NodeName(msgspec.Struct, frozen=True):
    """A node by its name: n1, n2, ..."""

    name: str

    def __str__(self) -> str:
        return self.name


class ReplicaOf(msgspec.Struct, frozen=True):
    """`cart:42#1`: the key's first replica. #2 is the second one, and so on."""

    key: Key
    place: int

    def __str__(self) -> str:
        return quoted(self.key + b"#%d" % self.place)


class Outside(msgspec.Struct, frozen=True):
    """`cart:42#out`: the first node, by number, that isn't a replica of the key."""

    key: Key

    def __str__(self) -> str:
        return quoted(self.key + b"#out")


class WithRole(msgspec.Struct, frozen=True):
    """`leader`, or with a `place`, one of the other running nodes by number: `follower`, `follower2`."""

    place: int = 0

    def __str__(self) -> str:
        return {0: "leader", 1: "follower"}.get(self.place, f"follower{self.place}")


class Others(msgspec.Struct, frozen=True):
    """`others`, in a partition: all nodes that its line doesn't name."""

    def __str__(self) -> str:
        return "others"


NodeRef: TypeAlias = NodeName | ReplicaOf | Outside | WithRole
Groups: TypeAlias = tuple[tuple[NodeRef | Others, ...], ...]

POLL_MS = 20


named: ContextVar[list[tuple[str, NodeId]]] = ContextVar("named")
"""The places that the running command has used. Each command runs in its own task."""


class Places:
    """Finds nodes by their place in a key's preference list, or by their role.

    Places depend only on the ring: `add` and `remove` change them, `kill` doesn't.
    """

    def __init__(self, world: World) -> None:
        self._world = world
        self._replicas: dict[Key, tuple[NodeId, ...]] = {}
        self._stopped: dict[NodeRef, NodeId] = {}

    async def resolve(self, node: NodeRef) -> NodeId:
        """Return the name of this node. Raises UserError if there is no such node."""
        match node:
            case NodeName(name):
                return NodeId(name)
            case ReplicaOf(key, place):
                replicas = await self.replicas(key)
                if place > len(replicas):
                    known = ", ".join(replicas)
                    raise NoSuchReplica(
                        f"{node} doesn't exist. The key has {len(replicas)} replicas: {known}"
                    )
                found = replicas[place - 1]
            case Outside(key):
                replicas = await self.replicas(key)
                others = [member for member in self._world.members() if member not in replicas]
                if not others:
                    raise NoSuchReplica(f"{node} doesn't exist. Every node is a replica of the key")
                found = others[0]  # even if it's dead: `restart k#out` should find what `kill k#out` killed
            case WithRole(place):
                leader = await self._leader()
                nodes = [leader, *[other for other in self._world.up() if other != leader]]
                if place >= len(nodes):
                    raise UserError(f"there is no {node}. The running nodes are {', '.join(nodes)}")
                found = nodes[place]
        named.get([]).append((str(node), found))
        return found

    async def _leader(self) -> NodeId:
        """Return the leader of the newest term. If there is none, wait for the election."""
        world = self._world
        due_ms = world.at_ms() + 2 * world.config.patience_ms
        while (leader := await world.leader()) is None:
            if world.at_ms() >= due_ms:
                raise UserError("no node leads, and none has won an election. Name a node, such as n1")
            await world.sleep(POLL_MS / 1000)
        return leader

    async def to_stop(self, node: NodeRef) -> NodeId:
        """Return the node to kill or pause, and remember it: it's about to lose its role."""
        self._stopped[node] = await self.resolve(node)
        return self._stopped[node]

    async def stopped(self, node: NodeRef) -> NodeId:
        """Return the node to restart or resume. `restart leader` means the one that `kill leader` ended."""
        if not isinstance(node, WithRole):
            return await self.resolve(node)
        if node not in self._stopped:
            raise UserError(f"no line has killed or paused the {node}. Name a node, such as n1")
        named.get([]).append((str(node), self._stopped[node]))
        return self._stopped[node]

    async def groups(self, groups: Groups) -> list[list[NodeId]]:
        """Return the sides of a partition."""
        sides = [[await self.resolve(n) for n in group if not isinstance(n, Others)] for group in groups]
        others = [node for node in self._world.members() if not any(node in side for side in sides)]
        return [side + others * (Others() in group) for side, group in zip(sides, groups, strict=True)]

    async def replicas(self, key: Key) -> tuple[NodeId, ...]:
        """Return the key's replicas. If no node is running, return those that we found last time."""
        if self._world.up() or key not in self._replicas:
            self._replicas[key] = await self._world.replicas(key)
        return self._replicas[key]

    def forget(self) -> None:
        """Forget all places, because the ring is about to change."""
        self._replicas.clear()
