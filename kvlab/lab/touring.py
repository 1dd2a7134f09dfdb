"""Touring: take the steps of a stage's tour, at a pace that you can watch."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from kvlab.lab.picture.film import SORT_S
from kvlab.lab.runner import Runner
from kvlab.lab.tours.tour import Offer, Tour

READ_S = 1.2
"""Seconds to read a sentence before the next line of the same step."""
SETTLE_S = 0.02


class Touring:
    """The tour of the stage on the screen."""

    def __init__(self, runner: Runner) -> None:
        self.runner, self.read_s = runner, READ_S
        self.busy = False  # a step is being taken
        self.on_end: Callable[[], None] = lambda: None  # called after the last step
        self.start_over()

    def start_over(self) -> None:
        """Begin the tour of the stage that runs now."""
        self.first_config = self.runner.driver.config  # its steps may choose other settings
        self._stage = self.first_config.stage
        self._tour = Tour(self._stage)
        self._lines_begun = self.runner.lines_begun  # as it would be if only the tour gave commands

    @property
    def is_alone(self) -> bool:
        """Whether you have done nothing with the cluster but follow the tour."""
        return self.runner.lines_begun == self._lines_begun

    def offer(self) -> Offer:
        """Return the next step."""
        if self._stage != self.runner.driver.config.stage:
            self.start_over()
        return self._tour.offer(self.runner.driver.model)

    async def take(self) -> None:
        """Take the next step. It ends early if you do something yourself, or if it can't get its cluster."""
        if self.busy:
            return
        offer, tour = self.offer(), self._tour
        self.busy = True
        self._lines_begun += len(offer.setup) + len(offer.lines)
        try:
            refused = not await self._prepare(offer.setup)  # then the tour ends, and says why
            if refused or await self._show(offer.lines):
                tour.done(offer, self.runner.driver.model)
                if offer.number == offer.of:
                    self.on_end()
            if self.runner.player.slow_motion:  # or the next step would flash up before the film begins
                await self.runner.player.watched(2 * SORT_S)
        finally:
            self.busy, self.runner.dirty = False, True

    async def settled(self, *, skip: bool = True) -> None:
        """Wait until the cluster has started, and the tour has ended its step. `skip`: without its film."""
        while not self.runner.ready or self.busy:
            if skip:
                self.runner.player.skip()
            await asyncio.sleep(SETTLE_S)  # `watched` would undo the skip, and the tour would wait forever

    async def _prepare(self, lines: tuple[str, ...]) -> bool:
        """Do these lines without slow motion. Returns False if their fresh cluster was refused."""
        player = self.runner.player
        player.hurried = True
        try:
            for line in lines:
                if not await self.runner.do(line) and _verb(line) == "cluster":
                    return False
                player.skip()
        finally:
            player.hurried = False
        return True

    async def _show(self, lines: tuple[str, ...]) -> bool:
        """Do these lines, and let each one's film end before the next. Returns False if you came between."""
        runner, log = self.runner, self.runner.driver.timeline
        for number, line in enumerate(lines, start=1):
            mine = runner.lines_begun + 1
            await runner.do(line)
            if number < len(lines):
                await runner.player.watched(0.0 if _verb(line) == "wait" else self.read_s)
                if runner.lines_begun != mine or runner.driver.timeline is not log:
                    return False
        return True


def _verb(line: str) -> str:
    return line.partition(" ")[0]
