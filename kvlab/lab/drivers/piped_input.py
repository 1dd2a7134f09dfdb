"""ScriptedDriver: a simulated cluster whose commands come from a pipe or a file.

Invariant: time passes only while a command or `sleep` runs, and stops with the step that ends it. So the same
lines give the same run, however busy the machine is, and whenever they arrive.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Coroutine
from typing import Any

from kvlab.lab.drivers.base import Run
from kvlab.lab.drivers.simulated import BUDGET_S, SimDriver
from kvlab.world.sim import SimWorld


class ScriptedDriver(SimDriver):
    """A simulated cluster that runs one command at a time, as fast as it can."""

    follows_wall_clock = False
    _running: asyncio.Future[Any] | None = None

    def _submit(self, action: Callable[[Run[SimWorld]], Coroutine[Any, Any, Any]]) -> asyncio.Future[Any]:
        self._running = super()._submit(action)
        self.tick(0)  # most commands end here, and needn't wait for the timer
        return self._running

    async def sleep(self, seconds: float) -> None:
        await self._submit(lambda run: run.world.sleep(seconds))
        await asyncio.sleep(0)  # a signal must get its turn, even if each command ends at once

    def tick(self, elapsed_s: float) -> bool:
        """Go on with the command that runs, if there is one."""
        before, end_s = self.world.steps, time.perf_counter() + BUDGET_S
        while self._running is not None and not self._running.done():
            if not self.world.step() or time.perf_counter() >= end_s:
                break
        return self.world.steps > before
