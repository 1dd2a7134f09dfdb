"""The controllers that open a design's run in the terminal's debugger. There is no level, and no move."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.design_exercise import DesignExercise
from kvlab.course.mydb.mutation.question import MutantQuestion
from kvlab.course.verdict import Check
from kvlab.debugger.recorded_run import (
    FOR_THE_DEBUGGER,
    run_of_check,
    run_of_counterexample,
    run_of_scenario,
)
from kvlab.debugger.source_file import saved_as
from kvlab.design.loader import declared
from kvlab.explain.counterexample import Counterexample
from kvlab.game.own_code.debugger_controller import Debugger
from kvlab.game.source_view import code_of
from kvlab.game.view_model import View
from kvlab.script.parse import Scenario, parse


class FailureController:
    """Plays a scenario on a design's `file`, up to its first failure. Raises KvlabError.

    The scenario's `cluster` line gives the settings. The stage that it names doesn't count.
    If you have `found` that failure before, the debugger shows the same lines as its report.
    """

    def __init__(
        self, file: Path, scenario: Scenario, title: str, *, found: Counterexample | None = None
    ) -> None:
        self._file, self._scenario, self._title = file, scenario, title
        self.run_again(found)

    def run_again(self, found: Counterexample | None = None) -> None:
        """Show the run of the file as it is now. Raises KvlabError, and then the view stays as it is."""
        file = self._file
        declared(file)  # it says what's wrong with a file that isn't valid Python
        code = code_of(file, file.name)
        if found is None:
            run = run_of_scenario(self._scenario, file, effort=FOR_THE_DEBUGGER)
        else:
            run = run_of_counterexample(found, self._scenario, file, effort=FOR_THE_DEBUGGER)
        self._debugger = Debugger(run, self._title, code)
        self.has_failed = run.found is not None

    def rewind(self) -> None:
        """Begin at the first event, and not at the failure."""
        self._debugger.rewind()

    def view(self) -> View:
        return self._debugger.view()

    def choose(self, offer: str) -> None:
        self._debugger.choose(offer)

    def work(self) -> None:
        """Do nothing: a recorded run has no search."""

    def prepare(self) -> None:
        """Do nothing: all steps are ready."""


class CheckController(FailureController):
    """Plays a check's scenario on the given source code. Raises KvlabError."""

    def __init__(self, of: DesignExercise, text: str, check: Check) -> None:
        self._of = of
        self.load(text, check)

    def load(self, text: str, check: Check) -> None:
        """Show another check. Raises KvlabError, and then the view stays as it is."""
        of, project = self._of, self._of
        title = f"{project.title}: {check.name}"
        with saved_as(of.piece, text) as file:
            run = run_of_check(check, file, effort=FOR_THE_DEBUGGER)
            self._debugger = Debugger(run, title, code_of(file, of.piece))


class MutantController(FailureController):
    """Plays the run of a question, on the text with its changed line. Raises KvlabError."""

    def __init__(self, of: DesignExercise, text: str, question: MutantQuestion) -> None:
        title = f"A copy of {of.piece}, with line {question.mutant.line} changed"
        with saved_as(of.piece, question.mutant.applied_to(text)) as file:
            run = run_of_scenario(parse(question.scenario, "the question"), file, effort=FOR_THE_DEBUGGER)
            self._debugger = Debugger(run, title, code_of(file, of.piece), verdict=question.headline)
