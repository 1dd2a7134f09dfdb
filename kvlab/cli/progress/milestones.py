"""`kvlab milestones`: list the milestones that you have reached, or show the task of one."""

from __future__ import annotations

import json

import click

from kvlab.cli.progress.find_workspace import your_workspace
from kvlab.cli.progress.start_mydb import opened
from kvlab.cli.terminal import keyboard
from kvlab.cli.terminal.output import no_piece, say, show_lines
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.milestone_text import EARLIER_NOTES, list_lines, task_lines
from kvlab.course.progress import checkpoints
from kvlab.course.workspace import Workspace
from kvlab.errors import UserError
from kvlab.text.wrapping import width

_BACKSPACES = ("\b", "\x7f")


@click.command("milestones")
@click.argument("chapter", required=False, callback=no_piece)
@click.argument("number", required=False, type=click.IntRange(min=1))
@click.option("--json", "as_json", is_flag=True, help="Print the milestones as a JSON list.")
def milestones_command(chapter: str | None, number: int | None, as_json: bool) -> None:
    """List the milestones that you have reached in CHAPTER, such as mydb-5. With NUMBER, show its task.

    A milestone stays in the list if it fails again later. This command runs no check.
    """
    mine = your_workspace()
    exercise = opened(mine, chapter)
    if not exercise.milestones:
        raise UserError(f"{exercise.label} has no milestones. Your database has them, as in mydb-5")
    place = checkpoints.place(mine, exercise)
    if number is not None:
        _require_reached(exercise, number, place)
    if as_json:
        listed = [
            {"number": at, "name": one.name, "rule": one.rule, "example": one.example, "notes": one.api}
            for at, one in enumerate(exercise.milestones[: place + 1], start=1)
            if number in (None, at)
        ]
        click.echo(json.dumps(listed, indent=2))
    elif number is not None:
        _show_task(exercise, number, place)
    else:
        _show_list(exercise, place)
        say(f"To open one, add its number: `kvlab milestones {exercise.key} 1`")


def choose_milestone(mine: Workspace, exercise: Exercise) -> None:
    """List the reached milestones, and show the one whose number the reader types. Needs `single_keys`."""
    place = checkpoints.place(mine, exercise)
    click.echo()
    _show_list(exercise, place)
    click.echo("To open one, type its number and Enter. To go back, press Enter: ", nl=False)
    number = _typed_number()
    click.echo("\n")
    if 1 <= number <= min(place + 1, len(exercise.milestones)):
        _show_task(exercise, number, place)
    elif number:
        say(f"The list has no milestone {number}. Press m to see it again.")


def _require_reached(exercise: Exercise, number: int, place: int) -> None:
    """Raise UserError unless the milestone with this number is at or before the index `place`."""
    if number > len(exercise.milestones):
        raise UserError(f"the last milestone of {exercise.key} is number {len(exercise.milestones)}")
    if number > place + 1:
        raise UserError(
            f"you haven't reached milestone {number} yet. After your last check, you were at milestone "
            f"{place + 1}. `kvlab check {exercise.key}` checks your file again"
        )


def _show_list(exercise: Exercise, place: int) -> None:
    say(f"The milestones that you have reached in {exercise.key}:\n")
    show_lines([*list_lines(exercise.milestones, place, width()), ("", "")])


def _show_task(exercise: Exercise, number: int, place: int) -> None:
    milestone = exercise.milestones[number - 1]
    show_lines(task_lines(milestone, f"Milestone {number}", width()))
    if milestone.api and number <= place:
        say(f"\n{EARLIER_NOTES}")


def _typed_number() -> int:
    """Read and show digits until Enter. Return their number, or 0 without any, or after another key."""
    digits = ""
    while (key := keyboard.pressed(1)) != "\n":
        if key.isascii() and key.isdecimal():
            digits += key
            click.echo(key, nl=False)
        elif key in _BACKSPACES:
            click.echo("\b \b" if digits else "", nl=False)
            digits = digits[:-1]
        elif key:
            return 0
    return int(digits or 0)
