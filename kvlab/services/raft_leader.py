"""Raft's leader: replicate the log to the followers, and advance the commit index.

Source: Ongaro and Ousterhout 2014, sections 5.3, 7 and 8. A leader that steps down: Ongaro 2014, section 6.2.
    Reads without an entry: section 6.4 (the read index).
    Sending while its own disk syncs: section 10.2.1.
Invariant: a leader sends only entries that it has saved, and commits only those that it has synced.
Invariant: a leader answers a read only after a majority has confirmed it as leader since the read began.
Invariant: no clock decides what is true. A timeout only decides when to try again, or to give up.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable

import msgspec

from kvlab.core.raft import committed, majority
from kvlab.core.raft_state_machine import PART_BYTES
from kvlab.errors import NotKept, NotLeader, PeerRefused, PeerSilent
from kvlab.messages import Append, Appended, Decided, Entry, Heartbeat, NodeId, OpId, Order, Restore
from kvlab.services.raft_election import LATE_MS_MAX, Election
from kvlab.services.raft_follower import LOST_BY_OTHERS
from kvlab.services.raft_storage import NO_OP, Snapshot, op_of, size_of


class Follower(msgspec.Struct):
    """What a leader knows of one follower. The leader numbers its messages, to all followers in one row.

    Invariant: stored <= after <= the end of the leader's log.
    Invariant: loaded <= asked, and answered <= asked. None of these three ever goes back.
    Invariant: while answered < loaded, entries are in flight, and the follower gets only heartbeats.
    """

    node: NodeId
    after: int
    """The next message has the entries after this index. It's a guess, and each refusal corrects it."""
    heard_ms: float
    """When its last answer came. Before the first one, it may lie in the future."""
    stored: int = 0
    """Up to here, it has confirmed the leader's log. This goes back only if it has lost its disk."""
    told: int = 0
    """How far the last message said that the log is committed."""
    asked: int = 0
    """The number of the last message to it."""
    loaded: int = 0
    """The number of the last one with entries, or with a part of a snapshot."""
    answered: int = 0
    """The highest number that it has answered. Earlier messages without an answer count as lost."""
    snapshot: Snapshot | None = None
    """The one that it's getting."""
    parts: int = 0
    """How many parts of that have arrived."""


