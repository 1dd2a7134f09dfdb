"""Tell from a design's source what it certainly doesn't use."""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterator, Set
from pathlib import Path


def may_use_any_of(path: Path, words: Set[str]) -> bool:
    """Return whether the file has one of these as a name or a string, or imports code that may have one."""
    if (nodes := _nodes_in(path)) is None:
        return True
    modules = {module for node in nodes for module in _imported_by(node)}
    if not all(one == "kvlab" or one.partition(".")[0] in sys.stdlib_module_names for one in modules):
        return True
    return not words.isdisjoint({*modules, *map(_word_of, nodes)})


def string_literals_in(path: Path) -> set[str]:
    """Return the file's string constants, or none if we can't read it."""
    constants = (node.value for node in _nodes_in(path) or () if isinstance(node, ast.Constant))
    return {one for one in constants if isinstance(one, str)}


def _nodes_in(path: Path) -> list[ast.AST] | None:
    try:
        return list(ast.walk(ast.parse(path.read_bytes())))
    except OSError, SyntaxError, ValueError:  # the reader has changed it since the start
        return None


def _imported_by(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.Import):
        yield from (one.name for one in node.names)
    elif isinstance(node, ast.ImportFrom):
        yield node.module or ""


def _word_of(node: ast.AST) -> str | None:
    match node:
        case ast.AsyncFunctionDef(name=word) | ast.Attribute(attr=word) | ast.Name(id=word):
            return word
        case ast.Constant(value=str(word)):
            return word
    return None
