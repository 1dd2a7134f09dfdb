"""List the lines that the editor marks, and the other lines of their calls, each with its values."""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from kvlab.explain.counterexample import Counterexample
from kvlab.explain.events.event_list import MARKED_MAX
from kvlab.explain.events.run_index import RunIndex
from kvlab.explain.recording.source_index import Function
from kvlab.explain.recording.steps import Call, Execution
from kvlab.game.own_code.debugger.line_values import ROOM, CallValues
from kvlab.web.debugger.schema import MarkedLine
from kvlab.web.debugger.sequence_diagram import time_text

EARLIER_MAX = 3
"""For how many earlier requests a marked line shows its result."""
_JUMPS = (ast.Return, ast.Break, ast.Continue)


class MarkedLines:
    """`step_after` has the slider's step for each execution at which it stops."""

    def __init__(
        self, index: RunIndex, values: CallValues, step_after: Mapping[Execution | None, int]
    ) -> None:
        self._index, self._values, self._step_after = index, values, step_after

    def of_executions(self, marked: Sequence[Execution]) -> Iterator[MarkedLine]:
        for execution in marked:
            parts = self._values.parts_of(execution)
            parts = (*parts[:1], *self._results_before(execution), *parts[1:])
            yield self._line(execution, parts, f"{execution.node} at {time_text(execution.step.ms)}")

    def around(self, marked: Sequence[Execution]) -> Iterator[MarkedLine]:
        """Yield the other lines of each method's most telling call. The ranking may have missed the mistake.

        A line that has run several times has no single value, so it's left out.
        """
        calls: dict[Function, Call] = {}
        for execution in marked:
            calls.setdefault(execution.call.function, execution.call)
        taken = {execution.statement for execution in marked}
        for call in calls.values():
            counts = Counter(execution.statement for execution in call.executions)
            for execution in call.executions:
                statement = execution.statement
                if counts[statement] == 1 and statement not in taken and execution in self._step_after:
                    jumps = any(isinstance(part, _JUMPS) for part in statement.parts)
                    yield self._line(
                        execution, self._values.parts_of(execution)[:1] or (("runs",) if jumps else ())
                    )

    def _line(self, execution: Execution, parts: tuple[str, ...], when: str = "") -> MarkedLine:
        return MarkedLine(
            line=execution.statement.line,
            last_line=execution.statement.last_line,
            parts=parts,
            when=when,
            step=self._step_after[execution],
            call=execution.call.executions[0].index,
        )

    def _results_before(self, execution: Execution) -> Iterator[str]:
        """Yield what the same line has computed for earlier requests, such as a counter that repeats."""
        call = execution.call
        if not (execution.assigned and call.serves_a_client):
            return
        requests = [one for one in self._index.calls[call.function] if one.serves_a_client]
        earlier = [one for one in requests[: requests.index(call)] if _key_of(one) == _key_of(call)]
        results = []
        for request in earlier[-EARLIER_MAX:]:
            same = [one for one in request.executions if one.statement is execution.statement]
            if len(same) == 1:  # a line in a loop has no single result
                results += [f"{part} on {same[0].node}" for part in self._values.parts_of(same[0])[:1]]
        if results and len(text := f"in earlier requests, it was {', '.join(results)}") <= ROOM:
            yield text


def constants_of(found: Counterexample | None) -> Iterator[MarkedLine]:
    for line in (line for call in (found.calls if found else ()) for line in call.lines):
        if line.execution < 0 and line.rank < MARKED_MAX:
            yield MarkedLine(line=line.number, last_line=line.number + len(line.code) - 1)


def _key_of(request: Call) -> object:
    return next(iter(request.arguments.values()), None)
