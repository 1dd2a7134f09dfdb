"""Raft's election: when a node hears nothing from its leader, it asks the others for their votes.

Source: Ongaro and Ousterhout 2014, section 5.2. The trial before a vote: Ongaro 2014, section 9.6 (Pre-Vote).
Invariant: a term and a vote are synced to the disk before any other node hears of them.
Deviation: Raft assumes that a node never loses its disk. Here, a node that comes back empty asks *all* others
    for their term and the end of their log. It may have promised that much, so it votes as if it had. The
    idea is from Liskov and Cowling 2012, "Viewstamped Replication Revisited" (recovery). A node can't notice
    that it has an old backup.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from math import inf

from kvlab.config import ClusterConfig
from kvlab.core.raft import heard, majority, may_vote
from kvlab.env import Env, Handlers, Replies
from kvlab.errors import Busy, NotKept, PeerRefused, PeerSilent
from kvlab.messages import AskVote, Ballot, NodeId, Place, Remind, Reminded, Voted
from kvlab.services.campaign import campaign
from kvlab.services.raft_storage import Journal
from kvlab.services.raft_storage_rows import Promises
from kvlab.trace.events import Role, RoleChanged, TimerSet

SPREAD_MAX = 8
"""The longest wait for an election, in units of `suspect_ms`."""

LATE_MS_MAX = 60_000
"""How late a peer's answer may be, and still count, if no client waits for it."""


