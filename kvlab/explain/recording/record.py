"""Record what each step of each node has read, changed and sent, line by line.

After each line of the reader's file, we ask what has changed. So we also notice a change in place.

Invariant: looking changes nothing. If we can't go on, we give up. Only an endless loop gets an error from us.
"""

from __future__ import annotations

import dis
import sys
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import lru_cache
from pathlib import Path
from types import CodeType, FrameType
from typing import Any, NamedTuple

from kvlab.check.history import Operation
from kvlab.design.node import Node
from kvlab.explain.no_steps import LOST_TRACK, TOO_COSTLY, NoSteps
from kvlab.explain.recording.change_detection import NodeWatch
from kvlab.explain.recording.execution_log import ExecutionLog, is_an_error
from kvlab.explain.recording.relevant_steps import Focus
from kvlab.explain.recording.request_ids import request_id
from kvlab.explain.recording.source_index import index_of
from kvlab.explain.recording.steps import (
    CLOCK,
    Assignment,
    Call,
    CallEnd,
    CallMessage,
    Execution,
    NodeStep,
    StepKind,
    StepOrder,
    StepPhase,
    Transit,
    Variable,
)
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, are_same, copy_of
from kvlab.script.run import Report
from kvlab.text.textfile import read_text
from kvlab.trace import events
from kvlab.usercode.loop_guard import Endless
from kvlab.usercode.settrace_cleanup import stop_tracing
from kvlab.world.print_capture import PrintLog

WORK_MAX = 4_000_000
"""The most work for one record. It counts copied parts of values, and takes about ten seconds."""
WORK_OF_A_LINE, WORK_OF_A_STEP = 5, 50
THRIFTY_FROM = 1_000_000
"""After this much work, we follow only the lines of steps in the focus, and no attribute that is large."""
ROUTINE_MAX = 20_000_000
"""The most work for all other steps from then on. That's minutes of gossip."""
EXECUTIONS_MAX, ROUTINE_EXECUTIONS_MAX = 200_000, 50_000
"""How many executions a record keeps, and from how many on it keeps only those of steps in the focus."""
DEPTH_MAX = 50
"""How deep we follow calls. In an endless recursion, the tracer itself would run out of stack."""
ENDLESS_LINES = 2000
"""How many lines we follow of a step that is known to be endless."""

_STOPS = (events.NodeKilled, events.NodeDied, events.NodeLeft)
_KEPT_EVENTS = (
    *(events.OpStarted, events.OpEnded, events.ScriptLine),
    *(events.NodePaused, events.Partitioned, events.NodeLeft),
    *(events.NodeStarting, events.NodeResumed, events.NodeKilled, events.NodeDied, events.NodeFault),
)


class EndlessLoop(NamedTuple):
    """Where and when an earlier run got stuck."""

    line: int
    function: range
    """The lines of the function around it."""
    at_ms: float


class Effort(NamedTuple):
    """How much more a record may cost than that of a report, which has to be fast."""

    work: int = 1
    """The factor for the limits on work and on executions."""
    parts: int = 1
    """The factor for the size of a value that we copy whole."""
    is_strict: bool = True
    """Of a long run, or one in which no line fails, the steps in the focus will do."""
    summarizes: bool = True
    """Some calls of a long function that changes nothing will do."""


FOR_A_REPORT = Effort()


class _Running(NamedTuple):
    """A step, with its lines and its calls, the innermost last."""

    step: NodeStep
    lines: list[int]
    calls: list[Call]


