"""Compare pieces, whatever their names, comments, docstrings and blank lines."""

import ast
import builtins
import difflib
import hashlib
import re
import warnings
from collections.abc import Iterator
from functools import cache

from kvlab.course.exercise_interface import Exercise, ProjectExercise
from kvlab.course.projects.project import MYDB_STEPS
from kvlab.course.released_files import is_starter
from kvlab.design.examples import AFTER_CHAPTER, example
from kvlab.text.textfile import text_of

NODES_MIN = 150
"""The fewest nodes in the syntax tree of a student's own functions, if only the names differ. With fewer, two
students often have the same idea."""
REPAIR_LINES_MAX = 10
"""If students add no more lines than this to a starter that runs, many of them write the same ones."""


def is_begun(text: bytes, chapter: Exercise) -> bool:
    """Return whether a piece has code in it that isn't the starter's, of this version or a released one."""
    if is_starter(chapter, text_of(text)):
        return False
    if _has_a_starter(chapter):  # a repair may change only a constant
        return _lines_of(text) not in (_lines_of(chapter.starter_text.encode()), [])
    return code_of(text.strip()) not in (code_of(chapter.starter_text.encode()), code_of(b""))


def is_small_repair(text: bytes, chapter: Exercise) -> bool:
    """Return whether a piece adds so few lines to our code that equal ones mean nothing."""
    if chapter.key in MYDB_STEPS:
        return len(own_lines(text)) <= REPAIR_LINES_MAX
    if not _has_a_starter(chapter):
        return False
    return len(_lines_of(text)) - _lines_kept(text, chapter) <= REPAIR_LINES_MAX


def given_code(chapter: Exercise) -> str:
    """Return the code that each student may have from us. In mydb, that's our file of any chapter."""
    return _our_mydb() if chapter.key in MYDB_STEPS else chapter.starter_text


def own_lines(text: bytes) -> list[str]:
    """Return the lines of a reader's database that none of our files has."""
    return [line for line in _lines_of(text) if line.strip() not in _our_mydb_lines()]


@cache
def _our_mydb() -> str:
    return "\n".join(example(name).read_text(encoding="utf-8") for name in AFTER_CHAPTER)


@cache
def _our_mydb_lines() -> frozenset[str]:
    """Return them in both layouts: a text with a syntax error keeps its own."""
    return frozenset(map(str.strip, [*_lines_of(_our_mydb().encode()), *_our_mydb().splitlines()]))


def may_be_for(text: bytes, project: Exercise) -> bool:
    """Return whether a design of any name can be work on this project. In a case, it has half the starter."""
    if project.key in MYDB_STEPS or not _has_a_starter(project):
        return True
    return 2 * _lines_kept(text, project) >= len(_lines_of(project.starter_text.encode()))


def _lines_kept(text: bytes, chapter: Exercise) -> int:
    """Return how many lines of the starter a piece still has."""
    matcher = difflib.SequenceMatcher(None, _lines_of(chapter.starter_text.encode()), _lines_of(text))
    return sum(block.size for block in matcher.get_matching_blocks())


def _has_a_starter(chapter: Exercise) -> bool:
    return isinstance(chapter, ProjectExercise) and bool(chapter.project.starter)


def _lines_of(text: bytes) -> list[str]:
    """Return the code in one layout, without comments, docstrings and blank lines."""
    try:
        code = ast.unparse(parsed(text))
    except _UNREADABLE:
        code = text_of(text)
    return [line for line in code.splitlines() if line.strip()]


def syntax_error(text: bytes) -> str:
    """Return why this Python can't read a text, with the line, or ""."""
    try:
        parsed(text)
    except _UNREADABLE as error:
        return f"{type(error).__name__}: {error} {getattr(error, 'text', '')}"
    return ""


_UNREADABLE = (SyntaxError, ValueError, RecursionError, MemoryError)
_DEFINITIONS = (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)


def parsed(text: bytes) -> ast.Module:
    """Parse a piece, and remove its docstrings. Python's warnings would only disturb the instructor."""
    with warnings.catch_warnings(action="ignore"):
        tree = ast.parse(text_of(text))
    for node in ast.walk(tree):
        if isinstance(node, (ast.Module, *_DEFINITIONS)) and ast.get_docstring(node, clean=False) is not None:
            del node.body[0]
    return tree


@cache
def code_of(text: bytes) -> str:
    """Return a hash of a piece's functions and classes. Comments, docstrings and spaces don't change it. If
    the text isn't Python, return a hash of its words."""
    try:
        tree = parsed(text)
        written = [node for node in tree.body if isinstance(node, _DEFINITIONS)]
        code = "".join(map(ast.dump, written or tree.body)).encode()
    except _UNREADABLE:
        code = b" ".join(text.split())
    return hashlib.sha256(code).hexdigest()


@cache
def structure_of(text: bytes, starter: str) -> str:
    """Return a hash that stays the same if functions change their order, and variables their names. For a
    short piece, return that of its code."""
    given, known = _given(starter)
    try:
        own = [one for one in _functions(parsed(text), known) if one not in given]
    except _UNREADABLE:
        own = []
    if sum(one.count("(") for one in own) < NODES_MIN:
        return code_of(text)
    return hashlib.sha256("".join(sorted(own)).encode()).hexdigest()


@cache
def _given(starter: str) -> tuple[frozenset[str], frozenset[str]]:
    """Return the functions of the starter, and the names that a student can't change: those of Python, and
    what the starter imports or defines. An attribute has a dot before its name."""
    tree = parsed(starter.encode())
    known = set(dir(builtins)) | {f".{name}" for kind in (dict, list, set, str, bytes) for name in dir(kind)}
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(attr=name):
                known.add(f".{name}")
            case ast.alias(name=name):
                known.add(name)
            case ast.ClassDef(name=name) | ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
                known.add(name if node in tree.body else f".{name}")
    return frozenset(_functions(tree, frozenset(known))), frozenset(known)


def _functions(tree: ast.Module, known: frozenset[str]) -> Iterator[str]:
    """Describe each function, with numbers in place of the student's own names."""
    for function in ast.walk(tree):
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
            numbers: dict[str, int] = {}

            def numbered(found: re.Match[str], numbers: dict[str, int] = numbers) -> str:
                name = found[2] if found[1] in ("id", "arg") else f".{found[2]}"
                return found[0] if name in known else f"{found[1]}={numbers.setdefault(name, len(numbers))}"

            yield re.sub(r"\b(id|arg|attr|name)='(\w+)'", numbered, ast.dump(function))