class Election:
    """One node's part in choosing a leader."""

    def __init__(self, env: Env, config: ClusterConfig, journal: Journal) -> None:
        self.env, self.config, self.journal, self.log = env, config, journal, journal.log
        self.peers = [member.node for member in config.members() if member.node != env.me]
        self.role: Role = "recovering" if journal.promises.lost else "follower"
        self.leader: NodeId | None = None
        self.watchers: list[Callable[[], None]] = []
        """Called when the node has another role, term or leader."""
        self.handlers: Handlers = {AskVote: self.on_ask_vote, Remind: self.on_remind}
        self._heard_ms = -inf  # from the leader
        self._due_ms = inf
        self._tries = 0  # terms that it has begun after a timeout, since it last knew a leader
        self._note_role()
        env.later(self._watch())

    @property
    def ballot(self) -> Ballot:
        return self.journal.promises.ballot

    @property
    def term(self) -> int:
        return self.journal.promises.ballot.term

    def leads(self, term: int) -> bool:
        """Return whether this node is still the leader of this term."""
        return self.role == "leader" and self.term == term

    def hear(self, term: int) -> None:
        """Take the term of any message. A newer one ends this node's term."""
        if (ballot := heard(self.ballot, term)) != self.ballot:
            self._promise(ballot)
            self.become("follower")

    def hear_leader(self, leader: NodeId, term: int) -> bool:
        """Take a message from a leader. Return False if its term is over. Raises Busy."""
        self._require_memory()
        self.hear(term)
        if term < self.term:
            return False
        if self.leader != leader:
            self.become("follower", leader)
        if self.env.at_ms() - self._heard_ms > self.config.gossip_ms / 4:  # not a thousand times a second
            self._heard_ms = self.env.at_ms()
            self._set_timer()
        return True

    def become(self, role: Role, leader: NodeId | None = None) -> None:
        """From now on, this node has this role, and knows this leader."""
        led, self.role, self.leader = self.role == "leader", role, leader
        if leader is not None:
            self._tries = 0
        self._note_role()
        if led and role == "follower":
            self._set_timer()
        for watcher in self.watchers:
            watcher()

    def _promise(self, ballot: Ballot) -> None:
        self.journal.promises = Promises(ballot, self.journal.promises.owed)

    def _note_role(self) -> None:
        self.env.note(RoleChanged, self.role, self.term, self.ballot.vote, self.leader)

    # -- the timer -------------------------------------------------------------------------------

    def _set_timer(self, wait_ms: float | None = None) -> None:
        """Wait a random time, so two nodes seldom ask for votes at once.

        With slow messages, they still do, again and again. So after a term without a winner, wait longer.
        """
        if wait_ms is None:
            longest = 2 if self._tries < 2 else SPREAD_MAX
            wait_ms = self.env.random.uniform(1, longest) * self.config.suspect_ms
        self._due_ms = round(self.env.at_ms() + wait_ms, 3)
        self.env.note(TimerSet, self._due_ms)

    async def _watch(self) -> None:
        if self.role == "recovering":
            await self._recover()
        # If all nodes have just started, there is no leader to wait for.
        self._set_timer(None if self.env.generation else self.env.random.uniform(1, self.config.gossip_ms))
        while True:
            left_ms = inf if self.role == "leader" else self._due_ms - self.env.at_ms()
            if left_ms > 0:
                await self.env.sleep(max(1, min(left_ms, self.config.suspect_ms)))
            else:
                self._set_timer()
                self.env.later(self._time_out())

    # -- asking for votes ------------------------------------------------------------------------

    async def _time_out(self) -> None:
        if self.config.pre_vote:
            self.become("precandidate")
            if not await self._would_win():
                return
        self._tries += 1
        await self.stand()

    async def _would_win(self) -> bool:
        """Ask whether a majority would vote for this node. That changes no term, so it disturbs no leader."""
        term, votes = self.term, 1
        async for _, answer in self._ask_all(AskVote(term + 1, self.log.last, trial=True)):
            if isinstance(answer, Voted):
                self.hear(answer.term)
                votes += answer.yes
            if (self.role, self.term) != ("precandidate", term):
                return False
            if votes >= majority(len(self.peers) + 1):
                return True
        return False

    async def stand(self) -> None:
        """Begin the next term, and become its leader if a majority agrees."""
        if self.role == "recovering" or self.log.last < self.journal.promises.owed:
            return  # its own vote would count, and it wouldn't give that to another node with such a log
        term = self.term + 1
        self._promise(Ballot(term, self.env.me))
        self.become("candidate")
        with suppress(NotKept):  # the next timeout tries again
            self.journal.save()
            await self.env.synced()
            self._set_timer()  # not earlier: the voters need their time for a sync, too
            if self.term == term and await campaign(self, term):
                self.become("leader", self.env.me)

    def ask_for_votes(self, term: int) -> Replies[Voted]:
        return self._ask_all(AskVote(term, self.log.last))

    def _ask_all(self, request: AskVote) -> Replies[Voted]:
        return self.env.each(self.peers, lambda peer: self.env.ask(peer, request, self.config.patience_ms))

    # -- voting ----------------------------------------------------------------------------------

    async def on_ask_vote(self, sender: NodeId, request: AskVote) -> Voted:
        self._require_memory()
        if not request.trial:
            self.hear(request.term)
        yes = may_vote(heard(self.ballot, request.term), request.term, sender, request.last, self._last())
        if request.trial:  # a node that still hears its leader wants no new one
            silent = self.env.at_ms() - self._heard_ms >= self.config.suspect_ms
            yes = yes and silent and self.role != "leader"
        elif yes:
            self._promise(Ballot(request.term, sender))
            self.become("follower", self.leader)
            self._set_timer()
        return await self.journal.once_synced(Voted(self.term, yes, request.trial))

    def _last(self) -> Place:
        """Return where the log ends, or where it may have ended before it was lost."""
        return max(self.log.last, self.journal.promises.owed)

    # -- coming back empty -----------------------------------------------------------------------

    def _require_memory(self) -> None:
        if self.role == "recovering":
            raise Busy(f"{self.env.me} came back empty, and waits until all other nodes have answered it")

    async def _recover(self) -> None:
        """Ask all others what this node may have promised. Give up the vote in their newest term."""
        answers: dict[NodeId, Reminded] = {}
        complete = asyncio.Event()

        async def ask(peer: NodeId) -> None:
            with suppress(PeerSilent, PeerRefused):  # the next round asks again
                answers[peer] = await self.env.ask(peer, Remind(), LATE_MS_MAX)
            if len(answers) == len(self.peers):
                complete.set()

        async def keep_asking() -> None:
            await self.env.sleep(self.config.gossip_ms / 4)
            while not complete.is_set():
                for peer in self.peers:
                    if peer not in answers:
                        self.env.later(ask(peer))
                await self.env.sleep(self.config.timeout_ms)

        self.env.later(keep_asking())
        await complete.wait()
        term = max(answer.term for answer in answers.values())
        owed = max(answer.last for answer in answers.values())
        self.journal.promises = Promises(Ballot(term, self.env.me), owed)
        self.become("follower")

    async def on_remind(self, sender: NodeId, request: Remind) -> Reminded:
        return await self.journal.once_synced(Reminded(self.term, self._last()))
