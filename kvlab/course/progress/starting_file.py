"""Make the file that a chapter of mydb begins with: a copy of the reader's last one, or of ours.

That happens when the chapter's Build begins, because only then is the file before it finished. A line of the
progress file says where the copy came from:

    mydb-5 from yours file=0a1b2c3d4e5f code=1b2c3d4e5f6a
    mydb-6 from ours chosen file=6a7b8c9d0e1f code=7b8c9d0e1f2a

Invariant: a file is only replaced after it has become a backup.
"""

from __future__ import annotations

from pathlib import Path

from kvlab.course.digests import names_code, names_text, same_code, version_of
from kvlab.course.exercise_interface import Exercise
from kvlab.course.progress import checkpoints
from kvlab.course.progress.file import FROM
from kvlab.course.progress.locking import locked
from kvlab.course.workspace import Updated, Workspace, free_name
from kvlab.errors import UserError
from kvlab.text.textfile import read_text, text_of

YOURS, OURS, CHOSEN = "yours", "ours", "chosen"
BACKUP = "backup="
"""What begins the word that names the backup of an early copy, if the reader had changed its text."""


def begin(workspace: Workspace, exercise: Exercise) -> bool:
    """Make sure that a step of mydb has its files. Returns whether the reader's file is new to them.

    Raises UserError or OSError.
    """
    if not exercise.starts_as_copy:
        return False
    workspace.keep_track()
    (folder := workspace.chapter_folder(exercise)).mkdir(parents=True, exist_ok=True)
    with locked(folder):
        is_new = not (folder / exercise.piece).exists() or _was_copied_too_early(workspace, exercise)
        if is_new:
            _copy_starting_file(workspace, exercise, ours=False, is_unasked=True)
        elif _came_with_the_workspace(workspace, exercise):
            workspace.note(exercise.key, FROM, f"{OURS} {workspace.version(exercise)}")
            return True
    return is_new


def reset(workspace: Workspace, exercise: Exercise, *, ours: bool = False) -> Path | None:
    """Replace the reader's file of a step by a new copy. Return the old file's backup, if there is one."""
    workspace.keep_track()
    (folder := workspace.chapter_folder(exercise)).mkdir(parents=True, exist_ok=True)
    with locked(folder):
        return _copy_starting_file(workspace, exercise, ours=ours)


def readers_previous_step(workspace: Workspace, exercise: Exercise) -> Exercise | None:
    """Return the step before, if the reader has a file of it. A copy that they only looked at is none."""
    before = exercise.previous
    return before if before and (workspace.has_begun(before) or _passes(workspace, before)) else None


def origin(workspace: Workspace, exercise: Exercise) -> str:
    """Say what the reader's file began as. "" if that isn't known, as in a file from elsewhere."""
    words, before = _origin_words(workspace, exercise), exercise.previous
    if not words:
        return ""
    if before is None:
        return f"{exercise.piece} begins as an empty class."
    copy = f"{exercise.piece} begins as a copy of"
    if YOURS in words:
        warning = "" if _passes(workspace, before) else ", which hasn't passed its checks"
        backups = [word.removeprefix(BACKUP) for word in words if word.startswith(BACKUP)]
        kept = f" Your earlier copy is now {backups[0]}." if backups else ""
        return f"{copy} your {before.piece}{warning}.{kept}"
    why = "as you chose" if CHOSEN in words else "because you hadn't written one"
    return f"{copy} our {before.piece}, {why}."


def earlier_text(workspace: Workspace | None, exercise: Exercise) -> str:
    """Return the file that this step of mydb builds on: the one it began as. "" if there is none."""
    if workspace is None or not exercise.starts_as_copy:
        return ""
    if OURS in _origin_words(workspace, exercise):
        return exercise.starter_text
    try:
        before = exercise.previous
        return read_text(workspace.chapter_folder(before) / before.piece) if before else ""
    except (OSError, UserError):  # it only helps to choose the lines of a report
        return ""


def is_from_yours(workspace: Workspace, exercise: Exercise) -> bool:
    """Return whether the step's file began as a copy of the reader's own file, and not of ours."""
    return YOURS in _origin_words(workspace, exercise)


def _origin_words(workspace: Workspace, exercise: Exercise) -> list[str]:
    """Return the words of the progress file's note on where the step's file was copied from."""
    return workspace.noted().get((exercise.key, FROM), "").split()


def _passes(workspace: Workspace, exercise: Exercise) -> bool:
    """Return whether the reader's file exists, has passed its checks, and hasn't changed since."""
    return (exercise.key, "build") in workspace.done() and bool(workspace.version(exercise))


def _came_with_the_workspace(workspace: Workspace, exercise: Exercise) -> bool:
    """Return whether this is the first step's file, and the reader hasn't opened that step yet."""
    is_first = exercise.previous is None
    return is_first and not _origin_words(workspace, exercise) and not workspace.has_begun(exercise)


def _was_copied_too_early(workspace: Workspace, exercise: Exercise) -> bool:
    """Return whether the reader only had a look at this step, and has finished the one before since."""
    words, before = _origin_words(workspace, exercise), exercise.previous
    if before is None or not words or CHOSEN in words or (exercise.key, "build") in workspace.noted():
        return False
    copy = read_text(workspace.piece(exercise))
    if not names_code(" ".join(words), copy) or not _passes(workspace, before):
        return False
    return not same_code(copy, read_text(workspace.piece(before)))


def _copy_starting_file(
    workspace: Workspace, exercise: Exercise, *, ours: bool, is_unasked: bool = False
) -> Path | None:
    """Copy the reader's previous file, or else ours, to this step. Return the old file's backup or None."""
    target = workspace.chapter_folder(exercise) / exercise.piece
    if not ours and (before := readers_previous_step(workspace, exercise)):
        code, source = workspace.piece(before).read_bytes(), YOURS
    else:
        code, source = exercise.starter_text.encode(), f"{OURS} {CHOSEN}" if ours else OURS
    workspace.give(exercise, Updated())
    checkpoints.forget(workspace, exercise)
    kept = target.rename(free_name(target)) if target.exists() else None
    if kept and is_unasked and not names_text(" ".join(_origin_words(workspace, exercise)), read_text(kept)):
        source += f" {BACKUP}{kept.name}"
    # The note comes first. Without it, the copy would look like new work, and move the reader's place.
    workspace.note(exercise.key, FROM, f"{source} {version_of(text_of(code))}")
    with target.open("xb") as file:
        file.write(code)
    return kept
