"""Corrections: read the points that you give by hand. No run changes corrections.csv."""

import re
from collections.abc import Mapping, Sequence
from pathlib import Path

import msgspec

from kvlab.course.catalog import short_label
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.registry import MYDB
from kvlab.course.projects.registry import PROJECT_ENDING
from kvlab.course.verdict import Key
from kvlab.errors import UserError
from kvlab.grade.roster.lookup import Names, Student
from kvlab.grade.spreadsheet import number_in, read_form
from kvlab.grade.uploads.piece_names import all_chapters

FILE = "corrections.csv"
HEADS = ("student", "chapter", "points", "reason")


class Correction(msgspec.Struct, frozen=True):
    """The points of one student in one chapter, from a person."""

    points: float
    reason: str = ""

    @property
    def said(self) -> str:
        return f"{self.points:g} points, corrected by hand{f': {self.reason}' if self.reason else ''}"


Corrections = Mapping[Student, Mapping[Key, Correction]]


def read_corrections(out: Path, names: Names, named: Sequence[Exercise] = ()) -> Corrections:
    """Read the corrections in a folder of reports. Raises UserError, which names each wrong line."""
    known = {short_label(one.key).removeprefix("ch ").casefold(): one for one in all_chapters(named)}
    found: dict[Student, dict[Key, Correction]] = {}
    wrong, example = [], named[0].key if named else MYDB[0]
    for row in ([*one, "", ""] for one in read_form(out / FILE, HEADS, others=False)):
        student, number, points = names.typed(row[0]), number_in(row[1]), number_in(row[2])
        chapter = known.get(
            row[1].casefold().removesuffix(PROJECT_ENDING) if number is None else f"{number:g}"
        )
        if student is None:
            why = f"There's no student {row[0]!r} here, or more than one.{names.suggest(row[0])} Try their ID"
        elif (chapter is None and number is None) or points is None:
            why = f"Expected a line such as: Ann Lee,{example},4,The server was down"
        elif chapter is None:
            why = f"There's no chapter {row[1]}"
        elif not 0 <= points <= 2 * chapter.points:  # a little more than all points is a bonus
            why = f"{row[2]} can't be the points of a chapter that has {chapter.points}"
        elif re.fullmatch(r"\d\d?", row[3]) and row[2].isdecimal():
            why = f"Is that {row[2]}.{row[3]} points? Write it with a dot, or add a word to the reason"
        else:
            new = Correction(int(points) if points.is_integer() else points, ", ".join(filter(None, row[3:])))
            if found.setdefault(student, {}).setdefault(chapter.key, new).points == new.points:
                continue
            why = "An earlier line has other points for this student and chapter. Remove one"
        wrong.append(f"{out / FILE}: {', '.join(filter(None, row))}\n{why}.")
    if wrong:
        raise UserError("\n".join([*wrong, "Nothing was graded."]))
    return found
