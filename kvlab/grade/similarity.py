"""Compare a file with its starter, whatever its comments, docstrings and blank lines."""

import ast
import difflib
import hashlib
import warnings
from functools import cache

from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.course.released_files import is_starter
from kvlab.design.examples import example
from kvlab.text.textfile import text_of

REPAIR_LINES_MAX = 10
"""If students add no more lines than this to a starter that runs, many of them write the same ones."""


def is_begun(text: bytes, chapter: Exercise) -> bool:
    """Return whether a piece has code in it that isn't the starter's, of this version or a released one."""
    if is_starter(chapter, text_of(text)):
        return False
    if chapter.starter_file:  # a repair may change only a constant
        return code_lines(text) not in (code_lines(chapter.starter_text.encode()), [])
    return code_of(text.strip()) not in (code_of(chapter.starter_text.encode()), code_of(b""))


def is_small_repair(text: bytes, chapter: Exercise) -> bool:
    """Return whether a repair adds so few lines to its case that equal ones mean nothing."""
    if not chapter.needs_repair:
        return False
    return len(code_lines(text)) - _lines_kept(text, chapter) <= REPAIR_LINES_MAX


def own_lines(text: bytes) -> list[str]:
    """Return the lines of a reader's database that none of our files has."""
    return [line for line in code_lines(text) if line.strip() not in _our_mydb_lines()]


@cache
def _our_mydb() -> str:
    return "\n".join(example(name).read_text(encoding="utf-8") for name in SOLUTION_NAMES)


@cache
def _our_mydb_lines() -> frozenset[str]:
    """Return them in both layouts: a text with a syntax error keeps its own."""
    return frozenset(map(str.strip, [*code_lines(_our_mydb().encode()), *_our_mydb().splitlines()]))


def may_be_for(text: bytes, project: Exercise) -> bool:
    """Return whether a design of any name can be work on this project. In a case, it has half the starter."""
    if not project.needs_repair:
        return True
    return 2 * _lines_kept(text, project) >= len(code_lines(project.starter_text.encode()))


def _lines_kept(text: bytes, chapter: Exercise) -> int:
    """Return how many lines of the starter a piece still has."""
    matcher = difflib.SequenceMatcher(None, code_lines(chapter.starter_text.encode()), code_lines(text))
    return sum(block.size for block in matcher.get_matching_blocks())


def code_lines(text: bytes) -> list[str]:
    """Return the code in one layout, without comments, docstrings and blank lines."""
    try:
        code = ast.unparse(parsed(text))
    except UNREADABLE:
        code = text_of(text)
    return [line for line in code.splitlines() if line.strip()]


def syntax_error(text: bytes) -> str:
    """Return why this Python can't read a text, with the line, or ""."""
    try:
        parsed(text)
    except UNREADABLE as error:
        return f"{type(error).__name__}: {error} {getattr(error, 'text', '')}"
    return ""


UNREADABLE = (SyntaxError, ValueError, RecursionError, MemoryError)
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
    except UNREADABLE:
        code = b" ".join(text.split())
    return hashlib.sha256(code).hexdigest()
