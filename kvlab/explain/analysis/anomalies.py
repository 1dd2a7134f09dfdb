"""Find what a run hides from its author: a missing `await`, a swallowed error, an alias, an idle method."""

from __future__ import annotations

import ast
import builtins
import inspect
from collections import Counter
from collections.abc import Iterable, Iterator
from types import CoroutineType
from typing import Any, NamedTuple, cast

from kvlab.explain.analysis.expression_values import value_of
from kvlab.explain.analysis.side_effects import SideEffects, name_in_code
from kvlab.explain.recording.execution_log import ExecutionLog
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.source_index import Function, SourceStatement, StatementKind, walk
from kvlab.explain.recording.steps import CallEnd, Execution
from kvlab.explain.recording.value_snapshots import MISSING, Foreign, leaves

_OUR_COROUTINES = ("call", "each", "majority", "sleep", "until", "wait_for")
_CALLED_BY_KVLAB = ("put", "get", "delete", "cas", "__init__")
_CATCH_ALL = ("Exception", "BaseException")
_EMPTY_CONTAINERS = ("{}", "[]", "dict()", "list()", "set()")


class MissingAwait(NamedTuple):
    execution: Execution
    variable: str | None
    """Where the coroutine is. "" if the statement returns it, and None if it uses it itself."""


class CaughtError(NamedTuple):
    raised_in: Execution
    handler: SourceStatement
    times: int


def missing_awaits(log: ExecutionLog, crash: Execution | None) -> list[MissingAwait]:
    """Return the last execution of each statement that makes a coroutine which is never started.

    This closes those coroutines, so a second call doesn't find them.
    """
    functions = log.source.functions.values()
    names = {function.name for function in functions if isinstance(function.tree, ast.AsyncFunctionDef)}
    suspects = {one for one in log.source.statements if _calls_any(one, {*names, *_OUR_COROUTINES})}
    found: dict[SourceStatement, MissingAwait] = {}
    for execution in log.executions:
        has_ended = execution.call.end is not CallEnd.RUNNING or (crash and execution.call is crash.call)
        if execution.statement in suspects and has_ended:
            returned = {"": execution.call.result} if execution.statement.kind is StatementKind.RETURN else {}
            for name, value in (execution.assigned | returned).items():
                for unstarted in filter(_is_unstarted, leaves(value)):
                    cast("Any", unstarted).original.close()  # or Python warns about it once more
                    found[execution.statement] = MissingAwait(execution, name)
    if not found and crash is not None and _uses_a_coroutine(crash, {*names, *_OUR_COROUTINES}):
        return [MissingAwait(crash, None)]
    return [*found.values()]


def _uses_a_coroutine(crash: Execution, names: set[str]) -> bool:
    """Return whether Python has tripped over a coroutine that this statement makes, and doesn't await."""
    awaited = {
        part
        for outer in walk(crash.statement.parts)
        if isinstance(outer, ast.Await)
        for part in ast.walk(outer)
    }
    calls = (
        part for part in walk(crash.statement.parts) if isinstance(part, ast.Call) and part not in awaited
    )
    names_one = any(type(leaf) is str and "coroutine" in leaf for leaf in leaves(crash.raised))
    return names_one and any(
        getattr(call.func, "attr", getattr(call.func, "id", "")) in names for call in calls
    )


def caught_errors(log: ExecutionLog) -> list[CaughtError]:
    """Return the errors of Python's own that a handler for all errors has caught, the last of each line."""
    last: dict[SourceStatement, tuple[Execution, SourceStatement]] = {}
    counts: Counter[SourceStatement] = Counter()
    for execution in log.executions:
        if _has_a_builtin_error(execution):
            handler, source = handler_of(execution), innermost(execution)
            if handler is not None and (_catches_all(handler) or _catches_a_refusal(handler, source)):
                last[source.statement] = source, handler
                counts[source.statement] += 1
    return [CaughtError(*found, counts[statement]) for statement, found in last.items()]


def lost_errors(log: ExecutionLog) -> list[Execution]:
    """Return where the errors began that have ended a task, and that no `await` has raised again."""
    awaited = {execution.raised_by_task for execution in log.executions} if log.task_errors else set()
    return [innermost(one) for one in log.task_errors if one not in awaited and _has_a_builtin_error(one)]


def _has_a_builtin_error(execution: Execution) -> bool:
    """The TimeoutError of `wait_for` doesn't count. Like kvlab.Unknown, it's to be expected."""
    kind = getattr(execution.raised, "kind", "")
    return hasattr(builtins, kind) and kind != "TimeoutError"


def handler_of(execution: Execution) -> SourceStatement | None:
    """Return the `except` or `with` that has caught this execution's error in the same call, if one has."""
    handler = None
    for place in range(execution.place + 1, len(execution.call.executions)):
        later = execution.call.executions[place]
        statement = later.statement
        leaves_a_with = statement.kind is StatementKind.WITH and execution.statement.line in statement.body
        if statement.kind is StatementKind.HANDLER or leaves_a_with:
            handler = statement
        elif not statement.is_cleanup:
            return None if _raises_again(statement) else handler
    return handler if execution.call.end is CallEnd.RETURNED else None


