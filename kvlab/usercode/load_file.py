"""Run a file of the reader's. Every mistake in it becomes a PieceError, which names the line."""

from __future__ import annotations

import ast
import contextlib
import inspect
import os
import re
import sys
import time
import traceback
from annotationlib import Format
from collections import Counter
from collections.abc import Callable, Mapping
from difflib import get_close_matches
from functools import lru_cache, partial
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from stat import S_ISREG
from types import CodeType, ModuleType
from typing import Any

from kvlab import errors
from kvlab.text.current_folder import current_folder
from kvlab.text.textfile import TEXT_BYTES_MAX, read_text, source_of
from kvlab.usercode.audit_hook import guard
from kvlab.usercode.own_logging import with_own_logging

NEWEST_PYTHON = (3, 15)
"""The newest that the tests have run on."""
NEW_SYNTAX = re.compile(
    r"\blazy +(import|from)\b|unpacking cannot be used in (dict )?comprehension|\bcase +\+\d"
)
"""What it has added, in a line or in its error: lazy imports, `*` in a comprehension, and `case +1`."""
NEW_BUILTINS = ("frozendict", "sentinel")
"""The names that it has added."""
ERROR_MAX = 1000
"""Characters of an error's text to keep."""
FRESH_S = 3
"""Seconds in which another save may get the same time. Some file systems count in steps of 2 s."""


class PieceError(errors.OwnCodeFailed):
    """The reader's file has a mistake. `line` is 0 if it isn't in one line."""

    def __init__(self, path: str | Path, line: int, what: str) -> None:
        self.path, self.line, self.what = Path(path), line, shortened(what)
        super().__init__(f"{self.path.name}{f', line {line}' if line else ''}: {self.what}")


class PieceFailed(PieceError):
    """The reader's code raised an error, or never returned."""


class NotWritten(PieceFailed, errors.NotWritten):
    """The reader hasn't written this function yet."""


def place_of(error: BaseException, *files: str | Path) -> tuple[str | Path, str, int]:
    """Return the innermost of these files that the error passed through, the function, such as Store.get, and
    the line. If it passed through none, kvlab can't tell several files apart."""
    place = files[0] if len(files) == 1 else "one of your pieces", "", 0
    frames = traceback.walk_tb(error.__traceback__)
    places = [(frame.f_code.co_filename, frame.f_code.co_qualname, line) for frame, line in frames]
    places = [one for one in places if one[0] in map(str, files)]
    if isinstance(error, RecursionError):  # where the stack ran out is chance. Name a call of the cycle
        counts = Counter(places)
        places = [one for one, count in counts.items() if 2 * count > max(counts.values())]
    return places[-1] if places else place


def line_of(error: BaseException, path: str | Path) -> int:
    return place_of(error, path)[2]


def described(error: BaseException) -> str:
    """Return an error's type and text. Escape characters that would change a terminal."""
    text = "".join(c if c.isprintable() or c == "\n" else repr(c)[1:-1] for c in shortened(str(error)))
    if isinstance(error, NameError) and error.name in NEW_BUILTINS and sys.version_info < NEWEST_PYTHON:
        text += ". Python {}.{} has it, but this is Python {}.{}".format(*NEWEST_PYTHON, *sys.version_info)
    return f"{type(error).__name__}: {text}" if text else type(error).__name__


def shortened(text: str) -> str:
    """Cut a text that the reader's code has made, such as that of an exception."""
    return text if len(text) <= ERROR_MAX else f"{text[: ERROR_MAX - len('...')]}..."


def failed(error: BaseException, *files: str | Path) -> PieceFailed:
    """Turn any error into one that names the file and the line, if it's in one of the reader's files."""
    if isinstance(error, PieceFailed):
        return error
    path, name, line = place_of(error, *files)
    if isinstance(error, NotImplementedError):
        return NotWritten(path, line, f"{name or 'this'} is not written yet")
    said = described(error)
    if meant := _meant_attribute(error):
        said = f"{said}. Did you mean `self.{meant}`?"
    if not line:
        said = f"kvlab can't use what it returned: {said}"
    return PieceFailed(path, line, said)


