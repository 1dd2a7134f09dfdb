"""Released: recognize what an earlier version of kvlab gave to the reader.

A workspace has many files that the reader never changes. A newer kvlab can replace those, and only those. So
each chapter's released.toml has digests of them, and the old names of its checks. Before a release, add
today's, as tests/released/README.md says.
"""

from __future__ import annotations

import ast
import difflib
import json
import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path
from textwrap import dedent

import msgspec

from kvlab.course.chapters import read_toml
from kvlab.course.design_exercise import LETTER
from kvlab.course.digests import content_digest, digest, same_code
from kvlab.course.exercise_interface import Exercise
from kvlab.errors import UserError
from kvlab.script.find_demos import chapters_folder
from kvlab.text.textfile import read_text

_IMPORT_CHECK = "from kvlab.course.as_test import check\n"

PACKAGE = Path(__file__).parents[1]
INCLUDE = re.compile(r'^--8<-- "(kvlab|chapters|docs)/([^":]+)(?::(\d+):(\d+))?"$', re.MULTILINE)

DOCS_LINK = re.compile(r"\[([^\[\]]+)\]\[(?:glossary|leaders|start)\]")
CASE_LINK = re.compile(r"\(\.\./(cases/[\w-]+)/story\.md\)")
DOCS_ADDRESS = re.compile(r"^\[(?:glossary|leaders|start)\]:\s+\S+\n", re.MULTILINE)


class Released(msgspec.Struct, forbid_unknown_fields=True):
    """A chapter's released.toml."""

    texts: list[str] = []
    """Digests of the docstrings in its starters."""
    files: dict[str, list[str]] = {}
    """Digests of each file that went into a workspace, by its name."""
    contents: dict[str, list[str]] = {}
    """Digests that a formatter doesn't change, for those files that it formats."""
    checks: dict[str, str] = {}
    """The old names of checks, and what they are called now."""


def released(exercise: Exercise) -> Released:
    """Return the hashes of the exercise's files in past kvlab releases, and its checks' former names."""
    path = exercise.released_file
    found: Released = read_toml(path, Released) if path.exists() else Released()
    return found


# -- files ---------------------------------------------------------------------------------------


def given_files(exercise: Exercise) -> Iterator[tuple[str, str]]:
    """Yield the name and text of each file for the exercise's workspace folder, with its pytest file."""
    for name, text in exercise.given_files().items():
        yield name, standalone(text) if name in ("lesson.md", "further.md") else text
    yield exercise.tests, tests_text(exercise)


def tests_text(exercise: Exercise) -> str:
    """Return the text of the reader's pytest file, which has a test function for each check."""
    head = (
        f'"""The checks of {exercise.label} as tests, for pytest and for your editor\'s buttons.\n\n'
        f"They check the {exercise.piece} next to this file. Only `kvlab check {exercise.key}` notes your "
        f'progress.\n"""\n\n{_IMPORT_CHECK}'
    )
    if exercise.example_test is not None:
        head = _head_with_example(exercise, exercise.example_test)
    names = [name.removeprefix("check_") for name in exercise.check_names]
    which = json.dumps(exercise.key, ensure_ascii=False)
    return head + "".join(
        f'\n\ndef test_{name}():\n    check({which}, "{name}", __file__)\n' for name in names
    )


def _head_with_example(exercise: Exercise, example_test: Path) -> str:
    """Return the top of the reader's pytest file: a docstring, and the sample test in `example_test`."""
    code = read_text(example_test)
    return (
        f'"""Tests of your {exercise.piece}. Type `pytest` in this folder.\n\n'
        "The first test is yours: change it, or copy it to try a bad day of your own.\n"
        f'Only `kvlab check {exercise.key}` notes your progress.\n"""\n\n'
        + code.replace("import kvlab\n", f"import kvlab\n{_IMPORT_CHECK}", 1)
        + "\n\n# The other tests are kvlab's checks of this chapter.\n"
    )


def standalone(lesson: str) -> str:
    """Return a lesson's Markdown for a workspace: expand its includes, and fix or drop website links."""
    lesson = CASE_LINK.sub(rf"(../../\1/{LETTER})", lesson)
    return with_includes(DOCS_LINK.sub(r"\1", DOCS_ADDRESS.sub("", lesson)))


def with_includes(lesson: str) -> str:
    """Return a lesson's Markdown with each `--8<--` include line replaced by the code that it names."""

    def included_code(include: re.Match[str]) -> str:
        folder, path, first, last = include.groups()
        root = PACKAGE if folder == "kvlab" else chapters_folder().parent / folder
        text = (root / path).read_text(encoding="utf-8")
        if first is not None:
            text = dedent("".join(text.splitlines(keepends=True)[int(first) - 1 : int(last)]))
        return text.rstrip("\n")

    return INCLUDE.sub(included_code, lesson)


def is_given(exercise: Exercise, name: str, text: str) -> bool:
    """Return whether `text` is exactly the file `name` that kvlab gives out, or gave in a past release.

    Today's lessons are compared with their source, so the output of `standalone` may not match.
    """
    if name == exercise.piece:
        today: str | None = exercise.starter_text
    else:
        today = tests_text(exercise) if name == exercise.tests else exercise.given_files().get(name)
    return text == today or digest(text) in released(exercise).files.get(name, ())


def is_starter(exercise: Exercise, text: str) -> bool:
    """Return whether `text` is the starter of any release, apart from layout, comments and docstrings."""
    if is_given(exercise, exercise.piece, text) or same_code(text, exercise.starter_text):
        return True
    return has_released_content(exercise, exercise.piece, text)


def has_released_content(exercise: Exercise, name: str, text: str) -> bool:
    """Return whether `text` is the file `name` of a past release, apart from layout and comments."""
    return content_digest(name, text) in released(exercise).contents.get(name, ())


def is_older(exercise: Exercise, text: str) -> bool:
    """Return whether `text` has a docstring that an earlier starter had, and today's starter doesn't."""
    found = docstring_digests(text) & set(released(exercise).texts)
    return not found <= {digest(""), *docstring_digests(exercise.starter_text)}


@lru_cache(maxsize=64)
def docstring_digests(text: str) -> frozenset[str]:
    """Return the hashes of this code's docstrings (of "" for a missing one). Empty if it can't be parsed."""
    try:
        nodes = ast.walk(ast.parse(text))
    except SyntaxError, ValueError:
        return frozenset()
    kinds = ast.Module, ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef
    return frozenset(digest(ast.get_docstring(node) or "") for node in nodes if isinstance(node, kinds))


# -- checks --------------------------------------------------------------------------------------


def checks_named(exercise: Exercise, names: Iterable[str]) -> list[str]:
    """Return each check's current full name, given a former one or one without "check_". Raises UserError."""
    known, before = exercise.check_names, released(exercise).checks
    found = []
    for name in names:
        whole = exercise.check_prefix + name.removeprefix(exercise.check_prefix)
        whole = before.get(whole, whole)
        if whole not in known:
            near = difflib.get_close_matches(whole, known, 1)
            raise UserError(
                f"{exercise.label} has no check {name}. "
                + (f"Do you mean {near[0]}? " if near else "")
                + "\n".join(["Its checks:", *(f"    {one}" for one in known)])
            )
        found.append(whole)
    return found
