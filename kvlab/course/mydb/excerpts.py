"""Cut lines out of our solution, for a task and its tips."""

from __future__ import annotations

import ast
from collections.abc import Collection
from difflib import SequenceMatcher
from functools import cache

from kvlab.errors import listed

_Function = ast.FunctionDef | ast.AsyncFunctionDef

ENTRY_POINTS = ("__init__", "put", "get", "delete", "run")
"""The methods that kvlab calls. They have these names in each reader's file."""


def definitions(code: str, names: Collection[str]) -> str:
    """Return these parts of a file as they stand in it. A method comes below the head of its class."""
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


def with_constants(code: str, names: Collection[str]) -> set[str]:
    """Return these names, and those of the constants that these parts of a file use."""
    wanted, used = set(names), set[str]()
    for name, part in reversed(_parts(code).items()):  # from the end, so it finds a constant's constants too
        mentioned = [node for node in ast.walk(part) if isinstance(node, ast.Name) and node.id.isupper()]
        if any(isinstance(node.ctx, ast.Store) and node.id in used for node in mentioned):
            wanted.add(name)
        if name in wanted:
            used.update(node.id for node in mentioned)
    return wanted


def changed_names(before: str, after: str) -> list[str]:
    """Return the imports, constants, functions and methods that differ. The removed ones come first."""
    old, new = _parts(before), _parts(after)
    removed = [name for name in old if name not in new]
    return [
        name
        for name in filter(None, [*removed, *new])
        if _lines_of(before, old.get(name)) != _lines_of(after, new.get(name))
    ]


def changes(before: str, after: str) -> str:
    """Return a diff of two files, with the whole of each part that differs, and no other part."""
    old, new = _parts(before), _parts(after)
    rows: list[str] = []
    for name in changed_names(before, after):
        marked = _marked(_lines_of(before, old.get(name)), _lines_of(after, new.get(name)))
        rows += ["", *marked] if len(marked) > 1 else marked
    return "\n".join(rows).strip("\n")


def with_surroundings(code: str, names: Collection[str], earlier: str) -> set[str]:
    """Return these names, and those of the parts that a reader needs to follow them in a file of their own.

    Those are the callers of a new helper, the helpers that all these call, and their constants.
    A helper is new if the file `earlier` lacks it. Only a new one is also needed through another helper.
    """
    helpers = {name for name in _parts(code) if _is_helper(code, name)}
    new = helpers - _parts(earlier).keys()
    wanted = set(names)
    wanted |= {name for name in _parts(code) if new.intersection(names) & _called_by(code, [name])}
    wanted |= helpers & _called_by(code, wanted)
    while more := (new & _called_by(code, wanted)) - wanted:
        wanted |= more
    return with_constants(code, wanted)


def about_other_names(code: str, shown: Collection[str]) -> list[str]:
    """Say where the functions come from that the shown parts of a file call, but that aren't among them."""
    missing = _called_by(code, shown) - set(shown)
    sentences, ours = [], []
    for name, part in _parts(code).items():
        if name in missing and isinstance(part, ast.ImportFrom):
            sentences.append(f"`{name}` is from Python's `{part.module}`.")
        elif name in missing:
            ours.append(f"`{name}`")
    if ours:
        sentences.append(f"This code also calls {listed(ours)}, which our file already has.")
    return sentences


def _is_helper(code: str, name: str) -> bool:
    """Return whether this is a function that no task asks for, so a reader's file may have none like it."""
    part = _parts(code).get(name)
    return isinstance(part, _Function) and name not in ENTRY_POINTS and not part.decorator_list


def _called_by(code: str, names: Collection[str]) -> set[str]:
    """Return the names that these parts of a file call, as `f(...)` or as `self.f(...)`. Skip recursion."""
    called = set()
    for name in _parts(code).keys() & names:
        calls = [node for node in ast.walk(_parts(code)[name]) if isinstance(node, ast.Call)]
        called |= {ast.unparse(call.func).removeprefix("self.") for call in calls} - {name}
    return called


def _lines_of(code: str, part: ast.stmt | None) -> list[str]:
    return code.splitlines()[_start_of(part) : part.end_lineno] if part else []


def _start_of(part: ast.stmt) -> int:
    decorators: list[ast.expr] = getattr(part, "decorator_list", [])
    return (decorators[0] if decorators else part).lineno - 1


def _marked(old: list[str], new: list[str]) -> list[str]:
    rows = []
    for kind, old_start, old_end, start, end in SequenceMatcher(None, old, new).get_opcodes():
        if kind == "equal":
            rows += [f" {line}" for line in new[start:end]]
        else:
            rows += [f"-{line}" for line in old[old_start:old_end]] + [f"+{line}" for line in new[start:end]]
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
