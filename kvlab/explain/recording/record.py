"""Record what each step of each node has read, changed and sent, line by line.

After each line of the reader's file, we ask what has changed. So we also notice a change in place.

Invariant: looking changes nothing. If we can't go on, we give up, and the node never gets an error from us.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

from kvlab.design.node import Node
from kvlab.explain.explanation import LOST_TRACK, TOO_COSTLY, NoSteps
from kvlab.explain.recording.change_detection import NodeWatch
from kvlab.explain.recording.relevant_steps import Focus
from kvlab.explain.recording.steps import (
    CLOCK,
    Assignment,
    CallMessage,
    NodeStep,
    Stack,
    StepKind,
    StepOrder,
    StepPhase,
    Transit,
    Variable,
)
from kvlab.explain.recording.value_snapshots import MISSING, copy_of
from kvlab.trace import events
from kvlab.usercode.settrace_cleanup import stop_tracing

WORK_MAX = 4_000_000
"""The most work for one record. It counts copied parts of values, and takes about ten seconds."""
WORK_OF_A_LINE, WORK_OF_A_STEP = 5, 50
THRIFTY_FROM = 1_000_000
"""After this much work, we follow only the lines of steps in the focus, and no attribute that is large."""
ROUTINE_MAX = 20_000_000
"""The most work for all other steps from then on. That's minutes of gossip."""

_KEPT_EVENTS = (
    *(events.OpStarted, events.OpEnded, events.Said, events.ScriptLine),
    *(events.NodePaused, events.Partitioned),
    *(events.NodeStarting, events.NodeResumed, events.NodeKilled, events.NodeDied, events.NodeFault),
)


class Record:
    """One run, up to `until_ms`."""

    def __init__(self, file: str, until_ms: float, focus: Focus) -> None:
        self.file, self.until_ms, self._focus = file, until_ms, focus
        self.steps: list[NodeStep] = []
        self.messages: list[CallMessage] = []
        self.transits: dict[str, Transit] = {}
        self.events: list[tuple[StepOrder, events.AnyEvent]] = []
        self.watches: dict[str, NodeWatch] = {}  # by node
        self.unfollowed: dict[tuple[str, Variable], None] = {}
        """The attributes that we stopped looking at, each with its node."""
        self.work = self._routine_work = 0
        self.gave_up: NoSteps | None = None
        self.on_giving_up: Callable[[], object] = lambda: None
        self._running: list[tuple[NodeStep, list[int]]] = []  # each with its lines, the innermost last
        self._assignments: dict[str, dict[Variable, Assignment]] = defaultdict(dict)  # each node's latest
        self._is_looking = False

    # -- steps -----------------------------------------------------------------------------------

    @property
    def step(self) -> NodeStep | None:
        """The step that runs now."""
        return self._running[-1][0] if self._running else None

    def stack(self) -> Stack:
        """Return the lines that run now.

        Without a message, the first line is only `run` or `put`, which hands the work on. So leave it out.
        """
        step, lines = self._running[-1]
        return tuple(lines[1:] if len(lines) > 1 and not step.trigger else lines)

    @contextmanager
    def inside(self, step: NodeStep) -> Iterator[None]:
        if self._running:
            self._note_changes()
        self.steps.append(step)
        self._running.append((step, []))
        self._spend(WORK_OF_A_STEP)
        try:
            yield
        finally:
            self._note_changes()
            self._running.pop()
            step.last_index = len(self.steps) - 1

    def watch(self, name: str, node: Node) -> StepKind:
        """Watch a node that starts now. Return whether that's its first start."""
        earlier = self.watches.get(name)
        if earlier is not None and earlier.has_missed_a_change():
            self.give_up(LOST_TRACK)
        self.watches[name] = NodeWatch(node, self._assignments[name])
        return StepKind.FIRST_START if earlier is None else StepKind.RESTART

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
        if old is not new and old != new:
            change = Assignment(step, len(step.inputs), self.stack(), variable, old, new)
            self._assignments[step.node][variable] = change
            step.changes.append(change)

    def read(self, variable: Variable) -> None:
        if (step := self.step) is None or not (stack := self.stack()):
            return
        step.reads[variable] = stack
        change = self._assignments[step.node].get(variable)
        if change is not None and change not in step.first_read:
            step.first_read[change] = stack
            step.inputs.append(change)

    def send(self, step: NodeStep, method: str, data: Any, question: CallMessage | None = None) -> int:
        """Note a call, or the answer to a `question`. Return its number."""
        copy, stack = copy_of(data), step.last_stack if question else self.stack()
        self.messages.append(CallMessage(step, len(step.inputs), stack, method, copy.value, question))
        step.sent.append(self.messages[-1])
        self._spend(copy.parts)
        return len(self.messages) - 1

    # -- what the world and Python report ----------------------------------------------------------

    def hear(self, event: events.AnyEvent) -> None:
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

    def trace(self, frame: FrameType, *_: object) -> Any:
        """For `sys.settrace`. Python calls it when a function begins, or goes on after an await."""
        if frame.f_code.co_filename != self.file or not self._running or self._is_looking or self.gave_up:
            return None
        step, lines = self._running[-1]
        if self._is_routine(step) or _is_inside_one_line(frame, lines):
            return None
        if lines or step.is_start:  # at a start, no line is to blame for what the kill has taken
            self._note_changes()
        lines.append(frame.f_lineno or frame.f_code.co_firstlineno)

        def on_line(frame: FrameType, event: str, _: object) -> Any:
            if self.gave_up:
                stop_tracing(frame)  # returning None wouldn't end the calls
                return None
            if self.step is not step or not lines:
                return None
            if event == "line" and frame.f_lineno == lines[-1]:
                return on_line  # from Python 3.12 on, each turn of a comprehension comes here
            self._note_changes()
            if event == "line" and frame.f_lineno:
                lines[-1] = frame.f_lineno
            elif event == "return":
                step.last_stack = self.stack()
                lines.pop()
                stop_tracing(frame)
                return None
            return on_line

        return on_line

    def _note_changes(self) -> None:
        """Note what has changed, and blame the line that has just run."""
        if self.gave_up:
            return
        node = self._running[-1][0].node
        watch = self.watches[node]
        if self.work > THRIFTY_FROM:
            for variable in watch.ignore_large():
                self.unfollowed[node, variable] = None
                self._assignments[node].pop(variable, None)  # we no longer know its value
        work_before, self._is_looking = watch.work, True  # a key's `__hash__` may be in the reader's file
        try:
            for variable, value in watch.changes():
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
        if self.work > WORK_MAX or self._routine_work > ROUTINE_MAX:
            self.give_up(TOO_COSTLY)

    def _is_routine(self, step: NodeStep) -> bool:
        return self.work > THRIFTY_FROM and not self._focus.has(step)


def _is_inside_one_line(frame: FrameType, lines: list[int]) -> bool:
    """Return whether this is a comprehension in the line that runs. Each of its turns would cost a look."""
    code = frame.f_code
    if not lines or not code.co_name.startswith("<"):
        return False
    return all(line in (None, lines[-1]) for _, _, line in code.co_lines())
