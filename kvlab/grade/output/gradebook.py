"""Gradebook: write the grades into the columns of your class list, so your course system can import them.

Invariant: no file for a gradebook has an empty grade. Canvas and Moodle would delete the grade that's there,
    and Canvas would do it for the whole group.
Invariant: no column is added unasked while an assignment of the gradebook may be the one that you mean.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from kvlab.course.catalog import find_exercise, label
from kvlab.course.exercise_interface import Exercise
from kvlab.course.verdict import Key
from kvlab.errors import UserError, listed
from kvlab.grade.batch import Graded
from kvlab.grade.load_class import LoadedClass
from kvlab.grade.output.assignment_names import has_own_name, is_named_after, mentions
from kvlab.grade.results_writer import Results
from kvlab.grade.roster.class_list import POINTS_ROW, ClassList
from kvlab.grade.roster.lookup import Student
from kvlab.grade.spreadsheet import as_csv, number_in, safe, written
from kvlab.grade.tracks import OTHER_WAY, best_score, one_for_each_chapter
from kvlab.grade.uploads.piece_names import all_chapters

SYSTEMS = {
    "canvas": ("Grades, Import", r"\(\d+\)$", "{0}: {1}", "Canvas offers to make one"),
    "moodle": ("Grades, Import, CSV file", r"\(.+\)$", "{0}", "Moodle asks where to put it"),
    "blackboard": ("Gradebook, Upload", r"\|\d+$", "{0}", "Blackboard would add it as a text, "
                   "without points. Make the assignment there first, and download the gradebook again"),
    "brightspace": ("Grades, Enter Grades, Import", "Points Grade", "{0} Points Grade",
                    "Brightspace offers to make one"),
    "": ("", "", "{0}", ""),
}  # fmt: skip
"""For each course system: where you import grades, what the column of an assignment has in its name and that
of a sum doesn't, the name of a new column, and what the system does with such a one."""
NEW = "new"
"""What you give to --column for a column that your gradebook doesn't have yet."""
_PARTS = ("", "-chapter-*", "-project-*", "-mydb-*")
FILES = [f"{name or 'grades'}{part}.csv" for name in SYSTEMS for part in _PARTS]
Chosen = dict[Key, str]  # the column of each chapter
Advice = tuple[list[str], list[str]]  # what to do with the files, and what needs a person


def chosen_columns(book: ClassList | None, chapters: list[Exercise], wanted: Sequence[str]) -> Chosen:
    """Return the columns that --column names, by chapter. A part of a name is enough. Raises UserError."""
    found: Chosen = {}
    if list(wanted) == [NEW]:
        wanted = [NEW] * len(chapters)
    for place, text in enumerate(wanted):
        if book is None or book.grade is not None or len(wanted) != len(chapters):
            raise UserError("--column needs your gradebook as the class list. Give one for each --chapter")
        free = _assignments(book)
        fit = [text] if text in free else [head for head in free if text.casefold() in head.casefold()]
        if text == NEW:
            fit = [_new_column(book, chapters[place], chapters)]
        taken = [head for key, head in found.items() if key != OTHER_WAY.get(chapters[place].key)]
        if len(fit) != 1 or fit[0] in taken:
            raise UserError(f"which column is {text!r}? Choose one of these: {'; '.join(free) or 'none'}")
        found[chapters[place].key] = fit[0]
    return found


def _assignments(book: ClassList) -> list[str]:
    """Return the columns that can take grades."""
    return [one for one in book.columns[max(book.who) + 1 :] if re.search(SYSTEMS[book.system][1], one)]


def _new_column(book: ClassList, of: Exercise, graded: Sequence[Exercise]) -> str:
    """Name it as the syllabus does, after the chapter. Next to its piece, mydb-3 needs a name of its own."""
    if (
        of.is_design
        and of.key in OTHER_WAY
        and (piece := find_exercise(OTHER_WAY[of.key])) not in graded
        and book.system
    ):
        of = piece
    return SYSTEMS[book.system][2].format(of.label.capitalize(), of.title)


