"""`kvlab run` for a saved game. It has no assertions, so the run is checked against its level's guarantee."""

from __future__ import annotations

from pathlib import Path

from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.course.breaking.attempt import Attempt, Became, Broken
from kvlab.course.exercise_interface import Break, Exercise
from kvlab.game.level import Level
from kvlab.game.saved.verify import won_in
from kvlab.script.debugger import breakpoints
from kvlab.script.parse import Scenario, ScriptError, survey
from kvlab.script.run import Report
from kvlab.script.step_result import StepFailure


class SavedGame:
    def __init__(self, of: Exercise, level: Level, won: Broken, cluster_line: int) -> None:
        self._of, self._level, self._won, self._cluster_line = of, level, won, cluster_line

    @classmethod
    def found_in(cls, source: bytes, folder: Path) -> SavedGame | None:
        scenario, problems = survey(source)
        found = None if problems else won_in(scenario, folder)
        return None if found is None else cls(*found, scenario.lines[0].number)

    def judged(self, scenario: Scenario, config: ClusterConfig, report: Report) -> tuple[Report, str]:
        """Return the report with the verdict in it, and a sentence to end with.

        Only a case fails by a broken promise: you can repair that. A stage is meant to break it.
        """
        if self._level.wins is not None:  # only its game can judge it
            return report, f"In its level, this game wins: {self._won.sentence}."
        of, piece, promise = self._of, self._level.piece, self._level.breaks.guarantee
        without_rules = Break(promise, by_reading=self._level.breaks.by_reading)
        with breakpoints(lambda _: None), Attempt(without_rules, scenario, config) as attempt:
            attempt.run(scenario.lines)
            waiting = attempt.session.all_begun()[len(attempt.session.history) :]
            verdict = attempt.finish()
        if verdict.became is Became.HELD:
            said = [f"This game doesn't break {promise} in {piece or 'this chapter'}."]
            said += [f"At its end, {op.client}'s {op.verb} still waits for its answer." for op in waiting]
            if piece:
                said.append(f"`kvlab check {of.key}` tries other attacks.")
            return report, " ".join(said)
        if verdict.became is not Became.BROKEN:
            return report, f"This run can't show whether {promise} is broken: {verdict.sentence}."
        if not piece:
            return report, f"This game breaks {promise}: {verdict.sentence}."
        failure = StepFailure(
            f"{piece} keeps its promise, {promise}", verdict.sentence, witness=tuple(verdict.proof)
        )
        return replace(report, failure=failure), f"This attack works on {piece}."

    def advice(self, error: ScriptError) -> str:
        """Say what to do if a move isn't possible. "": the usual advice fits."""
        if not (piece := self._level.piece) or error.problems[0].number == self._cluster_line:
            return ""
        return (
            f"This game was played on the starter. If {piece} sends other messages, its moves don't fit, and "
            f"that proves nothing. `kvlab check {self._of.key}` works with any repair."
        )
