"""DebugSession: one recorded run on a page. It has a view, and a frame for each step of the slider."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator

from msgspec.structs import replace

from kvlab.debugger.recorded_run import FOR_THE_DEBUGGER
from kvlab.explain.events.event import EventKind, sentence_of
from kvlab.explain.events.event_list import MARKED_MAX, EventList
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import Phase, RunIndex, Stop
from kvlab.explain.events.selection import Recording, key_of
from kvlab.explain.excerpt import all_client_names, client_names
from kvlab.explain.recording.steps import Call, Execution
from kvlab.explain.text.executions import ExecutionWords
from kvlab.explain.text.words import CHARACTERS_MAX, full_text
from kvlab.game.own_code.debugger.line_values import ROOM, CallValues, one_pass
from kvlab.game.own_code.debugger.menus import Choices, Menus
from kvlab.game.own_code.debugger.variables import VariableLists
from kvlab.game.view_model import LineValues, Menu, ServerVariables, VariableGroup
from kvlab.text.cells import without_controls
from kvlab.web.debugger.marked_lines import MarkedLines, constants_of
from kvlab.web.debugger.schema import Frame, Method, RunView
from kvlab.web.debugger.sequence_diagram import diagram_of, time_text
from kvlab.web.debugger.server_state import servers_at
from kvlab.web.debugger.stepping import stops_of

PARTIAL = "kvlab hasn't recorded all of this run, so some steps have no lines or boxes."


class DebugSession:
    """`summary` has the words above the picture. With a `live_key`, the reader has made all requests."""

    def __init__(self, recording: Recording, summary: RunView, live_key: str | None = None) -> None:
        record, findings, found = self.recording = recording
        self.summary, self._is_live = summary, live_key is not None
        self._state = NodeState(record)
        self._index = RunIndex(record, found, self._state)
        self._key = key_of(recording) if live_key is None else live_key
        self._marked = self._index.suspects[:MARKED_MAX]
        self._clients = all_client_names(findings) if findings else client_names(record, None)
        about = frozenset({self._key, getattr(found and found.violation, "peer", "")})
        self._values = CallValues(ExecutionWords(record, self._clients, about, ROOM, ROOM), ())
        self._variables = VariableLists(record, self._key, self._state)
        self._menus = Menus(record.log, self._key, self._index)
        self._choices: Choices | None = None
        self._arrange(entered=None)

    def _arrange(self, entered: Call | None) -> None:
        """Choose the rows and the stops. The reader may have `entered` a call that would have none."""
        lines = entered.executions[:1] if entered else []
        run = EventList(self.recording, self._index, self._state, lines, self._key if self._is_live else None)
        self._rows, self._lacks_lines = run.events, run.lacks_lines
        self._stops = stops_of(self._index, run.stops, run.steps, [*self._marked, *lines])
        self._step_of = {stop: step for step, stop in enumerate(self._stops)}
        ends = [*enumerate(self._stops)][::-1]
        self._step_after = {stop.place.execution: step for step, stop in ends if stop.phase is Phase.END}
        self._row_starts = [self._step_of[row.stop] for row in self._rows]

    # -- what stays the same -----------------------------------------------------------------------

    def view(self, step: int | None = None) -> RunView:
        """The slider begins at this `step`, or else at the most telling line."""
        record, _, found = self.recording
        functions = sorted(record.log.source.functions.values(), key=lambda function: function.line)
        methods = (
            Method(one.name, one.tree.lineno, one.tree.end_lineno or one.line, self._menus.count(one))
            for one in functions
        )
        lines = MarkedLines(self._index, self._values, self._step_after)
        is_partial = self._lacks_lines and self.summary.measurement is None
        return replace(
            self.summary,
            notes=(*self.summary.notes, *([PARTIAL] if is_partial else ())),
            diagram=diagram_of(self._rows, self._key, record, self._step_of),
            listing=(),
            marked=(*lines.of_executions(self._marked), *constants_of(found)),
            nearby=tuple(lines.around(self._marked)),
            methods=tuple(methods),
            can_record_more=bool(found and found.scenario) and record.effort != FOR_THE_DEBUGGER,
            steps=len(self._stops),
            frame=self.frame(self._first_step() if step is None else step),
        )

    def stop_at(self, step: int) -> Stop:
        return self._stops[step]

    def view_at(self, stop: Stop) -> RunView:
        """The slider begins at a stop of another record of the same run, if this one has it too."""
        same = (step for step, own in enumerate(self._stops) if own.is_like(stop))
        return self.view(next(same, None))

    def _first_step(self) -> int:
        if self._marked:
            return self._step_after[self._marked[0]]
        rows = [row for row in self._rows if row.kind is not EventKind.GAP]
        if rows and rows[-1].kind is EventKind.REPLY:
            return self._step_of[rows[-1].stop]
        is_news = self._is_live and rows  # then the very last stop is only the present
        return len(self._stops) - (2 if is_news else 1)

    # -- what follows the slider -------------------------------------------------------------------

    def frame(self, step: int, node: str = "", *, in_full: bool = False) -> Frame:
        """The variables are those of this `node`, or else of the one that runs."""
        stop = self._stops[step]
        place, execution = stop.place, stop.place.execution
        row = bisect_right(self._row_starts, step) - 1
        event = self._rows[row] if row >= 0 and self._row_starts[row] == step else None
        runs = execution.node if execution else ""
        node = node or runs or (event and event.node) or next(iter(self.recording.record.watches))
        said = sentence_of(event) if event else execution and self._values.call_stack(execution)
        frame = Frame(
            step=step,
            time=time_text(place.moment.position.ms),
            row=row,
            said=without_controls(said or (sentence_of(self._rows[row]) if row >= 0 else "")),
            servers=servers_at(self.recording.record, self._state, place, self._key),
            variables=self._variables_at(stop, node, in_full),
        )
        if execution is None:
            return frame
        line = execution.call.function.tree.lineno if stop.phase is Phase.ENTRY else execution.statement.line
        values = tuple(self._values_at(execution, stop.phase))
        steps = {
            one.statement.line: self._step_after[one]
            for one in one_pass(execution)
            if one in self._step_after
        }
        callees = () if stop.phase is Phase.ENTRY else tuple(_callees(execution))
        frame = replace(frame, node=runs, line=line, call=execution.call.executions[0].index, callees=callees)
        return replace(frame, values=values, steps_of_lines=steps)

    def _values_at(self, execution: Execution, phase: Phase) -> Iterator[LineValues]:
        for values in self._values.around(execution):
            is_pending = phase is not Phase.END and values.line == execution.statement.line
            yield replace(values, is_later=True) if is_pending else values

    def _variables_at(self, stop: Stop, node: str, in_full: bool) -> ServerVariables:
        place, execution = stop.place, stop.place.execution
        if execution is not None and stop.phase is not Phase.END:
            place = place._replace(
                execution=execution.call.executions[execution.place - 1] if execution.place else None
            )
        variables = self._variables.of(node, place, in_full=in_full)
        if not in_full or execution is None or execution.node != node or stop.phase is Phase.START:
            return variables
        if stop.phase is Phase.ENTRY:
            line, arguments = execution.call.function.tree.lineno, execution.call.arguments
            parts = tuple(f"{name} = {full_text(value)}" for name, value in arguments.items())
        else:
            words = ExecutionWords(self.recording.record, {}, room=CHARACTERS_MAX, text_room=CHARACTERS_MAX)
            line, parts = execution.statement.line, CallValues(words, ()).parts_of(execution)
        own = [VariableGroup(f"Line {line}", parts)] if parts else []
        return replace(variables, groups=(*own, *variables.groups))

    # -- the calls of a method ---------------------------------------------------------------------

    def calls(self, line: int, step: int) -> Menu:
        """List the calls of the method whose `def` is in this line, around this step."""
        functions = self.recording.record.log.source.functions.values()
        function = next(one for one in functions if one.tree.lineno == line)
        self._choices = self._menus.of_a_method(function, self._stops[step].place)
        return self._choices.menu

    def choose(self, offer: str) -> Menu | RunView:
        """Return another page of that list, or the view with the slider in the chosen call."""
        assert self._choices is not None
        target = self._choices.targets[offer]
        assert target is not None
        if not isinstance(target, Call):
            self._choices = target()
            return self._choices.menu
        return self._enter(target)

    def step_into(self, step: int, name: str) -> RunView:
        """Return the view with the slider in a helper of this step's statement."""
        execution = self._stops[step].place.execution
        assert execution is not None
        return self._enter(_callees(execution)[name])

    def _enter(self, call: Call) -> RunView:
        self._arrange(entered=call)
        return self.view(self._step_after[call.executions[0]])


def _callees(execution: Execution) -> dict[str, Call]:
    """Return the first recorded call of each function, by its name."""
    calls: dict[str, Call] = {}
    for call in execution.callees:
        if call.executions:
            calls.setdefault(call.function.name, call)
    return calls
