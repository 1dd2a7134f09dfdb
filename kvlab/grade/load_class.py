"""Put a class together from its list, its submissions, and what you have written by hand."""

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import msgspec
from msgspec.structs import replace

from kvlab.course.catalog import find_exercise
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.registry import MYDB
from kvlab.course.verdict import Key
from kvlab.errors import UserError
from kvlab.grade.class_sanity_checks import choose_assignment, implausible
from kvlab.grade.corrections import Corrections, read_corrections
from kvlab.grade.manual_review import SavedAnswers
from kvlab.grade.roster.class_list import ClassList, read_lists
from kvlab.grade.roster.lookup import Names, Student
from kvlab.grade.spreadsheet import is_sheet
from kvlab.grade.submissions import LATE, Submission, submission
from kvlab.grade.teams import add_teammates, team_questions
from kvlab.grade.tracks import ALL_OF_MYDB, required
from kvlab.grade.uploads.owners import Owner, SubmittedFile, find_owners, submitted_files
from kvlab.grade.uploads.piece_names import all_chapters, counts


class LoadedClass(msgspec.Struct, frozen=True):
    """A class that is ready to be graded."""

    listed: ClassList | None
    chapters: list[Exercise]
    """Those that you named. Without any, those that count for at least one student."""
    submissions: list[Submission]
    """With a class list, they are in its order, and a student that's missing has an empty one."""
    ownerless: list[SubmittedFile]
    answers: SavedAnswers
    corrections: Corrections
    question: dict[str, str]
    """The question about the whole class, if there's one. Then it's the only one, and nothing is imported."""

    @property
    def questions(self) -> dict[str, str]:
        """Return what to ask. Namesakes wait for one answer: the last row has its question."""
        each = {what: text for one in self.submissions for what, text in one.questions.items()}
        return self.question or each

    @property
    def team_questions(self) -> dict[str, str]:
        """Return what you may answer once nothing else is open. Until then, we don't know who is missing."""
        return {} if self.questions else team_questions(self.submissions, self.answers)


def gather(paths: Sequence[Path], numbers: Sequence[Key] = (), out: Path | None = None) -> LoadedClass:
    """Read the class lists and the submissions in `paths`, and your files in `out`. Raises UserError."""
    if not (sources := [path for path in dict.fromkeys(paths) if not is_sheet(path)]):
        said = f"{paths[0]} is a class list. Which" if paths else "which"
        raise UserError(f"{said} submissions do you want to grade? Give the zip or the folder that has them")
    listed, answers = read_lists([path for path in paths if path not in sources]), SavedAnswers(out)
    names, named = listed.names if listed else Names(), chosen(numbers)
    found = (submitted_files(path, names, answers, named) for path in sources)
    files = [replace(one, source_number=at) for at, some in enumerate(found) for one in some]
    question = choose_assignment(files, named, answers)
    owners = find_owners(files, listed, answers)
    theirs, ownerless = _hand_out(files, owners, listed)
    add_teammates(theirs, names, answers)
    every = [submission(student, mine, named, answers) for student, mine in theirs.items()]
    _note_doubts(every, owners, names)
    _note_ignored_uploads(every, owners, names)
    _introduce(every, listed, names)
    corrections = read_corrections(out, names, named) if out else {}
    chapters = _choose_chapters(every, named, corrections)
    for mine in every:
        done = (*mine.versions, *mine.corrected)
        mine.missing = [of.key for of in required(named, done) if of.key not in done]
        mine.ask_if_empty(chapters)
        mine.note_useless(answers)
    question = question or implausible(every, listed, [one.file for one in files], answers)
    return LoadedClass(listed, chapters, every, ownerless, answers, corrections, question)


def chosen(numbers: Sequence[Key]) -> list[Exercise]:
    """Return the exercises that you named, each once. Raises UserError if two have the same piece."""
    found: dict[str, Exercise] = {}
    keys = [key for typed in numbers for key in (MYDB if typed == ALL_OF_MYDB else [typed])]
    for one in map(find_exercise, keys):
        if (other := found.setdefault(one.piece, one)).found_by != one.found_by:
            raise UserError(
                f"{other.found_by} and {one.found_by} both ask for {one.piece}. Grade one at a time"
            )
    return list(found.values())


def _hand_out(
    files: Sequence[SubmittedFile], owners: dict[Student, Owner], listed: ClassList | None
) -> tuple[dict[Student, list[SubmittedFile]], list[SubmittedFile]]:
    """Give each file to its students: several, if they are a group. Also return the files that have none."""
    theirs: dict[Student, list[SubmittedFile]] = {student: [] for student in (listed.rows if listed else ())}
    ownerless = []
    for one in files:
        found = {student: owners[by].why for by in one.upload.students for student in owners[by].students}
        for student, why in found.items():
            theirs.setdefault(student, []).append(replace(one, why=why, group=frozenset(found)))
        if not found:
            ownerless.append(replace(one, result="ignored" if one.upload.students else "not a submission"))
    return theirs, ownerless


def _note_doubts(every: Sequence[Submission], owners: dict[Student, Owner], names: Names) -> None:
    """A name that's in question waits for the answer. So do both Ann Lees, while a folder `Ann Lee` does."""
    questions = {sender: owner.question for sender, owner in owners.items() if owner.question}
    namesakes = {one: by.label for by in questions if not by.keys for one in names.with_name(by.name)}
    for mine in every:
        if mine.student in questions:
            mine.doubts[mine.student.label] = questions[mine.student]
        elif label := namesakes.get(mine.student):
            mine.doubts[label] = f"the files of {label} may be theirs"


def _note_ignored_uploads(every: Sequence[Submission], owners: dict[Student, Owner], names: Names) -> None:
    """Without a note, such a student would look like one who has uploaded nothing."""
    ignored = {names.find(sender)[0] for sender, owner in owners.items() if not owner.students}
    for mine in every:
        if mine.student in ignored and not mine.files:
            mine.notes.append("has an upload, but your answer about it is `ignore`")


def _introduce(every: list[Submission], listed: ClassList | None, names: Names) -> None:
    """Give each student a name of their own and a place in the table, and say if they were late."""
    count, late = Counter(one.name for one in every), listed.late() if listed else set()
    for mine in every:
        names.add(mine.student, mine.student)  # so a correction finds them, also without a list
        if count[mine.name] > 1:
            mine.name = mine.student.label
        if late_files := [one for one in mine.files if one.upload.late or mine.student in late]:
            mine.notes.insert(0, LATE)
            mine.late = [key for key in mine.versions if any(one.chapter == key for one in late_files)]
    if not listed:
        every.sort(key=lambda one: one.name.casefold())


def _choose_chapters(
    every: Sequence[Submission], named: list[Exercise], corrections: Corrections
) -> list[Exercise]:
    """Hand out the corrections that count, and return the columns of the table."""
    counted = [one.key for one in all_chapters(named) if counts(one, named)]
    for mine in every:
        given = corrections.get(mine.student, {})
        mine.corrected = {number: given[number] for number in counted if number in given}
    used = {number for mine in every for number in (*mine.versions, *mine.corrected)}
    return named or [one for one in all_chapters() if one.key in used] or all_chapters()[:1]
