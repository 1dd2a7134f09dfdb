"""Saving: a win becomes the break.scenario of its chapter or case, and counts as a typed one does."""

from __future__ import annotations

import os

from kvlab.course.exercises import Exercise
from kvlab.course.workspace import Workspace, free_name
from kvlab.errors import UserError

FILE = "break.scenario"


def save_win(workspace: Workspace, chapter: Exercise, scenario: str) -> str:
    """Keep a backup of the file that was there. Return a sentence. Raises UserError or OSError."""
    workspace.noted()  # a progress file with a mistake stops this before any file has changed
    target, data = workspace.existing_folder(chapter) / FILE, scenario.encode()
    if not target.parent.is_dir():
        raise UserError(f"your workspace doesn't have {chapter.label}. `kvlab reset {chapter.key}` adds it")
    said = f"Saved as {target.relative_to(workspace.folder).as_posix()}."
    if target.exists() and (before := target.read_bytes()) != data:
        backup = free_name(target)
        backup.write_bytes(before)
        said += f" What that file had is now in {backup.name}."
    part = target.with_suffix(f".{os.getpid()}.part")
    part.write_bytes(data)
    part.replace(target)  # in one step, so an interrupted write can't damage the file
    workspace.note(chapter.key, "break", FILE)
    return said
