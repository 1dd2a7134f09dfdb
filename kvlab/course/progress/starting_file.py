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


def begin(mine: Workspace, of: Exercise) -> bool:
    """Make sure that a step of mydb has its files. Returns whether the reader's file is new to them.

    Raises UserError or OSError.
    """
    if not of.starts_as_copy:
        return False
    mine.keep_track()
    (folder := mine.chapter_folder(of)).mkdir(parents=True, exist_ok=True)
    with locked(folder):
        is_new = not (folder / of.piece).exists() or _was_copied_too_early(mine, of)
        if is_new:
            _copy(mine, of, ours=False, is_unasked=True)
        elif _came_with_the_workspace(mine, of):
            mine.note(of.key, FROM, f"{OURS} {mine.version(of)}")
            return True
    return is_new


def reset(mine: Workspace, of: Exercise, *, ours: bool = False) -> Path | None:
    """Begin a step of mydb again. Returns the backup of the old file, if there was one."""
    mine.keep_track()
    (folder := mine.chapter_folder(of)).mkdir(parents=True, exist_ok=True)
    with locked(folder):
        return _copy(mine, of, ours=ours)


def yours_before(mine: Workspace, of: Exercise) -> Exercise | None:
    """Return the step before, if the reader has a file of it. A copy that they only looked at is none."""
    before = of.previous
    return before if before and (mine.has_begun(before) or _passes(mine, before)) else None


def origin(mine: Workspace, of: Exercise) -> str:
    """Say what the reader's file began as. "" if that isn't known, as in a file from elsewhere."""
    words, before = _origin_words(mine, of), of.previous
    if not words:
        return ""
    if before is None:
        return f"{of.piece} begins as an empty class."
    copy = f"{of.piece} begins as a copy of"
    if YOURS in words:
        warning = "" if _passes(mine, before) else ", which hasn't passed its checks"
        backups = [word.removeprefix(BACKUP) for word in words if word.startswith(BACKUP)]
        kept = f" Your earlier copy is now {backups[0]}." if backups else ""
        return f"{copy} your {before.piece}{warning}.{kept}"
    why = "as you chose" if CHOSEN in words else "because you hadn't written one"
    return f"{copy} our {before.piece}, {why}."


def earlier_text(mine: Workspace | None, of: Exercise) -> str:
    """Return the file that this step of mydb builds on: the one it began as. "" if there is none."""
    if mine is None or not of.starts_as_copy:
        return ""
    if OURS in _origin_words(mine, of):
        return of.starter_text
    try:
        return read_text(mine.chapter_folder(before) / before.piece) if (before := of.previous) else ""
    except (OSError, UserError):  # it only helps to choose the lines of a report
        return ""


def is_from_yours(mine: Workspace, of: Exercise) -> bool:
    return YOURS in _origin_words(mine, of)


def _origin_words(mine: Workspace, of: Exercise) -> list[str]:
    return mine.noted().get((of.key, FROM), "").split()


def _passes(mine: Workspace, of: Exercise) -> bool:
    return (of.key, "build") in mine.done() and bool(mine.version(of))


def _came_with_the_workspace(mine: Workspace, of: Exercise) -> bool:
    """Return whether this is the first step's file, and the reader hasn't opened that step yet."""
    return of.previous is None and not _origin_words(mine, of) and not mine.has_begun(of)


def _was_copied_too_early(mine: Workspace, of: Exercise) -> bool:
    """Return whether the reader only had a look at this step, and has finished the one before since."""
    words, before = _origin_words(mine, of), of.previous
    if before is None or not words or CHOSEN in words or (of.key, "build") in mine.noted():
        return False
    copy = read_text(mine.piece(of))
    if not names_code(" ".join(words), copy) or not _passes(mine, before):
        return False
    return not same_code(copy, read_text(mine.piece(before)))


def _copy(mine: Workspace, of: Exercise, *, ours: bool, is_unasked: bool = False) -> Path | None:
    target = mine.chapter_folder(of) / of.piece
    if not ours and (before := yours_before(mine, of)):
        code, source = mine.piece(before).read_bytes(), YOURS
    else:
        code, source = of.starter_text.encode(), f"{OURS} {CHOSEN}" if ours else OURS
    mine.give(of, Updated())
    checkpoints.forget(mine, of)
    kept = target.rename(free_name(target)) if target.exists() else None
    if kept and is_unasked and not names_text(" ".join(_origin_words(mine, of)), read_text(kept)):
        source += f" {BACKUP}{kept.name}"
    # The note comes first. Without it, the copy would look like new work, and move the reader's place.
    mine.note(of.key, FROM, f"{source} {version_of(text_of(code))}")
    with target.open("xb") as file:
        file.write(code)
    return kept
