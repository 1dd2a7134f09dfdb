"""The exercises on a page: the same starters, checks, questions and experiments as in a terminal.

They run in a worker of their own. If code never returns, the guard names its line. If Python itself hangs,
the page ends the worker and starts another one, and the figures live on.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import msgspec

from kvlab.course import breaking, measuring, predict, workspace_zip
from kvlab.course.chapters import ExerciseHint, rule_and_likely
from kvlab.course.curriculum import Noted
from kvlab.course.digests import names_code
from kvlab.course.exercise_interface import Exercise, ProjectExercise, exercise, exercises, our_mydb
from kvlab.course.mydb.task import Task, task_named
from kvlab.course.pieces import loader
from kvlab.course.progress.file import FROM, PROGRESS, done_in
from kvlab.course.projects.project import MYDB_STEPS
from kvlab.course.released_files import is_given, is_starter
from kvlab.course.runner import piece_checker
from kvlab.course.runner.choose_hint import hints_for
from kvlab.course.runner.project_checker import Grading
from kvlab.course.verdict import Check, CheckOutcome, Checkpoint, Key, PieceVerdict
from kvlab.course.verdict_text import Line, failure_lines, prints_of, summary, verdict_lines
from kvlab.design.examples import EXAMPLES, UNFINISHED
from kvlab.errors import KvlabError, UserError
from kvlab.explain.pipeline import Recording, collecting_recordings
from kvlab.script.parse import ScriptError
from kvlab.script.validate import read_scenario
from kvlab.text.textfile import text_of
from kvlab.text.wrapping import UNBROKEN, rewrapped, sentences
from kvlab.web.milestone_view import milestone_view
from kvlab.world.print_capture import Prints

FOLDER = Path("/exercises")
"""Where the reader's code is checked. These files are gone when the page closes."""

COLUMNS = 78
"""The width of the messages. A page asks for fewer columns if it has less room."""


def about(number: Key) -> dict[str, Any]:
    """Return what a page shows of this exercise before Python is there.

    `make site` writes it to a file (pack.py).
    """
    chapter = exercise(number)
    shown = {
        "title": chapter.title,
        "file": chapter.piece,
        "folder": Path(chapter.place).name,
        "starter": chapter.starter_text,
        "hints": _shown(chapter.hints),
    }
    if isinstance(chapter, ProjectExercise):
        rules = [spec.rule for spec in chapter.project.checks]
        return {**shown, "rules": rules, "after": rewrapped(chapter.project.after, UNBROKEN)}
    checks = ast.parse(chapter.checks.read_text(encoding="utf-8")).body
    return {
        **shown,
        "scenario": chapter.file("break.scenario").read_text(encoding="utf-8"),
        "rules": [
            rule_and_likely(ast.get_docstring(check) or "")[0]
            for check in checks
            if isinstance(check, ast.FunctionDef) and check.name in chapter.check_names
        ],
        "guess": msgspec.to_builtins(chapter.estimate),
    }


def _shown(hints: list[ExerciseHint]) -> list[dict[str, str]]:
    return [{"title": hint.title, "text": rewrapped(hint.text, UNBROKEN)} for hint in hints]


