"""Turn the events of Python's tracer into calls and executions. The tracer itself is in record.py.

After a statement, we copy only those local variables that have changed.
"""

from __future__ import annotations

import dis
import inspect
from collections import Counter
from collections.abc import Mapping
from functools import lru_cache
from types import CodeType, FrameType, TracebackType
from typing import Any

from kvlab.design.node import Node
from kvlab.explain.recording.source_index import Function, SourceIndex, StatementKind
from kvlab.explain.recording.steps import Call, CallEnd, Execution, Local, NodeStep
from kvlab.explain.recording.value_snapshots import (
    MISSING,
    PLAIN,
    ValueCopy,
    copied,
    copy_of,
    is_same,
    matches,
)

SHARED_FROM_PARTS = 20
"""A value with so many parts is copied once, however many calls get it as an argument."""
LONG_CALL, LONG_CALLS_SEEN = 40, 3
"""From how many executions on a call is long, and how many such calls of a function we follow in any case."""
ERRORS_OF_A_LINE = 3
"""How often we follow the errors of one line in routine steps."""

_HEADERS = (StatementKind.CONDITION, StatementKind.FOR, StatementKind.HANDLER)
NO_ERRORS = (StopIteration, StopAsyncIteration, GeneratorExit)
_RETURN = dis.opmap["RETURN_VALUE"]
SUSPENDS = {dis.opmap["YIELD_VALUE"], dis.opmap["RESUME"]}  # from Python 3.13 on, it stands at the latter


