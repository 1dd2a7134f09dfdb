"""Delivered: read what course systems say about the files that students hand in.

The names of files have the student, the attempt, and whether it was late. Gradescope has a list instead.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterable
from datetime import datetime

import msgspec

from kvlab.course.grade.names import Student
from kvlab.course.grade.nested import File


class Delivered(msgspec.Struct, frozen=True):
    """What the name of a file or a folder says."""

    whole: str
    student: Student
    who: str
    """The part of the name that has the student in it."""
    name: str = ""
    """What the student called the file. "" for a folder."""
    late: bool = False
    attempt: str = ""
    """When it was handed in. A later time comes later in the alphabet."""
    upload: int = 0
    """The number that Canvas gave to the file."""


_UPLOAD = r"(?:(?P<upload>\d\d+)_(?P<file>.+)|(?P<typed>(?:text|link)\.html))"
"""Canvas numbers each file. What a student typed into its text box has no number."""
_NAMES = {
    "canvas": [r"(?P<late>LATE_)?(?P<who>anon_(?P<id>\w+?))_" + _UPLOAD,
               r"(?P<who>\w+?)_(?P<late>LATE_)?(?P<id>\d+)_" + _UPLOAD],
    "moodle": [r"(?P<who>.+)_(?P<id>\d+)_assignsubmission_[a-z]+(?:_(?P<file>.*))?"],
    "blackboard": [r"(?P<who>.*?(?P<id>[^_]+))_attempt_(?P<at>\d{4}(?:-\d\d){5})(?:_(?P<file>.+)|\.txt)?"],
    "brightspace": [r"(?P<id>\d+)-\d+ - (?P<who>.+?) - (?P<at>.*?\d{4}.*?)(?: - (?P<file>.+))?"],
    "gradescope": [r"(?P<who>submission_\d+)"],
}  # fmt: skip
_PATTERNS = {re.compile(one): system for system, every in _NAMES.items() for one in every}


def delivered(part: str) -> Delivered | None:
    """Read the name of a file or a folder. Returns None if no course system has made it."""
    for pattern, system in _PATTERNS.items():
        if found := pattern.fullmatch(part):
            said = {name: text or "" for name, text in found.groupdict().items()}
            name = said["id"] if system == "blackboard" else said["who"]
            ids = (said["id"],) if "id" in said else ()
            is_receipt = system == "blackboard" and part.endswith(".txt")  # there's one for each attempt
            return Delivered(
                part,
                Student(name, ids, system),
                said["who"],
                said.get("file") or said.get("typed") or ("the receipt" if is_receipt else ""),
                late=bool(said.get("late")),
                attempt=_sorted(said.get("at", "")),
                upload=int(said.get("upload") or 0),
            )
    return None


def _sorted(time: str) -> str:
    """Return a time so that later ones come later in the alphabet. Brightspace writes Dec 20, 2026 1000 AM.
    Returns "" for a form that we don't know: then all attempts count."""
    if re.match(r"\d{4}-", time):
        return time
    for form in ("%b %d, %Y %I%M %p", "%B %d, %Y %I%M %p", "%d %B, %Y %H%M"):
        with contextlib.suppress(ValueError):
            return datetime.strptime(time, form).isoformat()
    return ""


GRADESCOPES = "submission_metadata.yml"
"""The list of students that comes with Gradescope's submissions."""


def groups_in(files: Iterable[File]) -> dict[tuple[str, ...], tuple[Student, ...]]:
    """Return the students of each folder, by its path."""
    return {
        (*file.path[:-1], folder): students
        for file in files
        if file.data is not None and file.name == GRADESCOPES
        for folder, students in students_of(file.data.decode("utf-8", errors="replace")).items()
    }


def students_of(text: str) -> dict[str, tuple[Student, ...]]:
    """Read submission_metadata.yml: the students of each folder. A group has several."""
    found: dict[str, list[dict[str, str]]] = {}
    people: list[dict[str, str]] = []
    inside, column = False, 0
    for line in text.splitlines():
        if folder := re.fullmatch(r"(\S.*):\s*", line):
            people = found.setdefault(_plain(folder[1]), [])
            inside = False
        elif re.match(r"  :\w+:", line):
            inside, column = line.startswith("  :submitters:"), 0
        elif inside and (field := re.match(r"\s+(- )?:(\w+):(.*)", line)):
            column = column or field.start(2)
            if field.start(2) > column:
                continue  # it's part of another field
            if field[1]:
                people.append({})
            if people:
                people[-1][field[2]] = _plain(field[3].strip())
    return {
        folder: tuple(
            Student(
                one.get("name") or one.get("email") or folder,
                tuple(one[key] for key in ("sid", "email") if one.get(key)),
                "gradescope",
            )
            for one in people
        )
        for folder, people in found.items()
        if people
    }


def _plain(text: str) -> str:
    """Take the quotes from a value of YAML."""
    if text.startswith("'") and text.endswith("'"):
        return text[1:-1].replace("''", "'")
    if text.startswith('"') and text.endswith('"'):
        try:
            return str(json.loads(re.sub(r"\\x(\w\w)", r"\\u00\1", text)))
        except ValueError:
            return text[1:-1]
    return "" if text in ("null", "~") else text