class Record:
    """One run, up to `until_ms`."""

    def __init__(self, file: str, until_ms: float, focus: Focus, effort: Effort = FOR_A_REPORT) -> None:
        self.file, self.until_ms, self._focus, self.effort = file, until_ms, focus, effort
        self.is_partial = focus.is_strict
        """Between the steps in the focus, it doesn't know what the nodes have."""
        self.report = Report((), 0, 0)
        """What the lines of the scenario have done."""
        self.changes: list[Assignment] = []
        self.steps: list[NodeStep] = []
        self.log = ExecutionLog(index_of(read_text(Path(file))), effort.parts)
        self.printed = PrintLog()
        self.messages: list[CallMessage] = []
        self.transits: dict[str, Transit] = {}
        self.events: list[tuple[StepOrder, events.AnyEvent]] = []
        self.request_ids: dict[int, int] = {}
        """Of each OpStarted, by its number among the `events`, from 1."""
        self.operations: dict[int, Operation] = {}
        """What the client of each request has seen, by the request's id."""
        self.watches: dict[str, NodeWatch] = {}  # by node
        self.unfollowed: dict[tuple[str, Variable], None] = {}
        """The attributes that we stopped looking at, each with its node."""
        self.work = self._routine_work = 0
        self.gave_up: NoSteps | None = None
        self.on_giving_up: Callable[[], object] = lambda: None
        self.endless: EndlessLoop | None = None
        self.is_watching = False
        """A step runs, and we note what it reads and changes. With a strict focus, that's only a few."""
        self.summarizes = effort.summarizes
        """Whether to leave out the lines of a long function that changes nothing, such as a ring walk."""
        self._summary: Call | None = None  # such a call, while it runs
        self._endless_lines: Counter[NodeStep] = Counter()
        self._running: list[_Running] = []
        self._assignments: dict[str, dict[Variable, Assignment]] = defaultdict(dict)  # each node's latest
        self._last_executions: dict[NodeStep, Execution] = {}  # of the method that each step belongs to
        self._is_looking = False

    # -- steps -----------------------------------------------------------------------------------

    @property
    def step(self) -> NodeStep | None:
        """The step that runs now."""
        return self._running[-1].step if self._running else None

    @property
    def execution(self) -> Execution | None:
        """The statement that runs now."""
        if not self._running:
            return None
        step, _, calls = self._running[-1]
        return calls[-1].executions[-1] if calls and calls[-1].executions else step.origin

    @property
    def follows_a_line(self) -> bool:
        """Whether a line of the reader's file runs now, and we follow it."""
        return bool(self._running and self._running[-1].lines)

    @contextmanager
    def inside(self, step: NodeStep) -> Iterator[None]:
        if self.is_watching:
            self.note_changes()
        self.steps.append(step)
        self._running.append(_Running(step, [], []))
        was_watching, self.is_watching = self.is_watching, not self._focus.is_strict or self._focus.has(step)
        if sys.gettrace() != self.trace:  # debugpy warns of each call, which would count as the node's print
            sys.settrace(self.trace)  # Python drops a tracer that raises, as in a RecursionError
        self._spend(WORK_OF_A_STEP)
        if self._focus.is_strict and self.is_watching and not step.is_start:
            self.note_changes()  # those of the steps before it, so no statement gets the blame
        try:
            yield
        finally:
            if self.is_watching:
                self.note_changes()
            self._running.pop()
            self.is_watching = was_watching
            step.last_index = len(self.steps) - 1

    def watch(self, name: str, node: Node) -> StepKind:
        """Watch a node that starts now. Return whether that's its first start."""
        earlier = self.watches.get(name)
        if earlier is not None and earlier.has_missed_a_change():
            self.give_up(LOST_TRACK)
        self.watches[name] = NodeWatch(node, self._assignments[name], self.effort.parts)
        return StepKind.FIRST_START if earlier is None else StepKind.RESTART

    def latest(self, node: str) -> Mapping[Variable, Assignment]:
        """Return the last change of each variable of a node."""
        return self._assignments[node]

    def still_waits(self, execution: Execution) -> bool:
        """Return whether an execution has waited at one `await` from its step to the end of the record."""
        step = execution.step
        if execution.end_index is not None or not step.waits or step.later is not None:
            return False
        stops = (
            order for order, event in self.events if event.node == step.node and isinstance(event, _STOPS)
        )
        return execution.call.end is CallEnd.RUNNING and all(order.step < step.index for order in stops)

    def finish(self) -> None:
        if any(watch.has_missed_a_change() for watch in self.watches.values()):
            self.give_up(LOST_TRACK)

    def give_up(self, reason: NoSteps) -> None:
        if self.gave_up is None:
            self.gave_up = reason
            self.on_giving_up()

    # -- what the running step does ----------------------------------------------------------------

    def assign(self, variable: Variable, new: Any) -> None:
        if (step := self.step) is None:
            return
        before = self._assignments[step.node].get(variable)
        old = MISSING if before is None else before.new
        if not are_same(old, new):
            by, index = self.execution, len(self.log.executions)
            change = Assignment(step, variable, old, new, before, index, by=by)
            if by is not None:
                by.changes.append(change)
            self._assignments[step.node][variable] = change
            step.changes.append(change)
            self.changes.append(change)

    def read(self, variable: Variable) -> None:
        if not self.is_watching or (step := self.step) is None or not self.follows_a_line:
            return
        step.reads.add(variable)
        if (execution := self.execution) is not None:
            execution.reads.setdefault(variable, self._assignments[step.node].get(variable))

    def send(self, step: NodeStep, method: str, data: Any, question: CallMessage | None = None) -> int:
        """Note a call, or the answer to a `question`. Return its number."""
        is_watched = not self._focus.is_strict or self._focus.has(step)
        copy = copy_of(data if is_watched else UNSEEN)
        by = self._last_executions.get(step) if question else self.execution
        message = CallMessage(step, method, copy.value, question, by=by)
        self.messages.append(message)
        step.sent.append(message)
        if by is not None and question is None:
            by.sent.append(message)
        self._spend(copy.parts)
        return len(self.messages) - 1

    # -- what the world and Python report ----------------------------------------------------------

    def hear(self, event: events.AnyEvent) -> None:
        self._focus.note(event)
        match event:
            case events.Sent(shown=number) if number:
                self.transits[event.msg] = Transit(self.messages[int(number)], event)
            case events.Delivered() if event.msg in self.transits:
                self.transits[event.msg].arrivals_ms.append(event.at_ms)
            case events.MessageDropped() if event.msg in self.transits:
                self.transits[event.msg].lost = event
            case events.ClockSkewed() if event.node in self.watches:
                with self.inside(NodeStep(event.node, event.at_ms, len(self.steps), StepKind.SKEW)):
                    self.assign(CLOCK, event.skew_ms)
            case _ if isinstance(event, _KEPT_EVENTS):
                self.events.append((StepOrder(len(self.steps) - 1, StepPhase.EVENT), event))
                if isinstance(event, events.OpStarted):
                    self.request_ids[len(self.events)] = request_id.get()

    def trace(self, frame: FrameType, *_event: object) -> Any:
        """For `sys.settrace`. Python calls it when a function begins, or goes on after an await."""
        if frame.f_globals.get("__file__") != self.file:  # each look at `f_code` calls the audit hook
            return None
        if frame.f_code.co_filename != self.file or self._is_looking or self.gave_up:
            return None
        if not self._running:  # as in the condition of an `until`
            self.log.skip(frame)
            return None
        step, lines, _ = self._running[-1]
        if len(lines) >= DEPTH_MAX or (_is_inside_one_line(frame, lines) and self.endless is None):
            self.log.skip(frame)
            return None
        if self._summary is not None or (self._is_routine(step) and not self._may_be_stuck(frame, step)):
            frame.f_trace_lines = False
            self.log.skip(frame)
            return self._watch_for_errors
        if (
            lines
            and self.summarizes
            and self.log.is_long_and_pure(frame)
            and not self._focus.is_central(step)
        ):
            frame.f_trace_lines = False
            self._summary = self.log.enter(frame, step, self.execution)
            self.log.left_out += 1
            return self._watch_for_the_result
        frame.f_trace_lines = True
        return self._follow(frame)

    def _watch_for_the_result(self, frame: FrameType, event: str, argument: Any) -> Any:
        """Note only the arguments and the result of a function whose lines we have often seen."""
        if self._summary is None or self.step is None:
            return None
        call, self._summary = self._summary, None
        if event == "return":
            self.log.leave(call, frame, self.step, argument)
            stop_tracing(frame)
            return None
        frame.f_trace_lines = True
        return self._follow(frame)(frame, event, argument)  # an error

    def _watch_for_errors(self, frame: FrameType, event: str, argument: Any) -> Any:
        """Follow a function of a routine step from its error on, because an `except` may hide that."""
        if event == "return":
            stop_tracing(frame)
            return None
        if event != "exception" or not self._running or not self.log.is_a_new_error(frame, argument[1]):
            return self._watch_for_errors
        self.note_changes()  # no line that we know has made these
        frame.f_trace_lines = True
        return self._follow(frame)(frame, event, argument)

    def _follow(self, frame: FrameType) -> Callable[[FrameType, str, Any], Any]:
        """Return the function that gets the events of this frame."""
        step, lines, calls = self._running[-1]
        if lines or step.is_start:  # at a start, no line is to blame for what the kill has taken
            self.note_changes()
        lines.append(frame.f_lineno or frame.f_code.co_firstlineno)
        call = self._enter(frame, step)
        if call is not None:
            calls.append(call)
        if self.endless is not None and _jumps_to_itself(frame.f_code):
            frame.f_trace_opcodes = True

        def on_line(frame: FrameType, event: str, argument: Any) -> Any:
            nonlocal call
            if self.gave_up:
                stop_tracing(frame)  # returning None wouldn't end the calls
                return None
            if self.step is not step or not lines:
                return None
            if self.endless is not None:
                self._end_an_endless_loop(frame, step)
            if event == "opcode":
                return on_line
            if event == "line" and frame.f_lineno == lines[-1] and (call is None or call.executions):
                return on_line  # each turn of a comprehension comes here
            self.note_changes()
            if call is not None and event == "line" and self._is_full:
                self.log.skip(frame)
                call, frame.f_trace_lines = None, self.endless is not None
                calls.pop()
            if call is not None:
                self._log_event(call, frame, event, argument)
            if event == "line" and frame.f_lineno:
                lines[-1] = frame.f_lineno
            elif event == "return":
                lines.pop()
                if call is not None:
                    calls.pop()
                    if not calls and call.executions:
                        self._last_executions[step] = call.executions[-1]
                stop_tracing(frame)
                return None
            return on_line

        return on_line

    def _enter(self, frame: FrameType, step: NodeStep) -> Call | None:
        limit = EXECUTIONS_MAX if self._focus.has(step) else ROUTINE_EXECUTIONS_MAX
        if len(self.log.executions) >= limit * self.effort.work:
            self.log.skip(frame)
            return None
        return self.log.enter(frame, step, self.execution)

    def _log_event(self, call: Call, frame: FrameType, event: str, argument: Any) -> None:
        assert self.step is not None
        try:
            if event == "line":
                self.log.advance(call, frame, self.step)
            elif event == "exception" and is_an_error(frame, *argument[1:]):
                self.log.note_error(call, argument[1])
            elif event == "return":
                self.log.leave(call, frame, self.step, argument)
        except Exception as error:
            self.give_up(NoSteps.after(error))

    def _may_be_stuck(self, frame: FrameType, step: NodeStep) -> bool:
        """Return whether this is the function in which the earlier run got stuck, from that moment on."""
        loop = self.endless
        return loop is not None and step.ms >= loop.at_ms and frame.f_code.co_firstlineno in loop.function

    def _end_an_endless_loop(self, frame: FrameType, step: NodeStep) -> None:
        """Each node may get into the same loop, before the first one's error ends the run."""
        assert self.endless is not None
        if self._may_be_stuck(frame, step):
            self._endless_lines[step] += 1
        if self._endless_lines[step] > ENDLESS_LINES:
            raise Endless(self.file, self.endless.line)

    def note_changes(self) -> None:
        """Note what has changed, and blame the line that has just run."""
        if self.gave_up:
            return
        step, _, calls = self._running[-1]
        node, watch = step.node, self.watches[step.node]
        if self._is_thrifty:
            for variable in watch.ignore_large():
                self.unfollowed[node, variable] = None
                self._assignments[node].pop(variable, None)  # we no longer know its value
        is_thorough = not calls or any(last.statement.mutates for last in calls[-1].executions[-1:])
        work_before, self._is_looking = watch.work, True  # a key's `__hash__` may be in the reader's file
        try:
            for variable, value in watch.changes(is_thorough=is_thorough):
                self.assign(variable, value)
        except Exception as error:
            self.give_up(NoSteps.after(error))
        finally:
            self._is_looking = False
        self._spend(WORK_OF_A_LINE + watch.work - work_before)

    def _spend(self, work: int) -> None:
        if self.step is not None and self._is_routine(self.step):
            self._routine_work += work
        else:
            self.work += work
        if self.work > WORK_MAX * self.effort.work or self._routine_work > ROUTINE_MAX:
            self.give_up(TOO_COSTLY)

    @property
    def _is_thrifty(self) -> bool:
        return self.work > THRIFTY_FROM * self.effort.work

    @property
    def _is_full(self) -> bool:
        return len(self.log.executions) >= EXECUTIONS_MAX * self.effort.work

    def _is_routine(self, step: NodeStep) -> bool:
        if self._is_full and self.endless is None:
            return True
        if self._focus.is_strict:
            return not self.is_watching
        return self._is_thrifty and not self._focus.has(step)


@lru_cache
def _jumps_to_itself(code: CodeType) -> bool:
    """Return whether this has a loop of one jump, as `while True: pass`. Its turns are no line events."""
    return any(
        one.opname == "JUMP_BACKWARD" and one.argval == one.offset for one in dis.get_instructions(code)
    )


def _is_inside_one_line(frame: FrameType, lines: list[int]) -> bool:
    """Return whether this is a comprehension in the line that runs. Each of its turns would cost a look."""
    code = frame.f_code
    if not lines or not code.co_name.startswith("<"):
        return False
    return all(line in (None, lines[-1]) for _, _, line in code.co_lines())
