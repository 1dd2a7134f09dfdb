"""Owners: decide whose each file is. It's certain, or it's a question for the instructor.

Invariant: two different IDs of a course system are never one student, unless a person says so.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec

from kvlab.course.exercise_interface import Exercise
from kvlab.course.verdict import Key
from kvlab.errors import UserError
from kvlab.grade.manual_review import SavedAnswers
from kvlab.grade.roster.class_list import ClassList, as_folder
from kvlab.grade.roster.lookup import Names, Student, joined, spellings
from kvlab.grade.uploads.archives import ARCHIVE, UNKNOWN_LETTER, File, as_text, files_in
from kvlab.grade.uploads.lms_file_names import GRADESCOPES, Upload, read_download, versions, without_drafts
from kvlab.grade.uploads.student_folders import read_folders
from kvlab.text.textfile import text_of

_LISTS = ("index.html", GRADESCOPES, ".csv", ".xls", ".xlsx")  # what lies next to the students
BY_ANSWER = "your answer"
"""Why a file is a student's, if answers.csv says so."""
NO_EXERCISE = "not an exercise"
"""The result of a file that has no code to grade."""


class SubmittedFile(msgspec.Struct, gc=False):
    """A file that was handed in, why it's its student's, and what became of it: a row of files.csv."""

    file: File
    source: Path
    inside: tuple[str, ...]
    """The file's path in the student's submission, under the name that the student gave it."""
    upload: Upload = msgspec.field(default_factory=Upload)
    why: str = ""
    group: frozenset[Student] = frozenset()
    result: str = ""
    chapter: Key = 0
    """Set instead of `result`, if the checks decide whether it counts."""
    source_number: int = 0  # in the order of the command: a later source is a later attempt

    @property
    def path(self) -> str:
        return f"{as_text(str(self.source))}: {'/'.join(self.file.path)}"

    @property
    def attempt(self) -> tuple[int, str]:
        return self.source_number, self.upload.attempt

    @property
    def is_game(self) -> bool:
        """Go by the name, such as break (1).scenario, or by the line `inbox` that each saved game has."""
        name = self.inside[-1].lower()
        if self.result != NO_EXERCISE or ".scenario" not in name or name == "break_solution.scenario":
            return False
        return "break" in name or "\ninbox " in text_of(self.file.content)


class Owner(msgspec.Struct, frozen=True):
    """The students that a name in a download stands for. If it isn't certain, the name stands for itself."""

    students: tuple[Student, ...]
    why: str
    question: str = ""


def submitted_files(
    source: Path, names: Names, answers: SavedAnswers, named: Sequence[Exercise] = ()
) -> Iterator[SubmittedFile]:
    """Find the files in one folder, zip or file, and the names of their students. Raises UserError."""
    every = files_in(source)
    files = without_drafts([file for file in every if not file.skipped])
    places = read_download(files, names)
    unplaced = (file for file in files if file.place_in(places) is None)
    if rest := [file for file in unplaced if not file.name.lower().endswith(_LISTS)]:
        whole = source.resolve().parent if source.is_file() and not ARCHIVE.search(source.name) else source
        folders = read_folders(rest, names, ARCHIVE.sub("", as_text(whole.resolve().name)), named)
        places |= folders | versions(folders, rest)
    for file in every:
        place = file.place_in(places)
        if place and places[place].is_mixed and answers.last(name := "/".join(file.path[: len(place) + 1])):
            places[place := file.path[: len(place) + 1]] = Upload(name, (Student(name),))
        upload = Upload() if place is None else places[place]
        inside = (*filter(None, [upload.name]), *file.path[len(place or ()) :])
        yield SubmittedFile(file, source, inside or file.path[-1:], upload)


def find_owners(
    files: Sequence[SubmittedFile], listed: ClassList | None, answers: SavedAnswers
) -> dict[Student, Owner]:
    """Decide who each name in the downloads is. Raises UserError for an answer that names no student."""
    sent = defaultdict(list)
    for one in files:
        for sender in one.upload.students:
            sent[sender].append(one)
    if not sent:
        raise UserError("there are no submissions here. Give a folder or a zip of them, as you downloaded it")
    names = listed.names if listed else Names(one for one in sent if one.system)
    groups = listed.groups() if listed else {}
    owners = {sender: _owner(sender, mine[0].upload, names, listed, groups) for sender, mine in sent.items()}
    said = {sender: answers.about(sender.label, [one.file for one in sent[sender]]) for sender in sent}
    for sender in filter(said.get, sent):
        owners[sender] = Owner(_answered(sender, said[sender], names, listed, answers), BY_ANSWER)
    doubts = dict(_doubts(owners, sent, listed, answers))
    for sender in (one for one in sent if not said[one] and (one in doubts or not owners[one].students)):
        why = doubts.get(sender, owners[sender].why)
        likely = names.suggest(sender.label) or names.suggest(" ".join(sent[sender][-1].inside))
        question = f"whose is this? {why[0].upper()}{why[1:]}.{likely if listed else ''}"
        owners[sender] = Owner((sender,), why, question)
    return owners


