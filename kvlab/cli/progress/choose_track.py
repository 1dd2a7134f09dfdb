"""Choose what Build is, in a terminal: with an option, or as the answer to a question."""

from __future__ import annotations

import sys

import click

from kvlab.cli.progress.next_step import HOW_TO_CHOOSE
from kvlab.cli.terminal import keyboard
from kvlab.cli.terminal.output import say
from kvlab.course.curriculum import TRACKS, WHICH_TRACK, Track
from kvlab.course.workspace import Workspace

track_option = click.option(
    "--build",
    "track",
    type=click.Choice([track.value for track in TRACKS]),
    help="Choose what you write in each chapter's Build step: a whole database (mydb), or pieces of ours.",
)


def choose(mine: Workspace, track: str | None) -> None:
    """Save what --build says, if it was given."""
    if track is not None:
        mine.choose_track(Track(track))


def ask_once(mine: Workspace) -> bool:
    """Ask a reader who has begun the pieces how to go on. Returns False if they quit.

    Call it within `keyboard.single_keys`. Without a terminal, it only says how to choose.
    """
    if mine.track() is not Track.UNDECIDED:
        return True
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        say(HOW_TO_CHOOSE, err=True)
        return True
    answers = {str(number): track for number, track in enumerate(TRACKS, start=1)}
    click.clear()
    say(f"{WHICH_TRACK}\n", bold=True)
    for key, track in answers.items():
        say(f"  {key}  {TRACKS[track]}")
    say("\nPress 1 or 2, or q to quit. `kvlab progress --build` changes it later.")
    while (key := keyboard.pressed(1.0)) not in (*answers, "q", keyboard.END):
        pass
    choose(mine, answers.get(key))
    return key in answers
