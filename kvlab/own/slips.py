"""Find slips in the text of a node that Python would let pass: a missing await, seconds for milliseconds."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Iterator

_MESSAGES = ("call", "each", "majority", "until")
"""These are a node's methods, whatever stands before the dot: a helper class may have the node."""


def slips(tree: ast.Module, node: type) -> Iterator[tuple[int, str]]:
    """Yield the line of each slip, and what to write instead."""
    parents = {child: parent for parent in ast.walk(tree) for child in ast.iter_child_nodes(parent)}
    plain = {one.name for one in ast.walk(tree) if isinstance(one, ast.FunctionDef)}
    ours = {base.__name__ for base in node.__mro__}
    for found in ast.walk(tree):
        around = list(_around(found, parents))
        in_node = any(isinstance(one, ast.ClassDef) and one.name in ours for one in around)
        match found:
            case ast.Call(
                func=ast.Attribute(attr="sleep", value=ast.Name(id="self")), args=[ast.Constant(ms)]
            ) if in_node and isinstance(ms, float) and 0 < ms < 1:
                yield found.lineno, f"`sleep` takes milliseconds. For {ms} s, write self.sleep({ms * 1000:g})"
            case ast.Call(func=ast.Attribute() as called):
                if _is_async(called, node if in_node else None, plain) and _is_dropped(around):
                    yield found.lineno, f"this does nothing yet. Write `await {ast.unparse(found)}`"
            case ast.ExceptHandler(type=None | ast.Name(id="BaseException"), body=body):
                if any(isinstance(one, ast.While) for one in around) and not isinstance(body[-1], ast.Raise):
                    yield found.lineno, "this would also catch the node's end. Write `except kvlab.Unknown:`"


def _is_async(called: ast.Attribute, node: type | None, plain: set[str]) -> bool:
    """`node` is the class of `self`, if that is a node. `plain` are the file's functions without `async`."""
    match ast.unparse(called.value):
        case "self":
            return inspect.iscoroutinefunction(getattr(node, called.attr, None))
        case "asyncio":
            return called.attr in ("sleep", "gather")
    return called.attr in _MESSAGES and called.attr not in plain


def _around(part: ast.AST, parents: dict[ast.AST, ast.AST]) -> Iterator[ast.AST]:
    """Yield what this part is in, the nearest first."""
    while part in parents:
        part = parents[part]
        yield part


def _is_dropped(around: list[ast.AST]) -> bool:
    """Return whether nothing can await the call that stands in these."""
    if isinstance(around[0], ast.Expr | ast.If | ast.While | ast.UnaryOp | ast.BoolOp | ast.Compare):
        return True
    for outer in around:
        if isinstance(outer, ast.Await | ast.Return | ast.Lambda | ast.Call | ast.Yield):
            return False  # it's awaited, or handed on
        if isinstance(outer, ast.stmt):
            break
    match outer:
        case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(target=ast.Name(id=name)):
            function = next((one for one in around if isinstance(one, ast.AsyncFunctionDef)), None)
            return function is not None and not _awaits_later(function, name)
    return isinstance(outer, ast.Expr)


def _awaits_later(function: ast.AsyncFunctionDef, name: str) -> bool:
    """Return whether the function may await what this variable has, or hand it on."""
    uses = (
        one
        for one in ast.walk(function)
        if isinstance(one, ast.Await | ast.Return | ast.For | ast.comprehension)
    )
    return any(isinstance(one, ast.Name) and one.id == name for use in uses for one in ast.walk(use))
