"""Take what could name a student out of the report of their failed check.

A report has no comments. But a name can be in a string, a path, an error or an identifier, and needn't be in
the class list. So of the student's words, only those stay that kvlab or Python uses too.
"""

import ast
import builtins
import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path

import kvlab
from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.design.examples import example
from kvlab.grade.roster.lookup import Student, joined
from kvlab.grade.similarity import parsed, syntax_error
from kvlab.grade.submissions import Submission
from kvlab.text.textfile import text_of

ID_DIGITS_MIN = 5
"""The fewest digits of a number that may be a student's ID, even if no list has it."""
PART_LETTERS_MIN = 3
"""The fewest letters that count as a part of a longer word or name."""

_WORD = re.compile(r"[A-Z]+(?![^\W\d_A-Z])|[^\W\d_][^\W\d_A-Z]*|\d{3,}")
"""A word or a long number. AnnLee and ann_lee have two words."""
_PACKAGES = (
    "check",
    "core",
    "course/engine",
    "course/mydb",
    "course/projects",
    "design",
    "explain",
    "services",
    "stages",
)
"""The parts of kvlab that write a report, or that have the words of a database."""
_SHORT_FORMS = """
    acks arr cnt ctx cur curr db dst idx info lst msgs num obj pos prev req res resp responses results ret sha
    src srv temp tmp ts val vals vc ver vv
"""
"""What many programmers write, and our code doesn't."""


def name_words(submissions: Iterable[Submission]) -> set[str]:
    """Return the words in the names, logins and IDs of these students."""
    return {word for mine in submissions for name in _names_of(mine) for word in _words(name)}


class Anonymizer:
    """Anonymizes the texts that come from one student's file. `names` are the `name_words` of the class."""

    def __init__(self, mine: Submission, piece: bytes, names: set[str]) -> None:
        code = text_of(piece) if syntax_error(piece) else ast.unparse(parsed(piece))
        self._unknown = {word for word in _words(f"{text_of(piece)}\n{code}") if _is_unknown(word)}
        whole_names = " ".join(map(joined, _names_of(mine)))  # Canvas writes leeann
        self._names = {
            word
            for word in _words(code) - _words_of_our_files()
            if word in names or (len(word) >= PART_LETTERS_MIN and word in whole_names)
        }
        self._masks: dict[str, str] = {}

    def masked(self, text: str) -> str:
        """Replace the student's own words with x1, x2 and so on. A word gets the same mask each time."""
        return _WORD.sub(self._mask, text)

    def has_a_name(self, masked_text: str) -> bool:
        """Return whether a name is left that is also one of our words, such as Ann or Mark.

        A mask would give it away, because it would also stand in our own sentences.
        """
        return not self._names.isdisjoint(_words(masked_text))

    def _mask(self, found: re.Match[str]) -> str:
        word = _plain(found[0])
        if not _is_unknown(word) or not any(_overlap(word, own) for own in self._unknown):
            return found[0]
        return self._masks.setdefault(word, f"x{len(self._masks) + 1}")


def _overlap(word: str, own: str) -> bool:
    """A report may cut a student's word short, and their code may join it to another one."""
    if word.isdecimal():
        return own in word
    return word in own or (len(own) >= PART_LETTERS_MIN and own in word)


def _is_unknown(word: str) -> bool:
    is_harmless = len(word) < ID_DIGITS_MIN if word.isdecimal() else len(word) == 1 and word.isascii()
    return not is_harmless and word not in _vocabulary()


def _names_of(mine: Submission) -> set[str]:
    students: set[Student] = {mine.student, *(by for one in mine.files for by in one.upload.students)}
    students |= {member for one in mine.files for member in one.group}
    return {text for student in students for text in (student.name, *student.ids)}


def _plain(word: str) -> str:
    return joined(word) or word


def _words(text: str) -> set[str]:
    return set(map(_plain, set(_WORD.findall(text))))


@cache
def _words_of_our_files() -> set[str]:
    """Return the words in the code that each student has from us, without its comments."""
    return _words("\n".join(ast.unparse(parsed(example(name).read_bytes())) for name in SOLUTION_NAMES))


@cache
def _vocabulary() -> set[str]:
    files = [file for name in _PACKAGES for file in (Path(kvlab.__file__).parent / name).rglob("*.py")]
    of_python = [name for kind in (builtins, bytes, dict, list, set, str) for name in dir(kind)]
    texts = [_SHORT_FORMS, *of_python, *(file.read_text(encoding="utf-8") for file in files)]
    return _words(" ".join({part for text in texts for part in text.split()})) | _words_of_our_files()
