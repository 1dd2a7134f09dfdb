"""Find the parts of a line that Python hasn't evaluated, because an `and` or `or` was decided before."""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any

from kvlab.explain.analysis.expression_values import value_of
from kvlab.explain.recording.steps import Execution
from kvlab.explain.recording.value_snapshots import PLAIN

_COMPARISONS: dict[type[ast.cmpop], Callable[[Any, Any], bool]] = {
    ast.Eq: operator.eq,
    ast.NotEq: operator.ne,
    ast.Lt: operator.lt,
    ast.LtE: operator.le,
    ast.Gt: operator.gt,
    ast.GtE: operator.ge,
}


def skipped_parts(execution: Execution) -> list[ast.expr]:
    """Return those of which the record makes us certain."""
    return [part for tree in execution.statement.parts for part in _skipped(tree, execution)]


def skipped_names(execution: Execution) -> set[str]:
    """Return the text of each expression that occurs only in the skipped parts."""
    skipped = {inner for part in skipped_parts(execution) for inner in ast.walk(part)}
    others = {inner for tree in execution.statement.parts for inner in ast.walk(tree)} - skipped
    texts = [{ast.unparse(one) for one in trees if isinstance(one, ast.expr)} for trees in (skipped, others)]
    return texts[0] - texts[1]


def _skipped(tree: ast.AST | None, execution: Execution) -> Iterator[ast.expr]:
    match tree:
        case ast.Return(inner) | ast.UnaryOp(ast.Not(), inner):
            yield from _skipped(inner, execution)
        case ast.BoolOp(kind, parts):
            for place, part in enumerate(parts):
                yield from _skipped(part, execution)
                if _truth(part, execution) is isinstance(kind, ast.Or):
                    yield from parts[place + 1 :]
                    return


def _truth(tree: ast.expr, execution: Execution) -> bool | None:
    """Return None if we don't know."""
    match tree:
        case ast.UnaryOp(ast.Not(), inner):
            truth = _truth(inner, execution)
            return None if truth is None else not truth
        case ast.Compare(left, [kind], [right]) if type(kind) in _COMPARISONS:
            values = value_of(left, execution), value_of(right, execution)
            with suppress(TypeError):  # the line itself has raised that
                if all(type(one) in PLAIN for one in values):
                    return _COMPARISONS[type(kind)](*values)
            return None
    value = value_of(tree, execution)
    return bool(value) if type(value) in PLAIN else None
