"""Gradebook: write the grades into tables that you read, or that your course system imports.

A course system gets them in the columns of its class list, because that's how it recognizes its students.

Invariant: no file for a gradebook has an empty grade. Canvas and Moodle would delete the grade that's there,
    and Canvas would do it for the whole group.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import msgspec

from kvlab.course.grade.alike import Alike
from kvlab.course.grade.batch import Graded
from kvlab.course.grade.class_list import POINTS_ROW, ClassList
from kvlab.course.grade.names import Student
from kvlab.course.grade.yours import Yours
from kvlab.course.pieces import Chapter
from kvlab.course.reports import problem
from kvlab.errors import listed


class System(msgspec.Struct, frozen=True):
    """How a course system imports grades."""

    name: str
    where: str
    """Where you import them."""
    assignment: str
    """What the column of an assignment has in its name, and that of a sum doesn't."""
    most: str
    """What comes before the most points, in the same name."""
    new: str
    """The name of a column for a chapter without an assignment."""
    makes: str = ""
    """What then happens."""


SYSTEMS = {
    "canvas": System("Canvas", "Grades, Import", r"\(\d+\)$", "$.", "Chapter {0.number}: {0.title}",
                     "Canvas offers to make one"),
    "moodle": System("Moodle", "Grades, Import, CSV file", "$.", "$.", "Chapter {0.number}"),
    "blackboard": System("Blackboard", "Gradebook, Upload", r"\|\d+$", "Total Pts: ", "Chapter {0.number}",
                         "Blackboard would add it as a text, without points. Make the assignment there "
                         "first, and download the gradebook again"),
    "brightspace": System("Brightspace", "Grades, Enter Grades, Import", "Points Grade", "MaxPoints:",
                          "Chapter {0.number} Points Grade", "Brightspace offers to make one"),
    "": System("", "", "$.", "$.", "Chapter {0.number}"),
}  # fmt: skip

Scores = Mapping[Student, Mapping[int, float]]
"""Each student's points, by chapter. Students that need a person have none."""


def write_table(
    path: Path, done: Sequence[Graded], chapters: Sequence[Chapter], same: Sequence[Alike], yours: Yours
) -> None:
    """Write all scores for the instructor: a row for each student, and a column for each chapter. No file: an
    empty cell."""
    whole = sum(chapter.points for chapter in chapters)
    heads = [f"chapter {chapter.number} (of {chapter.points})" for chapter in chapters]
    rows = [["student", "id", *heads, f"total (of {whole})", "notes"]]
    for one in done:
        mine = one.submission
        found = [one.verdicts.get(chapter.number) for chapter in chapters]
        errors = [why.splitlines()[0] for verdict in found if verdict and (why := problem(verdict))]
        alike = [group.note(mine) for group in same if any(one is mine for one in group.submissions)]
        by_hand = [f"chapter {number}: {by.said}" for number, by in one.corrected.items()]
        notes = "; ".join([*mine.notes, *by_hand, *one.faults, *errors, *alike])
        points = [_written(one.scores.get(chapter.number)) for chapter in chapters]
        name, number = mine.student.name, "".join(mine.student.ids[:1])
        rows.append([_safe(name), _safe(number), *points, _written(one.total), _safe(notes)])
    yours.write(path, rows, "utf-8-sig")  # Excel needs the mark to read UTF-8


def write_grades(
    out: Path, of: ClassList | None, done: Sequence[Graded], chapters: Sequence[Chapter], yours: Yours
) -> str:
    """Write the files, and return what to do with them."""
    for name in (*filter(None, SYSTEMS), "grades"):
        for old in [out / f"{name}.csv", *out.glob(f"{name}-chapter-*.csv")]:
            yours.clear(old)  # it has the grades of an earlier run
    if of is None or not of.system:
        of = _from_canvas(done) or of
    if of is None:
        return ""
    scores = {one.submission.student: one.scores for one in done if not one.ungraded}
    if of.grade is not None:
        path = out / "moodle.csv"
        yours.write(path, _worksheet(of, of.grade, scores, chapters))
        return (
            f"Moodle can import {path}: in the assignment, Upload grading worksheet. Do this before you send "
            "the reports, and download a new worksheet for each import. Moodle skips students that had a "
            "change since the download, and doesn't say so."
        )
    files: dict[Path, list[str]] = {}
    for group in _without_gaps(scores, chapters):
        part = "" if len(group) == len(chapters) else f"-chapter-{group[0].number}"
        path = out / f"{of.system or 'grades'}{part}.csv"
        heads = [_head(of, chapter) for chapter in group]
        yours.write(path, _table(of, scores, group, heads))
        files[path] = heads
    return _import_it(files, of) if files else ""


