"""Find the values that the parts of a statement had, such as `self.heard[node]`.

We look them up in the copies of the record. So none of the reader's code runs, and much stays unknown.
The copies are from before the statement. So a part is unknown if an earlier part may have changed it.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from functools import lru_cache
from operator import attrgetter
from typing import Any

from kvlab.explain.recording.source_index import SourceStatement, is_a_mutation
from kvlab.explain.recording.steps import LOG, Call, CallEnd, Execution, Variable
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, Foreign, ObjectCopy, is_whole

LABEL_MAX = 30
"""A longer call is named without its arguments."""
_LOOKUPS = ("__getitem__", "get")


def operands(execution: Execution) -> dict[str, Any]:
    """Return the largest parts whose values we know, by their text. Their keys and arguments come last."""
    found = [*_known_parts(execution.statement.parts, execution)]
    inner = [part for tree, _ in found for part in _inputs_of(tree)]
    values = {_label(tree): value for tree, value in (*found, *_known_parts(inner, execution))}
    return values | {
        f"self.{clock}()": ms for clock, ms in execution.clocks.items()
    }  # also under another name


def _label(tree: ast.AST) -> str:
    text = ast.unparse(tree)
    return f"{ast.unparse(tree.func)}(...)" if isinstance(tree, ast.Call) and len(text) > LABEL_MAX else text


def _known_parts(trees: Iterable[ast.AST], execution: Execution) -> Iterator[tuple[ast.AST, Any]]:
    for tree in trees:
        if isinstance(tree, ast.Constant):
            continue
        is_target = isinstance(getattr(tree, "ctx", None), ast.Store | ast.Del)
        value = MISSING if is_target or isinstance(tree, ast.Tuple) else value_of(tree, execution)
        if value is MISSING or value is UNSEEN:
            yield from _known_parts(_parts_of(tree), execution)
        elif not isinstance(value, Foreign) or not callable(value.original):
            yield tree, value


def _parts_of(tree: ast.AST) -> Iterable[ast.AST]:
    """A lambda runs later, when its variables may have other values."""
    return () if isinstance(tree, ast.Lambda) else ast.iter_child_nodes(tree)


def _inputs_of(tree: ast.AST) -> list[ast.expr]:
    match tree:
        case ast.Subscript(slice=index):
            return [index]
        case ast.Call(args=arguments):
            return arguments
    return []


def value_of(tree: ast.AST, execution: Execution) -> Any:
    """Return MISSING if we don't know it."""
    value = _value_before(tree, execution)
    return MISSING if value is MISSING or _may_have_changed(tree, execution) else value


def _may_have_changed(tree: ast.AST, execution: Execution) -> bool:
    """Return whether a part such as `cart.get(key)` comes after one such as `cart.pop(key)`."""
    if not (name := _variable_of(tree)):
        return False
    order = _evaluation_order(execution.statement)
    earlier = order[: order.index(tree)]
    if any(isinstance(one, ast.Name) and one.id == name and type(one.ctx) is ast.Store for one in earlier):
        return True
    called = [one.func for one in earlier if isinstance(one, ast.Call)]
    callees = [
        call for call in execution.callees if any(_is_named(one, call.function.name) for one in called)
    ]
    has_mutated = any(is_a_mutation(one) or isinstance(one, ast.Await) for one in earlier)
    if (local := execution.used.get(name)) is None:
        return has_mutated or any(map(_changes_the_node, callees))
    return local.copy.can_change and (has_mutated or (bool(callees) and name in execution.assigned))


def _variable_of(tree: ast.AST) -> str:
    """Return "cart" for `cart.items.get(key)`, and "" for the result of any other call."""
    match tree:
        case ast.Attribute(owner) | ast.Subscript(owner) | ast.Call(ast.Attribute(owner, "get")):
            return _variable_of(owner)
    return tree.id if isinstance(tree, ast.Name) else ""


def _changes_the_node(call: Call) -> bool:
    return any(one.changes or any(map(_changes_the_node, one.callees)) for one in call.executions)


