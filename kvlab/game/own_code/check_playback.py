"""The controllers that play a design's run on the board. There is no level, so there are no moves.

One that `debugs` also offers each line and each variable. Only a terminal can draw that.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TypeAlias

from kvlab.course.exercise_interface import ProjectExercise
from kvlab.course.verdict import Check
from kvlab.design.loader import declared
from kvlab.explain.counterexample import Counterexample
from kvlab.game.level import Level
from kvlab.game.own_code.debugger.controller import Debugger
from kvlab.game.own_code.failure_playback import FAILS, film_of, frame_for
from kvlab.game.own_code.playback import Playback
from kvlab.game.own_code.recorded_run import (
    RecordedRun,
    run_of_check,
    run_of_counterexample,
    run_of_scenario,
)
from kvlab.game.source_view import code_of
from kvlab.game.view_model import Offer, View
from kvlab.script.parse import Scenario

REPAIR = "repair"
"""The id of the offer that leads to your file. The screen that shows the board knows the way."""
BACK_TO_CODE = "Back to your code"

Player: TypeAlias = Playback | Debugger


class FailureController:
    """Plays a scenario on a design's `file`, up to its first failure. Raises KvlabError.

    The scenario's `cluster` line gives the settings. The stage that it names doesn't count.
    If you have `found` that failure before, the board shows the same lines as its report.
    """

    def __init__(
        self,
        file: Path,
        scenario: Scenario,
        title: str,
        *,
        way_out: str = BACK_TO_CODE,
        found: Counterexample | None = None,
        debugs: bool = False,
    ) -> None:
        self._file, self._scenario, self._title = file, scenario, title
        self._way_out, self._debugs = Offer(REPAIR, way_out), debugs
        self.run_again(found)

    def run_again(self, found: Counterexample | None = None) -> None:
        """Show the run of the file as it is now. Raises KvlabError, and then the view stays as it is."""
        file, debugs = self._file, self._debugs
        declared(file)  # it says what's wrong with a file that isn't valid Python
        frame = frame_for(None, self._title, code_of(file, file.name), "The run", self._way_out)
        if found is None:
            run = run_of_scenario(self._scenario, file, debugs=debugs)
        else:
            run = run_of_counterexample(found, self._scenario, file, debugs=debugs)
        self._player = player_of(run, frame, debugs=debugs)
        self.has_failed = run.found is not None

    def rewind(self) -> None:
        """Let a debugger begin at the first event, and not at the failure."""
        if isinstance(self._player, Debugger):
            self._player.rewind()

    def view(self) -> View:
        return self._player.view()

    def choose(self, offer: str) -> None:
        self._player.choose(offer)

    def work(self) -> None:
        """Do nothing: a recorded run has no search."""

    def prepare(self) -> None:
        """Do nothing: all steps are ready."""


class CheckController(FailureController):
    """Plays a check's scenario on the given source code. It knows the check's rule. Raises KvlabError."""

    def __init__(self, of: ProjectExercise, text: str, check: Check, *, debugs: bool = False) -> None:
        self._of, self._debugs = of, debugs
        self.load(text, check)

    def load(self, text: str, check: Check) -> None:
        """Show another check. Raises KvlabError, and then the view stays as it is."""
        of, project = self._of, self._of.project
        banner = "The bad day" if check.name == getattr(project, "bad_day", "") else FAILS
        starter = project.starter_text if project.starter else ""
        title = f"{project.title}: {check.name}" if self._debugs else project.title
        with saved_as(of.piece, text) as file:
            run = run_of_check(check, file, starter, debugs=self._debugs)
            code = code_of(file, of.piece)
            frame = frame_for(check, title, code, banner, Offer(REPAIR, BACK_TO_CODE))
            self._player = player_of(run, frame, debugs=self._debugs)


def player_of(run: RecordedRun, frame: View, level: Level | None = None, *, debugs: bool) -> Player:
    return Debugger(run, frame, level) if debugs else film_of(run, frame, level)


@contextmanager
def saved_as(name: str, text: str) -> Iterator[Path]:
    """Keep this source code in a temporary file with this name."""
    with TemporaryDirectory(prefix="kvlab-check-") as folder:
        file = Path(folder, name)
        file.write_text(text, encoding="utf-8-sig", errors="replace")  # as in a Repair
        yield file
