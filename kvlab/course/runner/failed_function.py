"""Find the function of a piece that a wrong answer came from, so an editor can open it."""

from __future__ import annotations

import ast
from collections.abc import Sequence

from kvlab.course.call_log import Use
from kvlab.usercode.load_file import statements


def failed_function_line(text: str, about: Sequence[str], uses: Sequence[Use]) -> int:
    """Return the line of its `def`, or 0. Of the functions that a check is about, the last call counts."""
    lines = {}
    for top in statements(text):
        for node in top.body if isinstance(top, ast.ClassDef) else [top]:
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                lines[f"{top.name}.{node.name}" if isinstance(top, ast.ClassDef) else node.name] = node.lineno
    called = [getattr(use.function, "__qualname__", "") for use in reversed(uses)]
    suspects = [*(name for name in called if name in about), *about, *called]
    return next((lines[name] for name in suspects if name in lines), 0)
