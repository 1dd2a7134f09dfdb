"""Find statements that throw a value away. Working code seldom does, so these are worth a look.

See Xie and Engler, "Using Redundancies to Find Errors" (2002).
"""

from __future__ import annotations

import ast
from collections.abc import Iterator

from kvlab.explain.recording.execution_log import ExecutionLog
from kvlab.explain.recording.source_index import Function, SourceStatement, walk
from kvlab.explain.recording.steps import CallEnd

_WITHOUT_EFFECT = ("sorted", "reversed", "max", "min", "list", "set", "dict", "tuple")


def dead_stores(log: ExecutionLog) -> list[SourceStatement]:
    """Return the statements whose result this run never uses, or that ignore an argument."""
    parts = walk(part for statement in log.source.statements for part in statement.parts)
    attributes = {
        part.attr for part in parts if isinstance(part, ast.Attribute) and type(part.ctx) is ast.Load
    }
    used = {local.by.statement for one in log.executions for local in one.used.values() if local.by}
    ignoring = {
        one for function in log.source.functions.values() for one in _overwriting_an_argument(function)
    }

    def is_dead(statement: SourceStatement) -> bool:
        match statement.parts:
            case [ast.Assign(targets=[ast.Attribute(attr=name)])]:
                return name not in attributes
            case [ast.Assign(targets=[ast.Name(id=name)], value=value)]:
                is_unused = statement not in used and not isinstance(value, ast.Constant)
                return statement in ignoring or (is_unused and not name.startswith("_"))
            case [ast.Expr(ast.Call(func=ast.Name(id=name)))]:
                return name in _WITHOUT_EFFECT
            case [ast.Expr(value=value)]:
                return isinstance(value, ast.Compare | ast.BinOp | ast.Subscript | ast.Attribute | ast.Name)
        return False

    ran = dict.fromkeys(one.statement for one in log.executions if one.call.end is CallEnd.RETURNED)
    return [*filter(is_dead, ran)]


def _overwriting_an_argument(function: Function) -> Iterator[SourceStatement]:
    """Yield the statements that bind a parameter before any line has read it."""
    unread = {argument.arg for argument in function.tree.args.args}
    for statement in function.statements:
        unread -= {*statement.reads}
        if not unread.isdisjoint(statement.binds):
            yield statement