def _owner(
    sender: Student,
    upload: Upload,
    names: Names,
    listed: ClassList | None,
    groups: dict[str, tuple[Student, ...]],
) -> Owner:
    """Return the students that one name stands for, or none and why."""
    student, why = names.find(sender)
    if sender.system == "moodle" and as_folder(sender.name) in groups:
        return Owner(groups[as_folder(sender.name)], "the group")  # its number is no student's
    if listed and (owner := _repository_owner(upload, listed)):
        return owner
    if upload.is_mixed:
        said = "several folders in it have the same piece. Each student needs a line, as"
        return Owner((), f"{said} {sender.name}/FOLDER")
    if upload.doubt:
        return Owner((), upload.doubt)
    if not student and UNKNOWN_LETTER.search(sender.name):
        return Owner((), "the zip doesn't say which alphabet it uses")
    if not listed and (sender.system or not student):
        return Owner((sender,), "its name")
    if student and not _names_agree(sender, student):
        return Owner((), "the ID is in your list, but with another name")
    return Owner((student,) if student else (), why)


def _repository_owner(upload: Upload, listed: ClassList) -> Owner | None:
    """Return all members of a clone, if a list names its repository. A team may have one member's name."""
    name = ARCHIVE.sub("", upload.whole).casefold()
    without_branch = re.sub(r"-(main|master)$", "", name)  # as in GitHub's "Download ZIP"
    named = listed.repositories.get(name) or listed.repositories.get(without_branch) or []
    members = tuple(dict.fromkeys(named))
    strangers = [one.name for one in members if one not in listed.rows]
    if members and not strangers:
        return Owner(members, "the repository")
    if len(members) > 1:
        return Owner((), f"your list lacks {'; '.join(strangers)} of this team. Name all, as Ann + Ben")
    return None


def _doubts(
    owners: dict[Student, Owner], sent: dict[Student, list[SubmittedFile]], listed: ClassList | None,
    answers: SavedAnswers,
) -> Iterator[tuple[Student, str]]:  # fmt: skip
    """Yield the names that need an answer even if they fit a student, and why."""
    ids = {(one, *sender.keys[0]) for sender in sent if sender.keys for one in owners[sender].students}
    count = Counter((student, kind) for student, kind, _ in ids)
    is_complete = not listed or listed.rows.keys() <= {one for by in owners.values() for one in by.students}
    for sender, owner in owners.items():
        upload = sent[sender][0].upload
        if earlier := answers.last(sender.label):
            yield sender, f"its files have changed since you answered `{earlier}`"
        elif upload.is_team and not is_complete and sender == upload.students[0]:
            yield sender, "ILIAS names only the members of a team that uploaded. Name all, as Ann + Ben"
        elif sender.keys and owner.students:
            student, key = owner.students[0], sender.keys[0]
            if key not in student.keys and count[student, key[0]] > 1:
                yield sender, "another submission has the same name"


def _answered(
    sender: Student, answer: str, names: Names, listed: ClassList | None, answers: SavedAnswers
) -> tuple[Student, ...]:
    """Return the students in an answer: none for `ignore`, and several for `Ann + Ben`. Raises UserError."""
    if answer.casefold() in ("ignore", "unlisted"):
        return (sender,) if answer.casefold() == "unlisted" else ()
    found = {one: names.typed(one) for one in answer.split(" + ")}
    if listed and (wrong := next((one for one in found if found[one] is None), None)):
        raise UserError(
            f"{answers.path}: {sender.label}, {answer}\nThere's no student {wrong!r} in your list, or more "
            f"than one.{names.suggest(wrong)} Write a name or an ID, or ignore, or unlisted"
        )
    return tuple(student or Student(one) for one, student in found.items())


def _names_agree(sender: Student, student: Student) -> bool:
    """Return False if the name beside an ID speaks against it. Moodle numbers the students anew in each
    assignment, and can hide their names. What ILIAS and Sakai write may also be a folder that you named."""
    name, known = joined(sender.name), {"".join(one) for one in spellings(student.name)}
    if sender.system == "moodle" and student.number("moodle"):
        return joined(student.ids[0]).startswith(name) or any(one in name for one in known)
    return sender.system not in ("ilias", "sakai") or name in known or student.name in student.ids