def innermost(execution: Execution) -> Execution:
    """Return the statement in which this execution's error began."""
    if execution.raised_by_task is not None:
        return innermost(execution.raised_by_task)
    if execution.callees and execution.callees[-1].end is CallEnd.RAISED:
        raising = [one for one in execution.callees[-1].executions if one.raised is not MISSING]
        if raising:
            return innermost(raising[-1])
    return execution


def shared_values(record: Record, causes: Iterable[Execution]) -> list[Execution]:
    """Return the causes that put one container under all keys of a variable, if it's no longer empty."""
    suspects = {*filter(_repeats_a_container, record.log.source.statements)}
    found: dict[SourceStatement, Execution] = {}
    for execution in causes:
        if execution.statement not in suspects:
            continue
        for change in execution.changes:
            now = record.latest(execution.node).get(change.variable, change).new
            entries = [*now.values()] if isinstance(now, dict) else now if type(now) is list else []
            if len(entries) > 1 and entries[0] and entries[0] == entries[-1]:
                found.setdefault(execution.statement, execution)
    return [*found.values()]


def _repeats_a_container(statement: SourceStatement) -> bool:
    values = [part.value for part in statement.parts if isinstance(part, ast.Assign | ast.AnnAssign)]
    match values:
        case [ast.Call(ast.Attribute(attr="fromkeys"), [_, one]) | ast.BinOp(ast.List([one]), ast.Mult())]:
            return ast.unparse(one) in _EMPTY_CONTAINERS
    return False


def loop_over_a_set(log: ExecutionLog) -> Execution | None:
    """Return the first execution that we know to iterate over a set."""
    iterables = {statement: [*_iterables(statement)] for statement in log.source.statements}
    loops = (one for one in log.executions for tree in iterables[one.statement] if _is_a_set(tree, one))
    return next(loops, None)


def _iterables(statement: SourceStatement) -> Iterator[ast.AST]:
    if statement.kind is StatementKind.FOR:
        yield statement.parts[1]
    for part in walk(statement.parts):
        match part:
            case ast.comprehension(iter=iterable) | ast.Call(ast.Name("list" | "tuple" | "iter"), [iterable]):
                yield iterable


def _is_a_set(tree: ast.AST, execution: Execution) -> bool:
    match tree:
        case ast.Set() | ast.SetComp() | ast.Call(ast.Name("set" | "frozenset")):
            return True
        case ast.BinOp(left=ast.Call(ast.Attribute(attr="keys"))):
            return True
        case ast.BinOp(left=left):
            return _is_a_set(left, execution)
    return isinstance(value := value_of(tree, execution), set | frozenset) and len(value) > 1


def never_ran(
    log: ExecutionLog, old: set[SourceStatement], causes: Iterable[Execution]
) -> Iterator[Function]:
    """Yield the background loops that never began, and the new functions that never ran but should matter.

    Those are coroutines that no line mentions, and functions that would change what a cause reads.
    """
    parts = walk(part for statement in log.source.statements for part in statement.parts)
    mentioned = {getattr(part, "attr", None) or getattr(part, "id", None) for part in parts}
    ran = {function.name for function in log.ran}  # a subclass may have replaced it
    idle = [one for one in log.source.functions.values() if one.name not in (*ran, *_CALLED_BY_KVLAB)]
    read = {name_in_code(variable) for one in causes for variable in one.reads if variable.place == "self"}
    effects = SideEffects(log) if any(function.is_plain for function in idle) else None
    for function in idle:
        is_new = not old.issuperset(function.statements)
        if isinstance(function.tree, ast.AsyncFunctionDef):
            if _is_a_background_loop(function) or (is_new and function.name not in mentioned):
                yield function
        elif (
            is_new
            and effects
            and any(one.variable in read for one in effects.of_block(function.tree.body).here)
        ):
            yield function


def _is_a_background_loop(function: Function) -> bool:
    loops = [part for part in function.tree.body if isinstance(part, ast.While | ast.For)]
    sleeps = any(isinstance(part, ast.Attribute) and part.attr == "sleep" for part in walk(loops))
    return sleeps and len(function.tree.args.args) == 1


def _calls_any(statement: SourceStatement, names: set[str]) -> bool:
    called = (part.func for part in walk(statement.parts) if isinstance(part, ast.Call))
    return any(getattr(one, "attr", None) in names or getattr(one, "id", None) in names for one in called)


def _is_unstarted(value: object) -> bool:
    if not isinstance(value, Foreign) or type(value.original) is not CoroutineType:
        return False
    return inspect.getcoroutinestate(value.original) == inspect.CORO_CREATED


def _catches_all(handler: SourceStatement) -> bool:
    is_bare = handler.kind is StatementKind.HANDLER and not handler.reads
    return is_bare or any(name in _CATCH_ALL for name in handler.reads)


def _catches_a_refusal(handler: SourceStatement, source: Execution) -> bool:
    """kvlab refuses a function such as `time.sleep` with a RuntimeError."""
    return "RuntimeError" in handler.reads and source.statement.kind is not StatementKind.RAISE


def _raises_again(statement: SourceStatement) -> bool:
    return any(isinstance(part, ast.Raise) and part.exc is None for part in statement.parts)
