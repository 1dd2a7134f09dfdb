"""Table: write what the instructor reads. table.csv has a row for each student, files.csv for each file."""

from collections.abc import Iterator, Sequence

import msgspec

from kvlab.course.exercise_interface import Exercise, ProjectExercise, label, short_label
from kvlab.course.verdict import Key
from kvlab.course.verdict_json import problem
from kvlab.errors import listed
from kvlab.grade.batch import Graded
from kvlab.grade.roster.lookup import Student, plain
from kvlab.grade.similarity import code_of, given_code, is_begun, is_small_repair, structure_of
from kvlab.grade.spreadsheet import Rows, number_in, written
from kvlab.grade.submissions import Submission

FILE_HEADS = ("file", "student", "why", "result")


class Alike(msgspec.Struct, frozen=True):
    """Students whose pieces have the same code. That's no proof: short ones can be equal by chance."""

    chapter: Exercise
    submissions: tuple[Submission, ...]
    solution: bool
    """It's also the code of kvlab's solution."""
    renamed: bool = False
    """Variables have other names."""

    def __str__(self) -> str:
        what = "is kvlab's solution" if self.solution else "has the same code"
        names = " with other names" if self.renamed else ""
        return f"{self.chapter.piece} {what}{names}: {'; '.join(one.name for one in self.submissions)}"

    def note(self, mine: Submission) -> str:
        """Return what the table says about one of them."""
        others = [one.name for one in self.submissions if one is not mine]
        of = "kvlab's solution" if self.solution else f"the one of {listed(others)}"
        names = ", with other names" if self.renamed else ""
        return f"{self.chapter.piece} has the same code as {of}{names}"


def alike(submissions: Sequence[Submission], chapters: Sequence[Exercise]) -> Iterator[Alike]:
    """Find equal pieces. Leaves out unchanged starters, small repairs, and groups that work together."""
    for chapter in chapters:
        solution = b"" if isinstance(chapter, ProjectExercise) else chapter.file("solution.py").read_bytes()
        same: dict[str, list[Submission]] = {}
        for one in submissions:
            piece = one.pieces.get(chapter.key, b"")
            if is_begun(piece, chapter) and not is_small_repair(piece, chapter):
                same.setdefault(structure_of(piece, given_code(chapter)), []).append(one)
        for structure, found in same.items():
            one_group = any({one.student for one in found} <= file.group for file in found[0].files)
            is_solution = structure == structure_of(solution, given_code(chapter))
            if is_solution or (len(found) > 1 and not one_group):
                codes = {code_of(one.pieces[chapter.key]) for one in found}
                exact = codes == {code_of(solution)} if is_solution else len(codes) == 1
                yield Alike(chapter, tuple(found), is_solution, renamed=not exact)


def point_rows(
    done: Sequence[Graded], chapters: list[Exercise], same: Sequence[Alike]
) -> Iterator[list[str]]:
    """Return all scores, with a column for each chapter. No piece: an empty cell."""
    heads = [f"{chapter.label} (of {chapter.points})" for chapter in chapters]
    yield ["student", "id", *heads, f"total (of {sum(chapter.points for chapter in chapters)})", "notes"]
    for one in done:
        mine = one.submission
        errors = [why.splitlines()[0] for verdict in one.verdicts.values() if (why := problem(verdict))]
        alike = [group.note(mine) for group in same if any(one is mine for one in group.submissions)]
        by_hand = [f"{label(number)}: {by.said}" for number, by in mine.corrected.items()]
        notes = "; ".join([*mine.notes, *by_hand, *one.faults, *errors, *alike])
        points = [written(one.scores.get(chapter.key)) for chapter in chapters]
        yield [mine.student.name, "".join(mine.student.ids[:1]), *points, written(one.total), notes]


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
