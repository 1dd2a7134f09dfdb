"""Garbage collection of tombstones: remove one when no node needs it any more.

Source: Riak's reaper.
Invariant: a tombstone is removed only when no older value is left that could come back. For the last
    `grace_ms`, all replicas had exactly this tombstone, and no node of the ring kept a hint. Every node has
    to confirm this, so no tombstone is removed while a node is down. Only a message that was in flight for
    longer than IN_FLIGHT_MS_MAX (check/stage_guarantees.py) could still bring an old value. If the tombstone
    comes back late, it hides no newer write: after a removal, a new actor numbers the writes of the key
    (services/actor_ids.py).

A tombstone is removed by the first replica of its key, in two steps. GetRipe asks all other nodes whether
they can do without it. If all can, Reap tells the replicas to remove it. A replica that doesn't hear this
brings it back in the next exchange. That's harmless: it's reaped after another `grace_ms`.

A node counts `grace_ms` only while it runs. When it resumes after an hour's pause, it first sends the
messages from an hour ago, and they may contain an old value.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence, Sized

from kvlab.config import ClusterConfig
from kvlab.copies import Key, Siblings
from kvlab.core.merkle import Digest, digest_of
from kvlab.core.store import Store
from kvlab.env import Env
from kvlab.errors import OperationError
from kvlab.messages import GetRipe, KeyRange, NodeId, Reap, Reaped, Ripe
from kvlab.services.transfer import Transfer

CHUNK_KEYS = 200
"""The most tombstones in one message."""


class Reaper:
    """One node's tombstones, and how long it has had them. `hints` are the hints that this node keeps."""

    def __init__(
        self,
        env: Env,
        config: ClusterConfig,
        store: Store[Siblings],
        transfer: Transfer[Siblings],
        alive: Callable[[NodeId], bool],
        hints: Sized,
    ) -> None:
        self.env, self.config, self.store, self.transfer = env, config, store, transfer
        self.alive, self.hints = alive, hints
        self._awake_ms = 0
        self._hinted_ms = 0  # when this node last kept a hint, or may have, on the same clock
        self._tombstones: dict[Key, tuple[Digest, int]] = {}  # the digest and since when, oldest first

    def tick(self, awake_ms: int) -> None:
        """Note how long this node has run."""
        self._awake_ms = awake_ms
        if self.hints:
            self.wait_again()

    def wait_again(self) -> None:
        """Reap nothing for the next `grace_ms`, because a hint may still bring an old value."""
        self._hinted_ms = self._awake_ms

    def changed(self, key: Key, copy: Siblings | None) -> None:
        """Note what the store has under this key now."""
        if copy is None or copy.alive:
            self._tombstones.pop(key, None)
        elif not self._has(key, digest := digest_of(copy)):
            self._tombstones.pop(key, None)  # a new tombstone goes to the end
            self._tombstones[key] = (digest, self._awake_ms)

    def _has(self, key: Key, digest: Digest) -> bool:
        return key in self._tombstones and self._tombstones[key][0] == digest

    # -- the first replica of a key asks -----------------------------------------------------------

    async def reap(self) -> None:
        """Remove the tombstones that no node needs, for the keys whose first replica is this node."""
        others = [node for node in self.transfer.placement.ring.members if node != self.env.me]
        if not self._is_calm() or not all(map(self.alive, others)):
            return
        ripe: dict[KeyRange, list[tuple[Key, Digest]]] = {}
        for key, (digest, since_ms) in self._tombstones.items():
            if self._awake_ms - since_ms < self.config.grace_ms:
                break  # the rest are younger
            replicas = self.transfer.replicas(key)
            if replicas[0] == self.env.me:
                shared = KeyRange(self.transfer.ring.epoch, tuple(sorted(replicas)))
                ripe.setdefault(shared, []).append((key, digest))
        for shared, tombstones in ripe.items():
            await self._reap(others, shared, tombstones[:CHUNK_KEYS])

    async def _reap(
        self, others: Sequence[NodeId], shared: KeyRange, tombstones: list[tuple[Key, Digest]]
    ) -> None:
        question = GetRipe(shared, tuple(tombstones))
        async for _, answer in self.env.each(others, lambda node: self.env.ask(node, question)):
            if isinstance(answer, OperationError):
                return  # this node may have something older
            tombstones = [entry for entry in tombstones if entry[0] in answer.keys]
        if tombstones:
            order = Reap(shared, tuple(tombstones))
            await self.env.ask(self.env.me, order)
            peers = [replica for replica in shared.replicas if replica != self.env.me]
            async for _, _ in self.env.each(peers, lambda peer: self.env.ask(peer, order)):
                pass  # a peer that didn't hear it brings the tombstone back

    # -- the others answer -------------------------------------------------------------------------

    def ripe(self, request: GetRipe) -> Ripe:
        """Name the tombstones that this node can do without."""
        if not self._is_calm():
            return Ripe(())
        stored = self.env.me in request.range.replicas
        ripe = [key for key, digest in request.tombstones if not stored or self._is_ripe(key, digest)]
        return Ripe(tuple(ripe))

    def _is_calm(self) -> bool:
        """Return whether this node has kept no hint for `grace_ms`. Then no hint can bring an old value."""
        return not self.hints and self._awake_ms - self._hinted_ms >= self.config.grace_ms

    def _is_ripe(self, key: Key, digest: Digest) -> bool:
        """Return whether this node has held this very tombstone for `grace_ms`."""
        return self._has(key, digest) and self._awake_ms - self._tombstones[key][1] >= self.config.grace_ms

    def remove(self, request: Reap) -> Reaped:
        """Remove these tombstones, unless something newer has replaced them."""
        for key, digest in request.tombstones:
            if self._has(key, digest):
                self.store.remove(key, "reaped")
        return Reaped()
