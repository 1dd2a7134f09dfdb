"""A demo as plain text: Enter goes to the next step, and other lines are commands.

It's for screen readers, pipes, and terminals that can't draw. When the input ends, the demo runs on by
itself.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, TextIO

from kvlab.lab.captions.merkle_trees import trees_shown
from kvlab.lab.captions.quorum import last_request
from kvlab.lab.captions.ring import ring_shown
from kvlab.lab.demo.state_machine import FIXED, Presenter, steps_of
from kvlab.lab.demo.step_result import Checkpoint
from kvlab.lab.drivers.base import WorldDriver
from kvlab.lab.picture.animation import Film
from kvlab.lab.plain_text import Plain
from kvlab.lab.screen.last_load import at_last_load, last_load_report
from kvlab.lab.tabs.build_view import view_of
from kvlab.script.commands import Then
from kvlab.script.parse import Line, Scenario
from kvlab.script.run import play
from kvlab.script.step_result import Step

NEXT = ("", "y", "next")


class PlainDemo(Plain):
    """A talk on clusters from `make_driver`: one to begin with, and a new one to repeat steps."""

    def __init__(
        self,
        scripts: Sequence[Scenario],
        make_driver: Callable[[Scenario], WorldDriver[Any]],
        source: TextIO,
        sink: TextIO,
    ) -> None:
        super().__init__(make_driver(scripts[0]), source, sink)
        self.driver.fixed = FIXED
        self.scripts, self.make_driver, self.presenter = scripts, make_driver, Presenter(steps_of(*scripts))
        self.passed = True  # every line so far
        self._introduced = -1  # the last step whose text was printed
        self._introduced_ms = 0.0

    async def work(self) -> None:
        """Go through the steps, until you quit."""
        await self.driver.start()
        presenter = self.presenter
        while True:
            if presenter.at != self._introduced and not presenter.restarting:
                self._introduce()
            if presenter.due:
                # The driver returns sooner from a fault than from the read before it.
                is_in_turn = all(isinstance(line.command, Then) for line in presenter.due)
                async for played in play([presenter.due], partial(self._play_line, prints=not is_in_turn)):
                    if is_in_turn and not presenter.restarting:
                        for step in played.steps:
                            self.print(self.result_of(step))
                    presenter.played(played.failure)
                    self.passed &= played.failure is None
            elif not await self._decided():
                return

    async def _play_line(self, line: Line, *, prints: bool) -> Step:
        """Run a line. The class has seen the lines that repeat."""
        step = await self.driver.do_at_once(line.command)
        if prints and not self.presenter.restarting:
            self.print(self.result_of(step))
        return step

    @staticmethod
    def result_of(step: Step) -> str:
        """Return each command with its result: a demo prints no events."""
        return f"    {step.command}   {step.text}".rstrip()

    async def _decided(self) -> bool:
        """Ask how to go on, and do it. Returns False at the end."""
        presenter, failure = self.presenter, self.presenter.failure
        checkpoint = Checkpoint.now(self.driver)
        if failure is not None:
            self.print("  This step failed. The cluster isn't what it expects:")
            self.print(f"    expected  {failure.expected}\n    found     {failure.found}")
            wish = await self._ask("[r: try again, c: skip it, q: quit]", "r", "c")
            if wish == "c":
                presenter.skip()
            elif wish == "r":
                presenter.go_to(presenter.on_screen)
                await self._begin_again()
            return wish in ("r", "c")
        if presenter.phase == "done" and self.driver.model.shown.what == "trees":
            self.print(f"\n  {trees_shown(self.driver.model)}")
        if presenter.phase == "done" and self.driver.model.shown.what == "ring":
            self.print(f"\n  {ring_shown(Film(self.driver.model), self.driver.model.shown)}")
        quorums_shown = presenter.phase == "done" and self.driver.model.shown.what == "quorum"
        if quorums_shown and (said := last_request(self.driver.model, self._introduced_ms)):
            self.print(f"\n  {said}")
        has_run = presenter.phase == "done" and presenter.step.groups and self.driver.config.service_ms
        if has_run and (then := at_last_load(view_of(self.driver.model))) is not None:
            self.print(f"\n  {last_load_report(then)}")
        if presenter.phase == "done" and presenter.step.answer:
            self.print(f"\n  ANSWER: {presenter.step.answer}")
        if presenter.why_not_next():
            return False
        see = "see" if presenter.phase == "asked" else "next"
        if await self._ask(f"[Enter: {see}, q: quit, or type a command]", *NEXT) == "q":
            return False
        if presenter.next(checkpoint.changes()):
            await self._begin_again()
        return True

    async def _ask(self, prompt: str, *answers: str) -> str | None:
        """Ask until you give one of these answers, or quit. Anything else is a command for the cluster."""
        while True:
            self.print(prompt, end=" ")
            answer = await self.line()
            if not self.source.isatty():  # no one pressed Enter, so we start the new line
                self.print("")
            if answer is None or answer in (*answers, "q"):
                return answer
            await self.do(answer)

    async def _begin_again(self) -> None:
        """End this cluster, and start a new one."""
        if self.presenter.restarting:
            self.print(f"\n  {self.presenter.restarting}")
        self._introduced = -1
        await self.driver.close()
        self.crash = self.crash or self.driver.world.crash
        self.driver = self.make_driver(self.scripts[self.presenter.step.script])
        self.driver.fixed = FIXED
        await self.driver.start()

    def _introduce(self) -> None:
        shown, presenter = self.presenter.step, self.presenter
        self._introduced, self._introduced_ms = presenter.at, self.driver.world.at_ms()
        self.print(f"\n{presenter.at + 1} of {len(presenter.steps)}")
        for text in (*shown.texts, *([f"QUESTION: {shown.question}"] if shown.question else [])):
            self.print(f"  {text}")
