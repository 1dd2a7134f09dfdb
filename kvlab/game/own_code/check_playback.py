"""Play back a check of the student's own database. There is no level, so there are no moves."""

from __future__ import annotations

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
    frame_for,
    has_a_failing_line,
)
from kvlab.game.source_view import code_of
from kvlab.game.view_model import Offer, View

REPAIR = "repair"
"""The id of the offer that leads to your file. The screen that shows the board knows the way."""


class CheckController:
    """Runs the check's scenario on the given source code. Raises KvlabError."""

    def __init__(self, of: ProjectExercise, text: str, check: Check) -> None:
        banner = "The bad day" if check.name == getattr(of.project, "bad_day", "") else FAILS
        with TemporaryDirectory(prefix="kvlab-check-") as folder:
            file = Path(folder, of.piece)
            file.write_text(text, encoding="utf-8-sig", errors="replace")  # as in a Repair
            declared(file)  # it says what's wrong with a file that isn't valid Python
            if can_be_played(check) and not has_a_failing_line(check):
                _confirm(of, file, check)
            way_out = Offer(REPAIR, "Back to your code")
            frame = frame_for(check, of.project.title, code_of(file, of.piece), banner, way_out)
            self._film = film_of_check(check, file, frame, of.project.starter_text)

    def view(self) -> View:
        return self._film.view()

    def choose(self, offer: str) -> None:
        self._film.choose(offer)

    def work(self) -> None:
        """Do nothing: a film has no search."""

    def prepare(self) -> None:
        """Do nothing: all steps are ready."""


def _confirm(of: ProjectExercise, file: Path, check: Check) -> None:
    """Run the check again, because your file may have changed, and its scenario wouldn't notice."""
    (again,) = run_checks(of.project, file, only=[check.name], shrinks=False)
    if again.outcome is not check.outcome:
        raise UserError(f"This check has another result now. Have you changed {of.piece}? Check it again")
