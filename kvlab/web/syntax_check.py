"""Find the syntax error, or else the undefined names, in the editor's text while the reader types."""

from __future__ import annotations

import ast
import base64
import re
import sys
import tempfile
import warnings
from importlib.util import find_spec

import msgspec


class Mistake(msgspec.Struct, frozen=True):
    """Python's message about a syntax error. Lines and columns count from 1."""

    message: str
    line: int
    column: int


class UndefinedName(msgspec.Struct, frozen=True):
    """Its line and its column count from 1. The column counts UTF-16 units, as the editor does."""

    name: str
    line: int
    column: int


class Syntax:
    """The page calls this through json_api.py."""

    def first_error(self, text: str) -> Mistake | None:
        """Compile the text, and never run it. `ast.parse` would miss an `await` in a plain `def`."""
        try:
            with warnings.catch_warnings(action="ignore"):
                compile(text, "<editor>", "exec", dont_inherit=True)
        except SyntaxError as error:
            return Mistake(error.msg, error.lineno or 1, max(error.offset or 1, 1))
        except ValueError, RecursionError, MemoryError:
            pass  # these have no line to mark. Check explains them
        return None

    def undefined_names(self, text: str) -> list[UndefinedName] | None:
        """Return them in the order of the text. Return None if this Python needs `install` first."""
        if find_spec("pyflakes") is None:
            return None
        from pyflakes.checker import Checker
        from pyflakes.messages import UndefinedLocal
        from pyflakes.messages import UndefinedName as Undefined

        try:
            with warnings.catch_warnings(action="ignore"):
                messages = Checker(ast.parse(text), withDoctest=False).messages
        except SyntaxError, ValueError, RecursionError, MemoryError:
            return []  # Check explains these
        rows = re.split(r"\r\n|\r|\n", text)
        found = {
            (one.lineno, one.col, one.message_args[0])
            for one in messages
            if isinstance(one, Undefined | UndefinedLocal)
        }
        return [
            UndefinedName(name, line, _column(rows[line - 1], at, name)) for line, at, name in sorted(found)
        ]

    def install(self, archive: str) -> bool:
        """Add pyflakes from a zip file in base64, and return whether Python finds it now.

        A page doesn't load it with its Python, so the first check doesn't wait for it.
        """
        with tempfile.NamedTemporaryFile(suffix=".zip", delete=False) as file:
            file.write(base64.b64decode(archive))
        sys.path.append(file.name)
        return find_spec("pyflakes") is not None


def _column(row: str, byte: int, name: str) -> int:
    """Return where a name begins, at this byte or after it. In a `del` or in quotes, it comes later."""
    start = len(row.encode()[:byte].decode(errors="ignore"))
    found = re.compile(rf"\b{re.escape(name)}\b").search(row, start)
    return len(row[: found.start() if found else start].encode("utf-16-le")) // 2 + 1
