"""LiveDriver: real processes in the lab. They go on while you look back at the log."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from kvlab.config import ClusterConfig
from kvlab.lab.drivers.base import WorldDriver
from kvlab.script.commands import Command
from kvlab.script.step_result import Step
from kvlab.world.world import World


class LiveDriver(WorldDriver[World]):
    """Real processes. You can pause only the picture."""

    def __init__(self, world: World, make_world: Callable[[ClusterConfig], World] | None = None) -> None:
        """`make_world` makes the worlds that may replace this one."""
        super().__init__(world)
        self._make_world = make_world
        self._commands: set[asyncio.Future[Step]] = set()
        self.fixed = "" if make_world else "its nodes were started by another program"

    def new_world(self, config: ClusterConfig) -> World:
        assert self._make_world is not None
        return self._make_world(config)

    def cancel_commands(self) -> None:
        for command in self._commands:
            command.cancel()

    async def start(self) -> str:
        await self.run.start()
        self.show(self.run)  # a data directory can have changed the config
        return ""

    def do(self, command: Command) -> asyncio.Future[Step]:
        step = asyncio.ensure_future(self.run.do(command))
        self._commands.add(step)
        step.add_done_callback(self._commands.discard)
        return step

    def why_not_do(self) -> str:
        return "you are looking at the past. Press space to return" if self.paused else ""

    def to_end(self) -> str:
        self.resume()
        return ""
