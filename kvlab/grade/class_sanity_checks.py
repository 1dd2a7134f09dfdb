"""Class questions: ask once about what concerns the whole class, before there's a file to import."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain

from kvlab.course.exercise_interface import Exercise
from kvlab.errors import UserError, listed
from kvlab.grade.manual_review import SavedAnswers
from kvlab.grade.roster.class_list import ClassList
from kvlab.grade.submissions import Submission
from kvlab.grade.uploads.archives import File
from kvlab.grade.uploads.owners import SubmittedFile
from kvlab.grade.uploads.piece_names import chapter_of, counts

MANY = 4
"""The fewest students whose questions become one. They must also be a third of those that handed in."""
MISSING_MIN = 3
"""The fewest students without work that are implausible. They must also be half of the class."""


def choose_assignment(
    files: list[SubmittedFile], named: list[Exercise], answers: SavedAnswers
) -> dict[str, str]:
    """Ask which assignment counts if `Lab 3` and `Lab 4` both have ring.py. Raises UserError."""
    having = defaultdict(set)
    for one in (one for one in files if one.upload.assignment):
        if (chapter := chapter_of(one.inside[-1], one.file.content, named)) and counts(chapter, named):
            having[chapter.key].add(one.upload.assignment)
    if all(len(found) == 1 for found in having.values()):
        return {}
    what, choices = "the class: assignment", sorted(set().union(*having.values()))
    if not (answer := answers.about(what, [one.file for one in files])):
        return {what: f"which assignment do you want to grade? Answer {listed(choices, 'or')}."}
    if answer.casefold() not in map(str.casefold, choices):
        raise UserError(f"{answers.path}: {what}, {answer}\nWrite {listed(choices, 'or')}")
    for one in files:
        if one.upload.assignment.casefold() not in ("", answer.casefold()):
            one.result = "another assignment"
    return {}


def implausible(
    every: Sequence[Submission], class_list: ClassList | None, files: Sequence[File], answers: SavedAnswers
) -> dict[str, str]:
    """Return the first question that hasn't got an ok. Raises UserError for another answer."""
    for what, question in chain(_shared(every, class_list), _missing(every, class_list)):
        if not answers.is_ok(f"the class: {what}", files):
            return {f"the class: {what}": question}
    return {}


def _shared(every: Sequence[Submission], class_list: ClassList | None) -> Iterator[tuple[str, str]]:
    there = [one for one in every if one.files]
    unknown = [one for one in there if one.is_unknown]
    known = [one for one in there if not one.is_unknown]
    arrange = (
        "Give one folder or file for each student, with a whole name or an ID from your list in its name"
    )
    if class_list and all(one.name in one.ids for one in class_list.rows):
        arrange = "Your list has no names. Export it again, with them"
    causes = {
        "owners": (unknown, arrange),
        "pieces": ([one for one in known if one.unrecognized and one.questions], "Check your --chapter"),
        "attempts": ([one for one in known if one.doubts], "Give only the last attempt of each student"),
    }
    for what, (some, advice) in causes.items():
        if len(some) >= MANY and 3 * len(some) >= len(there):
            example = f"{some[0].name}: {next(iter(some[0].questions.values())).rstrip('.')}"
            said = f"{len(some)} of {len(there)} submissions have a question like this one ({example})"
            yield what, f"{said}. {advice}. Or answer ok, and kvlab asks about each."


def _missing(every: Sequence[Submission], class_list: ClassList | None) -> Iterator[tuple[str, str]]:
    missing = [one.name for one in every if not one.files and not one.corrected]
    count = len(missing) - sum(one.is_unknown for one in every)  # each of those may turn out to be theirs
    if class_list and count >= MISSING_MIN and 2 * count >= len(class_list.rows):
        said = f"{len(missing)} of {len(class_list.rows)} students have no work, such as {missing[0]}"
        yield "missing", f"{said}. Are the download and the list the right ones? Then answer ok."
