"""Choose the part of a file that you need to answer its questions on paper."""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterable, Iterator, Sequence

ENTRIES = ("put", "get")

Function = ast.FunctionDef | ast.AsyncFunctionDef


def needed_lines(text: str, ran: set[int], new: set[int], changed: Collection[int]) -> tuple[int, ...]:
    """Return the numbers of the lines to show, given those that `ran`, are `new`, or were `changed`.

    Of the functions that ran, it takes `put`, `get`, the new ones, what those call, and all that leads to a
    changed one. It adds the constants that they use, and the heads of their classes. It leaves out
    comments and docstrings that have lines of their own: they need paper, and may give a reason away.
    """
    tree = ast.parse(text)
    parts = list(_parts(tree.body))
    functions = [one for one in parts if isinstance(one, Function) and _lines(one.body) & ran]
    shown = {one for one in functions if one.name in ENTRIES or _lines(one.body) & new & ran}
    shown |= {one for one in functions if one.name in names_in(shown)}
    callers = {one for one in parts if _lines([one]) & {*changed} and not isinstance(one, ast.ClassDef)}
    while more := {one for one in functions if names_in([one]) & _defined(callers)} - callers:
        callers |= more
    needed = {*shown, *callers}
    constants = [one for one in parts if _sets_constants(one, ran)]
    while used := {one for one in constants if _defined([one]) & names_in(needed)} - needed:
        needed |= used
    lines = _lines(needed)
    for one in parts:
        if isinstance(one, ast.ClassDef) and (_lines([one]) & lines or one.name in names_in(needed)):
            fields = [field for field in one.body if isinstance(field, ast.AnnAssign)]
            lines |= _head(one) | _lines(fields)
    return tuple(sorted(lines - _lines_without_code(text, tree)))


def _sets_constants(statement: ast.stmt, ran: set[int]) -> bool:
    """Return whether it gives a value to a name. It may do so inside an `if`, a `try` or a loop."""
    if isinstance(statement, Function | ast.ClassDef):
        return False
    inner = [one for one in ast.walk(statement) if isinstance(one, ast.stmt) and one is not statement]
    return not inner or bool(_lines(inner) & ran)


def _head(definition: ast.ClassDef) -> set[int]:
    """Return its lines up to its body: its decorators, its name and its bases."""
    end = max(definition.lineno + 1, min(_lines(definition.body)))
    return {*range(min(_lines([definition])), end)}


def _lines_without_code(text: str, tree: ast.Module) -> set[int]:
    """Return the empty lines, and those that have only a comment or a docstring."""
    rows = text.split("\n")
    statements = [one for one in ast.walk(tree) if isinstance(one, ast.stmt)]
    texts = {one for one in statements if isinstance(one, ast.Expr) and isinstance(one.value, ast.Constant)}
    docstrings = _lines(one for one in texts if not rows[one.lineno - 1].encode()[: one.col_offset].strip())
    beginnings = {one.lineno for one in statements if one not in texts}
    empty = {number for number, row in enumerate(rows, 1) if row.strip()[:1] in ("", "#")}
    return (docstrings - beginnings) | empty


def numbered(text: str, lines: Sequence[int]) -> Iterator[tuple[int, str]]:
    """Yield each of these lines, with its number before it. An empty row, number 0, separates definitions."""
    rows, last = text.split("\n"), "@"
    for line in lines:
        row = rows[line - 1].expandtabs(4).rstrip()
        if row.lstrip().startswith(("def ", "async def ", "class ", "@")) and not last.startswith("@"):
            yield 0, ""
        yield line, f"{line:3} {row}"
        last = row.lstrip()


def _parts(statements: Iterable[ast.stmt]) -> Iterator[ast.stmt]:
    """Yield the statements at the top of the file, and those of its classes."""
    for statement in statements:
        yield statement
        if isinstance(statement, ast.ClassDef):
            yield from _parts(statement.body)


def _lines(statements: Iterable[ast.stmt]) -> set[int]:
    lines: set[int] = set()
    for one in statements:
        first = (getattr(one, "decorator_list", None) or [one])[0]
        lines.update(range(first.lineno, (one.end_lineno or one.lineno) + 1))
    return lines


def names_in(statements: Iterable[ast.AST]) -> set[str]:
    """Return the names and attributes that these mention."""
    nodes = [node for one in statements for node in ast.walk(one)]
    names = {node.id for node in nodes if isinstance(node, ast.Name)}
    return names | {node.attr for node in nodes if isinstance(node, ast.Attribute)}


def _defined(statements: Iterable[ast.stmt]) -> set[str]:
    """Return the names that these statements set. Of an import, only a new name is worth its line."""
    names: set[str] = set()
    for one in statements:
        match one:
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
                names.add(name)
            case ast.Assign(targets):
                names |= names_in(targets)
            case ast.AnnAssign(target) | ast.AugAssign(target):
                names |= names_in([target])
            case ast.Import(aliases) | ast.ImportFrom(names=aliases):
                names |= {alias.asname for alias in aliases if alias.asname}
            case _:
                names |= _defined(
                    inner for inner in ast.walk(one) if isinstance(inner, ast.stmt) and inner is not one
                )
    return names
