"""Stepper: run one step of a tour, and compare what happens with what the step expects.

The lab and `--plain` both use it. Each only says how to run a line, and how to show a wait.
"""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable
from functools import partial

from kvlab.lab.captions.words import safe
from kvlab.lab.drivers.base import Driver
from kvlab.lab.tours.claims import Claim
from kvlab.lab.tours.expectations import Mismatch, error_in_piece, in_words, with_names
from kvlab.lab.tours.placeholders import notice_ms
from kvlab.lab.tours.tour import Offer, Tour
from kvlab.messages import OpId
from kvlab.script.commands import WaitUntil
from kvlab.script.parse import parse_line
from kvlab.script.session import WITHIN_MS
from kvlab.script.step_result import Step
from kvlab.trace.cluster_state import Model

POLL_S = 0.02
LATE_MS = 4000.0
"""Time in which an expectation may still come true: the last replica is slower, and events arrive late."""


class Interrupted(Exception):
    """The reader has done something during the step, so its result says nothing about their code."""


class Stepper(ABC):
    """One step of a tour, while it runs."""

    def __init__(self, driver: Driver) -> None:
        self.driver = driver

    @abstractmethod
    async def run_line(self, line: str, result: Callable[[Step], str], *, watched: bool) -> bool:
        """Run a line as `do_line` does. If it isn't `watched`, it only prepares the step."""

    @abstractmethod
    def show_wait(self, sentence: str) -> None:
        """Say what takes longer than usual."""

    async def before_line(self) -> None:
        """Wait until the reader is ready for the next line. Raises Interrupted."""
        return

    def is_interrupted(self) -> bool:
        """Return whether the reader has given a command since the step began."""
        return False

    async def take(self, tour: Tour, offer: Offer) -> bool:
        """Take this step, and tell the tour how it went. Returns whether it's done."""
        try:
            mismatch = await self._run(offer)
            if mismatch is None:
                await self._judge_claims(tour, offer)
        except Interrupted:
            return False
        if mismatch is None:
            tour.done(offer, self.driver.model)
        else:
            tour.stop(mismatch, self.driver.model)
        return mismatch is None

    async def _judge_claims(self, tour: Tour, offer: Offer) -> None:
        """A model that has lost events can't show that a claim has held, so the tour leaves it out."""
        for claim in offer.claims:
            mismatch = await self._lasting(partial(_unless_held, claim))
            if claim.applies(self.driver.model) and not self.driver.model.lost:
                tour.results[claim] = mismatch is None

    async def _run(self, offer: Offer) -> Mismatch | None:
        for line in offer.setup:
            if mismatch := await self._line(line, watched=False):
                return mismatch
        if offer.setup and (mismatch := await self._lasting(offer.mismatch_after_setup)):
            return mismatch
        for line in offer.lines:
            if mismatch := await self._line(line, watched=True):
                return mismatch
        return await self._lasting(offer.mismatch)

    async def _line(self, line: str, *, watched: bool) -> Mismatch | None:
        steps: list[Step] = []

        def keep(step: Step) -> str:
            steps.append(step)
            return ""

        await self.before_line()
        running = asyncio.ensure_future(self.run_line(line, keep, watched=watched))
        try:
            if verb(line) == "wait" and (error := await self._watch_wait(line, running)):
                return error
            possible = await running
        finally:
            running.cancel()
        if error := error_in_piece(self.driver.model):
            return error
        if not possible:
            return Mismatch(f"`{with_names(line, self.driver.model)}` works", "an error")
        if not steps:  # a fresh cluster
            return None
        return _failure(steps[0], self.driver.model) or await self._lasting(partial(_unreported, steps[0].op))

    async def _watch_wait(self, line: str, running: asyncio.Future[bool]) -> Mismatch | None:
        """Return when the wait has ended, or an error has made it pointless."""
        command, announced = parse_line(line), False
        usual_ms = self.driver.shown_ms() + notice_ms(self.driver.config)
        while True:
            await asyncio.wait([running], timeout=POLL_S)
            if running.done():
                return None
            if self.is_interrupted():
                raise Interrupted
            if error := error_in_piece(self.driver.model):
                return error
            if isinstance(command, WaitUntil) and not announced and self.driver.shown_ms() > usual_ms:
                limit_s, announced = (command.within or WITHIN_MS) / 1000, True
                wanted = in_words(command.condition, self.driver.model)
                self.show_wait(f"Waiting until {wanted}, for {limit_s:g} s at most.")

    async def _lasting(self, compare: Callable[[Model], Mismatch | None]) -> Mismatch | None:
        """Return a mismatch that doesn't go away. A model that has lost events proves none."""
        driver, until_ms = self.driver, self.driver.shown_ms() + LATE_MS
        while not (error := error_in_piece(driver.model)):
            if driver.model.lost or (mismatch := compare(driver.model)) is None:
                return None
            if self.is_interrupted() or driver.in_past:
                raise Interrupted
            if driver.shown_ms() > until_ms:
                return mismatch
            await driver.sleep(POLL_S)
        return error


def _failure(step: Step, model: Model) -> Mismatch | None:
    if step.failure is None:
        return None
    command = step.command
    if isinstance(command, WaitUntil):
        return Mismatch(in_words(command.condition, model), safe(step.failure.found))
    return Mismatch(f"`{with_names(str(command), model)}` works", safe(step.failure.found))


def _unless_held(claim: Claim, model: Model) -> Mismatch | None:
    return None if claim.holds(model) else Mismatch(claim.name, "")


def _unreported(op: OpId, model: Model) -> Mismatch | None:
    """A real node answers before its events arrive. Until then, the model ends with an older operation."""
    if not op or (op in model.operations and model.operations[op].outcome):
        return None
    return Mismatch("the request ends", "no answer")


def verb(line: str) -> str:
    return line.partition(" ")[0]