@lru_cache(maxsize=512)
def _evaluation_order(statement: SourceStatement) -> list[ast.AST]:
    """Return the parts in the order in which Python finishes them. In a loop, that's its first turn."""

    def finished(tree: ast.AST) -> Iterator[ast.AST]:
        parts = [*ast.iter_child_nodes(tree)]
        match tree:
            case ast.Assign() | ast.AnnAssign() | ast.AugAssign() | ast.NamedExpr():
                parts.insert(0, parts.pop())  # the value
            case ast.Dict():
                parts.sort(key=attrgetter("lineno", "col_offset"))
            case _:
                parts.sort(key=lambda part: not isinstance(part, ast.comprehension))
        for part in parts:
            yield from finished(part)
        yield tree

    return [part for tree in statement.parts for part in finished(tree)]


def _value_before(tree: ast.AST, execution: Execution) -> Any:
    is_the_node = "self" not in execution.used
    match tree:
        case ast.Constant(value=value):
            return value
        case ast.Name(id=name):
            return execution.used[name].copy.value if name in execution.used else MISSING
        case ast.Tuple(elts=parts):
            values = tuple(value_of(part, execution) for part in parts)
            return MISSING if any(value is MISSING for value in values) else values
        case ast.Attribute(ast.Attribute(ast.Name("self"), "disk"), "log") if is_the_node:
            return _read(LOG, execution)
        case ast.Attribute(ast.Name("self"), name) if is_the_node:
            return _attribute(name, execution)
        case ast.Attribute(value=owner, attr=name):
            thing = value_of(owner, execution)
            return thing.fields.get(name, MISSING) if isinstance(thing, ObjectCopy) else MISSING
        case ast.Subscript(value=owner, slice=index) | ast.Call(ast.Attribute(owner, "get"), [index, *_]):
            return _entry(owner, value_of(index, execution), execution)
        case ast.Call(ast.Attribute(ast.Name("self"), name), []) if name in execution.clocks:
            return execution.clocks[name]
        case ast.Call(func=ast.Attribute(attr=name) | ast.Name(id=name)):
            return _result(name, execution)
    return MISSING


def _attribute(name: str, execution: Execution) -> Any:
    trigger = execution.step.trigger
    if name == "me":
        return execution.node
    if name == "caller" and trigger is not None:
        return trigger.step.node
    return _read(Variable("self", name), execution)


def _read(variable: Variable, execution: Execution) -> Any:
    change = execution.reads.get(variable)
    return MISSING if change is None else change.new


def _entry(owner: ast.expr, key: Any, execution: Execution) -> Any:
    try:
        match owner:
            case ast.Attribute(ast.Name("self"), "store" | "disk" as place) if "self" not in execution.used:
                return _read(Variable(place, key), execution)
        container = value_of(owner, execution)
        has_its_own_lookup = any(call.function.name in _LOOKUPS for call in execution.callees)
        if has_its_own_lookup or type(key) is ObjectCopy or not is_whole(key):
            return MISSING  # the copy of such a key may find another entry
        is_whole_sequence = isinstance(container, list | tuple) and UNSEEN not in container
        return container[key] if isinstance(container, dict) or is_whole_sequence else MISSING
    except LookupError, TypeError:  # the statement itself may have raised that
        return MISSING


def _result(name: str, execution: Execution) -> Any:
    """If the statement has called this function several times, we don't know which result is where."""
    calls = [call for call in execution.callees if call.function.name == name]
    mentions = [
        part for tree in execution.statement.parts for part in ast.walk(tree) if _is_named(part, name)
    ]
    is_certain = len(calls) == len(mentions) == 1 and calls[0].end is CallEnd.RETURNED
    return calls[0].result if is_certain and not _is_a_generator(calls[0].function.tree) else MISSING


def _is_named(tree: ast.AST, name: str) -> bool:
    return name in (getattr(tree, "attr", None), getattr(tree, "id", None))


def _is_a_generator(tree: ast.AST) -> bool:
    return any(isinstance(part, ast.Yield | ast.YieldFrom) for part in ast.walk(tree))