class Column:
    """The grades for a column of the gradebook, scaled to its most points."""

    def __init__(self, book: ClassList, head: str, points: Mapping[Student, float], whole: int) -> None:
        self.head, self.most = head, _most_points(book, head) or whole
        self.grades = {one: written(points[one] * self.most / whole) for one in book.rows if one in points}
        old = {}
        if head in book.columns and book.system:
            old = {one: row[book.columns.index(head)].strip() for one, row in book.rows.items()}
        self.grades |= {one: "EX" for one in self.grades if old.get(one, "").upper() == "EX"}  # excused
        was = {one: written(number) for one in old if (number := _points_in(old[one], book)) is not None}
        self.changed = [one for one in was if self.grades.get(one, was[one]) != was[one]]
        some = "; ".join(f"{one.name} has {was[one]}" for one in self.changed[:5])
        changes = f"{len(self.changed)} of them ({some})" if some else "none of them"
        self.warning = f" '{head}' has grades already, and an import changes {changes}." if was else ""


def _most_points(book: ClassList, head: str) -> float | None:
    """Moodle has them next to the grade, Canvas in a row, and the others in the name of the column."""
    if book.grade is not None:
        return number_in(next(iter(book.rows.values()))[book.grade + 1])
    if told := re.search(r"(?:Total Pts: |MaxPoints:)(\d[\d.,'\s]*)", head):
        return _points_in(told[1], book)
    return _points_in(dict(zip(book.columns, book.points, strict=False)).get(head, ""), book)


def _points_in(text: str, book: ClassList) -> float | None:
    """Read 1,000 or 1.000,00 as a thousand. Only Moodle's worksheet has three decimals instead."""
    return number_in(text if book.grade else re.sub(r"(?<=\d)[.,'\s](?=\d{3}(?!\d))", "", text))


def write_grades(
    results: Results, gathered: LoadedClass, done: list[Graded], chosen: Chosen, *, are_named: bool
) -> Advice:
    """Write the files for the students that need no person. `are_named`: you have chosen the chapters."""
    book, chapters = gathered.listed, gathered.chapters
    done = [one for one in done if one.scores and not one.faults]
    if not (book and (book.system or chosen)):
        book = _from_canvas(done) or book
    if book is None or gathered.question:
        return [], []
    if book.grade is not None and len(chapters) > 1 and not are_named:
        said = f"Moodle takes one grade, and chapters {listed(str(one.key) for one in chapters)} are here"
        return [], [f"Which chapters count? {said}. Name each with `--chapter`"]
    if book.grade is not None:
        return _worksheet(results, book, book.grade, done, chapters)
    heads, doubts = (chosen, {}) if chosen else _found_columns(book, chapters, are_named=are_named)
    columns, questions = {}, []
    sharing = [of for of in chapters if [*heads.values()].count(heads[of.key]) > 1]
    chapters = [of for of in chapters if of not in sharing or of in one_for_each_chapter(sharing)]
    for chapter in chapters:
        scores = {
            one.submission.student: best_score(chapter, [chapter, *sharing], one.scores) for one in done
        }
        points = {student: score for student, score in scores.items() if score is not None}
        column = Column(book, heads[chapter.key], points, chapter.points)
        doubt = doubts.get(chapter.key)
        if column.changed and not chosen and not doubt:
            doubt = f"{column.warning} Choose it with `--column NAME`"
        if column.grades and doubt:
            questions.append(f"Which column is for {label(chapter.key)}?{doubt}")
        elif column.grades:
            columns[chapter.key] = column
    advice = _write_columns(
        results, book, columns, is_whole=len(columns) == len(chapters), is_yours=book is gathered.listed
    )
    for of in (of for of in sharing if of.key in columns and not chosen):
        advice.append(f"For {heads[of.key]}, the better of {of.piece} and {label(OTHER_WAY[of.key])} counts.")
    return advice, questions


def _found_columns(
    book: ClassList, graded: Sequence[Exercise], *, are_named: bool
) -> tuple[Chosen, dict[Key, str]]:
    """Return each chapter's column, and what to ask about those that aren't certain."""
    heads, doubts = {}, {}
    for of in graded:
        exact = [head for head in _assignments(book) if is_named_after(head, of)]
        exact = [head for head in exact if has_own_name(head, of)] or exact
        heads[of.key] = exact[0] if len(exact) == 1 else _new_column(book, of, graded)
        if book.system and len(exact) != 1 and (possible := exact or _possible_columns(book, of, graded)):
            doubts[of.key] = (
                f" It may be {listed(possible, 'or')}. Choose it with `--column NAME`, or add one with "
                f"`--column {NEW}`"
            )
    for key, head in heads.items():
        if book.system and not are_named and heads.get(other := OTHER_WAY.get(key, "")) == head:
            doubts[key] = f" {head} also fits {label(other)}. Name each that counts with `--chapter`"
    return heads, doubts


