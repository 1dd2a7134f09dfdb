"""Timeline: run the lines of a scenario that is still being written.

Invariant: each line is an `at` line for a later millisecond, and runs in the order that it will have in the
    plan. So the finished plan repeats the run, without anything that looks into the nodes.
"""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from typing import Any

import msgspec

from kvlab.errors import OwnCodeFailed, UserError
from kvlab.fuzz.fault_episodes import Episode
from kvlab.promises import Fault
from kvlab.script.commands import At, Command, Delete, Get, Put
from kvlab.script.session import ScriptSession
from kvlab.world.control_messages import Result
from kvlab.world.sim import as_simulator

RANKS = 1 << 20
"""More than the operations of any run, and than the lines of any episode."""


class Begun(msgspec.Struct, eq=False):
    """An episode that may still get lines. `endings` will end it."""

    fault: Fault
    number: int
    lines: list[At]
    endings: list[Command]


class Timeline:
    """The lines so far, and the tasks that make up more. Its milliseconds count from its own start."""

    def __init__(self, session: ScriptSession) -> None:
        self._session, self._loop = session, as_simulator(session.world).loop
        self._began_s = self._loop.now
        self.operations: list[At] = []
        self._episodes: list[Begun] = []
        self._running: dict[asyncio.Future[Any], None] = {}  # the lines that haven't ended
        self._tasks: list[asyncio.Task[Any]] = []

    @property
    def now_ms(self) -> float:
        return (self._loop.now - self._began_s) * 1000

    @property
    def next_ms(self) -> int:
        """Return the earliest time for a new line."""
        return int(self.now_ms + 0.001) + 1

    @property
    def count(self) -> int:
        """Return how many episodes have begun."""
        return len(self._episodes)

    @property
    def episodes(self) -> tuple[Episode, ...]:
        return tuple(Episode(begun.fault, tuple(begun.lines)) for begun in self._episodes)

    def operate(self, command: Put | Get | Delete, after_ms: int = 0) -> asyncio.Future[Result]:
        self.operations.append(at := At(self.next_ms + after_ms, command))
        return self._add(at, len(self.operations))

    def begin(self, fault: Fault, lines: list[Command], endings: list[Command], after_ms: int = 0) -> Begun:
        self._episodes.append(episode := Begun(fault, len(self._episodes) + 1, [], endings))
        self.extend(episode, lines, after_ms)
        return episode

    def extend(self, episode: Begun, lines: list[Command], after_ms: int = 0) -> None:
        for line in lines:
            episode.lines.append(at := At(self.next_ms + after_ms, line))
            self._add(at, episode.number * RANKS + len(episode.lines))

    def end(self, episode: Begun, after_ms: int = 0) -> None:
        """End an episode, unless it has ended. It lasts at least until its last line."""
        endings, episode.endings = episode.endings, []
        self.extend(episode, endings, max(after_ms, episode.lines[-1].ms - self.next_ms))

    def end_all(self) -> None:
        for episode in self._episodes:
            self.end(episode)

    async def ended(self) -> None:
        """Wait until each line has ended."""
        while self._running:
            await asyncio.shield(next(iter(self._running)))

    def spawn(self, work: Coroutine[Any, Any, object]) -> asyncio.Task[Any]:
        self._tasks.append(task := self._loop.create_task(work))
        task.add_done_callback(self._report)
        return task

    def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        for line in [*self._running]:
            line.cancel()

    def _add(self, at: At, rank: int) -> asyncio.Future[Any]:
        done: asyncio.Future[Any] = self._loop.create_future()
        self._running[done] = None

        def begin() -> None:
            if not done.done():
                self.spawn(self._run(at.command, done))

        self._loop.call_first(self._began_s + at.ms / 1000, rank, begin)
        return done

    async def _run(self, command: Command, done: asyncio.Future[Any]) -> None:
        result = None
        if isinstance(command, Put | Get | Delete):
            result = await self._session.operate(command)
        else:
            try:
                await self._session.do(command)
            except UserError as error:  # as in a scenario, a line that makes no sense now is skipped
                if isinstance(error, OwnCodeFailed):
                    raise
        del self._running[done]
        done.set_result(result)

    def _report(self, task: asyncio.Task[Any]) -> None:
        if not task.cancelled() and (error := task.exception()) is not None:
            self._loop.call_exception_handler({"exception": error})


async def sleep(ms: float) -> None:
    await asyncio.sleep(ms / 1000)
