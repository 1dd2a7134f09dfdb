"""Find the reader's workspace for a command, wherever they type it."""

from __future__ import annotations

import sys
from pathlib import Path

import click

from kvlab.cli.terminal.output import say
from kvlab.course.progress import user_state
from kvlab.course.workspace import Workspace
from kvlab.lab.progress.reader_progress import Reader


def your_workspace() -> Workspace:
    """Return the workspace, and name it if you aren't in it. Raises UserError if you have none."""
    mine = user_state.find_workspace()
    if not Path.cwd().is_relative_to(mine.folder):
        say(f"Using your workspace {mine.folder}.", err=True)
    return mine


def offer_a_workspace() -> None:
    """Ask a newcomer at a terminal whether to make the usual one. Raises UserError or OSError."""
    if user_state.reader_workspace() is not None or not (sys.stdin and sys.stdin.isatty()):
        return
    from kvlab.lab.book.pages.create_workspace import USUAL, make_or_use  # slow to import

    if click.confirm(f"You write your code in a folder of your own. Use {USUAL}?", default=True):
        reader_in(make_or_use(USUAL))


def reader_in(mine: Workspace | None) -> Reader:
    """Return the reader of this workspace, and say if it has just got their earlier work."""
    you = Reader(mine)
    if said := you.adopt_folder():
        say(said, err=True)
    return you
