"""Cut lines out of our solution, for a task and its tips."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection
from difflib import SequenceMatcher
from functools import cache

from kvlab.errors import listed

CONTEXT_MAX = 3
"""The most unchanged lines in a row that a diff shows."""


def definitions(code: str, names: Collection[str]) -> str:
    """Return these parts of a file as they stand in it, with the constants that they use."""
    names = _with_constants(code, names)
    lines, shown, end = code.splitlines(), [], 0
    for top in ast.parse(code).body:
        wanted = [part for part in _members(top) if _name_of(part) in names]
        if wanted and isinstance(top, ast.ClassDef):
            shown += ["", lines[top.lineno - 1]]
        for part in wanted:
            start = _start_of(part)
            if start > end:
                shown.append("")
            end = part.end_lineno or part.lineno
            shown += lines[start:end]
    return "\n".join(shown).strip()


def _with_constants(code: str, names: Collection[str]) -> set[str]:
    """A constant stands above its uses, so one pass from the end also finds those of other constants."""
    wanted, used = set(names), set[str]()
    for name, part in reversed(_parts(code).items()):
        mentioned = [node for node in ast.walk(part) if isinstance(node, ast.Name) and node.id.isupper()]
        if any(isinstance(node.ctx, ast.Store) and node.id in used for node in mentioned):
            wanted.add(name)
        if name in wanted:
            used.update(node.id for node in mentioned)
    return wanted


def changes(before: str, after: str) -> str:
    """Return a diff of two files, with only the imports, constants, functions and methods that differ."""
    old, new = _parts(before), _parts(after)
    rows: list[str] = []
    removed = [name for name in old if name not in new]
    for name in filter(None, [*removed, *new]):
        marked = _marked(_lines_of(before, old.get(name)), _lines_of(after, new.get(name)))
        if any(row.startswith(("+", "-")) for row in marked):
            rows += ["", *marked] if len(marked) > 1 else marked
    return "\n".join(rows).strip("\n")


def about_other_names(code: str, excerpt: str) -> list[str]:
    """Say where the functions come from that an excerpt calls, but doesn't show."""
    called = set(re.findall(r"(?:self\.|(?<![\w.]))(\w+)\(", excerpt))
    missing = called - set(re.findall(r"(?:def|import) (\w+)", excerpt))
    sentences, ours = [], []
    for name, part in _parts(code).items():
        if name in missing and isinstance(part, ast.ImportFrom):
            sentences.append(f"`{name}` is from Python's `{part.module}`.")
        elif name in missing:
            ours.append(f"`{name}`")
    if ours:
        sentences.append(f"We wrote {listed(ours)} in an earlier step.")
    return sentences


def _lines_of(code: str, part: ast.stmt | None) -> list[str]:
    return code.splitlines()[_start_of(part) : part.end_lineno] if part else []


def _start_of(part: ast.stmt) -> int:
    decorators: list[ast.expr] = getattr(part, "decorator_list", [])
    return (decorators[0] if decorators else part).lineno - 1


def _marked(old: list[str], new: list[str]) -> list[str]:
    """Of several unchanged lines in a row, the first and the last are enough to find the place."""
    rows = []
    for kind, old_start, old_end, start, end in SequenceMatcher(None, old, new).get_opcodes():
        lines = new[start:end]
        if kind != "equal":
            rows += [f"-{line}" for line in old[old_start:old_end]] + [f"+{line}" for line in lines]
        elif len(lines) > CONTEXT_MAX:
            indent = lines[1].removesuffix(lines[1].lstrip())
            rows += [f" {lines[0]}", f" {indent}...", f" {lines[-1]}"]
        else:
            rows += [f" {line}" for line in lines]
    return rows


@cache
def _parts(code: str) -> dict[str, ast.stmt]:
    return {_name_of(part): part for top in ast.parse(code).body for part in _members(top)}


def _members(top: ast.stmt) -> list[ast.stmt]:
    return top.body if isinstance(top, ast.ClassDef) else [top]


def _name_of(part: ast.stmt) -> str:
    """Return the first name that a statement defines, or ""."""
    match part:
        case ast.FunctionDef() | ast.AsyncFunctionDef():
            return part.name
        case ast.ImportFrom():
            return part.names[0].name
        case ast.Assign(targets=[ast.Name(name) | ast.Tuple([ast.Name(name), *_])]):
            return name
        case ast.AnnAssign(target=ast.Name(name)):
            return name
    return ""
