"""LivePictures: the commands of a run once more, on servers with probes, for the pictures of their design.

Probes ask the reader's methods, which may raise, loop or change their node. So they get a world of their own,
and the run that the reader steps through stays as it is. If that world goes another way, it has no pictures.
"""

from __future__ import annotations

from collections.abc import Callable, Coroutine
from typing import Any

from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.script.commands import Command
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step
from kvlab.trace.cluster_state import Model
from kvlab.web.design_pictures.pictures import pictures_of
from kvlab.web.design_pictures.schema import Pictures
from kvlab.world.print_capture import without_await_warnings
from kvlab.world.sim import SimWorld


class LivePictures:
    def __init__(self, config: ClusterConfig) -> None:
        self._world, self._model = SimWorld(config), Model(config)
        self._world.probed = True
        self._world.tell_prints()
        self._world.watch(self._model.apply)
        self._session, self._is_same_run = ScriptSession(self._world), True
        self._run(self._world.start)

    def repeat(self, command: Command, step: Step) -> None:
        """Do a command that has ended with this `step` in the run."""
        if self._is_same_run and self._run(lambda: self._session.do(command)) != step:
            self._is_same_run = False

    def of(self, key: Key) -> Pictures | None:
        return pictures_of(self._model, key) if self._is_same_run else None

    @without_await_warnings()
    def _run(self, work: Callable[[], Coroutine[Any, Any, Any]]) -> object:
        world = self._world
        with world.watchdog:
            task = world.submit(lambda _: work())
            while not task.done() and not world.bug and world.step():
                pass
        if task.done() and task.exception() is None and not world.bug:
            return task.result()
        self._is_same_run = False
        return None