def _from_canvas(done: Sequence[Graded]) -> ClassList | None:
    """Make a class list from the numbers that Canvas writes into the names of files. It gives anonymous
    students none."""
    rows = {}
    for one in done:
        if one.scores:
            sent = one.submission.delivered_by("canvas")
            if sent is None or not sent.student.ids[0].isdecimal():
                return None
            rows[one.submission.student] = [one.submission.student.name, sent.student.ids[0], ""]
    return ClassList("canvas", ["Student", "ID", "Section"], rows, [0, 1, 2]) if rows else None


def _without_gaps(scores: Scores, chapters: Sequence[Chapter]) -> list[Sequence[Chapter]]:
    """Return the chapters that share a file. If a student lacks one of them, each has its own file."""
    graded = [chapter for chapter in chapters if any(chapter.number in found for found in scores.values())]
    if all(chapter.number in found for chapter in graded for found in scores.values() if found):
        return [graded] if graded else []
    return [[chapter] for chapter in graded]


def _head(of: ClassList, chapter: Chapter) -> str:
    """Return the column of the one assignment whose name has the chapter's number or title, or a new one."""
    system = SYSTEMS[of.system]
    named = rf"\b(chapter 0*{chapter.number}|{re.escape(chapter.title)})\b"
    found = [
        head
        for head in of.columns
        if re.search(named, head, re.IGNORECASE) and re.search(system.assignment, head)
    ]
    return found[0] if len(found) == 1 else system.new.format(chapter)


def _table(
    of: ClassList, scores: Scores, chapters: Sequence[Chapter], heads: Sequence[str]
) -> Iterator[list[str]]:
    """Return the rows of the students that have points for these chapters, scaled as in the gradebook."""
    places = [of.columns.index(head) if head in of.columns else None for head in heads]
    most = [_most(of, place) or chapter.points for place, chapter in zip(places, chapters, strict=True)]
    last = ["End-of-Line Indicator"] if of.system == "brightspace" else []
    yield [*(of.columns[place] for place in of.who), *heads, *last]
    if of.system == "canvas":
        yield [POINTS_ROW, *[""] * (len(of.who) - 1), *map(_written, most)]
    for student, row in of.rows.items():
        found = scores.get(student, {})
        if all(chapter.number in found for chapter in chapters):
            grades = [
                "EX"  # Canvas: the student is excused, and stays so
                if place is not None and row[place].strip().upper() == "EX"
                else _written(found[chapter.number] * points / chapter.points)
                for chapter, points, place in zip(chapters, most, places, strict=True)
            ]
            yield [*(row[place] for place in of.who), *grades, *("#" for _ in last)]


def _most(of: ClassList, place: int | None) -> float:
    """Return the most points of an assignment, or 0 if the gradebook doesn't say."""
    if place is None:
        return 0
    found = re.search(SYSTEMS[of.system].most + r"([\d.,]+)", of.columns[place])
    return _number(found[1] if found else of.points[place] if of.points else "")


def _import_it(files: Mapping[Path, Sequence[str]], of: ClassList) -> str:
    """Say where the course system imports these files, given the columns with grades."""
    paths, system = listed(map(str, files)), SYSTEMS[of.system]
    if not of.system:
        return f"{paths} has the points next to the names and IDs of your list."
    heads = [head for every in files.values() for head in every]
    known = [head for head in heads if head in of.columns]
    new = [head for head in heads if head not in of.columns]
    one_by_one = ", one after the other" if len(files) > 1 else ""
    said = f"{system.name} can import {paths}: {system.where}{one_by_one}."
    if known:
        said += f" The points are for {listed(known)}."
    if new and system.makes:
        said += f" Your gradebook has no assignment for {listed(new)}. {system.makes}."
    return said


def _worksheet(
    of: ClassList, grade: int, scores: Scores, chapters: Sequence[Chapter]
) -> Iterator[Sequence[str]]:
    """Fill in the grading worksheet of a Moodle assignment. Its grade is the sum of all chapters.

    Here, an empty cell is safe: Moodle skips it.
    """
    whole = sum(chapter.points for chapter in chapters)
    yield of.columns
    for student, row in of.rows.items():
        filled = list(row)
        if scores.get(student):
            most = _number(row[grade + 1]) if grade + 1 < len(row) else 0  # the next column has the maximum
            filled[grade] = _written(sum(scores[student].values()) * (most or whole) / whole)
        yield filled


def _number(text: str) -> float:
    """Read a number with a decimal point or comma. Returns 0 if it's something else."""
    try:
        return float(text.strip().replace(",", "."))
    except ValueError:
        return 0


def _written(points: float | None) -> str:
    """Format points without .0, and none as an empty cell."""
    return "" if points is None else f"{points:.2f}".rstrip("0").rstrip(".")


def _safe(text: str) -> str:
    """Keep a spreadsheet from running a name as a formula."""
    return f"'{text}" if text.lstrip().startswith(("=", "+", "-", "@")) else text
