"""Run a stage in which the reader has written a part.

Each chapter has a piece: one file that the reader writes. The chapter's `chapter.toml` says which of our
names it replaces. We copy only the modules that use the old names, and put the reader's names into the
copies. All other code still uses the originals.

Invariant: every mistake in the reader's file becomes a PieceError, which names the file and the line.
Deviation: the starter says what a piece must define, so there is no second list.
"""

from __future__ import annotations

import ast
import builtins
import contextlib
import importlib
import importlib.util
import inspect
import re
from collections.abc import Mapping
from functools import lru_cache
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

from kvlab.config import OwnCode
from kvlab.course.chapters import Chapter as Chapter
from kvlab.course.chapters import chapter as chapter
from kvlab.course.chapters import chapters as chapters
from kvlab.course.exercise_interface import Break as Break
from kvlab.course.pieces import compat
from kvlab.course.pieces.piece import Piece
from kvlab.course.released_files import is_older
from kvlab.course.verdict import Failure
from kvlab.moved import current_name
from kvlab.script.find_demos import chapters_folder
from kvlab.stages import Stage, find
from kvlab.stages.protocols import StageNode
from kvlab.text.textfile import read_text
from kvlab.usercode.load_file import PieceError, execute, file_state, signature_of, statements

_PACKAGE = Path(__file__).parents[2]
_GIVEN = ("kvlab.course.given", "kvlab.course.pieces.adapters.")
_COPIED = ("kvlab.core.", "kvlab.services.", "kvlab.stages.s", "kvlab.web.", *_GIVEN)
"""What may be copied. Messages, errors and configurations must be the same everywhere."""


def failure_of(error: PieceError) -> Failure:
    """Return the mistake with its line of code, as a verdict shows it."""
    lines = []
    with contextlib.suppress(OSError):
        lines = read_text(error.path).split("\n")
    code = "".join(lines[error.line - 1 : error.line]).strip()  # line 0 isn't there
    return Failure(got=error.what, file=error.path.name, line=error.line, code=code)


# -- reading a piece -----------------------------------------------------------------------------


def load_piece(chapter: Piece, path: str | Path, sees: Copies | None = None) -> ModuleType:
    """Load the reader's file as a module. Raises PieceError if it can't run, or if something is missing.

    It imports kvlab's modules, or `sees` these copies of them.
    """
    path = Path(path)
    module = execute(path, chapter.module, sees.builtins if sees else None)
    if not read_text(path).strip():
        raise PieceError(
            path, 0, f"this file is empty. `kvlab reset {chapter.number}` puts the starter there"
        )
    compat.fit(module)
    try:
        check_names(chapter, module, path)
    except PieceError as error:
        if not is_older(chapter, read_text(path)):
            raise
        raise PieceError(path, error.line, f"{error.what}. {chapter.outdated_starter_advice}") from None
    return module


def load_answer(chapter: Piece, path: Path) -> ModuleType:
    """Load the reader's file, or one of the chapter's wrong answers. These import from the solution."""
    if path.parent == chapter.wrong_folder:
        execute(chapter.file("solution.py"), "solution")
    return load_piece(chapter, path)


