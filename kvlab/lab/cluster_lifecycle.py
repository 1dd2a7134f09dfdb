"""Runner: the cluster on the screen. It starts it, gives it lines, replaces it, and ends it."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Sequence
from functools import partial

from kvlab.config import NODES_MAX, ClusterConfig
from kvlab.errors import UserError
from kvlab.lab.animation_clock import Player, SimulationStopped
from kvlab.lab.drivers.base import Driver, WorldDriver
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.notices import Notices
from kvlab.lab.typed_commands import do_line, failure_of, result_of
from kvlab.script.step_result import Step
from kvlab.world.sim import SimWorld


class Runner:
    """One cluster at a time, its film, and what the lab has to say about your lines."""

    def __init__(self, driver: Driver, *, animate: bool = True) -> None:
        self.player, self.notices = Player(driver, animate=animate), Notices()
        self.dirty = True  # something on the screen has changed
        self.lines_begun = 0
        self.own_line = 0
        """The number of the last line that you gave yourself, unless it only chose a picture."""
        self.past_refusal = ""  # why the past takes no commands, if that isn't up to the driver
        self._started = False
        self._early: list[str] = []  # typed before the nodes were up
        self._waiting: Driver | None = None  # your own cluster, during a visit to another one
        self._swapping = asyncio.Lock()

    @property
    def driver(self) -> Driver:
        return self.player.driver

    @property
    def ready(self) -> bool:
        """Whether the cluster has started."""
        return self._started and not self.driver.renewing

    @property
    def visiting(self) -> bool:
        """Whether the screen shows another cluster than your own."""
        return self._waiting is not None

    @property
    def played_with(self) -> bool:
        """Whether a fresh cluster would end one with which you have done more than its first write."""
        own = self._waiting or self.driver
        return not own.fixed and len(own.transcript) > 1

    # -- which cluster -----------------------------------------------------------------------------

    async def start(self) -> bool:
        """Start the cluster. Returns whether there were lines waiting for it. They have run by then."""
        self.say(await self.driver.start())
        self._started = True
        self.player.skip()
        return await self._do_early()

    async def renew(self, config: ClusterConfig) -> None:
        """Replace your cluster by a fresh one, of any stage. Raises KvlabError if that's impossible."""
        await self.come_back()
        self.say(await self.driver.renew(config))
        self.player.skip()
        await self._do_early()

    async def swap(self, driver: Driver) -> None:
        """End the cluster on the screen, and start this one instead."""
        async with self._swapping:
            old, self._started = self.driver, False
            self._show(driver)
            try:
                await old.close()
            except asyncio.CancelledError:  # you quit, or swap once more
                await old.close()
                raise
        await self.start()

    async def move_to_simulator(self, config: ClusterConfig) -> None:
        """Replace your real processes by a simulated cluster. Raises KvlabError if they must stay."""
        await self.come_back()
        old = self.driver
        if old.fixed:
            raise UserError(f"This cluster stays: {old.fixed}")
        if isinstance(old, WorldDriver):
            old.cancel_commands()  # or a load would count the stop of the nodes as failures
        old.flush()
        await self.swap(SimDriver(SimWorld(config)))
        recording = " The recording ends here." if old.is_recorded else ""
        self.say(
            f"Only {NODES_MAX} servers can be real processes, so the lab now uses the simulator.{recording}"
        )

    async def visit(self, driver: Driver, since: int | None = None) -> None:
        """Show a cluster that has started elsewhere, and play its log from the place `since`.

        Your own cluster waits for `come_back`.
        """
        await self.come_back()
        self._waiting = self.driver
        self._show(driver, since)

    async def come_back(self) -> None:
        """End the cluster of a visit, if there is one, and show your own again."""
        if self._waiting is not None:
            visited, own, self._waiting = self.driver, self._waiting, None
            self._show(own)
            await visited.close()

    def _show(self, driver: Driver, since: int | None = None) -> None:
        self.player.show(driver, since)
        self.dirty = True

    async def close(self) -> None:
        """End every node."""
        await self.come_back()
        await self.driver.close()

    # -- time --------------------------------------------------------------------------------------

    def tick(self, elapsed_s: float) -> None:
        """Let this many seconds pass."""
        self.dirty |= self.notices.tick(time.monotonic(), self.driver.model.latest)
        try:
            self.dirty |= self.player.tick(elapsed_s)
        except SimulationStopped as error:
            self.say(str(error))

    # -- lines -------------------------------------------------------------------------------------

    def say(self, notice: str, line: int | None = None) -> None:
        """Show a notice about this line, or about this moment."""
        self.notices.say(notice, time.monotonic(), self.driver.model.latest, line)
        self.dirty = True

    def why_not_do(self) -> str:
        """Say why the cluster takes no commands at the cursor, or "" if it does."""
        return (self.driver.in_past and self.past_refusal) or self.driver.why_not_do()

    async def do_lines(self, lines: Sequence[str], result: Callable[[Step], str] = result_of) -> None:
        """Do lines one after the other, as soon as the nodes are up."""
        for i, line in enumerate(lines):
            if self.driver.renewing or not self._started:
                self._early += lines[i:]
                self.say(f"{line}: this will run as soon as the nodes are up.")
                return
            if line.partition(" ")[0] != "show":
                self.own_line = self.lines_begun + 1
            await self.do(line, result)

    async def do(self, text: str, result: Callable[[Step], str] = failure_of) -> bool:
        """Do one line, and return whether it was possible.

        The film first jumps to the present, so the picture answers at once.
        """
        self.player.skip()
        self.player.film.scripted = False
        self.lines_begun += 1
        line = self.notices.next_line()
        say, mark = partial(self.say, line=line), self.notices.mark_urgent
        done = await do_line(text, self.driver, say, self.why_not_do(), result, mark)
        self.dirty = True
        await self._do_early()
        return done

    async def _do_early(self) -> bool:
        self.dirty = True
        if not self.ready or not self._early:
            return False
        lines, self._early = self._early, []
        await self.do_lines(lines)
        return True