class Exercises:
    """What the exercise pages ask for."""

    def __init__(self, folder: Path = FOLDER) -> None:
        self.folder = folder
        folder.mkdir(parents=True, exist_ok=True)

    def solution(self, number: Key) -> str:
        """Return our piece of a chapter, or our file of a step of mydb."""
        if isinstance(number, str):
            return task_named(number).solution_file.read_text(encoding="utf-8")
        return loader.chapter(number).file("solution.py").read_text(encoding="utf-8")

    def _saved(self, of: Exercise, text: str) -> Path:
        path = self.folder / f"{of.module}.py"
        path.write_text(text, encoding="utf-8")
        return path

    def bad_day(self, name: str, text: str) -> dict[str, Any]:
        """Run only this step's bad day. Say how it ends, with its `run`, or that it has `survived`."""
        of = our_mydb()[name]
        path = self._saved(of, text)
        with collecting_recordings() as recordings:
            verdict = Grading(of, path, only=[task_named(name).bad_day]).verdict()
        if not verdict.checks or verdict.checks[0].outcome is CheckOutcome.TO_DO:
            return {"said": "The bad day can't run on the file that you opened. Press Check to see why."}
        [check] = verdict.checks
        if check.passed:
            said = "The file that you opened survives the bad day. Press Check for the other checks."
            return {"said": said} | _survived(check)
        said = f"The file that you opened doesn't survive the bad day. The goal: {check.rule}"
        return {"said": said} | _drawn_failure(check, path, recordings)

    def survival(self, name: str, text: str, survived: str) -> dict[str, Any]:
        """Return the `run` of a bad day that this text has `survived`."""
        from kvlab.web.debugger import check_views

        check = msgspec.json.decode(survived, type=Check)
        return {"run": _as_json(check_views.view_of_pass(check, self._saved(our_mydb()[name], text)))}

    def check(
        self,
        number: Key,
        text: str,
        report: Callable[[Any], object] = lambda _: None,
        columns: int = COLUMNS,
        pulse: Callable[[], object] = lambda: None,
        earlier: str = "",
        checkpoint: str = "",
    ) -> dict[str, Any]:
        """Check this text, and explain the first failure: as a design's `run`, or in `lines`.

        `report` gets each check as soon as it's done, with the lines that explain its failure. One of a
        project's checks can take a slow phone minutes, so `pulse` is called while it makes progress.
        `earlier` is the text that a file of mydb began as. A report prefers the lines that are new.
        `checkpoint` is the one from its last check. For such a file, `report` gets each milestone.
        """
        chapter = exercise(number)
        path = self._saved(chapter, text)

        def hear(check: Check) -> None:
            is_drawn = isinstance(chapter, ProjectExercise)
            details: dict[str, Any] = {"lines": [] if is_drawn else _why(check, columns)}
            if check.passed and check.measurement:
                details["measurement"] = msgspec.to_builtins(check.measurement)
            report(_in_list(check) | details)

        run: dict[str, Any] = {}
        if isinstance(chapter, ProjectExercise):
            kept = Checkpoint.from_json(checkpoint)
            with collecting_recordings() as recordings:
                verdict = Grading(
                    chapter,
                    path,
                    whole=False,
                    report=hear,
                    earlier=earlier,
                    checkpoint=kept,
                    on_status=lambda _: pulse(),
                ).verdict()
            run = _to_watch(chapter, verdict, path, recordings)
        else:
            verdict = piece_checker.PieceRun(chapter, path, whole=False, report=hear).grade()
        found = verdict.problem or (verdict.first and verdict.first.failure)
        return {
            "passed": verdict.passed,
            "said": summary(verdict) if verdict.checks else "no check could run",
            "line": found.line if found else 0,
            "lines": [] if "run" in run else _explained(verdict, columns),
            "printed": msgspec.to_builtins(prints_of(verdict) if verdict.passed else Prints()),
            "checks": [_in_list(check) for check in verdict.checks],
            "hints": [] if number in MYDB_STEPS else _shown(hints_for(chapter, verdict)),
            **run,
            **milestone_view(verdict, text),
        }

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

    def unpack(self, file: str) -> dict[str, Any]:
        """Return the work in a zipped workspace, or in a single piece. Unchanged starters stay out."""
        path, known = Path(file), exercises().values()
        single = next((of for of in known if re.split(r"\W", path.name)[0] == of.module), None)
        if path.suffix == ".py" and single is not None:
            files = {f"{single.place}/{single.piece}": path.read_bytes(), PROGRESS: b""}
        elif path.suffix == ".py":
            every = ", ".join(of.piece for of in known)
            raise UserError(f"{path.name} isn't a file of this course. They are {every}")
        else:
            files = workspace_zip.read(path)
        found, done = [], done_in(text_of(files[PROGRESS]))
        for of in known:
            work = {"number": of.key, "file": of.piece, "folder": Path(of.place).name}
            has_level = not isinstance(of, ProjectExercise) or of.project.level
            names = {"text": of.piece} | ({"scenario": "break.scenario"} if has_level else {})
            for key, name in names.items():
                place = f"{of.place}/{name}"
                if place in files and _is_work(of, name, text := text_of(files[place]), done):
                    work[key] = text
            if "text" in work or "scenario" in work:
                found.append(work)
        for name in (*EXAMPLES, *UNFINISHED):
            if (design := files.get(f"{workspace_zip.WORKBENCH}/{name}.py")) is not None:
                found.append({"number": f"design-{name}", "text": text_of(design), "isExample": False})
        lines = [f"{key} {word} {note}".rstrip() for (key, word), note in done.items() if word != FROM]
        return {"progress": lines, "chapters": found}


def _is_work(of: Exercise, name: str, text: str, noted: Noted) -> bool:
    """Return whether the reader has written this file. A page makes its own copies for mydb."""
    if name != of.piece:
        return not is_given(of, name, text)
    is_a_copy = names_code(noted.get((of.key, FROM), ""), text)
    if is_given(of, name, text) or (is_a_copy and (of.key, "build") not in noted):
        return False
    has_own_words = not set(re.findall(r"\w+", text)) <= set(re.findall(r"\w+", of.starter_text))
    return has_own_words or not is_starter(of, text)  # a formatter adds no word, but a comment does


def _to_watch(
    of: ProjectExercise, verdict: PieceVerdict, path: Path, recordings: Sequence[Recording]
) -> dict[str, str]:
    """Return the `run` of the first failure, or the bad day that the reader's database has `survived`."""
    project = of.project
    if isinstance(project, Task) and verdict.passed:
        return _survived(verdict.checks[project.check_names.index(project.bad_day)])
    if verdict.problem is not None:
        from kvlab.web.debugger import check_views

        return {"run": _as_json(check_views.view_of_problem(verdict.problem))}
    return _drawn_failure(verdict.first, path, recordings) if verdict.first else {}


def _survived(check: Check) -> dict[str, str]:
    return {"survived": _as_json(check)} if check.scenario else {}


def _drawn_failure(check: Check, path: Path, recordings: Sequence[Recording]) -> dict[str, str]:
    from kvlab.web.debugger import check_views  # checking a piece doesn't wait for these imports

    view = check_views.view_of_check(check, path, recordings)
    return {"run": _as_json(view)} if view else {}


def _as_json(value: object) -> str:
    """The page parses this much faster than it converts Python's objects."""
    return msgspec.json.encode(value).decode()


def _in_list(check: Check) -> dict[str, str]:
    return {"rule": check.rule, "outcome": check.outcome.value}


def _explained(verdict: PieceVerdict, columns: int) -> list[Line]:
    """Return the first failure, as lines with colors. The page lists the checks."""
    if verdict.problem is not None or verdict.broken:
        return verdict_lines(verdict, "", columns=columns)[2:]
    return _why(verdict.first, columns) if verdict.first else []


def _why(check: Check, columns: int) -> list[Line]:
    return list(failure_lines(check, "", 1, columns)) if check.failure else []
