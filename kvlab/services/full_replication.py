"""Full replication: every node stores every key, and notices when it can't reach another one.

Once a period, a node asks each peer for a sign of life. A peer is *missing* when it has been silent for too
long, or when it didn't confirm a write. When it can be reached again, the two exchange their copies:

    pull    copy all that the peer has, and keep the newer version of each key
    push    send the peer what it lacks

Only then does the peer stop being missing. A node that has just started marks all its peers as missing, so it
copies what it missed before it serves anything.

Source: anti-entropy between sites, in its simplest form: Demers et al. 1987, section 1.3.
Invariant: a node replaces a copy only with a newer one, in the order of core/versions.py.
Deviation: an exchange sends all copies. Stage 9 finds the few that differ.
"""

from __future__ import annotations

from asyncio import Lock
from collections.abc import Callable
from itertools import islice
from math import inf

from kvlab.config import ClusterConfig
from kvlab.copies import Key, Version, chunk_of
from kvlab.core.heartbeats import Heartbeats
from kvlab.core.quorum import Tally
from kvlab.core.store import Store
from kvlab.core.versions import TICK_MS, reconcile
from kvlab.env import Env, Handlers
from kvlab.errors import OperationError, ReplicasMissing
from kvlab.messages import Beat, Heard, Keep, Kept, NodeId, Pull, Pulled, Push, Pushed
from kvlab.services.transfer import CHUNK_BYTES, CHUNK_KEYS
from kvlab.trace.events import Believed, Locked, Overwritten, preview

POLL_MS = 10.0

Reconcile = Callable[[Version | None, Version, bool], tuple[Version, bool]]
"""A rule that says which of two copies stays, and whether an acknowledged write is lost."""


