"""Exercises: what the reader writes one file for, and gets points for. That's a chapter or a project.

Both have the same attributes, so the workspace, the commands and the grading don't ask which one it is.
"""

from __future__ import annotations

import os
import re
from functools import cache
from pathlib import Path

import msgspec

from kvlab.course.chapters import Chapter, ExerciseHint, chapter, chapters
from kvlab.course.mydb.task import Task, task
from kvlab.course.projects import starters
from kvlab.course.projects.project import CASES, GROWS, MYDB, MYDB_STEPS, OURS, Project, find, projects
from kvlab.course.verdict import Failure, Key, PieceVerdict, cap_of
from kvlab.errors import UserError, listed
from kvlab.text.script_words import quoted

UNLESS_TURNED_OFF = "unless your teacher has turned that rule off"
PROJECT_ENDING = ".toml"
LETTER = "letter.md"
PLAYING = (
    "You are the network. The game also shows the code, and marks the lines that your move has run, on any "
    "server. A list below explains what the code uses."
)


class ProjectExercise(msgspec.Struct, frozen=True):
    """A project as an exercise. `Chapter` explains the attributes."""

    key: str
    """The name of one of ours. For a teacher's own project, the name of its file."""
    project: Project
    optional = True
    limit_s = 300.0

    @property
    def name(self) -> str:
        return self.key.removesuffix(PROJECT_ENDING)

    @property
    def label(self) -> str:
        return label(self.key)

    @property
    def title(self) -> str:
        return self.project.title

    @property
    def module(self) -> str:
        return Path(self.piece).stem

    @property
    def piece(self) -> str:
        return self.project.piece

    @property
    def tests(self) -> str:
        return f"test_{self.piece}"

    @property
    def place(self) -> str:
        if self.key in MYDB_STEPS:
            return f"mydb/{self.name}"
        return f"cases/{self.name}" if self.key in CASES else f"projects/{self.name}"

    @property
    def is_teachers(self) -> bool:
        return self.key.endswith(PROJECT_ENDING)

    @property
    def found_by(self) -> str:
        return str(self.checks) if self.is_teachers else self.key

    @property
    def starter_text(self) -> str:
        return self.project.starter_text

    @property
    def checks(self) -> Path:
        return self.project.path

    @property
    def letter(self) -> str:
        play = f"Type `kvlab break {self.key} --play`."
        return self.letter_with(play, f"Type `kvlab watch {self.key}`, and edit `{self.piece}`.")

    def letter_with(self, play: str, repair: str) -> str:
        """Return the letter. A case's has these paragraphs on how to play its level, and how to begin."""
        project = self.project
        parts = [f"# {self.title}", project.letter]
        if project.level:
            parts += ["## Make it happen", PLAYING, play]
        if project.starter and self.key not in MYDB_STEPS:
            parts += ["## Repair it", project.needs_line, repair]
            parts += ["## What the code uses", starters.explained(project.starter_text)]
        return "\n\n".join(filter(None, [*parts, project.fine_print, cap_rule(project)])) + "\n"

    @property
    def copies(self) -> dict[str, Path]:
        """Return the files that a teacher's project needs on another machine, by their paths there."""
        folder = f"{self.name}{starters.COPIES}"
        return {self.key: self.checks} | {f"{folder}/{file.name}": file for file in self.project.named_files}

    @property
    def has_level(self) -> bool:
        return bool(self.project.level)

    @property
    def hints(self) -> list[ExerciseHint]:
        if isinstance(self.project, Task):
            return [tip for one in self.project.milestones for tip in self.project.tips(one.name)]
        return list(self.project.hints)

    @property
    def check_names(self) -> list[str]:
        return self.project.check_names

    @property
    def points(self) -> int:
        return self.project.points

    @property
    def idea(self) -> tuple[str, ...]:
        return self.project.idea


Exercise = Chapter | ProjectExercise


@cache
def our_projects() -> dict[str, ProjectExercise]:
    """Return the projects that come with the book, by name, the easiest first."""
    return {name: ProjectExercise(name, project) for name, project in projects().items()}


@cache
def our_cases() -> dict[str, ProjectExercise]:
    """Return the cases that come with the book, by name, in the order of their chapters."""
    return {name: ProjectExercise(name, find(name)) for name in CASES}


def mydb(number: int) -> ProjectExercise:
    """Return the step of the reader's own database in this chapter. 10 is the finale's."""
    return ProjectExercise(MYDB_STEPS[number - 1], task(number))


def our_mydb() -> dict[str, ProjectExercise]:
    """Return all steps of the reader's own database, by name."""
    return {name: mydb(number) for number, name in enumerate(MYDB_STEPS, 1)}


