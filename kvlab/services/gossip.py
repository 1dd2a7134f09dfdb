"""Gossip: a node learns which others exist and which are alive.

Source: van Renesse, Minsky and Hayden 1998. DeCandia et al. 2007, section 4.8.
Invariant: an outage changes beliefs, but never the ring. A failed node is still a member, and no data moves.
Deviation: in the course notes, a node passes each heartbeat on to all nodes at once. That is n messages per
    heartbeat at each node. Here a node tells a few others once per period, and the number of periods until
    all nodes know grows only with the logarithm of n. Dynamo also decides on the ring by gossip. Here the
    members agree on ring changes as in earlier stages (services/transfer.py), and gossip brings the ring to
    nodes that missed it.

The exchange goes both ways: the other node answers with its own table. A node picks its partners from all
others, even from failed ones. After a partition, both halves believe that the other one has failed, and one
of them must speak first.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from kvlab.config import ClusterConfig
from kvlab.copies import C
from kvlab.core.detectors import Belief, Detector, PhiDetector, TimeoutDetector
from kvlab.core.membership import Changes, Membership
from kvlab.env import Env, Replies
from kvlab.errors import OperationError
from kvlab.messages import UNKNOWN_EPOCH, Gossip, Gossiped, KeyRequest, NodeId, R, Row
from kvlab.services.transfer import Transfer
from kvlab.trace.events import Believed


class Members:
    """The heartbeat table of one node, and the gossip that keeps it up to date. Starts at once."""

    def __init__(self, env: Env, config: ClusterConfig, transfer: Transfer[C]) -> None:
        self.env, self.config, self.transfer = env, config, transfer
        self._membership = Membership(
            env.me,
            env.generation,
            env.address,
            period_ms=config.gossip_ms,
            detector=self._detector,
            now_ms=env.now_ms(),
        )
        self._ring = transfer.ring  # as of the last look
        self._addresses: dict[NodeId, int] = {}
        self._membership.expect([member.node for member in self._ring.members], env.now_ms())
        env.later(self._gossip())

    def _detector(self, heard_ms: float) -> Detector:
        if self.config.detector == "phi":
            return PhiDetector(heard_ms, self.config.gossip_ms)
        return TimeoutDetector(heard_ms, self.config.suspect_ms, self.config.fail_ms)

    # -- what is believed ------------------------------------------------------------------------

    def belief(self, peer: NodeId) -> Belief:
        """Return what this node believes about the peer."""
        if self._ring is not self.transfer.ring:
            self._follow_ring()  # a new member counts as a replica at once, even before its first heartbeat
        return self._membership.belief(peer)

    def alive(self, peer: NodeId) -> bool:
        """Return whether this node believes that the peer is alive. A suspected one isn't."""
        return self.belief(peer) is Belief.ALIVE

    def failed(self, peers: Iterable[NodeId]) -> list[NodeId]:
        """Return the peers that have failed or left."""
        return [peer for peer in peers if self.belief(peer) not in (Belief.ALIVE, Belief.SUSPECT)]

    def ask_each(self, request: KeyRequest[R], need: int) -> Replies[R]:
        """Ask the key's replicas that haven't failed. If fewer than `need` are left, ask none."""
        return self.transfer.ask_each(request, need, self.failed(self.transfer.replicas(request.key)))

    def table(self) -> Sequence[Row]:
        """Return the heartbeat table, this node's own row first."""
        return self._membership.table(self.env.now_ms())

    # -- gossip ----------------------------------------------------------------------------------

    async def meet(self) -> None:
        """If we only know one member, the seed, ask it for the others. Raises PeerSilent, PeerRefused."""
        if self.transfer.ring.epoch == UNKNOWN_EPOCH:
            seed = self.transfer.ring.members[0].node
            self._learn(await self.transfer.insist(seed, Gossip(self.transfer.ring, tuple(self.table()))))

    async def on(self, sender: NodeId, request: Gossip) -> Gossiped:
        self._learn(request)
        return Gossiped(self.transfer.ring, tuple(self.table()))

    async def _gossip(self) -> None:
        """Do one round of gossip per period."""
        period_ms = self.config.gossip_ms
        await self.env.sleep(self.env.random.uniform(0, period_ms))  # so nodes don't all gossip at once
        while True:
            self._follow_ring()
            await self.round()
            await self.env.sleep(period_ms)

    async def round(self) -> None:
        """Raise this node's heartbeat, and start exchanges with a few others. Doesn't wait for them."""
        self._report(self._membership.tick(self.env.now_ms()))
        others = self._membership.others()
        for peer in self.env.random.sample(others, min(self.config.fanout, len(others))):
            self.env.later(self.exchange(peer))

    async def exchange(self, peer: NodeId) -> None:
        """Exchange tables with one other node."""
        try:
            self._learn(await self.env.ask(peer, Gossip(self.transfer.ring, tuple(self.table()))))
        except OperationError:
            return  # the table will show that the peer is silent

    def _learn(self, news: Gossip | Gossiped) -> None:
        """Take what is new in another node's ring and table. First the ring, which says which nodes left."""
        self.transfer.learn(news.ring)
        self._follow_ring()
        sender = news.rows[0].node if news.rows else NodeId("")  # a table begins with its own row
        self._report(self._membership.merge(news.rows, self.env.now_ms()), sender)
        for row in news.rows:
            if row.address:
                self._reach(row.node)

    def _reach(self, peer: NodeId) -> None:
        """Use the address that the table has for this peer now."""
        address = self._membership.address_of(peer)
        if address not in (0, self._addresses.get(peer)) and peer in self._membership.others():
            self._addresses[peer] = address
            self.env.reach(peer, address)

    def _follow_ring(self) -> None:
        """Expect heartbeats from new members, and forget the nodes that left."""
        before, self._ring = self._ring, self.transfer.ring
        if before is self._ring:
            return
        now = [member.node for member in self._ring.members]
        self._report(self._membership.expect(now, self.env.now_ms()))
        for member in before.members:
            if member.node not in now:
                self._report(self._membership.leave(member.node, self.env.now_ms()))

    def _report(self, changes: Changes, told_by: str = "") -> None:
        for peer, belief in changes:
            self.env.note(Believed, peer, belief, NodeId(told_by))
