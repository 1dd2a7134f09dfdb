"""Find the reader's workspace for a command, wherever they type it."""

from __future__ import annotations

from pathlib import Path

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


def reader_in(mine: Workspace | None) -> Reader:
    """Return the reader of this workspace, and say if it has just got their earlier work."""
    you = Reader(mine)
    if said := you.adopt_folder():
        say(said, err=True)
    return you
