"""Begin a step of mydb in a terminal, and say which file it begins with."""

from __future__ import annotations

from kvlab.cli.progress.next_step import HOW_TO_CHOOSE
from kvlab.cli.terminal.output import say
from kvlab.course.curriculum import Track
from kvlab.course.design_exercise import LETTER
from kvlab.course.exercise_interface import Exercise
from kvlab.course.progress import current_exercise, starting_file
from kvlab.course.workspace import Workspace
from kvlab.text.wrapping import short_path


def opened(mine: Workspace, typed: str | None) -> Exercise:
    """Return the exercise that a command is about. It gets its files, if it has none yet."""
    of = current_exercise.chosen(mine, typed)
    if starting_file.begin(mine, of):
        task = short_path(mine.chapter_folder(of) / LETTER)
        say(f"{origin_and_choice(mine, of)} The whole task is in {task}, next to your file.\n", err=True)
    elif mine.add(of):
        say(f"{short_path(mine.chapter_folder(of) / of.piece)} is new in your workspace.\n", err=True)
    elif typed is None and mine.track() is Track.UNDECIDED and not mine.has_begun(of):
        say(f"{HOW_TO_CHOOSE}\n", err=True)
    return of


def origin_and_choice(mine: Workspace, of: Exercise) -> str:
    """Say what the file began as, and how to begin with the other one."""
    said = starting_file.origin(mine, of)
    if starting_file.is_from_yours(mine, of):
        return f"{said} To begin with ours, type `kvlab reset {of.key} --ours`."
    if starting_file.readers_previous_step(mine, of):
        return f"{said} To begin with yours, type `kvlab reset {of.key}`.".lstrip()
    return said
