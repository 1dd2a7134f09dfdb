"""Stage 2, cap: three nodes that each store everything, and a choice for the day when a cable is cut.

Adds    a copy of every key on every node, so clients may ask any of them. The nodes notice when they can't
        reach each other, and then they do what you chose:
          cp  Refuse writes until all nodes can reach each other again. Reads go on.
          ap  Take writes on every side of the cut. When it heals, each key keeps its newest value.
Fixes   a node may die. The others have all its data, and copy it to the node that comes back.
Broken  Every node stores all data and takes all writes, so three machines store no more than one.
        With cp, one dead node stops all writes. And a write that the cut catches halfway is stored on one
        side only: until the cut heals, one side returns the new value and the other side the old one.
        With ap, if both sides write the same key, one of the two writes is lost, though its client heard ok.
        The clocks decide which one, and a clock may be wrong. The loss is reported. Stage 6 prevents it.
Source  Brewer 2000. Gilbert and Lynch 2002, theorem 1: there is no third choice.
"""

from __future__ import annotations

from kvlab.config import ClusterConfig
from kvlab.copies import Item, Key, Version
from kvlab.core.store import Store
from kvlab.core.versions import reconcile
from kvlab.env import Env
from kvlab.errors import Busy, WritesLocked
from kvlab.messages import NodeId, RingSpec
from kvlab.services.full_replication import Mirror


class CapNode:
    reconcile = staticmethod(reconcile)  # when two copies of a key meet, the later one stays

    def __init__(self, env: Env, config: ClusterConfig, ring: RingSpec) -> None:
        self.env = env
        self.store: Store[Version] = Store(observer=env.changed)
        self.mirror = Mirror(env, self.store, config, self.reconcile)
        self.consistent = config.choice == "cp"
        self.handlers = self.mirror.handlers

    # -- answering clients -----------------------------------------------------------------------

    async def put(self, key: Key, item: Item, w: int | None = None) -> None:
        """Write a value. Raises WritesLocked (not written) or ReplicasMissing (maybe written)."""
        await self.check_unlocked()
        await self.write(key, Version(item.value, self.mirror.timestamp(key), item.expires_ms))

    async def get(self, key: Key, r: int | None = None) -> Version | None:
        """Return the value that this node stores. With cp, raises Busy if it may have missed a write."""
        if not await self.mirror.ready() and self.consistent:
            raise Busy(f"{self.env.me} has just started and may lack a write. Ask another node, or wait")
        copy = self.store.get(key, self.env.now_ms())
        return copy if copy is not None and copy.alive else None

    async def delete(self, key: Key, w: int | None = None) -> bool:
        """Write a tombstone. Return whether there was a value. Raises what put does."""
        await self.check_unlocked()
        existed = await self.get(key) is not None
        await self.write(key, Version(None, self.mirror.timestamp(key)))
        return existed

    async def check_unlocked(self) -> None:
        """With cp, raise WritesLocked while this node can't reach another one."""
        await self.mirror.ready()
        if self.consistent and self.mirror.missing():
            raise WritesLocked(self.env.me, self.mirror.missing())

    async def write(self, key: Key, version: Version) -> None:
        """With cp, store the version on every node. With ap, store it here, and tell the others later."""
        if self.consistent:
            await self.mirror.write_everywhere(key, version)
        else:
            self.mirror.write_here(key, version)

    # -- answering the world and the other nodes -------------------------------------------------

    def replicas(self, key: Key) -> list[NodeId]:
        """Return the nodes that store the key: all of them."""
        return self.mirror.everyone

    def belief(self, peer: NodeId) -> str:
        """Return what this node thinks of the peer: alive or suspect."""
        return "alive" if peer in self.mirror.reached else "suspect"
