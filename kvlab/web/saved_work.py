"""Read the work in a zip, or in a single file, in the form in which docs/live/work.js stores it."""

import re
from pathlib import Path
from typing import Any, Literal

import msgspec

from kvlab.course import workspace_zip
from kvlab.course.catalog import exercises, find_exercise
from kvlab.course.curriculum import Noted
from kvlab.course.digests import names_code
from kvlab.course.exercise_interface import Exercise
from kvlab.course.progress.checkpoints import CACHE
from kvlab.course.progress.file import FROM, PROGRESS, done_in
from kvlab.course.progress.newest_file import OURS, copied_from
from kvlab.course.released_files import is_given, is_starter
from kvlab.course.verdict import Checkpoint, Key
from kvlab.design.examples import EXAMPLES, UNFINISHED
from kvlab.text.textfile import text_of

SITE_STATE = f"{CACHE}/site.json"
CHANGED = "file=another"
"""The note of a pass whose file has changed since, as a workspace writes it."""


class _Stored(msgspec.Struct, rename="camel", omit_defaults=True):
    """A part of site.json, whose names are JavaScript's."""


class _Origin(_Stored):
    text: str
    is_ours: bool
    of: str | None = None


class _Version(_Stored):
    field: Literal["text", "scenario"]
    text: str
    why: str
    at: int | None = None
    checkpoint: str = ""
    copy_of: str | None = None

    def __post_init__(self) -> None:
        self.checkpoint = _checkpoint_in(self.checkpoint)


class _ExerciseState(_Stored):
    origin: _Origin | None = None
    prefers_ours: bool = False
    has_won_second: bool = False
    at: int | None = None
    earlier: list[_Version] = []


class _SiteState(_Stored):
    """What only the site keeps. docs/live/exercises/backup.js writes it."""

    format: Literal[1] = 1
    exercises: dict[str, _ExerciseState] = {}
    entries: dict[str, str] = {}


def work_in(path: Path, opened: Key) -> dict[str, Any]:
    """Return the `chapters`, the `progress` and the other `entries` in this file. Raises UserError.

    Unchanged starters stay out. A Python file that has the name of no exercise counts as that of the `opened`
    one, and `hasOtherName` says so.
    """
    if path.suffix != ".py":
        return _work_in_files(workspace_zip.read(path))
    module = re.split(r"\W", path.name)[0]
    named = next((of for of in exercises().values() if of.module == module), None)
    of = named or find_exercise(opened)
    work = _work_in_files({f"{of.place}/{of.piece}": path.read_bytes(), PROGRESS: b""})
    return work if named else work | {"hasOtherName": True}


def _work_in_files(files: dict[str, bytes]) -> dict[str, Any]:
    noted, answer = done_in(text_of(files[PROGRESS])), {}
    try:
        state = msgspec.json.decode(files.get(SITE_STATE, b"{}"), type=_SiteState)
    except msgspec.DecodeError, UnicodeError:
        state = _SiteState()
        answer["leftOut"] = f"{SITE_STATE} is left out, because it's damaged or from a newer kvlab."
    found = []
    for of in exercises().values():
        if _has_changed_since_pass(of, files, noted):
            noted[of.key, "build"] = CHANGED
        work = msgspec.to_builtins(state.exercises.get(str(of.key), {})) | _work_on(of, files, noted)
        if "file=" in noted.get((of.key, FROM), ""):  # the file has begun again in a terminal
            work.pop("origin", None)
        if work:
            found.append({"number": of.key, "file": of.piece, "folder": Path(of.place).name} | work)
    for name in (*EXAMPLES, *UNFINISHED):
        work = msgspec.to_builtins(state.exercises.get(f"design-{name}", {}))
        if (design := files.get(f"{workspace_zip.WORKBENCH}/{name}.py")) is not None:
            work |= {"text": text_of(design), "isExample": False}
        if work:
            found.append({"number": f"design-{name}"} | work)
    lines = [f"{key} {word} {note}".rstrip() for (key, word), note in noted.items() if word != FROM]
    return answer | {"progress": lines, "chapters": found, "entries": state.entries}


def _has_changed_since_pass(of: Exercise, files: dict[str, bytes], noted: Noted) -> bool:
    """Return whether the exercise has a pass that names other code than the zip has."""
    note, code = noted.get((of.key, "build"), ""), files.get(f"{of.place}/{of.piece}")
    return "file=" in note and (code is None or CHANGED in note or not names_code(note, text_of(code)))


def _work_on(of: Exercise, files: dict[str, bytes], noted: Noted) -> dict[str, str]:
    """Return the `text` and the `scenario` that the reader has written, and what belongs to that text."""
    work = {}
    has_level = of.breaks or of.has_level
    for field, name in ({"text": of.piece} | ({"scenario": "break.scenario"} if has_level else {})).items():
        place = f"{of.place}/{name}"
        if place in files and _is_work(of, name, text := text_of(files[place]), noted):
            work[field] = text
    if "text" not in work:
        return work
    if of.starts_as_copy and of.optional and (origin := _copy_of(str(of.key), noted)):
        work["copyOf"] = origin
    if checkpoint := _checkpoint_in(files.get(f"{CACHE}/{of.key}.json", b"")):
        work["checkpoint"] = checkpoint
    return work


def _checkpoint_in(stored: bytes | str) -> str:
    """Return this checkpoint as JSON in today's format, or "" if it's empty or damaged."""
    checkpoint = Checkpoint.from_json(stored)
    return msgspec.json.encode(checkpoint).decode() if checkpoint.text else ""


def _copy_of(name: str, noted: Noted) -> str:
    """Return what an optional step's file began as, in the words of docs/live/work.js, or ""."""
    return OURS if OURS in noted.get((name, FROM), "").split() else copied_from(name, noted)


def _is_work(of: Exercise, name: str, text: str, noted: Noted) -> bool:
    """Return whether the reader has written this file. A page makes its own copies for mydb."""
    if name != of.piece:
        return not is_given(of, name, text)
    is_a_copy = names_code(noted.get((of.key, FROM), ""), text)
    if is_given(of, name, text) or (is_a_copy and (of.key, "build") not in noted):
        return False
    has_own_words = not set(re.findall(r"\w+", text)) <= set(re.findall(r"\w+", of.starter_text))
    return has_own_words or not is_starter(of, text)  # a formatter adds no word, but a comment does
