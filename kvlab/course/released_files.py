"""Released: recognize what an earlier version of kvlab gave to the reader.

A workspace has many files that the reader never changes. A newer kvlab can replace those, and only those. So
each chapter's released.toml has digests of them, and the old names of its checks. Before a release, add
today's:

    python -m kvlab.course.released_files
"""

from __future__ import annotations

import ast
import difflib
import json
import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatch
from functools import lru_cache
from pathlib import Path
from textwrap import dedent

import msgspec

from kvlab.course.chapters import read_toml
from kvlab.course.digests import content_digest, digest, same_code
from kvlab.course.exercise_interface import LETTER, Exercise, ProjectExercise, exercises
from kvlab.course.projects.project import CASES, MYDB_STEPS
from kvlab.errors import UserError
from kvlab.script.find_demos import chapters_folder
from kvlab.text.textfile import read_text

FILE = "released.toml"
LEFT_OUT = ("check_*.py", "solution.py", "measure.py", "predict.scenario", "break_solution.scenario",
            "hints.md", "*.toml", "README.md")  # fmt: skip
"""Files of a chapter that don't go into a workspace: the checks, and all that has or links to answers."""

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


def _file_of(of: Exercise) -> Path:
    if isinstance(of, ProjectExercise) and of.key in CASES:
        return of.checks.with_name(FILE)
    if isinstance(of, ProjectExercise):
        return chapters_folder() / "projects" / "released" / f"{of.key}.toml"
    return of.file(FILE)


def released(chapter: Exercise) -> Released:
    path = _file_of(chapter)
    found: Released = read_toml(path, Released) if path.exists() else Released()
    return found


# -- files ---------------------------------------------------------------------------------------


def given_files(chapter: Exercise) -> Iterator[tuple[str, str]]:
    """Yield each file that goes into a workspace, by name, with its text."""
    if isinstance(chapter, ProjectExercise):
        yield from ((LETTER, chapter.letter), (chapter.piece, chapter.starter_text))
        if chapter.is_teachers:
            yield from ((name, read_text(file)) for name, file in chapter.copies.items())
    else:
        for source in sorted(chapter.folder.iterdir()):
            if source.is_file() and not any(fnmatch(source.name, left) for left in LEFT_OUT):
                text = read_text(source)
                yield source.name, standalone(text) if source.name in ("lesson.md", "further.md") else text
    yield chapter.tests, tests_text(chapter)


def tests_text(chapter: Exercise) -> str:
    """Write a test for each check. They are plain functions, so editors put their buttons next to them."""
    head = (
        f'"""The checks of {chapter.label} as tests, for pytest and for your editor\'s buttons.\n\n'
        f"They check the {chapter.piece} next to this file. Only `kvlab check {chapter.key}` notes your "
        f'progress.\n"""\n\n{_IMPORT_CHECK}'
    )
    if chapter.key in MYDB_STEPS:
        head = _first_test(chapter)
    names = [name.removeprefix("check_") for name in chapter.check_names]
    which = json.dumps(chapter.key, ensure_ascii=False)
    return head + "".join(
        f'\n\ndef test_{name}():\n    check({which}, "{name}", __file__)\n' for name in names
    )


def _first_test(of: Exercise) -> str:
    """Return the top of a test file of mydb: a test with `kvlab.Cluster` for the reader to begin from."""
    code = read_text(chapters_folder() / "mydb" / of.tests)
    return (
        f'"""Tests of your {of.piece}. Type `pytest` in this folder.\n\n'
        "The first test is yours: change it, or copy it to try a bad day of your own.\n"
        f'Only `kvlab check {of.key}` notes your progress.\n"""\n\n'
        + code.replace("import kvlab\n", f"import kvlab\n{_IMPORT_CHECK}", 1)
        + "\n\n# The other tests are kvlab's checks of this chapter.\n"
    )


def standalone(lesson: str) -> str:
    """Make a lesson complete without the site: include its code, and turn links to docs/ into plain words."""
    lesson = CASE_LINK.sub(rf"(../../\1/{LETTER})", lesson)
    return with_includes(DOCS_LINK.sub(r"\1", DOCS_ADDRESS.sub("", lesson)))


