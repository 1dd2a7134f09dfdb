"""FileWatcher: notice each save of your design, fuzz it, and offer what came of it."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path

from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.lab.actions import DESIGNING
from kvlab.lab.captions.words import safe
from kvlab.lab.design import background_fuzz, failure_playback
from kvlab.lab.design.background_fuzz import FuzzResult
from kvlab.lab.design.failure_stepper import FailureStepper
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.input_controller import Controls
from kvlab.lab.picture.scene import Scene
from kvlab.lab.screen.compose import compose
from kvlab.lab.tabs.view_model import Caption, Design, View
from kvlab.lab.typed_commands import explained
from kvlab.script.parse import parse
from kvlab.usercode.load_file import Saves, file_state

LOOK_S = 0.05
"""Seconds between two looks at the file."""


class FileWatcher:
    """The file of the cluster on the screen. It adds its keys and its words to the controls."""

    def __init__(self, controls: Controls) -> None:
        self._controls, self._runner = controls, controls.runner
        self.path = Path(stages.find(controls.driver.config.stage).file)
        self.finding: FuzzResult | None = None  # None: the fuzzer still runs
        self._loaded = self._saved = file_state(self.path)  # what your cluster runs, and the last save
        self._found_at = -1  # how many lines had begun then
        self._watched = self._busy = False
        self._shown = ""  # the sentence about the run on the screen
        self._walk: FailureStepper | None = None
        self._compose, controls.compose = controls.compose, self._composed
        controls.keys += DESIGNING
        controls.handlers |= {
            "counterexample": lambda: controls.begin(self._alone(self._watch)),
            "load_edit": lambda: controls.begin(self._alone(self._load)),
            "cause": lambda: self._walking().go(-1),
            "effect": lambda: self._walking().go(1),
            "walk_on": lambda: self._walking().go_on(),
            "variables": lambda: self._walking().open_next(),
            "pause_view": self._stop_or_go_on,
            "come_back": self._go_back,
            "chapters": lambda: controls.say("q quits. The chapters are in `kvlab lab`, without a file."),
        }
        controls.view_filters.append(self._changed)

    async def follow(self) -> None:
        """Fuzz the file now, and after each save. A save ends the search before it."""
        saves = Saves(self.path)
        while True:
            self._saved, self.finding, self._runner.dirty = saves.take(), None, True
            search = self._controls.begin(self._look(self._saved))
            try:
                while not saves.due():  # noqa: ASYNC110  # a file has no event
                    await asyncio.sleep(LOOK_S)
            finally:
                search.cancel()

    async def _look(self, saved: object) -> None:
        gone = FuzzResult("unusable", f"{self.path.name} is gone. When you save it again, the fuzzer runs.")
        found = gone if saved is None else await background_fuzz.in_a_process(self.path)
        if file_state(self.path) == saved:
            self.finding, self._watched, self._runner.dirty = found, False, True
            await self._controls.touring.settled(skip=False)  # or its next line would push the sentence aside
            self._found_at, self._runner.dirty = self._runner.lines_begun, True

    # -- the keys ----------------------------------------------------------------------------------

    async def _alone(self, action: Callable[[], Awaitable[None]]) -> None:
        """Do one action at a time. If it fails, say why."""
        if self._busy:
            return
        self._busy = True
        try:
            await self._controls.touring.settled()
            with explained("", self._runner.say):
                await action()
        finally:
            self._busy, self._runner.dirty = False, True

    async def _watch(self) -> None:
        if (found := self.finding) is None or not found.scenario:
            raise UserError("You have saved again, so the fuzzer starts over")
        scenario = parse(found.scenario)
        config = ClusterConfig(stage=declared(self.path), **scenario.cluster.given)
        self._walk = await failure_playback.watch(self._runner, scenario, config, found.why)
        self._controls.open_tab("cluster")
        self._watched, self._shown = True, found.sentence

    def _walking(self) -> FailureStepper:
        assert self._walk is not None, "its keys are refused until then"
        self._controls.open_tab("cluster")
        return self._walk

    def _stop_or_go_on(self) -> None:
        player = self._runner.player
        if self._walk is None or not self._walk.waits or self._walk.shown:
            self._controls.pause_time(not player.driver.paused)
        elif player.playing:
            player.pause()
        else:
            player.play_on()

    def _go_back(self) -> None:
        if self._walk is not None and self._walk.shown and self._walk.opened:
            self._walk.opened = ""
        else:
            self._controls.begin(self._runner.come_back())

    async def _load(self) -> None:
        saved, stage = file_state(self.path), declared(self.path)
        await self._runner.come_back()
        if self._runner.driver.fixed:
            self._loaded = saved
            raise UserError(
                "This cluster keeps its data. Each node loads your edit when you restart it: k, then r"
            )
        config = checked(replace(self._runner.driver.config, stage=stage))
        self._loaded, self._found_at = saved, -1
        self._controls.begin(self._controls.open(config))

    # -- the screen --------------------------------------------------------------------------------

    def _composed(self, view: View, size: Size, theme: Theme, scene: Scene) -> Canvas:
        if self._walk is not None and self._walk.shown and view.tab == "cluster":
            return compose(view, size, theme, scene, self._walk.draw)
        return self._compose(view, size, theme, scene)

    def _changed(self, view: View) -> View:
        walk = self._walk if self._walk is not None and self._walk.possible else None
        design = Design(self.finding.kind if self.finding else "", self._saved != self._loaded, bool(walk))
        keys = ["counterexample"] if design.found == "failure" else ["load_edit"] if design.edited else []
        keys = ["cause", "effect", "variables", *keys] if walk else keys
        title = f"{self.path.name} · the fuzzer's run" if self._runner.visiting else view.title
        caption = view.caption
        if walk and walk.shown and view.tab == "cluster":
            view, caption = replace(view, badge=walk.time), walk.caption
        elif walk and walk.waits and view.slow_motion:
            view = replace(view, moment=replace(view.moment, paused=False, in_past=False))
            caption = Caption(caption.sentence, "Skip to the end.", "skip_film")
        elif view.ready and not view.moment.paused:
            caption = self._caption(caption, design)
        return replace(view, design=design, more_keys=tuple(keys), title=title, caption=caption)

    def _caption(self, usual: Caption, design: Design) -> Caption:
        found, visiting = self.finding, self._runner.visiting
        if usual.do == "skip_film":
            return replace(usual, step="Skip to the end.") if visiting else usual
        said = usual.sentence
        if found is not None and self._found_at == self._runner.lines_begun and not self._watched:
            said = safe(found.sentence)
        elif visiting:
            said = safe(self._shown)
        if design.found == "failure" and not self._watched:
            return Caption(said, "Watch the run in which your design fails.", "counterexample")
        if found is not None and found.kind == "unusable":
            return Caption(safe(found.sentence), "Fix the file, and save it.")
        if design.edited and found is not None:
            return Caption(said, "Load your edit into a fresh cluster.", "load_edit")
        return replace(usual, sentence=said, aside="f: again, 6: your code" if visiting else usual.aside)