class Lead:
    """One node's work as the leader of one term."""

    def __init__(self, election: Election) -> None:
        self.election, self.term = election, election.term
        self.env, self.config, self.journal = election.env, election.config, election.journal
        self.log = self.journal.log
        # The first answer needs a whole round trip. It may take as long as a client waits.
        heard_ms = self.env.at_ms() + self.config.patience_ms - 2 * self.config.suspect_ms
        self.followers = [Follower(peer, self.log.end, heard_ms) for peer in election.peers]
        self.over = False
        self._loop = asyncio.get_running_loop()
        self._sent = 0  # the number of the last message
        self._syncing = self._synced = 0  # how far the log's last sync reaches, and the last that has ended
        self._writes: dict[tuple[str, int], asyncio.Future[Decided | None]] = {}
        # Each read waits for answers to the message with this number, or to later ones.
        self._reads: deque[tuple[int, OpId, asyncio.Future[None]]] = deque()
        self._advancing = False
        self.journal.on_answer = self._answer
        for entry in self.log.after(self.log.committed):  # if one of these comes again, it needs no new entry
            if entry.order is not None:
                self._writes[entry.order.session, entry.order.number] = self._loop.create_future()
        self.log.append(Entry(self.term))  # when this one is committed, all earlier ones are too
        self._advance_soon()
        self.env.later(self._beat())

    def end(self) -> None:
        """Stop, because the node no longer leads this term. Wake all that wait."""
        self.over = True
        for write in self._writes.values():
            write.set_result(None)
        for _, _, read in self._reads:
            read.set_result(None)
        self._writes.clear()
        self._reads.clear()

    # -- for clients -----------------------------------------------------------------------------

    async def write(self, order: Order) -> Decided:
        """Add the order to the log, and return its answer when it's committed. Raises NotLeader."""
        name, ledger = (order.session, order.number), self.journal.ledger
        if ledger.is_repeated(order):  # it needs no second entry
            answer = ledger.carry_out(order)
        else:
            if (waiting := self._writes.get(name)) is None:
                waiting = self._writes[name] = self._loop.create_future()
                self.log.append(Entry(self.term, order))
                self._advance_soon()
            answer = await waiting
        if answer is None:
            raise NotLeader(f"{self.env.me} can't say what became of this write")
        return answer

    def _answer(self, order: Order, answer: Decided | None) -> None:
        if (waiting := self._writes.pop((order.session, order.number), None)) is not None:
            waiting.set_result(answer)

    async def confirm(self) -> None:
        """Wait until this node's store has every write that has ended. Raises NotLeader."""
        waiting = self._loop.create_future()
        self._reads.append((self._sent + 1, self.env.op, waiting))
        self._advance_soon()
        await waiting
        if self.over:
            raise NotLeader(f"{self.env.me} is no longer the leader")

    def may_read(self, number: int) -> bool:
        """Return whether a majority has answered since this message, and the store has all earlier terms."""
        up_to_date = self.log.place(self.log.committed).term == self.term
        return up_to_date and self._most(lambda follower: follower.answered >= number)

    def _most(self, true_of: Callable[[Follower], bool]) -> bool:
        """Return whether the leader and these followers are a majority."""
        return 1 + sum(map(true_of, self.followers)) >= majority(len(self.followers) + 1)

    # -- going on --------------------------------------------------------------------------------

    def _advance_soon(self) -> None:
        """Let the requests that arrive together share one write to the disk, and one message."""
        if not self._advancing:
            self._advancing = True
            self.env.call_for(NO_OP, self.env.later, self._advance())

    async def _advance(self) -> None:
        """Save the log, commit what a majority has, and send each follower its news."""
        await self.env.sleep(0)
        if self.over:
            return
        try:
            self.journal.save()
        except NotKept:  # another node may have room
            self.election.become("follower")
            return
        ready = [follower for follower in self.followers if follower.answered >= follower.loaded]
        if ready and self._syncing < self.log.end:  # until entries leave, more of them can join one sync
            self._syncing = self.log.end
            self.env.later(self._sync(self._syncing))
        self._advancing = False
        stored = [self._synced, *[min(follower.stored, self._synced) for follower in self.followers]]
        self.journal.commit(committed(self.log, self.term, stored))
        while self._reads and self.may_read(self._reads[0][0]):
            self._reads.popleft()[2].set_result(None)
        for follower in ready:  # the others get all news after their answer
            self._send_news(follower)

    async def _sync(self, index: int) -> None:
        """Count the leader's own copy up to here, when it's synced. The followers get theirs meanwhile."""
        await self.env.synced()
        self._synced = max(self._synced, index)
        self._advance_soon()

    async def _beat(self) -> None:
        """Send heartbeats until the term ends. With `check_quorum`, step down if too few nodes answer."""
        while True:
            await self.env.sleep(self.config.gossip_ms)
            if self.over:
                return
            if self.config.check_quorum and not self._most(self._answers):
                self.election.become("follower")
                return
            for follower in self.followers:
                self._send(follower, self._heartbeat(follower), NO_OP, LATE_MS_MAX)

    def _answers(self, follower: Follower) -> bool:
        return self.env.at_ms() - follower.heard_ms < 2 * self.config.suspect_ms

    # -- messages --------------------------------------------------------------------------------

    def _send_news(self, follower: Follower) -> None:
        log = self.log
        if follower.after < log.base.index:
            follower.loaded = self._send(follower, self._next_part(follower), NO_OP, LATE_MS_MAX)
        elif follower.after < log.end:
            append = self._next_entries(follower)
            follower.loaded = self._send(follower, append, op_of(append.entries[-1]), LATE_MS_MAX)
        elif self._reads and follower.asked < self._reads[-1][0]:
            self._send(follower, self._heartbeat(follower), self._reads[-1][1])
        elif follower.told < log.committed:
            self._send(follower, self._heartbeat(follower), op_of(log[log.end]) if len(log) else NO_OP)

    def _heartbeat(self, follower: Follower) -> Heartbeat:
        after = self.log.place(max(follower.after, self.log.base.index))
        return Heartbeat(self.term, after, (), self.log.committed)

    def _next_entries(self, follower: Follower) -> Append:
        entries, size = [], 0
        for entry in self.log.after(follower.after, self.config.batch):
            entries.append(entry)
            if (size := size + size_of(entry)) >= PART_BYTES:
                break
        return Append(self.term, self.log.place(follower.after), tuple(entries), self.log.committed)

    def _next_part(self, follower: Follower) -> Restore:
        if follower.snapshot is None or not follower.parts:  # once it has begun, it stays with that snapshot
            follower.snapshot, follower.parts = self.journal.snapshot, 0
        last, parts = follower.snapshot
        return Restore(self.term, last, len(parts), follower.parts, parts[follower.parts])

    def _send(
        self, follower: Follower, request: Append | Restore, op: OpId, wait_ms: float | None = None
    ) -> int:
        """Send a message for this operation, and return its number.

        By default, wait as long as a client does. Longer, and each read would pile up behind a dead follower.
        """
        wait_ms = wait_ms or self.config.patience_ms
        follower.asked = self._sent = self._sent + 1
        if isinstance(request, Append):
            follower.told = min(request.committed, request.after.index + len(request.entries))
        self.env.call_for(op, self.env.later, self._ask(follower, request, self._sent, wait_ms))
        return follower.asked

    async def _ask(self, follower: Follower, request: Append | Restore, number: int, wait_ms: float) -> None:
        try:
            answer = await self.env.ask(follower.node, request, wait_ms)
        except PeerSilent, PeerRefused:  # a follower that refuses has reported the reason itself
            return  # when it answers a heartbeat, it gets the same again
        self.env.call_for(NO_OP, self.election.hear, answer.term)
        if not self.over:
            self.count(follower, request, number, answer)
            self._advance_soon()

    def count(self, follower: Follower, request: Append | Restore, number: int, answer: Appended) -> None:
        """Take a follower's answer to the message with this number. It may be older than its last answer."""
        follower.heard_ms = self.env.at_ms()
        in_this_term = isinstance(request, Append) and request.after.term == self.term
        if answer.index > self.log.end and in_this_term:  # of an earlier term, the follower notices it itself
            why = f"it leads, and lacks entry {answer.index}, which {follower.node} has committed"
            self.env.stop(f"{why}. {LOST_BY_OTHERS}")
        if answer.ok:
            follower.stored = max(follower.stored, answer.index)
            follower.after, follower.snapshot = max(follower.after, answer.index), None
        elif isinstance(request, Restore) and answer.index < request.last.index:
            if follower.snapshot is not None and follower.snapshot.last == request.last:
                follower.parts = answer.parts
        elif number > follower.answered:  # it has other entries, came back empty, or is further
            follower.after = min(answer.index, self.log.end)
            follower.stored = min(follower.stored, answer.index)
            follower.snapshot = None if isinstance(request, Restore) else follower.snapshot
        follower.answered = max(follower.answered, number)
