"""CallSession: a session for a program, where nothing that a call began goes on after the call."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

from kvlab.script.commands import At, Command, Delete, Get, Put, Then, Wait, WaitFor, WaitUntil
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step
from kvlab.world.control_messages import Result
from kvlab.world.world import World

T = TypeVar("T")


class CallSession(ScriptSession):
    """If a call fails or is canceled, its waits and loads end. Any other command that has begun is finished.

    Otherwise a node could be half removed, or store a write that the history doesn't have.
    """

    def __init__(self, world: World, *, history_max: int) -> None:
        super().__init__(world, history_max=history_max)
        self._begun: dict[asyncio.Task[Any], bool] = {}  # and whether it only waits

    async def call(self, work: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Do this work. If it fails or is canceled, wind up the commands that it has left."""
        try:
            return await work()
        except Exception, asyncio.CancelledError:
            while self._begun:
                self.loading.clear()
                for task, only_waits in self._begun.items():
                    if only_waits:
                        task.cancel()
                await asyncio.wait(self._begun)
            raise

    async def do(self, command: Command, line: int = 0) -> Step:
        only_waits = isinstance(command, At | Then | Wait | WaitUntil | WaitFor)
        return await self._shielded(super().do(command, line), only_waits=only_waits)

    async def operate(self, command: Put | Get | Delete) -> Result:
        return await self._shielded(super().operate(command), only_waits=False)

    async def _shielded(self, work: Coroutine[Any, Any, T], *, only_waits: bool) -> T:
        task = asyncio.create_task(work)
        self._begun[task] = only_waits
        task.add_done_callback(self._forget)
        return await asyncio.shield(task)

    def _forget(self, task: asyncio.Task[Any]) -> None:
        del self._begun[task]
        if not task.cancelled():
            task.exception()  # its call raises this, unless it has ended with another error already