def with_includes(lesson: str) -> str:
    """Put the code that a lesson includes in its place."""

    def code(include: re.Match[str]) -> str:
        folder, path, first, last = include.groups()
        root = PACKAGE if folder == "kvlab" else chapters_folder().parent / folder
        text = (root / path).read_text(encoding="utf-8")
        if first is not None:
            text = dedent("".join(text.splitlines(keepends=True)[int(first) - 1 : int(last)]))
        return text.rstrip("\n")

    return INCLUDE.sub(code, lesson)


def is_given(chapter: Exercise, name: str, text: str) -> bool:
    """Return whether this file is still as kvlab wrote it, in this version or a released one."""
    if name == chapter.piece:
        today: str | None = chapter.starter_text
    elif isinstance(chapter, ProjectExercise) or name == chapter.tests:
        today = dict(given_files(chapter)).get(name)
    else:
        today = read_text(chapter.file(name))
    return text == today or digest(text) in released(chapter).files.get(name, ())


def is_starter(chapter: Exercise, text: str) -> bool:
    """Return whether this piece has the code of a starter, in any layout and with any comments."""
    if is_given(chapter, chapter.piece, text) or same_code(text, chapter.starter_text):
        return True
    return has_released_content(chapter, chapter.piece, text)


def has_released_content(chapter: Exercise, name: str, text: str) -> bool:
    """Return whether a released version gave this file, maybe in another layout or with other comments."""
    return content_digest(name, text) in released(chapter).contents.get(name, ())


def is_older(chapter: Exercise, text: str) -> bool:
    """Return whether this piece began with the starter of an earlier version. It still has texts of it."""
    found = _docstrings(text) & set(released(chapter).texts)
    return not found <= {digest(""), *_docstrings(chapter.starter_text)}


@lru_cache(maxsize=64)
def _docstrings(text: str) -> frozenset[str]:
    """Return the digest of each docstring in this Python file."""
    try:
        nodes = ast.walk(ast.parse(text))
    except (SyntaxError, ValueError):
        return frozenset()
    kinds = ast.Module, ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef
    return frozenset(digest(ast.get_docstring(node) or "") for node in nodes if isinstance(node, kinds))


# -- checks --------------------------------------------------------------------------------------


def checks_named(chapter: Exercise, names: Iterable[str]) -> list[str]:
    """Return these checks by their names of today. Raises UserError, which lists them, for an unknown one."""
    known, before = chapter.check_names, released(chapter).checks
    found = []
    for name in names:
        whole = name if name.startswith("check_") or isinstance(chapter, ProjectExercise) else f"check_{name}"
        whole = before.get(whole, whole)
        if whole not in known:
            near = difflib.get_close_matches(whole, known, 1)
            raise UserError(
                f"{chapter.label} has no check {name}. "
                + (f"Do you mean {near[0]}? " if near else "")
                + "\n".join(["Its checks:", *(f"    {one}" for one in known)])
            )
        found.append(whole)
    return found


# -- before a release ----------------------------------------------------------------------------


def main() -> None:
    """Add what each exercise has today to its released.toml."""
    for chapter in exercises().values():
        before = released(chapter)
        texts = {*before.texts, *_docstrings(chapter.starter_text)}
        files = {name: {*digests} for name, digests in before.files.items()}
        contents = {name: {*digests} for name, digests in before.contents.items()}
        for name, text in given_files(chapter):
            files.setdefault(name, set()).add(digest(text))
            if name.endswith((".py", ".md")) and name != chapter.tests:  # tests are the reader's once edited
                contents.setdefault(name, set()).add(content_digest(name, text))
        lines = [
            "# What released versions had: see kvlab/course/released_files.py. Only add to this file.",
            f"texts = {json.dumps(sorted(texts))}",  # TOML writes a list of texts as JSON does
            "",
            "[files]",
            *(f'"{name}" = {json.dumps(sorted(files[name]))}' for name in sorted(files)),
            "",
            "[contents]",
            *(f'"{name}" = {json.dumps(sorted(contents[name]))}' for name in sorted(contents)),
            "",
            "[checks]",
            *(f'{old} = "{new}"' for old, new in before.checks.items()),
            "",
        ]
        _file_of(chapter).parent.mkdir(exist_ok=True)
        _file_of(chapter).write_text("\n".join(lines), encoding="utf-8")


if __name__ == "__main__":
    main()
