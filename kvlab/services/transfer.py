"""Rebalancing: move keys to other nodes while clients go on reading and writing.

Source: the phases are those of a bootstrap in Cassandra, made strict. The way out when the driver falls
    silent is Skeen's termination protocol (1981).
Invariant: at any moment a key has one set of replicas that accept operations on it. A new owner stores
    everything that its source had confirmed.
Deviation: Dynamo (section 4.8.1) spreads a new ring by gossip and repairs the data later. Before stage 7
    there is neither gossip nor repair, so here every member has to agree to a change.

The ring has an epoch, and every request says which epoch its sender knows. A change has four phases:

    prepare   Every member agrees, in order of their names, and to one change at a time. From now on, a
              *source* copies each write of a moving key to the key's *new owner* before it confirms it.
    give      The sources send their copies of the moving keys. The new owner merges what it gets. Before
              stage 5, copies can't be merged. So each one carries its source's count of writes, and the
              highest count wins, in whatever order the copies arrive.
    freeze    Everything has arrived. The sources hold back operations on moving keys for one round trip.
    install   The new ring takes effect. Nodes refuse requests that use the old ring, and answer with the new
              one (`RingMoved`). So every coordinator learns the new ring.

This file is a member's part. services/ring_change.py is the part of the node that drives the change. Until
the first install, the change can be aborted, because the old ring has been working all along.

If the driver falls silent, the members settle the change. Each promises to accept no install from the driver.
If none of them had accepted one before, the change is off. They need every member for that, because any one
could have accepted it. If another member is silent too, they wait for it, and frozen keys stay frozen.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Generic, cast

from kvlab.copies import C, Key
from kvlab.core.placement import Placement, new_owners
from kvlab.core.ring import Ring
from kvlab.core.store import Store
from kvlab.env import Env, Handlers
from kvlab.errors import Busy, OperationError, PeerRefused, PeerSilent, RingMoved
from kvlab.messages import (
    Abort,
    Aborted,
    ChangeId,
    Freeze,
    Frozen,
    GetRing,
    Give,
    Giving,
    Install,
    Installed,
    KeyRequest,
    NodeId,
    Prepare,
    Prepared,
    Promise,
    R,
    Request,
    RingIs,
    RingSpec,
    StillDriving,
    Take,
    Took,
)
from kvlab.services.replica_requests import Asking

CHUNK_KEYS = 200
CHUNK_BYTES = 256 * 1024
TRIES = 4
"""How many times to ask for a step of a change before giving up. Asking twice does no harm."""


class Change:
    """A change of the ring that this node agreed to, and its progress."""

    def __init__(self, request: Prepare, n: int) -> None:
        self.id, self.ring, self.driver = request.change, request.ring, request.driver
        self.dead = request.dead
        self.placement = Placement(Ring(request.ring), n)
        # As a source:
        self.count = 0  # writes copied to new owners
        self.in_flight = 0  # of these, not confirmed yet
        self.copies: int | None = None  # sent so far in phase give. None before it begins
        self.given = False  # all copies are sent
        self.failed = ""  # why a new owner lacks a write: then it must not become the owner
        # As a new owner:
        self.taken: dict[Key, int] = {}  # the highest count seen for each key
        self.promised = False  # to accept no install from the driver


class Transfer(Asking, Generic[C]):
    """The ring that a node uses, and the node's part in changing it."""

    def __init__(
        self,
        env: Env,
        store: Store[C],
        ring: RingSpec,
        n: int = 1,
        merge: Callable[[C | None, C], C] | None = None,
    ) -> None:
        """`merge`: merges two copies of a key. None: they can't be merged."""
        super().__init__(env, ring, n)
        self.store, self.merge = store, merge
        self.change: Change | None = None
        self.driving: ChangeId | None = None  # the change that this node drives
        self._settled = asyncio.Event()  # clear while operations are held back
        self._settled.set()
        self.handlers: Handlers = {GetRing: self.on_get_ring, Prepare: self.on_prepare, Give: self.on_give}
        self.handlers |= {Take: self.on_take, Freeze: self.on_freeze, Install: self.on_install}
        self.handlers |= {Abort: self.on_abort, StillDriving: self.on_still_driving, Promise: self.on_promise}

    # -- a replica's part: requests by another ring, and keys that are moving --------------------

    async def check_ring(self, sender: NodeId, request: KeyRequest[Any]) -> None:
        """Raise RingMoved if the sender's ring is older than ours. If it's newer, learn it.

        Waits while the key is frozen.
        """
        while request.epoch != self.ring.epoch or (self.change and not self._settled.is_set()):
            if request.epoch < self.ring.epoch:
                raise RingMoved(self.ring)
            if request.epoch > self.ring.epoch:
                self.learn((await self.env.ask(sender, GetRing())).ring)
            elif self._new_owners(request.key):
                await self._settled.wait()
            else:
                return

    async def is_replica(self, key: Key) -> bool:
        """Return whether this node is a replica of the key. Waits while the key is frozen."""
        while not self._settled.is_set() and self._new_owners(key):
            await self._settled.wait()
        return self.env.me in self.replicas(key)

    async def copy_to_new_owners(self, key: Key, copy: C | None) -> None:
        """If the key is moving, let its new owners store this write too, before it is confirmed.

        If one of them doesn't store it, the write is still confirmed, but the ring change is aborted. The old
        ring stays in use, and there, this node's own copy counts.
        """
        change = self.change
        if change is None or change.failed or not (owners := self._new_owners(key)):
            return  # once a change is off, no further write needs to wait for it
        change.count += 1
        change.in_flight += 1
        take = Take(change.id, ((key, copy, change.count),))
        try:
            for owner in owners:
                await self.env.ask(owner, take)
        except OperationError as error:
            change.failed = str(error)
        finally:
            change.in_flight -= 1

    def _new_owners(self, key: Key) -> list[NodeId]:
        """Return the nodes that get the key from this node in the current change."""
        if self.change is None:
            return []
        new, dead = self.change.placement.replicas(key), self.change.dead
        pairs = new_owners(self.replicas(key), new, dead, merges=self.merge is not None)
        return [owner for source, owner in pairs if source == self.env.me]

    # -- a member's part in a change -------------------------------------------------------------

    async def on_get_ring(self, sender: NodeId, request: GetRing) -> RingIs:
        return RingIs(self.ring)

    async def on_prepare(self, sender: NodeId, request: Prepare) -> Prepared:
        if request.ring.epoch > self.ring.epoch + 1:  # this node missed an install
            self.learn((await self.env.ask(sender, GetRing())).ring)
        if self.change is not None and self.change.id == request.change:
            return Prepared()  # asked again
        if self.change is not None:
            raise Busy(f"{self.change.driver} is changing the ring. Try again when it's done")
        if request.ring.epoch != self.ring.epoch + 1:
            raise RingMoved(self.ring)
        self.change = Change(request, self.n)
        self.env.ring_changed(request.ring, "prepared")
        if request.driver != self.env.me:
            self.env.later(self._guard(self.change))
        return Prepared()

    async def on_give(self, sender: NodeId, request: Give) -> Giving:
        change = self._current(request.change)
        if change.copies is None:
            change.copies = 0
            self.env.later(self._stream(change))
        return Giving(change.copies, change.given)

    async def _stream(self, change: Change) -> None:
        """As a source: send a copy of every moving key to its new owners, chunk by chunk."""
        moving: dict[NodeId, list[Key]] = {}
        for key in reversed(self.store.keys(self.env.now_ms())):
            for owner in self._new_owners(key):
                moving.setdefault(owner, []).append(key)
        try:
            for owner, keys in moving.items():
                while keys:
                    copies = self._chunk(change, keys)
                    await self.insist(owner, Take(change.id, copies))
                    change.copies = (change.copies or 0) + len(copies)
            change.given = True
        except OperationError as error:
            change.failed = str(error)

    def _chunk(self, change: Change, keys: list[Key]) -> tuple[tuple[Key, C, int], ...]:
        """Remove keys from the end of `keys`, and return their copies to send.

        The least recently used keys come first, so the new owner has the same order of use. Keys that
        were deleted meanwhile are skipped: the new owner already knows.
        """
        copies: list[tuple[Key, C, int]] = []
        size = 0
        while keys and len(copies) < CHUNK_KEYS and size < CHUNK_BYTES:
            key = keys.pop()
            copy = self.store.peek(key, self.env.now_ms())  # copying a key doesn't count as using it
            if copy is not None:
                copies.append((key, copy, change.count))
                size += len(key) + copy.size
        return tuple(copies)

    async def on_take(self, sender: NodeId, request: Take) -> Took:
        change = self._current(request.change)
        for key, copy, count in request.copies:
            if self.merge is not None and copy is not None:
                mine = self.store.peek(key, self.env.now_ms())
                self.store.put(key, self.merge(mine, cast(C, copy)), self.env.now_ms())
                continue
            if count < change.taken.get(key, -1):
                continue  # the network brought an older write after a newer one
            change.taken[key] = count
            if copy is None:
                self.store.remove(key)
            else:
                self.store.put(key, cast(C, copy), self.env.now_ms())
        return Took()

    async def on_freeze(self, sender: NodeId, request: Freeze) -> Frozen:
        change = self._current(request.change)
        self._settled.clear()
        while change.in_flight:  # writes that began before the freeze and aren't with the new owner yet
            await self.env.sleep(1)
        self._current(request.change)  # one of them may have failed, or the change ended meanwhile
        self.env.ring_changed(change.ring, "frozen")
        return Frozen()

    async def on_install(self, sender: NodeId, request: Install) -> Installed:
        if self.ring == request.ring:
            return Installed()  # asked again
        if self.ring.epoch >= request.ring.epoch:
            raise RingMoved(self.ring)  # settled without its driver, and another change came after it
        if not request.settles and self._current(request.change).promised:
            raise Busy(f"the change {request.change} is being settled without its driver")
        self._install(request.ring)
        return Installed()

    async def on_abort(self, sender: NodeId, request: Abort) -> Aborted:
        if self.change is not None and self.change.id == request.change:
            self.env.ring_changed(self.change.ring, "aborted")
            self._end_change()
        return Aborted()

    def _current(self, change: ChangeId) -> Change:
        """Return the change with this name. Raises Busy if this node didn't agree to it, or if it failed."""
        if self.change is None or self.change.id != change:
            raise Busy(f"{self.env.me} has no ring change {change}: it was aborted")
        if self.change.failed:
            raise Busy(f"a new owner didn't take its keys: {self.change.failed}")
        return self.change

    def _install(self, ring: RingSpec) -> None:
        # The disk comes first: after a crash, the old ring would miss these copies. If the disk is full, this
        # node keeps the old ring, and takes the new one when it's asked again.
        self.env.ring_changed(ring, "installed")
        super()._install(ring)
        self._end_change()

    def _end_change(self) -> None:
        """Clean up after an install or an abort."""
        self.change = None
        self.forget_foreign()
        self._settled.set()

    def forget_foreign(self) -> None:
        """Delete the copies of keys that belong to other nodes now."""
        for key in self.store.keys(self.env.now_ms()):
            if self.env.me not in self.replicas(key):
                self.store.remove(key, "moved")

    # -- when the driver falls silent ------------------------------------------------------------

    async def on_still_driving(self, sender: NodeId, request: StillDriving) -> Prepared:
        if self.driving != request.change:
            raise Busy(f"{self.env.me} isn't driving the change {request.change}")
        return Prepared()

    async def on_promise(self, sender: NodeId, request: Promise) -> RingIs:
        if self.change is not None and self.change.id == request.change:
            self.change.promised = True
        return RingIs(self.ring)

    async def _guard(self, change: Change) -> None:
        """Until the change is over, regularly ask its driver whether it is still driving."""
        silent = 0
        while self.change is change:
            await self.env.sleep(500)
            try:
                await self.env.ask(change.driver, StillDriving(change.id))
                silent = 0
            except PeerSilent:
                silent += 1
            except PeerRefused:
                silent = TRIES
            if silent >= TRIES and self.change is change:
                await self._settle(change)

    async def _settle(self, change: Change) -> None:
        """Install the new ring or forget it, without the driver. Any other member may have installed it."""
        change.promised = True
        members = {member.node for member in (*self.ring.members, *change.ring.members)}
        others = sorted(members - {self.env.me, change.driver, *change.dead})
        with suppress(OperationError):  # a member didn't answer, so `_guard` tries again
            rings = [(await self.insist(other, Promise(change.id))).ring for other in others]
            newest = max((self.ring, *rings), key=lambda ring: ring.epoch)
            for member in (*others, self.env.me):
                if newest.epoch >= change.ring.epoch:
                    await self.insist(member, Install(change.id, newest, settles=True))
                else:
                    await self.insist(member, Abort(change.id))

    async def insist(self, peer: NodeId, request: Request[R]) -> R:
        """Ask until there is an answer, even if the request arrives twice. Raises PeerSilent after TRIES."""
        for _ in range(TRIES - 1):
            with suppress(PeerSilent):
                return await self.env.ask(peer, request)
        return await self.env.ask(peer, request)
