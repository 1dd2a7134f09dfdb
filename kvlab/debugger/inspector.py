"""Inspector: what there is to see of a recorded run. A debugger only chooses the stop, and draws it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from kvlab.debugger.line_values import ROOM, CallValues
from kvlab.debugger.menus import Menus
from kvlab.debugger.sequence_diagram import time_text
from kvlab.debugger.server_state import servers_at
from kvlab.debugger.variables import VariableLists
from kvlab.debugger.view_model import Frame, LineValues, ServerVariables, VariableGroup
from kvlab.explain.events.event import Event, sentence_of
from kvlab.explain.events.event_list import MARKED_MAX, EventList
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.request_clients import client_names
from kvlab.explain.events.run_index import Phase, RunIndex, Stop
from kvlab.explain.events.selection import Recording, key_of
from kvlab.explain.recording.steps import Execution
from kvlab.explain.text.executions import ExecutionWords
from kvlab.explain.text.words import CHARACTERS_MAX, full_text
from kvlab.text.cells import without_controls


class Inspector:
    """With a `live_key`, the reader has made all requests by hand."""

    def __init__(self, recording: Recording, live_key: str | None = None) -> None:
        record, findings, found = self.recording = recording
        self._live_key, self._state = live_key, NodeState(record)
        self.index = RunIndex(record, found, self._state)
        self.key = key_of(recording) if live_key is None else live_key
        self.marked = self.index.suspects[:MARKED_MAX]
        self.menus = Menus(record.log, self.key, self.index)
        clients = client_names(record, findings)
        about = frozenset({self.key, getattr(found and found.violation, "peer", "")})
        self._values = CallValues(ExecutionWords(record, clients, about, ROOM, ROOM), self.marked)
        self._variables = VariableLists(record, self.key, self._state)

    def events(self, entered: Sequence[Execution] = ()) -> EventList:
        return EventList(self.recording, self.index, self._state, entered, self._live_key)

    def frame(self, stop: Stop, event: Event | None, node: str = "", *, in_full: bool = False) -> Frame:
        """The variables are those of this `node`, or else of the one that runs."""
        record, execution = self.recording.record, stop.place.execution
        runs = execution.node if execution else ""
        node = node or runs or (event and event.node) or next(iter(record.watches))
        frame = Frame(
            time=time_text(stop.place.moment.position.ms),
            said=without_controls(sentence_of(event)) if event else "",
            servers=servers_at(record, self._state, stop.place, self.key),
            variables=self._variables_at(stop, node, in_full),
        )
        if execution is None:
            return frame
        function, is_entry = execution.call.function, stop.phase is Phase.ENTRY
        return replace(
            frame,
            node=runs,
            line=function.tree.lineno if is_entry else execution.statement.line,
            call=self._values.call_stack(execution),
            function=(function.line, function.tree.end_lineno or function.line),
            values=tuple(self._values_at(execution, stop.phase)),
        )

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
