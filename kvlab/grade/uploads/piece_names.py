"""Piece names: recognize a piece by its file, whatever a student or a browser has called it."""

import ast
import re
from collections.abc import Sequence
from functools import cache
from typing import NamedTuple

from kvlab.course.catalog import exercises
from kvlab.course.exercise_interface import Exercise
from kvlab.grade.similarity import code_lines, parsed, syntax_error
from kvlab.text.textfile import text_of

_PIECE = re.compile(r"(.+?)(?:-(\d+)| ?\((\d+)\))?\.py", re.IGNORECASE)
"""Course systems and browsers add a number to a name that they have seen before: store-1.py, store (1).py."""
_DEFINITION = re.compile(r"(?m)^(?:class|def|async def) +(\w+)")


class SplitName(NamedTuple):
    student: str
    piece: str
    exercise: Exercise | None = None
    """The one whose piece the name mentions."""


@cache
def _ours() -> list[Exercise]:
    """A large class would read them thousands of times."""
    return list(exercises().values())


def all_chapters(named: Sequence[Exercise] = ()) -> list[Exercise]:
    """Return the chapters and the projects. A teacher's own, if it's `named`, may replace one of ours."""
    theirs = {one.piece: one for one in named if one.is_teachers}
    return [*(one for one in _ours() if one.piece not in theirs), *theirs.values()] if theirs else _ours()


def _pattern(chapter: Exercise) -> str:
    """gift_card.py may arrive as gift-card.py, and mydb_5.py as mydb05.py. But mydb_10.py isn't mydb_1.py."""
    if chapter.module[-1].isdigit() and not chapter.is_teachers:
        return chapter.module.replace("_", "[-_ ]?0?") + r"(?!\d)"
    return chapter.module.lower().replace("_", "[-_ ]?")


def _mentioned(name: str, named: Sequence[Exercise]) -> list[Exercise]:
    """Return the chapters whose piece is in this name. A teacher's session_store.py hides our store.py."""
    found = [one for one in all_chapters(named) if re.search(_pattern(one), name.lower())]
    return [one for one in found if sum(one.module.lower() in other.module.lower() for other in found) == 1]


def counts(chapter: Exercise, named: Sequence[Exercise]) -> bool:
    """Return whether a chapter can count. If you name some, only those do. An optional one must be named."""
    return chapter in named if named else not chapter.optional


def chapter_of(name: str, data: bytes, named: Sequence[Exercise] = ()) -> Exercise | None:
    by_name = chapter_meant(name, named) or _without_ending(name, data, named)
    if says_mydb(name) and is_design(name, data):  # its functions may have the names of a piece's
        return chapter_named(name, named) or by_name
    return chapter_named(name, named) or chapter_written(data) or by_name


def says_mydb(name: str) -> bool:
    """Return whether this is the name of the reader's database, with or without a chapter."""
    return re.fullmatch(r"(?!test_|check_).*my[-_ ]?db.*\.py(\.txt)?", name, re.IGNORECASE) is not None


def _without_ending(name: str, data: bytes, named: Sequence[Exercise]) -> Exercise | None:
    """Return the exercise of a file such as `ring` or ring.txt, if its code agrees with its name."""
    chapter = chapter_meant(re.sub(r"(?i)\.txt$", "", name) + ".py", named)
    if chapter and chapter.required_names:
        return chapter if chapter.required_names & _defined(data) else None
    return chapter if chapter and is_design(name, data) else None


def _defined(data: bytes) -> set[str]:
    """Return the names of a file's classes and functions, also if it has a syntax error."""
    if not _DEFINITION.search(text_of(data)):  # it may be a large file of data, which takes long to parse
        return set()
    return set(_DEFINITION.findall("\n".join(code_lines(data))))


def has_other_code(data: bytes, chapter: Exercise) -> bool:
    """Return whether a file such as `Anna Ring.py` has classes or functions, but none of this chapter."""
    defined = _defined(data)
    return bool(chapter.required_names and defined) and chapter.required_names.isdisjoint(defined)