def _meant_attribute(error: BaseException) -> str:
    """Return the attribute of `self` that a method has probably misspelled, if that's the error. Else ""."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    if not (isinstance(error, AttributeError) and isinstance(error.name, str) and frames):
        return ""
    if error.obj is None or error.obj is not frames[-1].f_locals.get("self"):
        return ""
    known = sorted(set(map(str, object.__dir__(error.obj))) - {error.name})
    # With a cutoff that is low enough for `dsik`, difflib would also take `seen` for `send`.
    swapped = [name for name in known if sorted(name) == sorted(error.name)]
    return next(iter(swapped or get_close_matches(error.name, known, n=1, cutoff=0.8)), "")


def signature_of(function: Callable[..., Any]) -> inspect.Signature:
    """Return the signature of a reader's function or class. Its annotations may name what doesn't exist."""
    return inspect.signature(function, annotation_format=Format.FORWARDREF)


def file_state(path: Path) -> object:
    """Return a value that changes whenever the file is saved. None if there is no such file."""
    with contextlib.suppress(OSError):
        stat = (source := source_of(path)).stat()
        if S_ISREG(stat.st_mode):
            return stat.st_mtime_ns, stat.st_size, _content_hash(source, stat)
    return None


def _content_hash(path: Path, stat: os.stat_result) -> int | None:
    """Return a hash of the file's bytes, or None if it can't be read now. It never waits for the file."""
    try:
        return _hash_as_of(path, _cache_key(stat))
    except OSError:
        return None


@lru_cache(maxsize=16)
def _hash_as_of(path: Path, _: object) -> int:
    with path.open("rb") as file:
        return hash(file.read(TEXT_BYTES_MAX))


def _cache_key(stat: os.stat_result) -> object:
    """Return a key for a file's content. A fresh file gets a new one: two quick edits may have one time."""
    times = stat.st_mtime, stat.st_ctime
    return object() if time.time() < max(times) + FRESH_S else (stat.st_ino, stat.st_size, times)


class Saves:
    """Notices each save of a file, and its removal. At first, one is `new`."""

    def __init__(self, path: Path) -> None:
        self._path, self.state, self.new = path, file_state(path), True

    def due(self) -> bool:
        """Look at the file, and return whether it has changed since `take`.

        Many editors empty a file before they write it. So it must be the same as at the look before.
        """
        with contextlib.suppress(FileNotFoundError):
            current_folder()  # it may have been replaced, together with the file
        before, self.state = self.state, file_state(self._path)
        if before != self.state:
            self.new = True
        return self.new and before == self.state

    def take(self) -> object:
        """Note that work on the file begins, and return its state."""
        self.state, self.new = file_state(self._path), False
        return self.state


def execute(
    path: Path,
    name: str,
    builtins: Mapping[str, object] | None = None,
    compiler: Callable[[str, str], CodeType] | None = None,
    *,
    guarded: bool = True,
) -> ModuleType:
    """Run a file as a module with this name. Raises PieceError. Python saves no bytecode next to it.

    The module's `__source__` is the text that has run. Unless it's a file of kvlab's, leave it `guarded`.
    """
    try:
        text = _text(path)
    except OSError as error:
        raise PieceError(path, 0, f"can't be read: {error.strerror}") from None
    if "\0" in text:
        raise PieceError(path, 0, "this isn't a text. Save your code again, with UTF-8 as its encoding")
    try:
        code = (compiler or compiled)(text, str(path))
    except SyntaxError as error:
        raise PieceError(path, error.lineno or 0, _no_python(error)) from None
    module = ModuleType(name)
    spec = ModuleSpec(name, SourceFileLoader(name, str(path)))  # or Python 3.15 warns at each traceback
    vars(module).update(__file__=str(path), __source__=text, __spec__=spec)
    if builtins is not None:
        vars(module)["__builtins__"] = with_own_logging(builtins)
    if guarded:
        guard(module, partial(PieceFailed, path))
    before = sys.modules.get(name)
    sys.modules[name] = module  # dataclasses and others look here
    try:
        exec(code, vars(module))
    except (Exception, SystemExit) as error:
        if before is not None:
            sys.modules[name] = before
        else:
            sys.modules.pop(name, None)  # the file may have removed itself
        if isinstance(error, PieceError):
            raise
        raise PieceError(path, line_of(error, path), _raised(error)) from error
    return module


def _text(path: Path) -> str:
    """Read a file, unless it's unchanged."""
    if (copy := source_of(path)) != path:
        return _text_as_of(copy)  # a pinned copy never changes
    return _text_as_of(path, _cache_key(path.stat()))


@lru_cache(maxsize=16)
def _text_as_of(path: Path, *_: object) -> str:
    return read_text(path)


@lru_cache(maxsize=32)
def statements(text: str) -> tuple[ast.stmt, ...]:
    """Parse a file once. Its checks load it many times."""
    return tuple(ast.parse(text).body)


@lru_cache(maxsize=16)
def compiled(text: str, path: str) -> CodeType:
    return compile(text, path, "exec", dont_inherit=True)


def _raised(error: BaseException) -> str:
    """Explain the error that a file raises when it's loaded."""
    if isinstance(error, ModuleNotFoundError) and error.name:
        return (
            f"there is no module {error.name} here. Is it a file of yours? Then copy what you need from it, "
            "because a piece is one file. Otherwise, you only need the standard library and what the starter "
            "imports"
        )
    return f"loading this file raises {described(error)}"


def _no_python(error: SyntaxError) -> str:
    """Explain a syntax error. Name the version of Python only if a newer one may be able to read the line."""
    shown = (error.text or "").strip()
    may_be_new = sys.version_info < NEWEST_PYTHON and NEW_SYNTAX.search(f"{error.msg} {shown}")
    python = "Python {}.{}".format(*sys.version_info) if may_be_new else "Python"
    said = f"{python} can't read this: {error.msg}"
    if error.msg.startswith("unterminated triple-quoted"):
        said += '. Maybe an earlier """ was never closed, and this one closes it'
    return f"{said}\n    {shown}" if shown else said
