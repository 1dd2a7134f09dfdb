"""Keep the place of the terminal's debugger in a recorded run, and carry out its commands."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator
from enum import StrEnum
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.debugger.inspector import Inspector
from kvlab.debugger.menus import Choices
from kvlab.debugger.recorded_run import RecordedRun, Result
from kvlab.debugger.sequence_diagram import diagram_of
from kvlab.debugger.view_model import Frame
from kvlab.explain.events.event import Event, EventKind
from kvlab.explain.events.run_index import Phase, Stop, origin_of
from kvlab.explain.events.selection import Recording
from kvlab.explain.recording.steps import Call, Execution, Position, StepOrder
from kvlab.game.view_model import Code, Debugging, Offer, Picture, View
from kvlab.text.cells import without_controls

NO_LINE = "None of your lines runs in this event."
PASSES, SURVIVES = "This run passes.", "Your code survives this day."
ANOTHER_WAY = "This time, the run went another way. Check it again."


class Command(StrEnum):
    NEXT_LINE = "next line"
    PREVIOUS_LINE = "previous line"
    NEXT_EVENT = "next event"
    PREVIOUS_EVENT = "previous event"
    FOLLOW = "follow"
    TO_CALLER = "to the caller"
    SUSPECT = "suspect line"
    DIAGRAM = "diagram"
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
    """Has `view` and `choose`, like `Playback`. A case adds `offers` of its own."""

    def __init__(
        self, run: RecordedRun, title: str, code: Code, offers: tuple[Offer, ...] = (), *, verdict: str = ""
    ) -> None:
        """A `verdict` replaces the usual sentence about how the run ends."""
        recording = Recording(run.findings.record, run.findings, run.found)
        self._run, self._nodes = Inspector(recording), [*recording.record.watches]
        self._events = self._run.events().events
        if not self._events:  # a scenario that only waits
            start = self._run.index.at(Position(0, StepOrder(-1), 0))
            self._events = [Event(EventKind.GAP, Stop(start), "This run has no request and no fault")]
        rows = {one.stop: at for at, event in enumerate(self._events) for one in event.copies}
        rows |= {event.stop: at for at, event in enumerate(self._events)}
        self._diagram = diagram_of(self._events, self._run.key, recording, rows)
        view = View(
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
            self._view, self._verdict = replace(view, outcome="loss"), without_controls(run.found.headline)
        elif run.result is Result.PASSES:
            self._view, self._verdict = replace(view, outcome="win"), SURVIVES if run.is_a_check else PASSES
        else:
            self._view, self._verdict = view, ANOTHER_WAY
        self._verdict = verdict or self._verdict
        self._open_menus: list[Choices] = []
        self._server = ""  # whose variables are open
        self._notice = ""
        self._is_diagram_open = False
        self._stop = self._events[-1 if run.found else 0].stop
        if self._run.marked:
            self._go_to_line(self._run.marked[0])

    def rewind(self) -> None:
        self._go(self._events[0].stop)

    def view(self) -> View:
        frame = self._frame()
        debugging = Debugging(
            verdict=self._verdict,
            place=f"{frame.time}, {self._where()}",
            frame=replace(frame, row=self._events_so_far() - 1),
            diagram=self._diagram,
            is_diagram_open=self._is_diagram_open,
            shows_variables=bool(self._server),
            menu=self._open_menus[-1].menu if self._open_menus else None,
            commands=tuple(Offer(name, one.label, one.do is not None) for name, one in self._actions()),
        )
        return replace(self._view, debugging=debugging, notice=self._notice)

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
            yield Command.CLOSE, _Action("Back", partial(self._go, self._stop))
            return
        yield Command.PREVIOUS_LINE, self._line("Previous line", -1)
        yield Command.NEXT_LINE, self._line("Next line", 1)
        yield Command.PREVIOUS_EVENT, self._event("Previous event", self._events_before() - 1, "before")
        yield Command.NEXT_EVENT, self._event("Next event", self._events_so_far(), "after")
        yield Command.FOLLOW, self._follow()
        yield Command.TO_CALLER, self._to_caller()
        if self._run.marked:
            yield Command.SUSPECT, _Action("Next mark", self._go_to_next_suspect)
        yield Command.DIAGRAM, _Action("Code" if self._is_diagram_open else "Diagram", self._toggle_diagram)
        yield Command.METHODS, _Action("Methods", self._open_methods)
        yield Command.VARIABLES, _Action("Variables", self._open_variables)

    def _line(self, label: str, by: int) -> _Action:
        """Beyond the end of a helper comes the line that has called it."""
        if (execution := self._stop.place.execution) is None:
            return _Action(label, None, NO_LINE)
        if by > 0 and self._stop.phase is not Phase.END:  # the line itself has yet to end
            by = 0
        call, at = execution.call, execution.place + by
        target = call.executions[at] if 0 <= at < len(call.executions) else call.caller
        if target is None:
            end = "first" if by < 0 else "last"
            return _Action(label, None, f"This is the {end} line of this call of {call.function.name}.")
        return _Action(label, partial(self._go_to_line, target))

    def _event(self, label: str, index: int, side: str) -> _Action:
        if not 0 <= index < len(self._events):
            return _Action(label, None, f"There is no event {side} this.")
        return _Action(label, partial(self._go, self._events[index].stop))

    def _follow(self) -> _Action:
        execution = self._stop.place.execution
        if execution is None:
            return _Action("Go into a call", None, NO_LINE)
        if self._stop.phase is Phase.ENTRY:
            return _Action("Go into a call", None, "This call has only begun. Go to its next line.")
        if not (calls := self._run.index.begun_by.get(execution)):
            return _Action("Go into a call", None, self._why_no_call(execution))
        if len(calls) > 1:
            names = {call.function.name for call in calls}
            label = f"Go into {names.pop()} ({len(calls):,} calls)" if len(names) == 1 else "Go into a call"
            return _Action(label, lambda: self._open_menus.append(self._run.menus.begun_by(execution)))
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
        execution = self._stop.place.execution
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

    def _go(self, stop: Stop) -> None:
        self._stop, self._server, self._open_menus = stop, "", []

    def _go_to_line(self, execution: Execution) -> None:
        """If an event ends this line, such as an answer, go to that event."""
        ends = (event.stop for event in self._events if event.stop.phase is Phase.END)
        own = (stop for stop in ends if stop.place.execution is execution)
        self._go(next(own, None) or Stop(self._run.index.after(execution)))
        self._is_diagram_open = False

    def _toggle_diagram(self) -> None:
        self._is_diagram_open = not self._is_diagram_open
        if not self._is_diagram_open and self._stop.place.execution is None:
            self._notice = NO_LINE

    def _enter(self, call: Call) -> None:
        self._go_to_line(call.executions[0])

    def _go_to_next_suspect(self) -> None:
        suspects, execution = self._run.marked, self._stop.place.execution
        at = (suspects.index(execution) + 1) % len(suspects) if execution in suspects else 0
        self._go_to_line(suspects[at])

    def _open_methods(self) -> None:
        self._open_menus.append(self._run.menus.methods(self._stop.place))

    def _close_menu(self) -> None:
        self._open_menus.pop()

    def _open_variables(self) -> None:
        self._server = self._frame().variables.node

    def _turn_to_server(self, by: int) -> None:
        nodes = self._nodes
        self._server = nodes[(nodes.index(self._server) + by) % len(nodes)]

    # -- where you are -----------------------------------------------------------------------------

    def _frame(self) -> Frame:
        event = next((event for event in self._events if event.stop is self._stop), None)
        return self._run.frame(self._stop, event, self._server, in_full=bool(self._server))

    def _events_before(self) -> int:
        """Two events can be at the same line."""
        events = self._events
        here = (at for at, event in enumerate(events) if event.stop is self._stop)
        return next(here, bisect_left(events, self._stop.order, key=lambda event: event.stop.order))

    def _events_so_far(self) -> int:
        events = self._events
        here = (at + 1 for at, event in enumerate(events) if event.stop is self._stop)
        return next(here, bisect_right(events, self._stop.order, key=lambda event: event.stop.order))

    def _where(self) -> str:
        so_far, count = self._events_so_far(), len(self._events)
        if not so_far:
            return f"before event 1 of {count}"
        return f"{'event' if self._events_before() < so_far else 'after event'} {so_far} of {count}"