class ExecutionLog:
    def __init__(self, source: SourceIndex, scale: int = 1) -> None:
        """`scale` is for `copy_of`."""
        self.source, self._scale = source, scale
        self.calls: list[Call] = []
        self.executions: list[Execution] = []
        self.ran: set[Function] = set()
        """All functions that have begun, also those that we didn't follow."""
        self.left_out = 0
        """How often a function has begun or gone on without being followed."""
        self.skipped: set[Function] = set()
        """Those functions."""
        self.task_errors: list[Execution] = []
        """The statements whose error has ended a task."""
        self._unawaited: dict[int, Execution] = {}  # the same, by the id of the error, until a line gets it
        self._suspended: dict[int, Call] = {}  # by the id of the frame. The frame would keep its values alive
        self._long_calls: Counter[Function | None] = Counter()
        self._impure: set[Function] = set()
        self._errors: Counter[int] = Counter()
        self._raising: tuple[int, Call | None] = 0, None  # the id of the last error, and where it was seen
        self._large: dict[tuple[int, type], ValueCopy] = {}

    def skip(self, frame: FrameType) -> None:
        """Note a function that begins or goes on, and that we don't follow."""
        if function := self._function_of(frame.f_code):
            self.ran.add(function)
            self.skipped.add(function)
            self.left_out += 1
            self._suspended.pop(id(frame), None)

    def enter(self, frame: FrameType, step: NodeStep, caller: Execution | None) -> Call | None:
        """Note a function that begins or goes on. Return None for a lambda or a comprehension."""
        if (function := self._function_of(frame.f_code)) is None:
            return None
        call = self._suspended.pop(id(frame), None)
        is_new = frame.f_lasti <= _first_instruction(frame.f_code)
        if call is not None and not is_new:
            return call
        self.ran.add(function)
        self.calls.append(call := Call(function, step, caller, has_its_start=is_new))
        if caller is not None:
            caller.callees.append(call)
        if is_new:
            variables = frame.f_locals
            for name in _parameters(frame.f_code):
                if local := self._look(call, name, variables.get(name, MISSING), None):
                    call.arguments[name] = local.copy.value
        else:
            self.advance(call, frame, step)  # we join it in the middle of a statement
        return call

    def advance(self, call: Call, frame: FrameType, step: NodeStep) -> None:
        """Note that a line begins."""
        statement = self.source.at.get(frame.f_lineno)
        last = call.executions[-1] if call.executions else None
        if statement is None or (last is not None and last.statement is statement):
            return
        variables = frame.f_locals
        if last is not None:
            leaves_a_with = statement.kind is StatementKind.WITH and last.statement.line in statement.body
            if leaves_a_with and last.raised is MISSING:
                return
            self._finish(last, variables, statement.line, step)
        used = {}
        for name in statement.reads:
            live = variables.get(name, MISSING)
            if live is MISSING and name in self.source.constants:
                live = frame.f_globals.get(name, MISSING)
            if local := self._look(call, name, live, None):
                used[name] = local
        execution = Execution(statement, call, step, len(self.executions), len(call.executions), used)
        if statement.kind is StatementKind.FOR:
            if last is not None and last.statement.line in statement.body:
                execution.is_later_turn, execution.loop_start = True, call.loops.get(statement)
            else:
                call.loops[statement] = execution
        self.executions.append(execution)
        call.executions.append(execution)

    def note_error(self, call: Call, error: BaseException) -> None:
        if not call.executions:
            return
        execution = call.executions[-1]
        execution.raised = copied(error)
        source = self._unawaited.pop(id(error), None)
        if source is not None and source.raised == execution.raised:  # a new error may have the same id
            execution.raised_by_task = source
        last_error, inner = self._raising
        if inner is not None and last_error == id(error) and inner.step is call.step and _is_orphan(inner):
            inner.caller = execution  # we have joined both only at this error
            execution.callees.append(inner)
        self._raising = id(error), call

    def is_a_new_error(self, frame: FrameType, error: BaseException) -> bool:
        """Return whether this is an error of Python's own, in a line that hasn't had many."""
        if type(error).__module__ != "builtins" or issubclass(type(error), NO_ERRORS):
            return False
        self._errors[frame.f_lineno] += 1
        return self._errors[frame.f_lineno] <= ERRORS_OF_A_LINE

    def leave(self, call: Call, frame: FrameType, step: NodeStep, value: object) -> None:
        """Note that a function returns, raises, or waits."""
        instruction = frame.f_code.co_code[frame.f_lasti]
        last = call.executions[-1] if call.executions else None
        if instruction in SUSPENDS and (last is None or last.raised is MISSING):
            self._suspended[id(frame)] = call
            return
        if last is not None:
            self._finish(last, frame.f_locals, 0, step)
        call.end = CallEnd.RETURNED if instruction == _RETURN else CallEnd.RAISED
        if call.end is CallEnd.RETURNED:
            call.result = self._copy(value).value
            self._note_length(call)
        elif step.origin is not None and call.caller is step.origin and self._raising[1] is call:
            raising = next(one for one in reversed(call.executions) if one.raised is not MISSING)
            self.task_errors.append(raising)
            self._unawaited[self._raising[0]] = raising

    def is_long_and_pure(self, frame: FrameType) -> bool:
        """Return whether we have seen several long calls of this function, and none that changed anything."""
        function = self._function_of(frame.f_code)
        return function not in self._impure and self._long_calls[function] >= LONG_CALLS_SEEN

    def _note_length(self, call: Call) -> None:
        """Only a plain function counts. One that can wait might do anything in the meantime."""
        executions = (
            self.executions[call.executions[0].index :] if call.executions and call.function.is_plain else []
        )
        if any(one.changes or one.sent or one.call.function in self._impure for one in executions):
            self._impure.add(call.function)
        elif len(executions) >= LONG_CALL:
            self._long_calls[call.function] += 1

    def _finish(
        self, execution: Execution, variables: Mapping[str, Any], next_line: int, step: NodeStep
    ) -> None:
        statement, call = execution.statement, execution.call
        execution.end_index, execution.end_step = len(self.executions), step
        has_worked = execution.raised is MISSING
        if statement.kind in _HEADERS and statement.body and has_worked:
            execution.enters = next_line in statement.body
        elif statement.onward and has_worked:
            execution.enters = next_line not in statement.onward
        for name, before in execution.used.items():
            if before.copy.can_change and name in variables:
                after = self._look(call, name, variables[name], execution)
                if after is not None and after is not before:
                    execution.assigned[name] = after.copy.value
        ends_a_loop = statement.kind is StatementKind.FOR and execution.enters is False
        for name in () if ends_a_loop else statement.binds:
            if has_worked:  # otherwise, only a new value shows that it has come so far
                call.locals.pop(name, None)
            local = self._look(call, name, variables.get(name, MISSING), execution)
            if local is not None and local.by is execution:
                execution.assigned[name] = local.copy.value
        self._look_at_aliases(execution, variables)

    def _look_at_aliases(self, execution: Execution, variables: Mapping[str, Any]) -> None:
        """After a call or a wait, the fast `==` has to do."""
        has_mutated = execution.statement.mutates and (execution.changes or execution.assigned)
        if not has_mutated and not execution.callees and execution.end_step is execution.step:
            return
        for name, before in [*execution.call.locals.items()]:
            live = variables.get(name, MISSING)
            is_known = name in execution.used or name in execution.assigned or not before.copy.can_change
            if not is_known and (has_mutated or not matches(before.copy.pattern, live)):
                after = self._look(execution.call, name, live, None)
                if after is not None and after is not before:
                    execution.aliased[name] = after.copy.value

    def _look(self, call: Call, name: str, live: object, by: Execution | None) -> Local | None:
        """Return a variable as it is now. None if it doesn't exist, or is the node itself."""
        if live is MISSING or issubclass(type(live), Node):
            return None
        known = call.locals.get(name)
        if known is None or not is_same(known.copy, live):
            known = call.locals[name] = Local(self._copy(live), by or (known and known.by))
        return known

    def _copy(self, live: object) -> ValueCopy:
        if type(live) in PLAIN:
            return ValueCopy(live, 1, False, live, 0)
        identity = id(live), type(live)
        if (copy := self._large.get(identity)) is not None and is_same(copy, live):
            return copy
        copy = copy_of(live, self._scale)
        if copy.parts >= SHARED_FROM_PARTS:
            self._large[identity] = copy
        return copy

    def _function_of(self, code: CodeType) -> Function | None:
        function = self.source.functions.get(code.co_firstlineno)
        return function if function is not None and function.name == code.co_name else None


def is_an_error(frame: FrameType, error: BaseException, traceback: TracebackType | None) -> bool:
    """The end of a loop or an `await` is a StopIteration too. Only a real one has a traceback here."""
    if type(error) is StopIteration:
        return traceback is not None and traceback.tb_frame is frame
    return not issubclass(type(error), NO_ERRORS)


def _is_orphan(call: Call) -> bool:
    return call.caller is None and not call.has_its_start and call.end is CallEnd.RAISED


@lru_cache(maxsize=512)
def _first_instruction(code: CodeType) -> int:
    return code.co_code[::2].index(dis.opmap["RESUME"]) * 2


@lru_cache(maxsize=512)
def _parameters(code: CodeType) -> list[str]:
    names, starred, double_starred = inspect.getargs(code)
    in_order = (*names[: code.co_argcount], starred, *names[code.co_argcount :], double_starred)
    return [*filter(None, in_order)]