def may_be_piece(name: str, chapter: Exercise) -> bool:
    """Return whether a file that we don't recognize has the name of code, or of this piece: ring.docx."""
    return ".py" in name.lower() or re.search(_pattern(chapter), name.lower()) is not None


def chapter_named(name: str, named: Sequence[Exercise] = ()) -> Exercise | None:
    """Return the chapter whose piece has this name, whatever number was added to it."""
    found = _PIECE.fullmatch(name)
    stem = found[1].lower() if found else ""
    if found and stem == "mydb" and found[2]:  # in mydb-5.py, the number is the chapter
        stem += found[2]
    return next((one for one in all_chapters(named) if re.fullmatch(_pattern(one), stem)), None)


def chapter_meant(name: str, named: Sequence[Exercise] = ()) -> Exercise | None:
    """Return the only chapter whose piece's name is a part of this one, as in ring_final.py or my ring.py."""
    is_code = re.fullmatch(r"(?!test_|check_).*\.py(\.txt)?", name, re.IGNORECASE)
    word = r"(?<![^\W\d_]){}(?![^\W\d_])"  # no letter before it, and none after it
    found = [one for one in _mentioned(name, named) if re.search(word.format(_pattern(one)), name.lower())]
    return found[0] if is_code and len(found) == 1 else None


def chapter_written(data: bytes) -> Exercise | None:
    """Return the chapter whose names this file defines, whatever the file's name is."""
    defined = _defined(data)
    return next((one for one in _ours() if one.required_names and one.required_names <= defined), None)


def is_design(name: str, data: bytes) -> bool:
    """Return whether this file derives a class and uses kvlab's `Node`, under whatever name. Nothing in it
    says for which project. If Python can't read it, its words must do: the checks then name the line."""
    if syntax_error(data):
        return ".py" in name.lower() and {"class", "Node"} <= set(re.findall(r"\w+", text_of(data)))
    parts = list(ast.walk(parsed(data)))
    classes = [one for one in parts if isinstance(one, ast.ClassDef)]
    uses = {one.attr for one in parts if isinstance(one, ast.Attribute)}
    uses |= {one.name for one in parts if isinstance(one, ast.alias)}
    uses |= {one.id for one in parts if isinstance(one, ast.Name)} - {one.name for one in classes}
    return "Node" in uses and any(one.bases for one in classes)


def copy_number(name: str) -> int:
    """Return the number that was added to a name, or 0. The later copy has the higher one."""
    found = _PIECE.fullmatch(name)
    return int(found[2] or found[3] or 0) if found else 0


def split_name(name: str, named: Sequence[Exercise] = ()) -> SplitName:
    """Split ann_store.py or store_ann.py into the student, who may be "", and the piece. Or a win."""
    if found := re.fullmatch(r"(.+?)[ _.-]+(break\b.*\.scenario)", name, re.IGNORECASE):
        return SplitName(found[1], found[2])
    mentioned = _mentioned(name, named)
    for chapter in mentioned:  # first the piece at the end, because `Anna Ring - store.py` mentions two
        if found := re.fullmatch(rf"(.+?)[ _.-]+({_pattern(chapter)}(-\d+| ?\(\d+\))?\.py)", name, re.I):
            return SplitName(found[1], found[2], chapter)
    for chapter in mentioned:
        if found := re.fullmatch(rf"(.+?)[ _.-]+({_pattern(chapter)}\b.*)", name, re.I):
            return SplitName(found[1], found[2], chapter)
        if found := re.fullmatch(rf"{_pattern(chapter)}[ _.-]+(.+)\.py", name, re.IGNORECASE):
            return SplitName(found[1], name, chapter)
    if found := re.fullmatch(r"(.+?)[ _.-]+(mydb\.py)", name, re.IGNORECASE):
        return SplitName(found[1], found[2])
    return SplitName("", name)
