"""Waiting without tasks: step coroutines, collect answers as they arrive, and limit the wait for them.

Most work in a node never waits, or waits once: a replica stores and confirms. An asyncio task or a timer for
each would cost more than the message itself.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any, Generic, TypeVar

from kvlab.errors import PeerSilent
from kvlab.messages import Message, NodeId

T = TypeVar("T")


def when(waits_for: Any, again: Callable[..., None]) -> None:
    """Call `again` when a coroutine can go on. It has yielded `waits_for`, usually a future."""
    if waits_for is None:  # a bare yield, as in sleep(0): let others have a turn
        asyncio.get_running_loop().call_soon(again)
    else:
        waits_for._asyncio_future_blocking = False  # asyncio's own tasks do this too, to show that they wait
        waits_for.add_done_callback(again)


def wake(sleeper: asyncio.Future[None]) -> None:
    """End a sleep, unless it was canceled."""
    if not sleeper.done():
        sleeper.set_result(None)


class Incoming(Generic[T]):
    """Yields answers in the order in which they arrive, until all `expected` ones are here.

    A caller that has enough leaves the loop early. An async generator would need a task to be closed.
    """

    def __init__(self, expected: int, loop: asyncio.AbstractEventLoop | None = None) -> None:
        self._expected = expected
        self._loop = loop or asyncio.get_running_loop()
        self._here: list[T] = []
        self._waiting: asyncio.Future[None] | None = None

    def add(self, answer: T) -> None:
        self._here.append(answer)
        waiting, self._waiting = self._waiting, None
        if waiting is not None and not waiting.done():
            waiting.set_result(None)

    def __aiter__(self) -> Incoming[T]:
        return self

    async def __anext__(self) -> T:
        if not self._expected:
            raise StopAsyncIteration
        self._expected -= 1
        if not self._here:
            self._waiting = self._loop.create_future()
            await self._waiting
        return self._here.pop(0)


class Deadline:
    """Makes each answer that takes longer than `limit_ms` fail with PeerSilent.

    The limit is the same for all, so the oldest question always times out first, and one timer is enough.
    """

    def __init__(self, limit_ms: float) -> None:
        self._limit_ms, self._limit_s = limit_ms, limit_ms / 1000
        self._loop = asyncio.get_running_loop()
        self.waiting: dict[int, tuple[float, asyncio.Future[Message], NodeId]] = {}
        """The questions without an answer, by number. The caller removes them."""
        self._set = False  # the timer
        self._kept: list[object] | None = None

    def add(self, number: int, answer: asyncio.Future[Message], peer: NodeId) -> None:
        due_s = self._loop.time() + self._limit_s
        self.waiting[number] = due_s, answer, peer
        if not self._set:
            self._set = True
            self._loop.call_at(due_s, self._time_out)

    def end(self) -> None:
        """Stop: no answer fails from now on. Keep the answers in memory, because Python prints an error if it
        deletes one before the coroutine that waits for it."""
        self._kept = [*self.waiting.values()]

    def _time_out(self) -> None:
        if self._kept is not None:
            return
        self._set, now_s = False, self._loop.time()
        for due_s, answer, peer in self.waiting.values():
            if answer.done():
                continue  # the coroutine that asked goes on in a moment
            if due_s > now_s:
                self._set = True
                self._loop.call_at(due_s, self._time_out)
                return
            answer.set_exception(PeerSilent(peer, self._limit_ms))
