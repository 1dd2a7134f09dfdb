"""Rewrite a design's syntax tree, so each line that can make a value grow passes it to a GrowthMeter.

`dots = mine + theirs` becomes `dots = MEASURE(mine + theirs, site)`. That call returns its first argument.
In a `while` loop, `set(found)` becomes `set(SCAN(found))`.
"""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator
from itertools import islice
from typing import Any

from kvlab.course.engine.data_growth import Site

MEASURE, SCAN = "__kvlab_measure__", "__kvlab_scan__"
"""The names under which the rewritten code finds `GrowthMeter.measure` and `GrowthMeter.scan`."""
NAME_MAX = 50
"""The characters of an expression to show."""

_ADDING_METHODS = {"add", "append", "appendleft", "extend", "extendleft", "insert", "setdefault", "update"}
_BUILDING_CALLS = {"format", "join", "repr", "sum"}
_SCANNING_CALLS = {"Counter", "fromkeys", "frozenset", "list", "max", "min", "set", "sorted", "sum", "tuple"}
_SCANNING_METHODS = {"copy", "count", "index", "remove"}
_FIELDS_TO_KEEP = {"annotation", "returns", "pattern", "format_spec"}
"""Python allows no call as a pattern or a format, and some libraries read the text of an annotation."""


def add_growth_sites(tree: ast.AST) -> None:
    """Change this tree in place."""
    # All names are taken first, or they would show our own calls.
    sites = {child: site for parent, child in _edges(tree) if (site := _site_of(parent, child))}
    after: dict[ast.AST, list[ast.stmt]] = {
        child: _measure_target(child) for _, child in _edges(tree) if isinstance(child, ast.AugAssign)
    }
    loops = [child for _, child in _edges(tree) if isinstance(child, ast.While)]
    scanned = {child for loop in loops for parent, child in _edges(loop) if _is_scanned(parent, child)}

    def replacement(child: Any) -> list[Any]:
        """Return the nodes that take the place of this one."""
        if not isinstance(child, ast.AST):
            return [child]
        if child in scanned:
            return [_call(SCAN, child)]
        return [_measured(child, sites[child]) if child in sites else child, *after.get(child, ())]

    for parent in list(ast.walk(tree)):
        for field, child in ast.iter_fields(parent):
            if isinstance(child, list):
                child[:] = [new for old in child for new in replacement(old)]
            else:
                setattr(parent, field, replacement(child)[0])


def _edges(tree: ast.AST) -> Iterator[tuple[ast.AST, ast.AST]]:
    """Yield each node's parent and that node. Without recursion, because a long `elif` chain is deep."""
    parents = [tree]
    for parent in parents:
        for field, value in ast.iter_fields(parent):
            for child in value if isinstance(value, list) else [value]:
                if isinstance(child, ast.AST) and field not in _FIELDS_TO_KEEP:
                    parents.append(child)
                    yield parent, child


def _site_of(parent: ast.AST, node: ast.AST) -> Site | None:
    """Return the site for an expression that builds a value, or whose value its parent adds to."""
    if not isinstance(node, ast.expr):
        return None
    match parent:
        case ast.Attribute(attr=method) if method in _ADDING_METHODS:
            return Site(node.lineno, _name_of(node), is_in_place=True)
        case ast.Subscript(value=container, ctx=ast.Store()) if container is node:
            return Site(node.lineno, _name_of(node), is_in_place=True)
        case ast.Assign(targets=[ast.Name() | ast.Attribute() | ast.Subscript() as target]):
            named: ast.expr = target
        case _:
            named = node
    return Site(node.lineno, _name_of(named)) if _builds_a_value(node) else None


def _is_scanned(parent: ast.AST, node: ast.AST) -> bool:
    """Return whether this is a variable, and its parent may go through all of its items."""
    if not isinstance(node, ast.Name | ast.Attribute | ast.Subscript):
        return False
    match parent:
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name), args=[only]):
            return only is node and name in _SCANNING_CALLS
        case ast.Compare(ops=[ast.In() | ast.NotIn()], comparators=[container]):
            return container is node
    return isinstance(parent, ast.Attribute) and parent.attr in _SCANNING_METHODS


def _builds_a_value(node: ast.AST) -> bool:
    """Return whether the result of this expression can be larger than each of its parts."""
    match node:
        case ast.BinOp(op=ast.Add() | ast.BitOr(), left=left, right=right):
            return not (_is_a_number(left) or _is_a_number(right))
        case ast.BinOp(op=ast.Mult()) | ast.JoinedStr() | ast.ListComp() | ast.SetComp() | ast.DictComp():
            return True
        case (
            ast.List(elts=items, ctx=ast.Load()) | ast.Tuple(elts=items, ctx=ast.Load()) | ast.Set(elts=items)
        ):
            kinds = {type(item) for item in items}
            return ast.Starred in kinds and ast.Slice not in kinds
        case ast.Dict(keys=keys):
            return None in keys
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
            return name in _BUILDING_CALLS
    return False


def _measure_target(statement: ast.AugAssign) -> list[ast.stmt]:
    """Return a statement that measures the target of a `+=`, unless reading it again would call something."""
    is_a_counter = _is_a_number(statement.value) and not isinstance(statement.op, ast.Mult)
    target = copy.deepcopy(statement.target)
    if is_a_counter or any(
        isinstance(part, ast.Call | ast.Await | ast.NamedExpr) for part in ast.walk(target)
    ):
        return []
    target.ctx = ast.Load()
    site = Site(statement.lineno, _name_of(target), is_in_place=True)
    return [ast.copy_location(ast.Expr(_measured(target, site)), statement)]


def _is_a_number(node: ast.expr) -> bool:
    return isinstance(node, ast.Constant) and isinstance(node.value, int | float)


def _name_of(node: ast.expr) -> str:
    """Return an expression as a report shows it."""
    is_small = len(list(islice(ast.walk(node), NAME_MAX))) < NAME_MAX
    if is_small and len(text := ast.unparse(node)) <= NAME_MAX:
        return f"`{text}`"
    return "a value that this line builds"


def _measured(value: Any, site: Site) -> ast.expr:
    """Return the syntax tree of a call that measures the expression `value`."""
    return _call(MEASURE, value, ast.Constant(tuple(site)))  # type: ignore[arg-type]


def _call(name: str, value: Any, *more: ast.expr) -> ast.expr:
    """Return the syntax tree of a call, with the source position of its first argument."""
    return ast.copy_location(ast.Call(ast.Name(name, ast.Load()), [value, *more], []), value)
