"""Send a coordinator's requests to the replicas of a key, also while the ring changes.

A node that uses a newer ring refuses the request with that ring (`RingMoved`). The coordinator learns it, and
asks again.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import partial
from typing import Protocol

from msgspec.structs import replace

from kvlab.copies import Key
from kvlab.core.placement import Placement, new_owners
from kvlab.core.quorum import Tally
from kvlab.core.ring import Ring
from kvlab.env import Env, Replies
from kvlab.errors import OperationError, PeerFailed, RingMoved
from kvlab.messages import KeyRequest, NodeId, R, RingSpec


class Owners:
    """The nodes that one operation asks, while the ring may change under it.

    `now` has, for each replica that the operation began with, the node that stores its copy now. All requests
    of the operation share this table. If each request looked for the new owner itself, two could end up at
    the same node. Then the operation would count two replicas, although only one was asked.
    """

    def __init__(self, key: Key, placement: Placement) -> None:
        self.key, self.placement = key, placement
        self.now: dict[NodeId, NodeId] = {}
        for replica in placement.replicas(key):  # a comprehension would be a call, for each write
            self.now[replica] = replica

    def update(self, placement: Placement) -> None:
        """If a node no longer stores the key in this placement, ask its new owner instead."""
        if placement is not self.placement:
            new = dict(new_owners(list(self.now.values()), placement.replicas(self.key)))
            self.now = {replica: new.get(owner, owner) for replica, owner in self.now.items()}
            self.placement = placement


class Asker(Protocol):
    """Asks the replicas of a key, or the nodes that can answer for them."""

    def ask_each(self, request: KeyRequest[R], need: int) -> Replies[R]:
        """Ask all at once, or none if fewer than `need` can answer. Yield (replica, reply or error)."""


class Asking:
    """The ring that a node uses, and requests to the replicas that it names."""

    def __init__(self, env: Env, ring: RingSpec, n: int) -> None:
        self.env, self.n = env, n
        self.ring, self.placement = ring, Placement(Ring(ring), n)

    def replicas(self, key: Key) -> list[NodeId]:
        """Return the nodes that store the key now, in preference order."""
        return self.placement.replicas(key)

    def learn(self, ring: RingSpec) -> None:
        """Use this ring if it is newer than ours."""
        if ring.epoch > self.ring.epoch:
            self._install(ring)

    def _install(self, ring: RingSpec) -> None:
        self.ring, self.placement = ring, Placement(Ring(ring), self.n)

    # -- requests --------------------------------------------------------------------------------

    async def ask_first(self, request: KeyRequest[R]) -> R:
        """Ask the key's first replica. Raises PeerSilent or PeerRefused."""
        owners = Owners(request.key, self.placement)
        return await self._ask(owners, request, (), next(iter(owners.now)))

    async def ask_in_turn(self, request: KeyRequest[R]) -> R:
        """Ask the key's replicas one after the other, and return the first reply. Raises ReplicasMissing."""
        owners = Owners(request.key, self.placement)
        answers = Tally(1, owners.now)
        for replica in answers.of:
            try:
                return await self._ask(owners, request, (), replica)
            except OperationError as error:
                answers.add(replica, error)
        raise answers.missing("the read")

    async def ask_one(self, replica: NodeId, request: KeyRequest[R], timeout_ms: float | None = None) -> R:
        """Ask this replica of the key, or its new owner. Raises PeerSilent or PeerRefused."""
        return await self._ask(Owners(request.key, self.placement), request, (), replica, timeout_ms)

    def ask_each(self, request: KeyRequest[R], need: int = 0, failed: Collection[NodeId] = ()) -> Replies[R]:
        """Ask all the key's replicas at once. Yield (replica, reply or error) as they come.

        Nothing is sent to the `failed` replicas, and nothing at all if fewer than `need` others are left.
        """
        owners = Owners(request.key, self.placement)
        possible = len(owners.now) - len(failed) >= need
        asked = list(owners.now if possible else failed)
        # addressed once for all replicas: _ask makes another copy only if the ring changes meanwhile
        return self.env.each(asked, partial(self._ask, owners, self.addressed(request), failed))

    async def _ask(
        self,
        owners: Owners,
        request: KeyRequest[R],
        failed: Collection[NodeId],
        replica: NodeId,
        timeout_ms: float | None = None,
    ) -> R:
        """Ask the node that stores this replica's copy in the current ring."""
        if replica in failed:
            raise PeerFailed(replica)
        while True:
            if owners.placement is not self.placement or request.epoch != self.ring.epoch:
                owners.update(self.placement)
                request = self.addressed(request)
            try:
                return await self.env.ask(owners.now[replica], request, timeout_ms)
            except RingMoved as moved:
                self.learn(moved.ring)

    def addressed(self, request: KeyRequest[R]) -> KeyRequest[R]:
        """Return the request with the epoch of the current ring."""
        epoch = self.ring.epoch
        return request if request.epoch == epoch else replace(request, epoch=epoch)