def _possible_columns(book: ClassList, of: Exercise, graded: Sequence[Exercise]) -> list[str]:
    """Return the assignments that aren't named after another chapter. `Ring quiz` comes before `Lab 2`."""
    others = [one for one in all_chapters(graded) if one.key not in (of.key, OTHER_WAY.get(of.key))]
    free = [head for head in _assignments(book) if not any(is_named_after(head, one) for one in others)]
    return sorted(free, key=lambda head: not mentions(head, of))


def _write_columns(
    results: Results, book: ClassList, columns: dict[Key, Column], *, is_whole: bool, is_yours: bool
) -> list[str]:
    """Write one file if it has no empty cell, and otherwise one for each chapter. Says what to do next.

    `is_yours`: `book` is your gradebook, and not only a list of those that handed in.
    """
    files = {f"-{label(number).replace(' ', '-')}": [column] for number, column in columns.items()}
    if is_whole and len({frozenset(one.grades) for one in columns.values()}) == 1:
        files = {"": list(columns.values())}
    paths = []
    for part, some in files.items():
        data = as_csv(_table(book, some), quoted=book.system == "blackboard")
        paths.append(str(results.write(f"{book.system or 'grades'}{part}.csv", data)))
    where, _, _, makes = SYSTEMS[book.system]
    said = f"{book.system.capitalize()} can import {listed(paths)}: {where}."
    for column in columns.values():
        if column.head in book.columns:
            said += f" The points are for {column.head}.{column.warning}"
        elif is_yours:
            said += f" Your gradebook has no assignment for {column.head}. {makes}."
        else:
            said += f" The points are in a column {column.head}, with a maximum of {column.most:g}."
        if book.system == "moodle":
            said += f" This export has no maximum, so they aren't scaled: the most is {column.most:g}."
    if not is_yours:
        said += " To fill in an assignment that you have made, add your gradebook to the command."
    if not book.system:
        has = "has" if len(paths) == 1 else "have"
        said = f"{listed(paths)} {has} the points next to the names and IDs of your list."
    return [said] if paths else []


def _from_canvas(done: Sequence[Graded]) -> ClassList | None:
    """Make a class list from the numbers that Canvas writes into the names of files. It gives anonymous
    students none. A number from your own list isn't one of Canvas, even if the name looks like it."""
    rows = {}
    for mine in (one.submission for one in done):
        number = sent.students[0].number("canvas") if (sent := mine.last_upload("canvas")) else ""
        if not number or ("ID", number) in mine.student.keys:
            return None
        rows[mine.student] = [mine.student.name, number, ""]
    return ClassList("canvas", ["Student", "ID", "Section"], rows, [0, 1, 2]) if rows else None


def _table(book: ClassList, columns: Sequence[Column]) -> Iterator[list[str]]:
    last = {"End-of-Line Indicator": "#"} if book.system == "brightspace" else {}
    yield [*(safe(book.columns[place]) for place in book.who), *(one.head for one in columns), *last]
    if book.system == "canvas":
        yield [POINTS_ROW, *[""] * (len(book.who) - 1), *(written(one.most) for one in columns)]
    for student in columns[0].grades:
        who = [safe(book.rows[student][place]) for place in book.who]
        yield [*who, *(one.grades[student] for one in columns), *last.values()]


def _worksheet(
    results: Results, book: ClassList, at: int, done: list[Graded], named: list[Exercise]
) -> Advice:
    """Fill in Moodle's grading worksheet with the sum of all chapters. Here, Moodle skips an empty cell."""
    if not _most_points(book, book.columns[at]):
        return [], ["This assignment has a scale, so Moodle would skip points. Set its grade type to Point"]
    counted = one_for_each_chapter(named)
    totals = {
        one.submission.student: sum(best_score(of, named, one.scores) or 0 for of in counted) for one in done
    }
    sums = Column(book, book.columns[at], totals, sum(of.points for of in counted))
    grades = {one: sums.grades.get(one, row[at]) for one, row in book.rows.items()}
    rows = [[*map(safe, row[:at]), grades[one], *row[at + 1 :]] for one, row in book.rows.items()]
    return [
        f"Moodle can import {results.write('moodle.csv', as_csv([book.columns, *rows]))}: in the assignment, "
        f"Upload grading worksheet.{sums.warning} Do this before you send the reports, and download a new "
        "worksheet for each import. Moodle silently skips students that had a change since the download."
    ], []
