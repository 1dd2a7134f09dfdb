"""The exercises on a page: the same starters, checks, questions and experiments as in a terminal.

They run in a worker of their own. If code never returns, the guard names its line. If Python itself hangs,
the page ends the worker and starts another one, and the figures live on.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec

from kvlab.course import breaking, measuring, predict
from kvlab.course.catalog import find_exercise, missing_feature_error
from kvlab.course.chapters import Chapter
from kvlab.course.pieces import loader
from kvlab.course.runner import piece_checker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Check, Key
from kvlab.errors import KvlabError
from kvlab.script.parse import ScriptError
from kvlab.script.validate import read_scenario
from kvlab.text.wrapping import UNBROKEN, rewrapped, sentences
from kvlab.web import saved_work
from kvlab.web.verdict_view import (
    COLUMNS,
    first_failure_lines,
    hints_view,
    lines_of_check,
    square_of,
    verdict_view,
)

FOLDER = Path("/exercises")
"""Where the reader's code is checked. These files are gone when the page closes."""


def about(number: Key) -> dict[str, Any]:
    """Return what a page shows of this exercise before Python is there.

    `make site` writes it to a file (pack.py).
    """
    chapter = find_exercise(number)
    shown = {
        "title": chapter.title,
        "file": chapter.piece,
        "folder": Path(chapter.place).name,
        "starter": chapter.starter_text,
        "hints": hints_view(chapter.hints),
        "rules": chapter.check_rules,
    }
    if not isinstance(chapter, Chapter):
        return {**shown, "after": rewrapped(chapter.after, UNBROKEN)}
    scenario = chapter.file("break.scenario").read_text(encoding="utf-8")
    return {**shown, "scenario": scenario, "guess": msgspec.to_builtins(chapter.estimate)}


class Exercises:
    """What the exercise pages ask for. The checks of a design are in design_checks.py."""

    def __init__(self, folder: Path = FOLDER) -> None:
        self.folder = folder
        folder.mkdir(parents=True, exist_ok=True)

    def solution(self, number: Key) -> str:
        """Return our piece of a chapter, or our file of a step of mydb."""
        exercise = find_exercise(number)
        if exercise.solution_file is None:
            raise missing_feature_error(exercise, "solution")
        return exercise.solution_file.read_text(encoding="utf-8")

    def check(
        self, number: int, text: str, report: Callable[[Any], object] = lambda _: None, columns: int = COLUMNS
    ) -> dict[str, Any]:
        """Check a chapter's piece, and explain the first failure in `lines`.

        `report` gets each check as soon as it's done, with the lines that explain its failure.
        """
        chapter = loader.chapter(number)
        path = self.folder / f"{chapter.module}.py"
        path.write_text(text, encoding="utf-8")

        def hear(check: Check) -> None:
            report(square_of(check) | {"lines": lines_of_check(check, columns)})

        verdict = piece_checker.PieceChecker(chapter, path, CheckOptions(run_all=False), hear).verdict()
        return verdict_view(chapter, verdict) | {"lines": first_failure_lines(verdict, columns)}

    def predict(self, number: int) -> list[dict[str, Any]]:
        """Return the chapter's questions, with the answer to each choice. `told` explains what happened."""
        chapter = loader.chapter(number)
        asked: list[dict[str, Any]] = []

        def answer(found: predict.Answered) -> None:
            question, right = found.question, found.right
            guesses = [predict.Answered(question, choice, right) for choice in range(len(question.choices))]
            choices = [
                {"text": text, "answer": guess.sentence, "correct": guess.correct}
                for text, guess in zip(question.choices, guesses, strict=True)
            ]
            asked.append({"text": question.text, "choices": choices, "told": []})

        scenario = read_scenario(chapter.file("predict.scenario"))
        predict.ask_all(scenario, lambda _: None, answer, lambda text: asked[-1]["told"].append(text))
        return asked

    def break_it(self, number: int, text: str, columns: int = COLUMNS) -> dict[str, Any]:
        """Run the reader's scenario, and say whether it breaks the chapter's promise."""
        from kvlab.game.saved.verify import (
            judge_scenario,  # checking a piece doesn't wait for the game's imports
        )

        chapter = loader.chapter(number)
        path = self.folder / "break.scenario"
        path.write_text(text, encoding="utf-8")
        try:
            tried = judge_scenario(chapter, read_scenario(path))
        except KvlabError as error:
            why = str(error).replace(str(path), path.name)
            said = why if isinstance(error, ScriptError) else f"{why[0].upper()}{why[1:]}."
            lines = [(line, "red") for line in sentences(said, columns).splitlines()]
            return {"broken": False, "lines": lines}
        return {
            "broken": tried.became is breaking.Became.BROKEN,
            "lines": list(breaking.report_lines(chapter, tried, columns)),
        }

    def measure(
        self,
        number: int,
        *,
        quick: bool = True,
        columns: int = COLUMNS,
        tell: Callable[[str], None] = lambda _: None,
    ) -> dict[str, Any]:
        """Run the chapter's experiment. Report progress to `tell`.

        Return its tables and its plot as `lines`, and the numbers of the plot as `curve`.
        """
        chapter = loader.chapter(number)
        table = measuring.measured(chapter, quick=quick, tell=tell)
        lines = [*measuring.explained(chapter, columns), *measuring.as_lines(table, columns)]
        curve = {
            "x": table.columns[0],
            "labels": [measuring.rounded(row[0]) for row in table.rows],
            "measured": table.values(table.measured),
            "theory": table.values(table.theory),
            "at": [row[0] for row in table.rows].index(chapter.estimate.row),
        }
        return {"lines": [(line, "") for line in lines], "curve": curve}

    def unpack(self, file: str, number: Key = 1) -> dict[str, Any]:
        """Return the work in a file that the reader has chosen on the page of this exercise."""
        return saved_work.work_in(Path(file), number)