class Mirror:
    """One node's part in keeping all nodes alike. It starts to send heartbeats when it is made."""

    def __init__(
        self, env: Env, store: Store[Version], config: ClusterConfig, reconcile: Reconcile = reconcile
    ) -> None:
        self.env, self.store, self.config, self.reconcile = env, store, config, reconcile
        self.everyone = [member.node for member in config.members()]
        self.peers = [node for node in self.everyone if node != env.me]
        self.heartbeats = Heartbeats(self.peers, config.suspect_ms // config.gossip_ms)
        self.reached: dict[NodeId, float] = {}  # the peers that aren't missing: since when, in at_ms
        self.exchanging = {peer: Lock() for peer in self.peers}
        self.up_to_date = False  # has copied what it missed before it was started
        self.unconfirmed: dict[Key, Version] = {}  # acknowledged here, and perhaps unknown to others (ap)
        self.handlers: Handlers = {Keep: self.on_keep, Beat: self.on_beat}
        self.handlers |= {Pull: self.on_pull, Push: self.on_push}
        env.later(self._beat())

    def missing(self) -> list[NodeId]:
        """Return the peers that may lack a write, or have one that this node lacks."""
        return [peer for peer in self.peers if peer not in self.reached]

    async def ready(self) -> bool:
        """Wait until this node has copied what it missed while it was down. Return whether it has.

        It gives up after one timeout, or at once if all peers that it still needs are silent.
        """
        for _ in range(int(self.config.timeout_ms / POLL_MS)):
            if self.up_to_date or self.missing() == self.heartbeats.silent():
                break
            await self.env.sleep(POLL_MS)
        return self.up_to_date

    # -- a write ---------------------------------------------------------------------------------

    def timestamp(self, key: Key) -> float:
        """Return the timestamp for a new write. It's later than the one of the copy that it replaces."""
        copy = self.store.get(key, self.env.now_ms())
        return max(self.env.timestamp_ms(), 0 if copy is None else copy.timestamp_ms + TICK_MS)

    async def write_everywhere(self, key: Key, version: Version) -> None:
        """Store this on every node. If one doesn't confirm, mark it as missing, and raise ReplicasMissing."""
        tally, keep = Tally(len(self.everyone), self.everyone), Keep(key, version)
        asked_ms = self.env.at_ms()
        async for node, answer in self.env.each(self.everyone, lambda node: self.env.ask(node, keep)):
            if isinstance(answer, OperationError) and self.reached.get(node, inf) <= asked_ms:
                self._lose(node)
            if tally.add(node, answer):
                return
        raise tally.missing("the write")

    def write_here(self, key: Key, version: Version) -> None:
        """Store this on this node, and send it to the others in the background."""
        self.store.put(key, version, self.env.now_ms())
        self.unconfirmed[key] = version
        self.env.later(self._spread(key, version))

    async def _spread(self, key: Key, version: Version) -> None:
        """Send a write of this node to the others. A missing peer gets it when copies are exchanged."""
        try:
            await self.write_everywhere(key, version)
        except ReplicasMissing:
            return
        if self.unconfirmed.get(key) == version and not self.missing():
            del self.unconfirmed[key]

    def _merge(self, key: Key, copy: Version, *, apart: bool) -> None:
        """Keep the newer of this copy and ours.

        `apart` means that the copy comes from a peer that was missing. Such a copy may overwrite a write that
        this node has acknowledged, and that the peer has probably never seen. If so, report the lost write.
        Timestamps can't show whether the peer had seen it. Version vectors can (stage 6).
        """
        mine = self.store.get(key, self.env.now_ms())
        stays, lost = self.reconcile(mine, copy, apart and key in self.unconfirmed)
        if stays != mine:
            self.store.put(key, stays, self.env.now_ms())
            self.unconfirmed.pop(key, None)
        if lost and mine is not None:
            self.env.note(Overwritten, key, preview(mine.values), preview(stays.values))

    # -- missing peers ---------------------------------------------------------------------------

    async def _beat(self) -> None:
        """Ask each peer for a sign of life, once a period."""
        await self.env.sleep(0)  # the node is still being made
        while True:
            self.heartbeats.beat()
            for peer in self.heartbeats.silent():
                self._lose(peer)
            for peer in self.peers:
                self.env.later(self._greet(peer))
            await self.env.sleep(self.config.gossip_ms)

    async def _greet(self, peer: NodeId) -> None:
        """Ask for a sign of life. If the peer was missing, exchange copies with it."""
        try:
            # A slow network delays the answers, but they come one after the other: that isn't silence.
            await self.env.ask(peer, Beat(), 4 * self.config.suspect_ms)
            self.heartbeats.answered(peer)
            if peer in self.missing() and not self.exchanging[peer].locked():
                async with self.exchanging[peer]:
                    await self._exchange(peer)
        except OperationError:
            return  # the next heartbeat tries again

    def _lose(self, peer: NodeId) -> None:
        if peer in self.reached:
            del self.reached[peer]
            self._tell(peer, "suspect")

    def _tell(self, peer: NodeId, belief: str) -> None:
        self.env.note(Believed, peer, belief)
        if self.config.choice == "cp" and self.up_to_date:
            self.env.note(Locked, tuple(self.missing()))

    async def _exchange(self, peer: NodeId) -> None:
        """Copy what the peer has, and send it what it lacks. Raises PeerSilent."""
        theirs: dict[Key, Version] = {}
        while copies := (await self.env.ask(peer, Pull(len(theirs)))).copies:
            for key, copy in copies:
                theirs[key] = copy
                self._merge(key, copy, apart=True)
        lacking = [item for item in self.store.items(self.env.now_ms()) if theirs.get(item[0]) != item[1]]
        while lacking:
            chunk = chunk_of(lacking, CHUNK_KEYS, CHUNK_BYTES)
            del lacking[: len(chunk)]
            await self.env.ask(peer, Push(tuple(chunk)))
        self.reached[peer] = self.env.at_ms()
        self._tell(peer, "alive")
        if not self.missing():
            self.up_to_date = True
            for key, version in list(self.unconfirmed.items()):
                await self._spread(key, version)

    # -- answering peers -------------------------------------------------------------------------

    async def on_keep(self, sender: NodeId, request: Keep[Version]) -> Kept:
        self._merge(request.key, request.copy, apart=sender in self.missing())
        return Kept()

    async def on_beat(self, sender: NodeId, request: Beat) -> Heard:
        return Heard()

    async def on_pull(self, sender: NodeId, request: Pull) -> Pulled:
        # No key ever goes away (a delete leaves a tombstone), so each keeps its place.
        stored = islice(self.store.items(self.env.now_ms()), request.start, None)
        return Pulled(tuple(chunk_of(stored, CHUNK_KEYS, CHUNK_BYTES)))

    async def on_push(self, sender: NodeId, request: Push) -> Pushed:
        for key, copy in request.copies:
            self._merge(key, copy, apart=True)
        return Pushed()
