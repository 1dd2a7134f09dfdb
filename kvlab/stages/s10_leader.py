"""Stage 10, leader: the nodes elect one of them, and it puts all writes in one order.

Adds    a log that every node copies. A write is done when a majority has it in its log. Each node carries out
        the same writes in the same order, so a write can say "only if the value is still 100".
Fixes   two payments at the same moment can't both spend the same money. Any minority of the nodes may die.
Broken  The smaller side of a cut can't write, and can't even read. When the leader dies, no node can until
        there is a new one. Every node stores every key, and one node does most of the work.
Source  Ongaro and Ousterhout 2014 (Raft). Its rules are in core/raft.py and services/campaign.py.
"""

from __future__ import annotations

from kvlab.config import ClusterConfig
from kvlab.copies import Item, Key
from kvlab.core.raft_state_machine import error_of, require_small
from kvlab.core.store import Store
from kvlab.env import Env, Handlers
from kvlab.errors import NO_EXPIRY, NotInThisStage, NotLeader
from kvlab.messages import Decided, Fetched, NodeId, Read, RingSpec, Submit, Verdict, Write
from kvlab.services.raft_client import LeaderClient
from kvlab.services.raft_election import Election
from kvlab.services.raft_follower import Following
from kvlab.services.raft_leader import Lead
from kvlab.services.raft_storage import Journal


class LeaderNode:
    def __init__(self, env: Env, config: ClusterConfig, ring: RingSpec) -> None:
        self.env, self.config = env, config
        self.store: Store[Item] = Store()
        self.election = Election(env, config, Journal(env, config, self.store))
        self.store.watch(env.changed)  # not earlier: what the disk had is no news
        self.lead: Lead | None = None
        self.election.watchers.append(self.on_new_role)
        self.client = LeaderClient(self.election)
        self.handlers: Handlers = {Submit: self.on_submit, Read: self.on_read}
        self.handlers |= self.election.handlers | Following(self.election).handlers

    # -- any node answers clients ----------------------------------------------------------------

    async def put(self, key: Key, item: Item, w: int | None = None) -> None:
        if item.expires_ms is not None:
            raise NotInThisStage(NO_EXPIRY)
        await self.write(Write(key, item.value))

    async def delete(self, key: Key, w: int | None = None) -> bool:
        return (await self.write(Write(key, None))).verdict is Verdict.DONE

    async def write(self, write: Write) -> Decided:
        """Have the leader put a write into the log. Raises ValueDiffers if its "only if" is false there."""
        require_small(write)
        answer = await self.client.write(write)
        if answer.verdict is not Verdict.DONE and (error := error_of(answer)):
            raise error
        return answer

    async def get(self, key: Key, r: int | None = None) -> Item | None:
        """Ask the leader. This node's own value may be old."""
        return await self.client.read(key)

    def replicas(self, key: Key) -> list[NodeId]:
        """Return the nodes that store the key: all of them."""
        return [member.node for member in self.config.members()]

    # -- the leader answers the nodes ------------------------------------------------------------

    def on_new_role(self) -> None:
        if self.lead is not None and not self.election.leads(self.lead.term):
            self.lead.end()
            self.lead = None
        if self.lead is None and self.election.role == "leader":
            self.lead = Lead(self.election)

    def lead_of(self, term: int) -> Lead:
        if self.lead is None or self.lead.term != term:
            raise NotLeader(f"{self.env.me} is no longer the leader")
        return self.lead

    async def on_submit(self, sender: NodeId, request: Submit) -> Decided:
        return await self.lead_of(request.term).write(request.order)

    async def on_read(self, sender: NodeId, request: Read) -> Fetched[Item]:
        await self.lead_of(request.term).confirm()  # the others may have elected another leader
        return Fetched(self.store.get(request.key, self.env.now_ms()))
