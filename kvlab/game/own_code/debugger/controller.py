"""Keep the debugger's place in a recorded run, and carry out its commands.

A place is right after a line: the values next to it include its result, and the servers have its changes.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator
from enum import StrEnum
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.debugger.recorded_run import RecordedRun, Result
from kvlab.explain.events.event import sentence_of
from kvlab.explain.events.event_list import EventList
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import Place, RunIndex, origin_of
from kvlab.explain.events.selection import Recording
from kvlab.explain.excerpt import all_client_names
from kvlab.explain.recording.steps import Call, Execution
from kvlab.explain.text.executions import ExecutionWords
from kvlab.facts.message_labels import shown
from kvlab.game.level import Level
from kvlab.game.own_code.client_history import Customers
from kvlab.game.own_code.debugger.line_values import ROOM, CallValues
from kvlab.game.own_code.debugger.menus import Choices, Menus
from kvlab.game.own_code.debugger.variables import VariableLists
from kvlab.game.own_code.server_cards import Cards
from kvlab.game.view_model import Code, Debugging, Offer, Picture, Ran, View
from kvlab.text.cells import without_controls

NO_LINE = "None of your lines runs in this event."
PASSES, SURVIVES = "This run passes.", "Your code survives this day."
ANOTHER_WAY = "This time, the run went another way. Does your code loop over a set? Check it again."


class Command(StrEnum):
    NEXT_LINE = "next line"
    PREVIOUS_LINE = "previous line"
    NEXT_EVENT = "next event"
    PREVIOUS_EVENT = "previous event"
    FOLLOW = "follow"
    TO_CALLER = "to the caller"
    SUSPECT = "suspect line"
    METHODS = "methods"
    VARIABLES = "variables"
    NEXT_SERVER = "next server"
    PREVIOUS_SERVER = "previous server"
    CLOSE = "close"


class _Action(NamedTuple):
    label: str
    do: Callable[[], None] | None
    why_not: str = ""


class Debugger:
    """Has `view` and `choose`, like `Playback`. A case adds its `level`, and `offers` of its own."""

    def __init__(
        self,
        run: RecordedRun,
        title: str,
        code: Code,
        level: Level | None = None,
        offers: tuple[Offer, ...] = (),
    ) -> None:
        findings = self._findings = run.findings
        self._state = NodeState(findings.record)
        self._cards, self._customers = Cards(findings, level), Customers(findings)
        self._index = index = RunIndex(findings.record, run.found, self._state)
        events = EventList(Recording(findings.record, findings, run.found), index, self._state).events
        self._events = [one.stop.place._replace(text=without_controls(sentence_of(one))) for one in events]
        violation = run.found.violation if run.found else None
        about = frozenset({findings.place.key, getattr(violation, "peer", "")})
        self._words = ExecutionWords(findings.record, all_client_names(findings), about, ROOM, ROOM)
        self._values = CallValues(self._words, index.suspects)
        self._variables = VariableLists(findings.record, findings.place.key, self._state)
        self._menus = Menus(findings.record.log, findings.place.key, index)
        frame = View(
            title=title,
            goal="",
            rule="",
            phase="replay",
            picture=Picture((), (), ""),
            moves=0,
            par=0,
            code=code,
            offers=offers,
        )
        if run.found is not None:
            self._frame, self._verdict = replace(frame, outcome="loss"), without_controls(run.found.headline)
        elif run.result is Result.PASSES:
            self._frame, self._verdict = replace(frame, outcome="win"), SURVIVES if run.is_a_check else PASSES
        else:
            self._frame, self._verdict = frame, ANOTHER_WAY
        self._open_menus: list[Choices] = []
        self._server = ""  # whose variables are open
        self._notice = ""
        self._place = self._events[-1 if run.found else 0]
        if index.suspects:
            self._go_to_line(index.suspects[0])

    def rewind(self) -> None:
        self._go(self._events[0])

    def view(self) -> View:
        place, execution = self._place, self._place.execution
        node = self._server or (execution.node if execution else "")
        debugging = Debugging(
            verdict=self._verdict,
            place=self._where(),
            key=shown(self._findings.key) if self._findings.key else "",
            variables=self._variables.of(node, place, in_full=bool(self._server)) if node else None,
            shows_variables=bool(self._server),
            menu=self._open_menus[-1].menu if self._open_menus else None,
            commands=tuple(Offer(name, one.label, one.do is not None) for name, one in self._actions()),
        )
        ran = None
        if execution is not None:
            function = execution.call.function
            lines = function.line, function.tree.end_lineno or function.line
            call, values = self._values.call_stack(execution), tuple(self._values.around(execution))
            debugging = replace(debugging, call=call, function=lines, values=values)
            ran = Ran((), execution.node, execution.statement.line)
        cards = self._cards.at(place.moment.position, self._state.at(place.moment))
        picture = Picture(cards, self._customers.at(place.moment.position), place.text, ran)
        return replace(self._frame, picture=picture, debugging=debugging, notice=self._notice)

    def choose(self, offer: str) -> None:
        """Carry out a command, or choose an entry of the open menu. Any other id does nothing."""
        self._notice = ""
        target = self._open_menus[-1].targets.get(offer) if self._open_menus else None
        if isinstance(target, Call):
            self._enter(target)
        elif target is not None:
            self._open_menus.append(target())
        elif (action := {str(name): one for name, one in self._actions()}.get(offer)) is not None:
            self._notice = action.why_not
            if action.do is not None:
                action.do()

    # -- what you can do here ----------------------------------------------------------------------

    def _actions(self) -> Iterator[tuple[Command, _Action]]:
        if self._open_menus:
            yield Command.CLOSE, _Action("Back", self._close_menu)
            return
        if self._server:
            yield Command.PREVIOUS_SERVER, _Action("Previous server", partial(self._turn_to_server, -1))
            yield Command.NEXT_SERVER, _Action("Next server", partial(self._turn_to_server, 1))
            yield Command.CLOSE, _Action("Back to the code", partial(self._go, self._place))
            return
        yield Command.PREVIOUS_LINE, self._line("Previous line", -1)
        yield Command.NEXT_LINE, self._line("Next line", 1)
        yield Command.PREVIOUS_EVENT, self._event("Previous event", self._events_before() - 1, "before")
        yield Command.NEXT_EVENT, self._event("Next event", self._events_so_far(), "after")
        yield Command.FOLLOW, self._follow()
        yield Command.TO_CALLER, self._to_caller()
        if self._index.suspects:
            yield Command.SUSPECT, _Action("Next marked line", self._go_to_next_suspect)
        yield Command.METHODS, _Action("Methods", self._open_methods)
        yield Command.VARIABLES, _Action("Variables", self._open_variables)

    def _line(self, label: str, by: int) -> _Action:
        """Beyond the end of a helper comes the line that has called it."""
        if (execution := self._place.execution) is None:
            return _Action(label, None, NO_LINE)
        call, at = execution.call, execution.place + by
        target = call.executions[at] if 0 <= at < len(call.executions) else call.caller
        if target is None:
            end = "first" if by < 0 else "last"
            return _Action(label, None, f"This is the {end} line of this call of {call.function.name}.")
        return _Action(label, partial(self._go_to_line, target))

    def _event(self, label: str, index: int, side: str) -> _Action:
        if not 0 <= index < len(self._events):
            return _Action(label, None, f"There is no event {side} this.")
        return _Action(label, partial(self._go, self._events[index]))

    def _follow(self) -> _Action:
        execution = self._place.execution
        if execution is None:
            return _Action("Go into a call", None, NO_LINE)
        if not (calls := self._index.begun_by.get(execution)):
            return _Action("Go into a call", None, self._why_no_call(execution))
        if len(calls) > 1:
            names = {call.function.name for call in calls}
            label = f"Go into {names.pop()} ({len(calls):,} calls)" if len(names) == 1 else "Go into a call"
            return _Action(label, lambda: self._open_menus.append(self._menus.begun_by(execution)))
        (call,) = calls
        where = "" if call.step.node == execution.node else f" on {call.step.node}"
        return _Action(f"Go into {call.function.name}{where}", partial(self._enter, call))

    def _why_no_call(self, execution: Execution) -> str:
        if any(message.handled_by for message in execution.sent):
            return "This line's message has arrived, but kvlab hasn't recorded that call."
        if execution.sent:
            return "This line's message starts no method before the run ends."
        return "There is no call of your code in this line to go into."

    def _to_caller(self) -> _Action:
        execution = self._place.execution
        if execution is None:
            return _Action("Back to the caller", None, NO_LINE)
        if (origin := origin_of(execution.call)) is None:
            why = "kvlab has begun this call, and none of your lines."
            if execution.call.step.cause is not None or execution.call.step.earlier is not None:
                why = "kvlab hasn't recorded the line that has begun this call."
            return _Action("Back to the caller", None, why)
        where = "" if origin.node == execution.node else f" on {origin.node}"
        return _Action(f"Back to {origin.call.function.name}{where}", partial(self._go_to_line, origin))

    # -- how that is done --------------------------------------------------------------------------

    def _go(self, place: Place) -> None:
        self._place, self._server, self._open_menus = place, "", []

    def _go_to_line(self, execution: Execution) -> None:
        after = self._index.after(execution)
        events = (one for one in self._events if one.execution is execution and one.order >= after.order)
        self._go(next(events, after))

    def _enter(self, call: Call) -> None:
        self._go_to_line(call.executions[0])

    def _go_to_next_suspect(self) -> None:
        suspects, execution = self._index.suspects, self._place.execution
        at = (suspects.index(execution) + 1) % len(suspects) if execution in suspects else 0
        self._go_to_line(suspects[at])

    def _open_methods(self) -> None:
        self._open_menus.append(self._menus.methods(self._place))

    def _close_menu(self) -> None:
        self._open_menus.pop()

    def _open_variables(self) -> None:
        execution = self._place.execution
        self._server = execution.node if execution else self._findings.nodes[0]

    def _turn_to_server(self, by: int) -> None:
        nodes = self._findings.nodes
        self._server = nodes[(nodes.index(self._server) + by) % len(nodes)]

    # -- where you are -----------------------------------------------------------------------------

    def _events_before(self) -> int:
        """Two events can be at the same line."""
        events = self._events
        here = (at for at, event in enumerate(events) if event is self._place)
        return next(here, bisect_left(events, self._place.order, key=lambda event: event.order))

    def _events_so_far(self) -> int:
        events = self._events
        here = (at + 1 for at, event in enumerate(events) if event is self._place)
        return next(here, bisect_right(events, self._place.order, key=lambda event: event.order))

    def _where(self) -> str:
        so_far, count = self._events_so_far(), len(self._events)
        event = f"event {so_far}" if self._events_before() < so_far else f"before event {so_far + 1}"
        ms = f"{self._place.moment.position.ms:.0f} ms"
        return (
            f"{ms}, after the last event" if self._events_before() == count else f"{ms}, {event} of {count}"
        )
