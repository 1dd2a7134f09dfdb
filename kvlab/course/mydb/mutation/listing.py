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
    shown |= {one for one in functions if one.name in _names(shown)}
    callers = {one for one in parts if _lines([one]) & {*changed} and not isinstance(one, ast.ClassDef)}
    while more := {one for one in functions if _names([one]) & _defined(callers)} - callers:
        callers |= more
    needed = {*shown, *callers}
    constants = [one for one in parts if isinstance(one, ast.Assign | ast.AnnAssign)]
    while used := {one for one in constants if _defined([one]) & _names(needed)} - needed:
        needed |= used
    lines = _lines(needed)
    for one in parts:
        if isinstance(one, ast.ClassDef) and (_lines([one]) & lines or one.name in _names(needed)):
            fields = [field for field in one.body if isinstance(field, ast.AnnAssign)]
            lines |= {*range(min(_lines([one])), one.lineno + 1)} | _lines(fields)  # with its decorators
    return tuple(sorted(lines - _lines_without_code(text, tree)))


def _lines_without_code(text: str, tree: ast.Module) -> set[int]:
    starts = {number: row.strip()[:1] for number, row in enumerate(text.split("\n"), 1)}
    texts = [
        one for one in ast.walk(tree) if isinstance(one, ast.Expr) and isinstance(one.value, ast.Constant)
    ]
    docstrings = _lines(one for one in texts if starts[one.lineno] in "\"'")
    return docstrings | {number for number, start in starts.items() if start in ("", "#")}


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


def _names(statements: Iterable[ast.AST]) -> set[str]:
    """Return the names and attributes that these mention."""
    nodes = [node for one in statements for node in ast.walk(one)]
    names = {node.id for node in nodes if isinstance(node, ast.Name)}
    return names | {node.attr for node in nodes if isinstance(node, ast.Attribute)}


def _defined(statements: Iterable[ast.stmt]) -> set[str]:
    names: set[str] = set()
    for one in statements:
        match one:
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
                names.add(name)
            case ast.Assign(targets):
                names |= _names(targets)
            case ast.AnnAssign(target):
                names |= _names([target])
    return names
