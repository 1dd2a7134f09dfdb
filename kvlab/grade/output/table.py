"""Table: write what the instructor reads. table.csv has a row for each student, files.csv for each file."""

from collections.abc import Iterator, Mapping, Sequence

from kvlab.course.catalog import label, short_label
from kvlab.course.exercise_interface import Exercise
from kvlab.course.verdict import Challenge, Key
from kvlab.course.verdict_json import problem
from kvlab.errors import listed
from kvlab.grade.batch import Graded
from kvlab.grade.roster.lookup import Student, plain
from kvlab.grade.spreadsheet import Rows, number_in, written
from kvlab.grade.submissions import LATE, Submission

FILE_HEADS = ("file", "student", "why", "result")


def point_rows(
    done: Sequence[Graded], chapters: list[Exercise], similar: Mapping[str, list[str]]
) -> Iterator[list[str]]:
    """Return all scores, with a column for each chapter. No piece: an empty cell.

    `similar` has the notes about copies, by name.
    """
    heads = [f"{chapter.label} (of {chapter.points})" for chapter in chapters]
    yield ["student", "id", *heads, f"total (of {sum(chapter.points for chapter in chapters)})", "notes"]
    for one in done:
        mine = one.submission
        errors = [why.splitlines()[0] for verdict in one.verdicts.values() if (why := problem(verdict))]
        by_hand = [f"{label(number)}: {by.said}" for number, by in mine.corrected.items()]
        team = [f"in a team with {' + '.join(mine.teammates)}"] if mine.teammates else []
        servers = [_servers(verdict.challenge) for verdict in one.verdicts.values() if verdict.challenge]
        copies = similar.get(mine.name, [])
        own = [LATE + late_chapters(mine, chapters) if note == LATE else note for note in mine.notes]
        notes = "; ".join([*own, *team, *by_hand, *one.faults, *errors, *copies, *servers])
        points = [written(one.scores.get(chapter.key)) for chapter in chapters]
        yield [mine.student.name, "".join(mine.student.ids[:1]), *points, written(one.total), notes]


def late_chapters(mine: Submission, chapters: Sequence[Exercise]) -> str:
    """Return the late exercises in brackets, after a space. Return "" if only one exercise is graded."""
    return f" ({listed(map(label, mine.late))})" if mine.late and len(chapters) > 1 else ""


def _servers(found: Challenge) -> str:
    if found.through is None:
        return f"no number of servers, because {found.why_no_number}"
    return f"fewest servers: {found.through.servers}"


def file_rows(done: Graded) -> Iterator[list[str]]:
    """Return what became of a student's files, now that the checks have chosen among the versions."""
    mine = done.submission
    for one in mine.files:
        result = one.result or "no grade"
        if one.chapter in done.scores:
            result = "graded" if one.file.data == mine.pieces[one.chapter] else "another version"
        yield [one.path, "?" if mine.is_unknown else mine.name, one.why, result]


def _key(student: Student) -> tuple[str, str]:
    return student.name, plain("".join(student.ids[:1]))


def exercises_in(rows: Rows) -> set[str]:
    """Return the labels of the exercises that have a column in these rows of a table.csv."""
    return {head.partition(" (of ")[0] for row in rows[:1] for head in row if " (of " in head} - {"total"}


def fallen(before: Rows, done: Sequence[Graded], numbers: Sequence[Key]) -> Iterator[str]:
    """Name each grade that is lower than in the rows of the last table.csv."""
    now = {_key(one.submission.student): one for one in done}
    sent = {_key(by): one for one in done for file in one.submission.files for by in file.upload.students}
    sent |= now
    heads = [head.partition(" (")[0] for row in before[:1] for head in row]
    for number in (one for one in numbers if label(one) in heads):
        for row in before[1:]:
            key = row[0].removeprefix("'"), plain(row[1])
            # After you add a class list or answer a question, a student has another name, or has an ID.
            same = [sent[key]] if key in sent else [now[one] for one in now if {*key} & {*one} - {""}]
            new = same[0].scores.get(number) if len(same) == 1 else None
            if (new or 0) < (old := number_in(row[heads.index(label(number))]) or 0):
                yield f"{key[0]}, {short_label(number)}: from {old:g} to {written(new) or 'no grade'}"
