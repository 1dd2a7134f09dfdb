"""The controllers that play a design's failure on the board. There is no level, so there are no moves."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from kvlab.course.exercise_interface import ProjectExercise
from kvlab.course.projects.run_checks import run_checks
from kvlab.course.verdict import Check
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.game.own_code.failure_playback import (
    FAILS,
    can_be_played,
    film_of_check,
    film_of_scenario,
    frame_for,
    shows_its_failure,
)
from kvlab.game.source_view import code_of
from kvlab.game.view_model import Offer, View
from kvlab.script.parse import Scenario

REPAIR = "repair"
"""The id of the offer that leads to your file. The screen that shows the board knows the way."""
BACK_TO_CODE = "Back to your code"


class FailureController:
    """Plays a scenario that fails or crashes on a design's `file`. Raises KvlabError.

    The scenario's `cluster` line gives the settings. The stage that it names doesn't count.
    """

    def __init__(self, file: Path, scenario: Scenario, title: str, *, way_out: str = BACK_TO_CODE) -> None:
        declared(file)  # it says what's wrong with a file that isn't valid Python
        frame = frame_for(None, title, code_of(file, file.name), "The run that fails", Offer(REPAIR, way_out))
        self._film = film_of_scenario(scenario, file, frame)

    def view(self) -> View:
        return self._film.view()

    def choose(self, offer: str) -> None:
        self._film.choose(offer)

    def work(self) -> None:
        """Do nothing: a film has no search."""

    def prepare(self) -> None:
        """Do nothing: all steps are ready."""


class CheckController(FailureController):
    """Plays a check's scenario on the given source code. It knows the check's rule. Raises KvlabError."""

    def __init__(self, of: ProjectExercise, text: str, check: Check) -> None:
        banner = "The bad day" if check.name == getattr(of.project, "bad_day", "") else FAILS
        with saved_as(of.piece, text) as file:
            declared(file)
            if can_be_played(check) and not shows_its_failure(check):
                _confirm(of, file, check)
            way_out = Offer(REPAIR, BACK_TO_CODE)
            frame = frame_for(check, of.project.title, code_of(file, of.piece), banner, way_out)
            starter = of.project.starter_text if of.project.starter else ""
            self._film = film_of_check(check, file, frame, starter)


@contextmanager
def saved_as(name: str, text: str) -> Iterator[Path]:
    """Keep this source code in a temporary file with this name."""
    with TemporaryDirectory(prefix="kvlab-check-") as folder:
        file = Path(folder, name)
        file.write_text(text, encoding="utf-8-sig", errors="replace")  # as in a Repair
        yield file


def _confirm(of: ProjectExercise, file: Path, check: Check) -> None:
    """Run the check again, because your file may have changed, and its scenario wouldn't notice."""
    (again,) = run_checks(of.project, file, only=[check.name], shrinks=False)
    if again.outcome is not check.outcome:
        raise UserError(f"This check has another result now. Have you changed {of.piece}? Check it again")
