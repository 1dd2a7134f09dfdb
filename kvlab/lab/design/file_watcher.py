"""FileWatcher: notice each save of your design, fuzz it, and offer what came of it."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from kvlab import stages
from kvlab.config_check import checked
from kvlab.course.mydb.registry import step_of_file
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.lab.actions import DESIGNING
from kvlab.lab.captions.words import safe
from kvlab.lab.design import background_fuzz
from kvlab.lab.design.background_fuzz import FuzzResult
from kvlab.lab.input_controller import Controls
from kvlab.lab.tabs.view_model import Caption, Design, View
from kvlab.lab.typed_commands import explained
from kvlab.script.parse import parse
from kvlab.usercode.load_file import Saves, file_state

if TYPE_CHECKING:
    from kvlab.game.own_code.check_playback import FailureController

LOOK_S = 0.05
"""Seconds between two looks at the file."""

RESTART_TO_LOAD = "Each node loads your edit when you restart it: k, then r"


class FileWatcher:
    """The file of the cluster on the screen. It adds its keys and its words to the controls."""

    def __init__(self, controls: Controls, show_board: Callable[[FailureController], None]) -> None:
        self._controls, self._runner, self._show_board = controls, controls.runner, show_board
        self.path = Path(stages.find(controls.driver.config.stage).file)
        self.finding: FuzzResult | None = None  # None: the fuzzer still runs
        self._until_found = "skipped" if step_of_file(self.path) else ""  # a chapter's file is only loaded
        self._loaded = self._saved = file_state(self.path)  # what your cluster runs, and the last save
        self._found_at = -1  # how many lines had begun then
        self._watched = self._busy = False
        controls.keys += DESIGNING
        controls.handlers |= {
            "counterexample": lambda: controls.begin(self._alone(self._watch)),
            "load_edit": lambda: controls.begin(self._alone(self._load)),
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
        from kvlab.game.own_code.check_playback import FailureController  # the lab starts without the game

        if (found := self.finding) is None or not found.scenario:
            raise UserError("You have saved again, so the fuzzer starts over")
        title = f"{self.path.name} · the fuzzer's run"
        self._show_board(FailureController(self.path, parse(found.scenario), title))
        self._watched = True

    async def _load(self) -> None:
        saved, stage = file_state(self.path), declared(self.path)
        if self._runner.driver.fixed:
            self._loaded = saved
            raise UserError(f"This cluster keeps its data. {RESTART_TO_LOAD}")
        config = checked(replace(self._runner.driver.config, stage=stage))
        self._loaded, self._found_at = saved, -1
        self._controls.begin(self._controls.open(config))

    # -- the screen --------------------------------------------------------------------------------

    def _changed(self, view: View) -> View:
        found = self.finding
        design = Design(
            found.kind if found else self._until_found,
            self._saved != self._loaded,
            bool(found and found.scenario),
        )
        keys: tuple[str, ...] = ()
        if design.has_a_run:
            keys = ("counterexample",)
        elif design.edited:
            keys = ("load_edit",)
        elif view.tab == "cluster":
            keys = ("mechanism",)
        is_live = view.ready and not view.moment.paused
        caption = self._caption(view.caption, design) if is_live else view.caption
        return replace(view, design=design, more_keys=keys, caption=caption)

    def _caption(self, usual: Caption, design: Design) -> Caption:
        if usual.do == "skip_film":
            return usual
        found, said = self.finding, usual.sentence
        if found is not None and self._found_at == self._runner.lines_begun and not self._watched:
            said = safe(found.sentence) or said
        if design.has_a_run and not self._watched:
            return Caption(said, "Watch the run in which your design fails.", "counterexample")
        if found is not None and found.kind == "unusable":
            return Caption(safe(found.sentence), "Fix the file, and save it.")
        if design.edited and found is not None and self._runner.driver.fixed:
            return Caption(said, RESTART_TO_LOAD)
        if design.edited and found is not None:
            return Caption(said, "Load your edit into a fresh cluster.", "load_edit")
        return replace(usual, sentence=said)