def case_of(number: int) -> ProjectExercise | None:
    """Return the case of this chapter, if it has one."""
    return next((of for of in our_cases().values() if number in of.project.chapters), None)


def exercises() -> dict[Key, Exercise]:
    """Return the chapters, and then our projects, the cases and the steps of mydb."""
    every: list[Exercise] = [*chapters().values(), *our_projects().values(), *our_cases().values()]
    every += our_mydb().values()
    return {of.key: of for of in every}


def exercise(typed: Key) -> Exercise:
    """Return the exercise with this number or name, or the project in this file. Raises UserError."""
    if isinstance(typed, int) or typed.removeprefix("-").isdecimal():
        return chapter(int(typed))
    if typed.endswith(PROJECT_ENDING):
        path = Path(typed).expanduser().resolve()
        if not re.fullmatch(r"[^\W\d][\w-]*", path.stem):
            raise UserError(f"a project's file needs a name such as rush-hour.toml, not {path.name}")
        return ProjectExercise(path.name, find(path))
    name = typed.lower().replace("_", "-")
    if name in MYDB_STEPS:  # then nobody waits until all projects and cases are read
        return mydb(MYDB_STEPS.index(name) + 1)
    if found := (our_projects() | our_cases()).get(name):
        return found
    raise UserError(
        f"there is nothing called {typed}. Give the number of a chapter, {MYDB[0]} to {MYDB[-1]}, "
        f"{GROWS}, a project ({listed(OURS, 'or')}), "
        f"a case ({listed(CASES, 'or')}), or a project's file, such as rush-hour{PROJECT_ENDING}"
    )


def solution_file(of: Exercise) -> Path | None:
    """Return our solution. A project and a case have none."""
    if isinstance(of, Chapter):
        return of.file("solution.py")
    return of.project.solution_file if isinstance(of.project, Task) else None


def chapter_with(what: str, typed: Key) -> Chapter:
    """Return the chapter for a command that only chapters have. Raises UserError for a project."""
    of = exercise(typed)
    if isinstance(of, ProjectExercise):
        helps = "hint" if of.hints else "check"
        raise UserError(f"{of.label} has no {what}. {INSTEAD[what].format(of=of, helps=helps)}")
    return of


INSTEAD = {
    "solution": "Many designs are right, and kvlab comes with none. `kvlab {helps} {of.key}` helps you along",
    "questions": "What its cluster does depends on your design. `kvlab lab {of.place}/{of.piece}` shows it",
    "promise to break": "To find a run that breaks your own design, type `kvlab fuzz {of.place}/{of.piece}`",
    "experiment": "`kvlab check {of.key} --all` measures your design",
}


def label(key: Key) -> str:
    """Return what a sentence calls the exercise with this key."""
    if isinstance(key, int):
        return f"chapter {key}"
    if key in MYDB_STEPS:
        return key
    return f"case {key}" if key in CASES else f"project {key.removesuffix(PROJECT_ENDING)}"


def short_label(key: Key) -> str:
    return f"ch {key}" if isinstance(key, int) else key.removesuffix(PROJECT_ENDING)


def scenario_in(folder: Path, scenario: str, piece: Path) -> str:
    """Return the run of a project's failed check as a file in this folder, from which it finds the piece."""
    stage = f"cluster stage={quoted(os.path.relpath(piece, folder.resolve()))}"
    return re.sub(r'(?m)^cluster stage=("(?:[^"\\]|\\.)*"|\S+)', lambda _: stage, scenario, count=1)


def unchecked(of: Exercise, piece: str | Path, seed: int, problem: Failure | None = None) -> PieceVerdict:
    """Return the verdict of a piece before any check has run."""
    return PieceVerdict(of.key, of.title, str(piece), seed, (), problem, points=of.points)


def at_most(points: int) -> str:
    """Say what a file gets if a main check fails. A student's kvlab can't know what their teacher chose."""
    return f"at most {cap_of(points)} of {points} points, {UNLESS_TURNED_OFF}"


def cap_rule(project: Project) -> str:
    """Return the paragraph of a task that names its main checks, in Markdown. "": it has none."""
    rules = [f"* {check.rule}" for check in project.checks if check.main]
    if not rules:
        return ""
    if project.level:  # the rules would give away how to win it
        return f"**The points.** If a main check fails, homework gets {at_most(project.points)}."
    rule = f"**The points.** If one of these main checks fails, homework gets {at_most(project.points)}:"
    return "\n".join([rule, "", *rules])
