"""Raft's client: a coordinator sends a request to the current leader, and retries it.

Source: Ongaro 2014, sections 6.2 and 6.3.
Invariant: a write is called failed only if it was never sent, or if the ledger has refused it. Once it was
    sent, not even a node's "I'm not the leader" proves anything: the network may have delivered it twice.
Invariant: the answer to any try counts, until the client's time is up. So a slow leader is only slow.
"""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import Callable
from typing import Any

import msgspec

from kvlab.copies import Item, Key
from kvlab.errors import NoLeader, NotCommitted, OperationError, PeerSilent
from kvlab.messages import Decided, NodeId, Order, R, Read, Request, Submit, Write
from kvlab.services.raft_election import Election

RETRY_MS = 20.0
"""How long to wait after a refusal. The next leader will soon say that it leads."""


class Call(msgspec.Struct, gc=False):
    """A request that has no answer yet."""

    due_ms: float
    answer: asyncio.Future[Any]
    """Ends the wait of the current try. Its result is None: the reply, if there is one, is in `reply`."""
    reply: Any = None
    asked: NodeId | None = None
    """The node that got the last try."""

    def wake(self) -> None:
        """End the wait: there is a reply, or it's time to try again or to give up."""
        if not self.answer.done():
            self.answer.set_result(None)


class LeaderClient:
    """The requests that one node coordinates."""

    def __init__(self, election: Election) -> None:
        self.election, self.env, self.config = election, election.env, election.config
        self._session = f"{self.env.me}.{self.env.life:x}"
        self._loop = asyncio.get_running_loop()
        self._calls: dict[int, Call] = {}  # by number
        self._retries: OrderedDict[int, float] = OrderedDict()  # when to send a call again, the next first
        self._next = self._oldest = 0  # numbers of calls
        self._timing = False
        election.watchers.append(self._try_all_again)

    async def write(self, write: Write) -> Decided:
        """Return the ledger's answer. Raises NoLeader (not written) or NotCommitted (maybe written)."""
        order = Order(write, self._session, self._next, self._oldest, self.env.op)
        return await self.ask(lambda term: Submit(order, term))

    async def read(self, key: Key) -> Item | None:
        """Return the leader's value. Raises NoLeader."""
        try:
            return (await self.ask(lambda term: Read(key, term))).copy
        except NoLeader, NotCommitted:
            me, leader = self.env.me, self.election.leader
            what = f"{me} has asked {leader}, and got no value in time. Its own value may be old"
            if leader in (None, me):
                what = f"{me} found no leader that a majority follows, and its own value may be old"
            raise NoLeader(f"{what}. {self._advice('Try again, or at another node')}") from None

    async def ask(self, request: Callable[[int], Request[R]]) -> R:
        """Ask the leader of each term, until one answers or the time is up."""
        env, election = self.env, self.election
        number, self._next = self._next, self._next + 1
        now_ms = env.at_ms()
        call = self._calls[number] = Call(now_ms + self.config.patience_ms, self._loop.create_future())
        if not self._timing:
            env.later(self._keep_time())
        try:
            while now_ms < call.due_ms:
                if election.leader is not None:
                    call.asked = election.leader
                    if call.asked != env.me:  # a request to this node itself can't get lost
                        self._retries[number] = now_ms + self.config.timeout_ms
                    env.later(self._try(election.leader, request(election.term), call))
                await call.answer
                self._retries.pop(number, None)
                reply: R | None = call.reply
                if reply is not None:
                    return reply
                now_ms, call.answer = env.at_ms(), self._loop.create_future()
        finally:
            del self._calls[number]
            self._retries.pop(number, None)
            while self._oldest < self._next and self._oldest not in self._calls:
                self._oldest += 1
        raise self._gave_up(call.asked)

    def _gave_up(self, asked: NodeId | None) -> OperationError:
        """Return what the client hears of its write. Another leader may have a majority, and only be slow."""
        me = self.env.me
        if asked is None:
            advice = self._advice("Try again, or at another node")
            return NoLeader(f"{me} knows no leader. Nothing was written. {advice}")
        what = f"{me} has sent this write to {asked}, and got no ok in time"
        if asked == me:
            what = "no majority has confirmed this write in time"
        advice = self._advice('Repeat it only with an "only if"')
        return NotCommitted(f"{what}. It may be in a log, and happen later, even after a read. {advice}")

    def _advice(self, usual: str) -> str:
        """Say what to do next. If this node's disk is full, the others' probably are too."""
        trouble = self.election.journal.trouble
        return f"{usual}. Also, {self.env.me} {trouble}" if trouble else usual

    async def _try(self, leader: NodeId, request: Request[R], call: Call) -> None:
        this_try = call.answer
        try:
            call.reply = await self.env.ask(leader, request, self.config.patience_ms)
        except PeerSilent:
            return  # the client's time is up by now
        except OperationError:
            await self.env.sleep(RETRY_MS)
            if call.answer is not this_try:
                return
        call.wake()

    def _try_all_again(self) -> None:
        """Don't wait for an old leader's answer when there is a new one."""
        if self.election.leader is not None:
            for call in self._calls.values():
                call.wake()

    async def _keep_time(self) -> None:
        """Wake each call whose time is up, or whose last try may be lost. One timer is enough for all."""
        self._timing = True
        while self._calls:
            now_ms = self.env.at_ms()
            next_ms = now_ms + self.config.timeout_ms  # a call that begins later needn't be woken earlier
            deadlines = ((number, call.due_ms) for number, call in self._calls.items())
            for times in (deadlines, self._retries.items()):
                for number, at_ms in times:
                    if at_ms > now_ms:
                        next_ms = min(next_ms, at_ms)
                        break
                    self._calls[number].wake()
            await self.env.sleep(max(1, next_ms - now_ms))
        self._timing = False
