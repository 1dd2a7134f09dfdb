"""Talk: a demo in the lab. Each key press runs the next step of a scenario on a live cluster.

state_machine.py knows which lines are due, and the talk runs them. All other keys of the lab still work, so
you can kill a node between two steps. If the next step then fails, you can try it again or skip the line.

`b` and `<` only look back in the log, and the next step goes on from the present. To go back a step, or to
try one again, the demo starts a new cluster and repeats everything before that step without pauses. It does
the same if you have changed something that the next step is about. The simulator does that in a moment. Real
processes need as long as their timeouts.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Sequence
from typing import Any

from msgspec.structs import replace

from kvlab.lab import actions
from kvlab.lab.demo.screen import compose
from kvlab.lab.demo.state_machine import FIXED, Presenter, steps_of
from kvlab.lab.demo.step_result import Checkpoint
from kvlab.lab.drivers.base import WorldDriver
from kvlab.lab.input_controller import Controls
from kvlab.lab.screen.last_load import at_last_load
from kvlab.lab.tabs.view_model import Narration, View
from kvlab.messages import OpId
from kvlab.script.parse import Line, Scenario
from kvlab.script.run import config_of, play
from kvlab.script.step_result import Step

READ_S = 1.5
"""Seconds to read the text before anything moves."""
PACE_S = 0.8
"""Seconds between two lines. The film takes longer, but a script must not depend on that."""
RATE_MIN = 1 / 8
END = "End the demo? y: yes, other keys: no"


class Talk:
    """A talk on clusters from `make_driver`: `driver` to begin with, and a new one each time you go back."""

    controls: Controls

    def __init__(
        self,
        scripts: Sequence[Scenario],
        make_driver: Callable[[Scenario], WorldDriver[Any]],
        *,
        pace: float = 1.0,
    ) -> None:
        """`pace` is a factor for the pauses between lines. 0 means no pauses."""
        self.scripts, self.presenter = scripts, Presenter(steps_of(*scripts))
        self.make_driver, self.pace = make_driver, pace
        self.driver = self._new_driver()
        self._task: asyncio.Task[None] | None = None
        self._step = -1  # which one began last
        self._before: OpId | None = None  # the last request before it
        self._hurried = asyncio.Event()  # you pressed `next` early, so skip the pauses
        self._checkpoint: Checkpoint | None = None  # how the last step left the cluster
        self._load: View | None = None  # the last seconds of this cluster's last load
        self._own_line = 0  # the last one before you went on with the script

    def _new_driver(self) -> WorldDriver[Any]:
        driver = self.make_driver(self.scripts[self.presenter.step.script])
        driver.fixed = FIXED
        return driver

    def attach(self, controls: Controls) -> None:
        """Give the lab the keys and the text of this talk."""
        self.controls, self.runner = controls, controls.runner
        self.runner.past_refusal = "press End first"
        self._quit = controls.handlers["quit"]
        controls.keys = list(actions.in_demo())
        controls.compose, controls.wants_panels = compose, lambda: False
        controls.view_filters.append(self._narrated)
        controls.handlers |= {
            "next": self._next,
            "back": lambda: self._go_to(self.presenter.on_screen - 1),
            "jump": lambda step: self._go_on(again=self.presenter.go_to(int(step) - 1, self._changes())),
            "other_part": self._go_to_other_choice,
            "end": lambda: self.runner.driver.resume(),  # here, space is for the next step
            "retry": self._retry,
            "skip": self._skip,
            "slow_motion": lambda: self._set_rate(max(RATE_MIN, self.runner.player.rate / 2)),
            "full_speed": lambda: self._set_rate(1.0),
            "quit": self._ask_to_end,
        }

    def start(self) -> None:
        """Start the cluster, and the first step."""
        self._task = self.controls.begin(self._start())

    async def _start(self) -> None:
        await self.runner.start()
        await self._present()

    # -- running lines ---------------------------------------------------------------------------

    async def _present(self) -> None:
        """Run the due lines until the presenter waits for a key."""
        presenter = self.presenter
        self._hurried.clear()
        self._note_step()
        if presenter.target is None and not presenter.step.question:
            await self.pause(READ_S)
        async for played in play(presenter.groups(), self._play_line):
            if played.failure is None and presenter.pauses:
                await self.pause(PACE_S)
            presenter.played(played.failure)
            self._note_step()
        self._checkpoint = Checkpoint.now(self.driver)
        if self.runner.player.hurried:
            self.runner.player.skip()
            self.runner.player.hurried = False

    def _note_step(self) -> None:
        """If a step has just begun, let the film catch up, and note the last request before it."""
        player = self.runner.player
        if self._step != self.presenter.at:
            self._step, self._before = self.presenter.at, next(reversed(self.driver.model.operations), None)
            player.skip()
        player.hurried = self.presenter.target is not None or self._hurried.is_set()
        player.film.scripted = self.runner.dirty = True

    async def _play_line(self, line: Line) -> Step:
        """Run a line. Hurry while earlier steps repeat."""
        do = self.driver.do if self.presenter.target is None else self.driver.do_at_once
        return await do(line.command)

    async def pause(self, seconds: float) -> None:
        """Give the class time to look, unless you want no pauses."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(seconds * self.pace):
                await self._hurried.wait()

    async def _begin_again(self, before: asyncio.Task[None] | None) -> None:
        """End this cluster, start a new one, and run the due lines on it."""
        if before is not None:
            await asyncio.gather(before, return_exceptions=True)
        self.driver, self._step, self._load = self._new_driver(), -1, None
        await self.runner.swap(self.driver)
        self.runner.say(self.presenter.restarting)
        await self._present()

    # -- keys ------------------------------------------------------------------------------------

    def _next(self) -> None:
        """Go on to the next step. While this one still runs, only hurry it."""
        if self.presenter.phase == "doing" or self.runner.player.playing:
            self._hurried.set()
            self.runner.player.hurried = self.presenter.phase == "doing"
            self.runner.player.skip()
        else:
            self._go_on(again=self.presenter.next(self._changes()))

    def _go_to(self, step: int) -> None:
        self._go_on(again=self.presenter.go_to(step))

    def _go_to_other_choice(self) -> None:
        choices = [config_of(self.scripts[step.script]).choice for step in self.presenter.steps]
        others = [at for at, choice in enumerate(choices) if choice != self.driver.config.choice]
        if others:
            self._go_to(others[0])
        else:
            self.runner.say("This demo has only one of the two choices. To compare them, run kvlab lab 2.")

    def _retry(self) -> None:
        if self.presenter.phase == "failed":
            self._go_to(self.presenter.on_screen)
        else:
            self.controls.act("restart")

    def _skip(self) -> None:
        if self.presenter.phase == "failed":
            self.presenter.skip()
            self._go_on(again=False)
        else:
            self.controls.act("customer")

    def _ask_to_end(self) -> None:
        """Ask first. One `q` too many must not end a lecture."""
        self.controls.confirm(END, self._quit)

    def _set_rate(self, rate: float) -> None:
        self.runner.player.rate = rate
        self.runner.say("Full speed." if rate == 1 else f"The picture is {1 / rate:g} times slower.")

    def _changes(self) -> list[str]:
        """Name what you have changed since the last step."""
        return [] if self._checkpoint is None else self._checkpoint.changes()

    def _go_on(self, *, again: bool) -> None:
        """Run the lines that are due now that the presenter has moved, on a new cluster if it needs one."""
        self.runner.driver.resume()  # or a simulated cluster would stop
        self.controls.customers.reset()
        self._own_line = self.runner.own_line
        if again and self._task is not None:
            self._task.cancel()  # at once, or a line that ends right now would count as one of the new steps
        self._task = self.controls.begin(self._begin_again(self._task) if again else self._present())

    # -- what the class sees ---------------------------------------------------------------------

    def _narrated(self, view: View) -> View:
        """Add the step to the view. Its answer waits for the end of its film."""
        step, past = narration_of(self.presenter), self.driver.in_past
        if self.runner.player.playing and self.runner.player.film.scripted and step.failed is None:
            step = replace(step, answer="", busy=True)
        if step.busy and self.presenter.target is None:
            step = replace(step, why_not_next="")
        if view.replaying:
            step = replace(step, voting=False)
        if step.voting and self.presenter.target is None and self._checkpoint is not None:
            step = replace(step, voting=not (past or self._checkpoint.asked_to_see()))
        if self.controls.dialog is not None and self.controls.dialog.name == "jump":
            step = replace(step, titles=tuple(one.title for one in self.presenter.steps))
        has_left = self.runner.own_line > self._own_line or self.controls.customers.are_chosen
        has_left |= self._checkpoint is not None and self._checkpoint.others_have_written()
        step = replace(step, past=past, before=None if past else self._before, has_left=has_left)
        if self.driver.config.service_ms and not (has_left or past or self.presenter.target is not None):
            step = replace(step, load=self._last_load(view))
        return replace(view, narration=replace(step, voting=step.voting and not view.customers.are_chosen))

    def _last_load(self, view: View) -> View | None:
        """Keep the view of the last load, because the model forgets its samples after a minute."""
        then = at_last_load(view)
        if then is not None and (self._load is None or then.now_ms > self._load.now_ms):
            self._load = then
        return self._load


def narration_of(presenter: Presenter) -> Narration:
    """Return what the class sees of the talk."""
    shown, failure = presenter.steps[presenter.on_screen], presenter.failure
    return Narration(
        place=presenter.on_screen + 1,
        of=len(presenter.steps),
        texts=shown.texts,
        question=shown.question,
        answer=shown.answer if presenter.phase == "done" else "",
        busy=presenter.phase == "doing",
        is_running=presenter.phase == "doing",
        failed=(failure.expected, failure.found) if failure is not None else None,
        again=presenter.restarting,
        why_not_next=presenter.why_not_next(),
        voting=presenter.voting,
        key=shown.key,
    )
