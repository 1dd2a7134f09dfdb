"""Empty the docstrings of the code that figures download. No figure shows them.

`python -OO` would also remove assertions, and the docstrings of classes. A scenario's commands explain
themselves with those, and a dataclass without one takes time to make one up.
"""

from __future__ import annotations

import ast
from itertools import accumulate


def without_docstrings(source: bytes) -> bytes:
    """Empty the docstrings of a module and its functions. Each line keeps its number, for tracebacks."""
    line_starts = [0, *accumulate(map(len, source.splitlines(keepends=True)))]
    owners = (ast.Module, ast.FunctionDef, ast.AsyncFunctionDef)
    nodes = ast.walk(ast.parse(source))
    docstrings = [node.body[0] for node in nodes if isinstance(node, owners) and ast.get_docstring(node)]
    for docstring in sorted(docstrings, key=lambda node: node.lineno, reverse=True):
        assert docstring.end_lineno
        assert docstring.end_col_offset
        start = line_starts[docstring.lineno - 1] + docstring.col_offset
        end = line_starts[docstring.end_lineno - 1] + docstring.end_col_offset
        line_breaks = b"\n" * (docstring.end_lineno - docstring.lineno)
        source = source[:start] + b'(""' + line_breaks + b")" + source[end:]
    return source
