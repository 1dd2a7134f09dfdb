"""Digests: recognize a file by its exact text, or by its code.

The digest of the code stays the same when a formatter or an import sorter rewrites the file, and when the
reader only changes comments or docstrings. Workspaces store it, so it must never change, and must be the same
in each version of Python. That rules out `ast.dump` and `ast.unparse`, whose output differs between versions.
"""

from __future__ import annotations

import ast
import re
import warnings
from collections.abc import Iterable, Iterator
from functools import lru_cache
from hashlib import sha256
from itertools import groupby

_LAYOUT_FIELDS = ("kind", "str")
"""The fields of a syntax tree that have only the spelling: the u of u"text", and the source of a t-string."""


def digest(text: str) -> str:
    """Return the digest of a text. It's the same for all line ends and encodings."""
    return sha256(text.encode()).hexdigest()[:12]


@lru_cache(maxsize=256)
def code_digest(text: str) -> str:
    """Return the digest of a Python file's syntax tree. If Python can't read it, return that of its words."""
    try:
        with warnings.catch_warnings(action="ignore"):  # the checks show them
            tree = ast.parse(text)
        used = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}
        return digest(_describe(tree, used))
    except SyntaxError, ValueError, RecursionError, MemoryError:
        return digest(" ".join(text.split()))


def content_digest(name: str, text: str) -> str:
    """Return the digest of a file without its layout. ruff also formats the code blocks of a lesson."""
    if name.endswith(".py"):
        return code_digest(text)
    return digest(" ".join(re.findall(r"\w+", text)) if name.endswith(".md") else text)


def same_code(text: str, other: str) -> bool:
    return text == other or code_digest(text) == code_digest(other)


def version_of(text: str) -> str:
    """Return the words with which a note names this version of a file. kvlab 0.8.0 reads only the first."""
    return f"file={digest(text)} code={code_digest(text)}"


def names_text(note: str, text: str) -> bool:
    """Return whether a note names exactly this text. After a merge, it can name several versions."""
    return digest(text) in re.findall(r"\bfile=(\w+)", note)


def names_code(note: str, text: str) -> bool:
    """Return whether a note names this code, in any layout."""
    return names_text(note, text) or code_digest(text) in re.findall(r"\bcode=(\w+)", note)


def _describe(part: object, used: set[str]) -> str:
    """Write a part of a syntax tree as a text. `used` has all names that the file mentions."""
    match part:
        case list([ast.stmt(), *_]):
            return f"[{','.join(_statements(part, used))}]"
        case list():
            return f"[{','.join(_describe(item, used) for item in part)}]"
        case ast.JoinedStr():
            return f"JoinedStr({_describe(list(_joined(part.values)), used)})"
        case ast.Delete(targets=[ast.Tuple(elts=targets)]):  # black removes the parentheses of del (a, b)
            return _describe(ast.Delete(targets), used)
        case ast.AST():
            fields = {
                name: _describe(value, used)
                for name, value in sorted(ast.iter_fields(part))
                if name not in _LAYOUT_FIELDS
            }
            # A newer Python has more fields, but they are empty in code that an older one can read.
            filled = [f"{name}={value}" for name, value in fields.items() if value not in ("None", "[]")]
            return f"{type(part).__name__}({','.join(filled)})"
        case _:
            return ascii(part)  # repr depends on Python's version of Unicode


def _statements(block: list[ast.stmt], used: set[str]) -> Iterator[str]:
    """Describe a block without its docstrings. Imports that follow each other count in any order."""
    code = [statement for statement in block if not _is_docstring(statement)]
    for are_imports, group in groupby(code, lambda one: isinstance(one, ast.Import | ast.ImportFrom)):
        if are_imports:
            yield from sorted(set(_imports(group, used)))
        else:
            yield from (_describe(statement, used) for statement in group)


def _is_docstring(statement: ast.stmt) -> bool:
    match statement:
        case ast.Expr(ast.Constant(str())):
            return True
    return False


def _imports(statements: Iterable[ast.stmt], used: set[str]) -> Iterator[str]:
    """Describe each imported name that is used. `ruff check --fix` removes the others, also from starters."""
    for statement in statements:
        assert isinstance(statement, ast.Import | ast.ImportFrom)
        source = ""
        if isinstance(statement, ast.ImportFrom):
            source = "." * statement.level + (statement.module or "")
        for alias in statement.names:
            bound = alias.asname or alias.name.partition(".")[0]
            if bound in used or bound == "*" or source == "__future__":
                yield f"Import({source} {alias.name} {bound})"


def _joined(parts: list[ast.expr]) -> Iterator[ast.expr | str]:
    """Yield the parts of an f-string. Versions of Python split the text between its {} in different ways."""
    text = ""
    for part in parts:
        if isinstance(part, ast.Constant):
            text += str(part.value)
        else:
            yield from (text, part)
            text = ""
    yield text
