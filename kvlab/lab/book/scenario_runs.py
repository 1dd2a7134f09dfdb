"""Runs: show a lesson's scenario in the picture. Your own cluster waits in the meantime, unchanged.

A scenario first runs in the simulator, as fast as the machine can. Then its log plays as a film. Afterward,
its servers are still there to play with.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Sequence
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.config import ClusterConfig, OwnCode
from kvlab.course.predict import Question, right_choices
from kvlab.lab.defaults import default_config
from kvlab.lab.drivers.base import Run
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.input_controller import Controls
from kvlab.lab.picture.animation import SORT_S
from kvlab.lab.picture.shapes import duration
from kvlab.lab.tabs.view_model import Caption, View
from kvlab.messages import NodeId
from kvlab.script.commands import Elect, Predict, Put, Say, StartCluster, Wait
from kvlab.script.find_demos import chapters_folder
from kvlab.script.parse import Line, Scenario
from kvlab.script.run import config_of, play, together
from kvlab.script.step_result import Step
from kvlab.script.validate import read_scenario
from kvlab.trace.events import Said
from kvlab.world.sim import SimWorld

FILM_S_MAX = 90.0
WAIT_MS_MIN = 100
"""Shorter waits only let messages arrive, and aren't worth a sentence."""
SPARE_S = 2.0
"""Seconds by which a film is planned shorter than it may be. Its servers keep running, and add to it."""


class Simulated(NamedTuple):
    """A run that has ended."""

    driver: SimDriver
    since: int  # the place in its log where the film begins
    right: tuple[int, ...]  # the right choices of its question
    failure: str  # why it stopped early, if it did


async def simulate(
    scenario: Scenario,
    before: Sequence[Line],
    shown: Sequence[Line],
    question: Question | None = None,
    intro: str = "",
    code: OwnCode | None = None,
) -> Simulated:
    """Run these lines on the scenario's cluster, and then answer the question.

    The film begins after the lines `before`, with the sentence `intro`. `code` runs in every node.
    """
    driver = SimDriver(SimWorld(replace(config_of(scenario), own_code=code)))

    async def script(run: Run[SimWorld]) -> Simulated:
        await run.start()
        for lines in (before, shown):
            since = run.timeline.end
            if intro and lines is shown:
                _tell(run, intro)
            async for played in play(together(lines), lambda line: _narrated(run, line)):
                if (failure := played.failure) is not None:
                    stopped = f"Line {failure.line} expects {failure.expected}, but finds {failure.found}."
                    return Simulated(driver, since, (), stopped)
        if shown and isinstance(last := shown[-1].command, Wait):  # or the film would end as the wait begins
            _tell(run, f"It's {duration(last.ms)} later now.")
        right = () if question is None else tuple([i async for i in right_choices(run.session, question)])
        return Simulated(driver, since, right, "")

    return await driver.run_at_once(script)


async def _narrated(run: Run[SimWorld], line: Line) -> Step:
    """Do a line. A film skips the time in which nothing happens, so say that it passes."""
    command = line.command
    if isinstance(command, Say):
        command = replace(command, text=command.text.replace("`", ""))
    elif isinstance(command, Wait) and command.ms >= WAIT_MS_MIN:
        _tell(run, f"We wait for {duration(command.ms)}.")
    return await run.session.do(command, line.number)


def _tell(run: Run[SimWorld], sentence: str) -> None:
    run.world.tell(Said(run.world.at_ms(), NodeId(""), sentence))


def opening(scenario: Scenario) -> list[Line]:
    """Return the lines up to the first write, before anything goes wrong."""
    calm = list(
        takewhile(
            lambda line: isinstance(line.command, StartCluster | Elect | Say | Wait | Put), scenario.lines
        )
    )
    end = next((at for at, line in enumerate(calm, start=1) if isinstance(line.command, Put)), len(calm))
    return [line for line in calm[:end] if not isinstance(line.command, Say)]


def _scenario(path: Path) -> Scenario:
    """Read a scenario. Only the book's own, whose paths are relative, may name a design and so run it."""
    return read_scenario(chapters_folder() / path, trusted=not path.is_absolute())


class Runs:
    """The run that the picture shows, if it shows one. `shown` is called when it appears."""

    def __init__(self, controls: Controls, shown: Callable[[], None]) -> None:
        self._controls, self.runner, self._shown = controls, controls.runner, shown
        self.what = ""  # such as "your guess"
        self._ending = Caption()  # once the film is over
        self._lines_begun = 0

    @property
    def played_with(self) -> bool:
        """Whether you have done more with your own cluster than to follow its tour."""
        return self.runner.played_with and not self._controls.touring.is_alone

    async def restart(self, stage: int, code: OwnCode) -> None:
        """Replace your own cluster by one that runs this code."""
        touring = self._controls.touring
        await touring.settled()
        own = touring.first_config if touring.is_alone else self.runner.driver.config
        await self.replace_cluster(
            replace(own if own.stage == stage else default_config(stage), own_code=code)
        )

    async def replace_cluster(self, config: ClusterConfig) -> None:
        await self._controls.touring.settled()
        self._shown()
        await self._controls.open(config)

    async def watch(self, path: Path) -> None:
        """Show a whole scenario, without the questions of a demo."""
        scenario = _scenario(path)
        lines = [line for line in scenario.lines if not isinstance(line.command, Predict)]
        what = "your scenario" if path.is_absolute() else "the lesson's run"
        await self.show(await simulate(scenario, (), lines), what)

    async def set_up(self, path: Path) -> None:
        """Show the servers of a figure before anything goes wrong."""
        scenario = _scenario(path)
        then = Caption(step="Watch what happens.", do=f"watch {path}")
        invitation = "These are the servers of the story. Try it yourself, with the keys below or the mouse."
        await self.show(await simulate(scenario, opening(scenario), ()), "the story", invitation, then=then)

    async def show(
        self,
        run: Simulated,
        what: str,
        sentence: str = "",
        limit_s: float = FILM_S_MAX,
        then: Caption | None = None,
    ) -> None:
        """Play the film, and wait for its end. After it, show the sentence and offer the step of `then`."""
        runner, player = self.runner, self.runner.player
        try:
            await self._controls.touring.settled()
        except asyncio.CancelledError:
            await run.driver.close()
            raise
        self._controls.close_prompts()
        self._controls.open_tab("cluster")
        await runner.visit(run.driver, run.since)
        runner.say("")
        self.what, self._lines_begun = what, runner.lines_begun
        self._ending = replace(then or Caption(), sentence=run.failure or sentence)
        self._shown()
        film = player.film
        film.advance(SORT_S)  # now it knows its length
        player.rate = max(1.0, film.left_s / (limit_s - SPARE_S))
        try:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(player.watched(0.0), limit_s)
            if player.film is film and not run.driver.paused and runner.lines_begun == self._lines_begun:
                player.skip()  # a busy machine plays it too slowly
        finally:
            player.rate = 1.0

    def caption(self, view: View, back: str) -> Caption:
        """Return what stands below the picture of a run. `back` names the page that it came from."""
        caption, untouched = view.caption, self.runner.lines_begun == self._lines_begun
        if caption.do == "skip_film" and untouched:
            return replace(caption, step="Skip to the end.")
        if caption.do != "come_back":
            return caption
        sentence = (untouched and self._ending.sentence) or caption.sentence
        if self._ending.do:
            return replace(self._ending, sentence=sentence, aside=f"Esc: {back}")
        return Caption(sentence, f"Back to the {back}.", "book escape", "or play on")