def check_names(chapter: Piece, module: ModuleType, path: Path) -> None:
    """Compare the module with the starter. Raises PieceError if something is missing or different."""
    _check_fields(module, path)
    for wanted in statements(chapter.starter.read_text(encoding="utf-8")):
        if not isinstance(wanted, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
            continue
        there = getattr(module, wanted.name, None)
        if not isinstance(wanted, ast.ClassDef):
            _check_shape(wanted, there, wanted.name, path)
        elif not isinstance(there, type):
            got = "there is none" if there is None else f"{wanted.name} is {there!r}"
            raise PieceError(path, 0, f"expected a class {wanted.name}, but {got}")
        else:
            for method in wanted.body:
                if isinstance(method, ast.FunctionDef | ast.AsyncFunctionDef):
                    found = inspect.getattr_static(there, method.name, None)
                    _check_shape(method, found, f"{wanted.name}.{method.name}", path)


def _check_fields(module: ModuleType, path: Path) -> None:
    """Refuse fields that hide a method of their class. `self.get = wrapped(self.get)` is fine."""
    for kind in (node for node in statements(read_text(path)) if isinstance(node, ast.ClassDef)):
        fields = [node for node in ast.walk(kind) if isinstance(node, ast.Attribute)]
        read = {(field.lineno, field.attr) for field in fields if isinstance(field.ctx, ast.Load)}
        for field in fields:
            of_self = isinstance(field.value, ast.Name) and field.value.id == "self"
            is_set = isinstance(field.ctx, ast.Store) and (field.lineno, field.attr) not in read
            if of_self and is_set and callable(getattr(getattr(module, kind.name), field.attr, None)):
                hidden = f"self.{field.attr} hides the method {kind.name}.{field.attr}"
                raise PieceError(path, field.lineno, f"{hidden}. Give one of them another name")


def _check_shape(
    wanted: ast.FunctionDef | ast.AsyncFunctionDef, found: object, name: str, path: Path
) -> None:
    parameters = [argument.arg for argument in (*wanted.args.posonlyargs, *wanted.args.args)]
    shape = f"{name}({', '.join(parameters)})"
    if isinstance(found, staticmethod | classmethod):
        found = found.__func__
    if isinstance(found, property):
        if any(isinstance(mark, ast.Name) and mark.id == "property" for mark in wanted.decorator_list):
            return
        raise PieceError(path, _written_at(found.fget)[1], f"expected a method {shape}, but it's a property")
    if not callable(found) or getattr(found, "__isabstractmethod__", False):
        raise PieceError(path, 0, f"expected {shape}, but there is no {name}")
    file, line = _written_at(found)
    theirs = file in (path, Path(compat.__file__)) or file.is_relative_to(chapters_folder())
    inherited = not theirs and file.is_relative_to(_PACKAGE)
    if wanted.name != "__init__" and inherited:
        raise PieceError(path, 0, f"expected {shape} in this file, but {name} is kvlab's own")
    if isinstance(wanted, ast.AsyncFunctionDef) != inspect.iscoroutinefunction(found):
        expected = "async def" if isinstance(wanted, ast.AsyncFunctionDef) else "def, without async"
        raise PieceError(path, line, f"expected {shape} as {expected}")
    try:
        signature_of(found).bind(*parameters)
    except TypeError:
        got = ", ".join(signature_of(found).parameters)
        raise PieceError(path, line, f"expected {shape}, but it takes ({got})") from None


def _written_at(function: object) -> tuple[Path, int]:
    """Return the file and the line where a function begins. One that isn't in Python has neither."""
    code = getattr(inspect.unwrap(function) if callable(function) else function, "__code__", None)
    return (Path(code.co_filename), code.co_firstlineno) if code is not None else (Path(), 0)


# -- putting a piece into a stage ----------------------------------------------------------------


def own_code(stage: int, path: str | Path | None) -> OwnCode | None:
    """Return ClusterConfig.own_code for running this piece in every node. It may be from an earlier chapter.
    Raises PieceError if it can't run."""
    if path is None:
        return None
    of = chapter_of(Path(path), stage)
    if not of.runs_in(stage):
        said = f"this is the piece of chapter {of.number}, and stage {stage} doesn't use it"
        raise PieceError(path, 0, f"{said}. Run it in stage {of.number}")
    return all_own_code(stage, {of.number: path})


def chapter_of(path: Path, otherwise: int) -> Chapter:
    """Return the chapter that this piece is for, by the names that it defines, or else by its own name."""
    try:
        defined = {getattr(node, "name", "") for node in statements(read_text(path))}
    except OSError, SyntaxError, ValueError:  # loading it will say what's wrong
        defined = set()

    def fit(of: Chapter) -> tuple[float, bool, bool]:
        # One name in common may be a helper: chapters 3 and 6 both have a `joined`.
        share = len(defined & of.required_names) / len(of.required_names)
        return share if share > 0.5 else 0, path.name == of.piece, of.number == otherwise

    best = max(chapters().values(), key=fit)
    return best if any(fit(best)) else chapter(otherwise)


def all_own_code(stage: int, files: Mapping[int, str | Path], *, completed: bool = False) -> OwnCode:
    """Do the same for several pieces, by chapter."""
    from kvlab.course.pieces.fallbacks import complete, unused

    paths = {number: str(files[number]) for number in sorted(files)}
    node_with(find(stage), paths, completed=completed)
    replaced = {}
    for number, path in paths.items():
        names = complete(chapter(number), load_piece(chapter(number), path)) if completed else []
        if names := list(dict.fromkeys([*names, *unused(chapter(number), stage)])):
            replaced[number] = names
    return OwnCode("pieces", paths, completed, replaced)


def whose(own: OwnCode) -> str:
    """Say which parts of a cluster are the reader's."""
    return f"yours: {', '.join(named_parts(own)) or 'nothing yet'}. kvlab's: the rest"


def named_parts(own: OwnCode) -> list[str]:
    """Return the name of each piece of which something runs, with that part if it isn't all."""
    from kvlab.course.pieces.fallbacks import part_of

    names = []
    for number in own.files:
        part = part_of(chapter(number), own.replaced.get(number, []))
        if part is not None:
            names.append(chapter(number).module + part)
    return names


def node_with(
    stage: Stage, files: Mapping[int, str], *, completed: bool = False, without: tuple[str, ...] = ()
) -> type[StageNode]:
    """Return the class of a stage's node with these pieces in it. Raises PieceError if one can't run."""
    states = tuple((number, path, file_state(Path(path))) for number, path in files.items())
    return _node_with(stage, states, completed, without)


@lru_cache(maxsize=16)
def _node_with(
    stage: Stage, files: tuple[tuple[int, str, object], ...], completed: bool, without: tuple[str, ...]
) -> type[StageNode]:
    module, _, name = stage.path.partition(":")
    copies = copies_with(
        stage, {number: path for number, path, _ in files}, completed=completed, without=without
    )
    node: type[StageNode] = getattr(copies.module(module), name)
    return node


def copies_with(
    stage: Stage, files: Mapping[int, str], *, completed: bool = False, without: tuple[str, ...] = ()
) -> Copies:
    """Return copies of kvlab's modules, with the names of these pieces in place of ours.

    Each piece sees the earlier ones. So chapter 8's placement walks around the reader's own ring.
    `completed`: as in OwnCode. `without`: these names stay ours.
    """
    from kvlab.course.pieces.adapters.by_stage import in_stage, left_out  # slow to import, and seldom needed
    from kvlab.course.pieces.fallbacks import complete
    from kvlab.course.pieces.substitute_solution import functions, put_in_solution

    puts: dict[str, dict[str, object]] = {}
    for number, path in files.items():
        of, unused = chapter(number), left_out(stage, number)
        piece = load_piece(of, path, Copies(puts) if puts else None)
        if completed:
            complete(of, piece)
        if ours := [name for name in without if name in functions(of) and not name.startswith(unused)]:
            put_in_solution(of, piece, ours)
        for name, place in of.puts.items():
            written, _, old = place.partition(":")
            module = current_name(written)
            if getattr(piece, name) is getattr(importlib.import_module(module), old):
                continue  # it isn't written yet, so kvlab's stays
            if name in (*without, *unused):
                continue
            if (theirs := in_stage(stage, number, getattr(piece, name))) is not None:
                puts = {**puts, module: {**puts.get(module, {}), old: theirs}}
    return Copies(puts)


class Copies:
    """Copies of modules in which some names are replaced: those in `puts`, by module.

    A module is copied if one of its names is replaced, or if it imports from a copied module. Copies import
    each other. All other modules are shared with the rest of the program.

    Only `given` and its adapters see our own names in the copies: the reader's classes are built on ours.
    """

    def __init__(self, puts: Mapping[str, Mapping[str, object]]) -> None:
        self._puts = puts
        self._modules: dict[str, ModuleType] = {}
        self._ours: dict[str, SimpleNamespace] = {}  # the same modules, with our own names
        # A `lazy` import happens at once too. Python would take its names from the original module.
        self.builtins = vars(builtins) | dict.fromkeys(("__import__", "__lazy_import__"), self.__import__)

    def module(self, name: str) -> ModuleType:
        """Return the copy of this module."""
        if name not in self._modules:
            spec: Any = importlib.import_module(name).__spec__  # msgspec looks up annotations in the original
            copy = self._modules[name] = ModuleType(name)
            vars(copy).update(__file__=spec.origin, __package__=spec.parent, __builtins__=self.builtins)
            copy.__spec__ = spec  # or Python 3.15 warns at each traceback
            exec(spec.loader.get_code(name), vars(copy))
            self._ours[name] = SimpleNamespace(**vars(copy))
            vars(copy).update(self._puts.get(name, {}))
        return self._modules[name]

    def __import__(
        self, name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
    ) -> object:
        """Stand in for Python's. The audit hook knows it by its name."""
        name = current_name(name)
        if self._is_copied(name):
            copy = self.module(name)
            return self._ours[name] if (globals or {}).get("__name__", "").startswith(_GIVEN) else copy
        there = builtins.__import__(name, globals, locals, fromlist or (), level)
        parts = {part: current_name(f"{name}.{part}") for part in fromlist or ()}
        copies = {part: self.module(module) for part, module in parts.items() if self._is_copied(module)}
        return (
            SimpleNamespace(**{part: copies.get(part) or getattr(there, part) for part in parts})
            if copies
            else there
        )

    def _is_copied(self, name: str) -> bool:
        if not name.startswith(_COPIED) or not _is_module(name):
            return False
        return name in self._puts or any(self._is_copied(other) for other in imports(name))


@lru_cache(maxsize=64)
def imports(name: str) -> tuple[str, ...]:
    """Return the modules of kvlab that this one imports, or imports from."""
    text = _file(name).read_text(encoding="utf-8")
    found = re.findall(r"^from (kvlab[.\w]*) import ([\w, ]+|\()", text, re.MULTILINE)
    wholes = [module for module, _ in found]
    parts = [f"{module}.{part.strip()}" for module, names in found for part in names.split(",")]
    return tuple(dict.fromkeys(name for name in (*wholes, *parts) if _is_module(name)))


@lru_cache(maxsize=256)
def _is_module(name: str) -> bool:
    return _file(name).is_file()


def _file(name: str) -> Path:
    return _PACKAGE.parent / f"{name.replace('.', '/')}.py"
