"""Choose the values that stand next to the code: those of one pass through the current call."""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator, Mapping

from kvlab.debugger.view_model import LineValues
from kvlab.explain.recording.source_index import SourceStatement
from kvlab.explain.recording.steps import Call, Execution
from kvlab.explain.recording.value_snapshots import MISSING
from kvlab.explain.text.executions import ExecutionWords
from kvlab.explain.text.words import short
from kvlab.text.cells import without_controls

ROOM = 64
"""About how many characters a value gets."""
NEVER_ENDS = "doesn't finish in this run"


class CallValues:
    def __init__(self, words: ExecutionWords, suspects: Collection[Execution]) -> None:
        self._words, self._suspects = words, {*suspects}
        self._parts: dict[Execution, tuple[str, ...]] = {}

    def around(self, current: Execution) -> Iterator[LineValues]:
        """Yield the arguments, the lines that have led to this one, itself, and those that follow."""
        yield _arguments(current.call)
        for execution in one_pass(current):
            statement = execution.statement
            yield LineValues(
                statement.line,
                statement.last_line,
                self.parts_of(execution),
                is_later=execution.index > current.index,
                is_suspect=execution in self._suspects,
            )

    def call_stack(self, execution: Execution) -> str:
        """Return such as "Ben asks n2: get('cart:42') > ask > replicas"."""
        call, helpers = execution.call, list[str]()
        while call.caller is not None:
            helpers.insert(0, call.function.name)
            call = call.caller.call
        return without_controls(" > ".join([self._words.heading(call), *helpers]))

    def parts_of(self, execution: Execution) -> tuple[str, ...]:
        if execution not in self._parts:
            values = self._words.values(execution)
            result = next((value.text for value in values if not value.name), None)
            values = tuple(value for value in values if not value.name or value.text != result)
            named = [f"{value.name} = {value.text}" if value.name else value.text for value in values]
            first = next((at for at, value in enumerate(values) if value.is_operand), None)
            if first or (first == 0 and not self._words.outcome(execution)):
                named[first] = f"uses {named[first]}"  # or it would look like what the line has set
            waits = NEVER_ENDS if self._words.is_cut_short(execution) else ""
            self._parts[execution] = tuple(filter(None, (self._words.outcome(execution), waits, *named)))
        return self._parts[execution]


def one_pass(current: Execution) -> list[Execution]:
    """Return an execution for each line of a call, with the current one among them."""
    return [*_earlier(current), current, *_later(current)]


def _arguments(call: Call) -> LineValues:
    tree = call.function.tree
    parts = tuple(f"{name} = {short(value, ROOM)}" for name, value in call.arguments.items())
    last_line = max(getattr(one, "end_lineno", 0) for one in (*tree.args.args, *tree.args.kwonlyargs, None))
    return LineValues(tree.lineno, max(tree.lineno, last_line), parts)


def _earlier(current: Execution) -> list[Execution]:
    """Return the last execution of each line above. In a loop, only the latest turn counts."""
    found: dict[SourceStatement, Execution] = {}
    closed: set[int] = set()
    for execution in reversed(current.call.executions[: current.place + 1]):
        statement = execution.statement
        if statement.line < current.statement.line and statement.line not in closed:
            found.setdefault(statement, execution)
        if execution.enters:
            closed.update(statement.body)
    return [*reversed(found.values())]


def _later(current: Execution) -> Iterator[Execution]:
    """Yield the next execution of each line below. In a loop, only the present or the first turn counts."""
    reached = current.statement.line
    for execution in current.call.executions[current.place + 1 :]:
        statement = execution.statement
        if statement.line > reached:
            reached = statement.line
            yield execution
        elif statement.body:
            reached = max(reached, statement.body[-1])


def locals_after(current: Execution) -> Mapping[str, object]:
    """Return the local variables, each as the last line that mentions it has left it."""
    values = dict(current.call.arguments)
    for execution in current.call.executions[: current.place + 1]:
        for name, local in execution.used.items():
            values[name] = local.copy.value
        values |= execution.assigned | execution.aliased
        match execution.statement.parts:
            case [ast.Delete(targets)] if execution.raised is MISSING:
                deleted = {target.id for target in targets if isinstance(target, ast.Name)}
                values = {name: value for name, value in values.items() if name not in deleted}
    return values
