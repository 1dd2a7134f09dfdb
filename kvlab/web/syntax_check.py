"""Find the syntax error in the editor's text while the reader types."""

from __future__ import annotations

import warnings

import msgspec


class Mistake(msgspec.Struct, frozen=True):
    """Python's message about a syntax error. Lines and columns count from 1."""

    message: str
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
        except (ValueError, RecursionError, MemoryError):
            pass  # these have no line to mark. Check explains them
        return None
