"""Lint a design for mistakes that Python accepts: a missing await, seconds in place of milliseconds.

Invariant: only what is certain keeps a file from running. The rest are guesses, and become warnings.
"""

from __future__ import annotations

import ast
import inspect
from collections.abc import Iterator
from typing import Any, NamedTuple

from kvlab.design.disk.object_layout import is_a, is_async

_MESSAGES = ("call", "each", "majority", "until")
"""These are probably a node's methods, whatever stands before the dot: a helper class may have the node."""


class LintFinding(NamedTuple):
    line: int
    what: str
    certain: bool = False


def lint_findings(tree: ast.Module, node: type) -> Iterator[LintFinding]:
    parents = {child: parent for parent in ast.walk(tree) for child in ast.iter_child_nodes(parent)}
    plain = {one.name for one in parents if isinstance(one, ast.FunctionDef)}
    plain |= {one.attr for one in parents if isinstance(one, ast.Attribute) and type(one.ctx) is ast.Store}
    endless = {one.name for one in parents if isinstance(one, ast.AsyncFunctionDef) and _never_returns(one)}
    ours = {base.__name__ for base in node.__mro__}
    for found in ast.walk(tree):
        around = list(_around(found, parents))
        in_node = next((one.name for one in around if isinstance(one, ast.ClassDef)), "") in ours
        match found:
            case ast.Call(func=ast.Attribute(attr=name) as called) if name not in plain:
                mine = in_node and ast.unparse(called.value) == "self"
                if _is_async(called, node if mine else None) and _is_dropped(around):
                    certain = mine and isinstance(around[0], ast.Expr)
                    fix = f"await {ast.unparse(found)}"
                    if mine and name in endless:
                        fix = f"self.spawn({', '.join(map(ast.unparse, [called, *found.args]))})"
                    yield LintFinding(found.lineno, f"this does nothing yet. Write `{fix}`", certain)
                match found.args:
                    case [ast.Constant(float(ms))] if mine and name == "sleep" and 0 < ms < 1:
                        said = f"`sleep` takes milliseconds. For {ms} s, write self.sleep({ms * 1000:g})"
                        yield LintFinding(found.lineno, said)
            case ast.Assign(
                targets=[ast.Attribute(ast.Name("self"), name)], value=ast.List([ast.Constant(), *_])
            ):
                if in_node and name in ("promises", "survives"):
                    said = f"kvlab reads `{name}` before a node starts. Write it right below `class`"
                    yield LintFinding(found.lineno, f"{said}, without `self.`")


def _is_async(called: ast.Attribute, node: type | None) -> bool:
    """`node` is the class of what stands before the dot, if that is the node."""
    match ast.unparse(called.value):
        case "self":
            member: Any = inspect.getattr_static(node, called.attr, None)
            return is_async(member.__func__ if is_a(member, staticmethod, classmethod) else member)
        case "asyncio":
            return called.attr in ("sleep", "wait", "wait_for")
    return called.attr in _MESSAGES


def _never_returns(function: ast.AsyncFunctionDef) -> bool:
    """Return whether it ends with a `while True` that nothing leaves. An `await` of it would wait forever."""
    match function.body[-1]:
        case ast.While(test=ast.Constant(True)):
            return not any(isinstance(part, ast.Return | ast.Break) for part in ast.walk(function))
    return False


def _around(part: ast.AST, parents: dict[ast.AST, ast.AST]) -> Iterator[ast.AST]:
    """Yield what this part is in, the nearest first."""
    while part in parents:
        part = parents[part]
        yield part


def _is_dropped(around: list[ast.AST]) -> bool:
    """Return whether nothing seems to await the call that stands in these."""
    if isinstance(around[0], ast.Expr | ast.If | ast.While | ast.UnaryOp | ast.Compare):
        return True
    for outer in around:
        if isinstance(outer, ast.Await | ast.Return | ast.Lambda | ast.Call | ast.Yield):
            return False  # it's awaited, or handed on
        if isinstance(outer, ast.stmt):
            break
    match outer:
        case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(target=ast.Name(id=name)):
            function = next((one for one in around if isinstance(one, ast.AsyncFunctionDef)), None)
            return function is not None and not _may_await(function, name)
    return isinstance(outer, ast.Expr | ast.If | ast.While)


def _may_await(function: ast.AsyncFunctionDef, name: str) -> bool:
    """Return whether the function may await what this variable has, or hand it on."""
    handing_on = (
        ast.Await | ast.Return | ast.For | ast.comprehension | ast.List | ast.Tuple | ast.Dict | ast.Call
    )
    uses = (one for one in ast.walk(function) if isinstance(one, handing_on))
    return any(isinstance(one, ast.Name) and one.id == name for use in uses for one in ast.walk(use))
