"""Submissions: find each student's pieces among their files.

Invariant: each file that a student handed in is graded, or ignored with a reason that the instructor sees.
"""

from __future__ import annotations

import ast
import warnings
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec

from kvlab.course.grade.delivered import Delivered
from kvlab.course.grade.names import Names, Student
from kvlab.course.grade.nested import as_text, files_in
from kvlab.course.grade.owners import Owned, owned_files
from kvlab.course.grade.piece_names import all_chapters, chapter_meant, chapter_named, copy_number
from kvlab.course.pieces import Chapter
from kvlab.errors import UserError, listed
from kvlab.textfile import text_of


def parsed(data: bytes) -> ast.Module:
    """Parse a student's file. Python's warnings about it would only disturb the instructor."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return ast.parse(text_of(data))


def _chapter_written(data: bytes) -> Chapter | None:
    """Return the chapter whose names this file defines, whatever the file's name is."""
    try:
        body = parsed(data).body
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return None
    defined = {
        node.name for node in body if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef)
    }
    return next((chapter for chapter in all_chapters() if chapter.asked <= defined), None)


class Submission(msgspec.Struct):
    """What one student handed in."""

    student: Student
    pieces: dict[int, bytes] = {}
    """The text of each piece, by chapter."""
    versions: dict[int, dict[str, bytes]] = {}
    """For a piece that the student handed in more than once: all texts, by name. The first is in `pieces`."""
    files: list[str] = []
    """The names of all files."""
    notes: list[str] = []
    """What the instructor should know."""
    unrecognized: list[str] = []
    """What we can't grade, and why."""
    unlisted: str = ""
    """Why this student isn't in the class list."""
    group: frozenset[Student] = frozenset()
    """The students that handed this in together."""
    delivered: list[Delivered] = []
    """What the names say that a course system gave to the files."""
    name: str = ""
    """The student's name, with a number if another student has the same name."""

    def __post_init__(self) -> None:
        self.name = self.name or self.student.name

    def texts(self, chapter: int) -> Sequence[bytes]:
        """Return all versions of a piece."""
        return list(self.versions.get(chapter, {}).values()) or [self.pieces[chapter]]

    def delivered_by(self, system: str) -> Delivered | None:
        """Return what a course system says about the student's last file. None if it's from elsewhere."""
        found = [one for one in self.delivered if one.student.system == system]
        return max(found, key=lambda one: (one.attempt, one.upload), default=None)

    def nothing_for(self, chapters: Sequence[Chapter]) -> str:
        """Say that there's no piece of these chapters, and what there is instead."""
        if not self.files:
            return "an empty submission"
        wanted = f"no {listed((one.piece for one in chapters), 'or')}" if len(chapters) < 4 else "no piece"
        more = f" and {len(self.files) - 4} more" if len(self.files) > 4 else ""
        return f"{wanted}, only {', '.join(self.files[:4])}{more}"


def read(sources: Sequence[Path], names: Names) -> list[Submission]:
    """Find all submissions in these folders, zips and files. `names`: the class list."""
    found: dict[Student, list[Owned]] = {}
    for number, source in enumerate(sources):
        for one in owned_files(source, names, number):
            for student in one.students:
                found.setdefault(student, []).append(one)
    if not found:
        raise UserError(
            "there are no submissions here. Give a folder or a zip of them, as your course system makes it"
        )
    return [_submission(student, owned, sources) for student, owned in found.items()]


def read_one(folder: Path) -> Submission:
    """Find the pieces in a folder that has only one student's files."""
    student = Student(as_text(folder.resolve().name))
    owned = [Owned((student,), file, file.path) for file in files_in(folder)]
    return _submission(student, owned, [folder])


def _submission(student: Student, owned: Sequence[Owned], sources: Sequence[Path]) -> Submission:
    """Find the pieces among one student's files."""
    mine = Submission(student, files=[one.name for one in owned if not one.file.is_folder])
    mine.group = frozenset(other for one in owned for other in one.students)
    mine.delivered = [one.delivered for one in owned if one.delivered is not None]
    if any(one.late for one in mine.delivered):
        mine.notes.append("late")
    mine.unrecognized += [f"{one.name} {one.file.problem}" for one in owned if one.file.problem]
    named: dict[int, list[Owned]] = {}
    written: dict[int, list[Owned]] = {}
    meant: dict[int, list[Owned]] = {}
    for one in owned:
        if one.file.data is None:
            continue
        if chapter := chapter_named(one.name):
            named.setdefault(chapter.number, []).append(one)
        elif chapter := _chapter_written(one.file.data):
            written.setdefault(chapter.number, []).append(one)
        elif chapter := chapter_meant(one.name):
            meant.setdefault(chapter.number, []).append(one)
    for chapter in all_chapters():
        first = named.get(chapter.number, [])
        others = written.get(chapter.number, [])
        if first and others:  # `kvlab solution 3 > solution.py` isn't a version of the student's own
            solution = chapter.file("solution.py").read_bytes().split()
            ours = [one for one in others if one.file.data and one.file.data.split() == solution]
            others = [one for one in others if one not in ours]
            mine.notes += [f"{one.name} isn't graded, because it's kvlab's solution" for one in ours]
        first.sort(key=lambda one: (copy_number(one.name), -len(one.inside)), reverse=True)
        if found := [*first, *others] or meant.get(chapter.number, []):
            mine.notes += _choose(mine, chapter, found, sources)
        if not first and others and chapter_meant(others[0].name) is not chapter:
            mine.notes.append(f"{others[0].name} is graded as {chapter.piece}")
    return mine


def _choose(
    mine: Submission, chapter: Chapter, found: Sequence[Owned], sources: Sequence[Path]
) -> Iterator[str]:
    """Take the versions of a piece from the last attempt in the last source that has one. Name what another
    source has, except equal texts. Raises UserError if the sources may have two students with this name."""
    source = max(one.source for one in found)
    last = [one for one in found if one.source == source]
    attempt = max(one.delivered.attempt if one.delivered else "" for one in last)
    texts: dict[bytes, str] = {}
    for one in last:
        if one.file.data is not None and (one.delivered.attempt if one.delivered else "") == attempt:
            texts.setdefault(one.file.data, "/".join(one.inside or one.file.path))
    names = Counter(texts.values())
    mine.pieces[chapter.number] = next(iter(texts))
    if len(texts) > 1:
        mine.versions[chapter.number] = {
            name if names[name] == 1 else f"{name} ({number})": text
            for number, (text, name) in enumerate(texts.items(), start=1)
        }
    here = f"{sources[source]}: {'/'.join(last[0].file.path)}"
    for one in found:
        there = f"{sources[one.source]}: {'/'.join(one.file.path)}"
        if one.source == source or (mine.student.system and one.file.data in texts):
            continue
        if not mine.student.system:
            raise UserError(
                f"{mine.student.name} handed in {chapter.piece} twice, as {there} and as {here}. If these "
                "are two students, rename one folder. If not, remove one of the files"
            )
        yield f"graded {here}, not {there}"
