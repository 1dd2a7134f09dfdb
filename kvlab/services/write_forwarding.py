"""Forwarding: a node that is no replica of a key lets one of the replicas number the write, once.

Source: DeCandia et al. 2007, section 4.5.
Invariant: one write gets one dot at most, whatever the network does. With two dots it would be two writes. A
    delete that had seen one of them would leave the other, and the value would come back.
Deviation: if the replica falls silent, Riak tries the next one, which may write the value a second time.
    Here the node first pings the replicas, and the first to answer gets the write. If that replica falls
    silent, the outcome stays unknown.
"""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from typing import Any

from kvlab.config import ClusterConfig
from kvlab.copies import Context, Item, Key
from kvlab.core.quorum import Tally
from kvlab.env import Env, Replies, Work
from kvlab.errors import OperationError, Outcome, PeerRefused, QuorumNotReached
from kvlab.messages import Forward, Forwarded, Pong
from kvlab.services.transfer import Transfer

REMEMBERED = 10_000
"""How many forwarded writes a replica remembers, to recognize one that the network delivers twice."""


class Forwarding:
    """A node's part in forwarding writes, as the sender and as the replica."""

    def __init__(self, env: Env, config: ClusterConfig, transfer: Transfer[Any]) -> None:
        self.env, self.config, self.transfer = env, config, transfer
        self.count = 0
        self.begun: OrderedDict[str, asyncio.Future[Context]] = OrderedDict()

    async def send(
        self, key: Key, item: Item | None, w: int, context: Context, pinged: Replies[Pong]
    ) -> Context:
        """Let the first replica that answered a ping number the write.

        Raises QuorumNotReached: unknown if a replica may have the write, otherwise failed.
        """
        self.count += 1
        write = Forward(key, f"{self.env.me}.{self.env.generation}.{self.count}", item, w, context)
        limit_ms = 1.25 * self.config.timeout_ms  # the replica itself waits for others
        tally, explained = Tally(w, self.transfer.replicas(key)), None
        async for replica, answer in pinged:
            if not isinstance(answer, Pong):
                tally.add(replica, answer)
                tally.maybe = False  # a ping writes nothing
                continue
            if replica not in self.transfer.replicas(key):
                continue  # the ring has changed since the ping
            try:
                return (await self.transfer.ask_one(replica, write, limit_ms)).context
            except OperationError as error:
                tally.add(replica, error)
                if isinstance(error, PeerRefused) and error.error == QuorumNotReached.__name__:
                    explained = QuorumNotReached(error.text, error.outcome)
            if tally.maybe:
                break  # this replica may have the write, and another one would write it again
        if explained is None or (tally.maybe and explained.outcome is Outcome.FAILED):
            raise tally.missing("the write", QuorumNotReached)  # an earlier replica's failure says less
        raise explained

    async def once(self, name: str, work: Work[Context]) -> Forwarded:
        """Do the work of this write. If the write has come before, return the same answer instead."""
        if (before := self.begun.get(name)) is not None:
            work.close()
            return Forwarded(await before)
        answer = self.begun[name] = asyncio.get_running_loop().create_future()
        if len(self.begun) > REMEMBERED:
            self.begun.popitem(last=False)
        try:
            answer.set_result(await work)
        except Exception as error:
            answer.set_exception(error)
            answer.exception()  # without this, asyncio complains if the write never comes again
            raise
        return Forwarded(answer.result())
