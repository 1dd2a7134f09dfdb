"""Teams: give a student without an upload the files of the teammate that you name in answers.csv.

Canvas's download names only one member of a team. The others look like students that have handed in nothing.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from kvlab.errors import UserError
from kvlab.grade.manual_review import SavedAnswers
from kvlab.grade.roster.lookup import Names, Student
from kvlab.grade.submissions import Submission
from kvlab.grade.uploads.owners import BY_ANSWER, SubmittedFile

QUESTION = "Only if they worked in a team: who has uploaded the team's file?"


def add_teammates(theirs: dict[Student, list[SubmittedFile]], names: Names, answers: SavedAnswers) -> None:
    """Add the files of their team to each student that has none. Raises UserError."""
    teammates: dict[Student, list[Student]] = {}
    for student in (one for one, files in theirs.items() if not files):
        answer = answers.about(_what(student), [])
        if answer.casefold() in ("", "ignore"):
            continue
        uploader, line = names.typed(answer), f"{answers.path}: {_what(student)}, {answer}"
        advice = "Write the name or the ID of the member who has uploaded, or leave the cell empty"
        if uploader is None:
            said = f"There's no student {answer!r} in your list, or more than one.{names.suggest(answer)}"
            raise UserError(f"{line}\n{said} {advice}")
        if not theirs.get(uploader):
            raise UserError(f"{line}\n{uploader.name} has uploaded nothing. {advice}")
        teammates.setdefault(uploader, []).append(student)
    for uploader, others in teammates.items():
        theirs[uploader] = [replace(one, group=one.group | {*others}) for one in theirs[uploader]]
        for student in others:
            theirs[student] = [replace(one, why=BY_ANSWER) for one in theirs[uploader]]


def team_questions(every: Sequence[Submission], answers: SavedAnswers) -> dict[str, str]:
    """Return a question for each student that a download from Canvas lacks. None of them needs an answer."""
    if not any(one.last_upload("canvas") for one in every):
        return {}
    missing = (_what(one.student) for one in every if not one.files and not one.corrected)
    return {what: QUESTION for what in missing if not answers.given(what)}


def _what(student: Student) -> str:
    return f"{student.label}: team"
