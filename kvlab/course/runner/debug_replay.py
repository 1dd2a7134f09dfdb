"""Run a counterexample again in the debugger, and stop at the first line of its report.

A line runs many times, on many nodes. So we record the run once more, to learn which execution the report
means. Then we run it with the debugger in place of the recorder, and count up to that execution.

Invariant: we only call a line "the report's" if the run up to there had the steps of the recorded one.
"""

from __future__ import annotations

import math
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import FrameType
from typing import Any

from kvlab.config import ClusterConfig
from kvlab.course.runner.node_debugger import NodeDebugger
from kvlab.errors import KvlabError
from kvlab.explain import violation as v
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.no_steps import NONE_FOUND, NoSteps
from kvlab.explain.pipeline import record_of, without_a_step_budget
from kvlab.explain.recording.direct_replay import ask_marked_methods
from kvlab.explain.recording.execution_log import NO_ERRORS
from kvlab.explain.recording.hooks import RecordedWorld
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.relevant_steps import Focus
from kvlab.explain.recording.replay import run_world
from kvlab.explain.recording.source_index import SourceStatement, StatementKind
from kvlab.explain.recording.steps import Execution, NodeStep
from kvlab.explain.recording.value_snapshots import MISSING
from kvlab.script.debugger import design_breakpoints
from kvlab.script.parse import Scenario
from kvlab.trace import events
from kvlab.usercode.loop_guard import TICK_S

ANOTHER_RUN = (
    "This run has gone another way than the one in the report, so the debugger can't stop at the report's "
    "line."
)


class Target:
    """One execution of a record. It recognizes that execution among the lines of another run."""

    def __init__(self, record: Record, execution: Execution, violation: v.Violation) -> None:
        self.execution, self._record = execution, record
        has_crashed = isinstance(violation, v.Crash) and not violation.is_endless
        self.raises = has_crashed and execution.raised is not MISSING
        self._to_pass = sum(
            one.step is execution.step and one.statement is execution.statement
            for one in record.log.executions[: execution.index]
        )
        self._statements: dict[FrameType, SourceStatement] = {}  # what each call of its function runs now

    def is_in(self, frame: FrameType) -> bool:
        function, code = self.execution.call.function, frame.f_code
        is_the_readers = code.co_filename == self._record.file
        return is_the_readers and (code.co_firstlineno, code.co_name) == (function.line, function.name)

    def begins(self, frame: FrameType, step: NodeStep | None) -> bool:
        """Count a line that begins, as ExecutionLog does. Return whether the execution begins with it."""
        statement, last = self._record.log.source.at.get(frame.f_lineno), self._statements.get(frame)
        if not self.is_in(frame) or statement is None or statement is last:
            return False
        if statement.kind is StatementKind.WITH and last is not None and last.line in statement.body:
            return False
        self._statements[frame] = statement
        if statement is not self.execution.statement or step is None:
            return False
        if step.index != self.execution.step.index:
            return False
        self._to_pass -= 1
        return self._to_pass < 0

    def follows(self, steps: list[NodeStep]) -> bool:
        """Return whether the record begins with these steps."""
        recorded = self._record.steps[: len(steps)]
        return [*map(_outline, steps)] == [*map(_outline, recorded)]


def _outline(step: NodeStep) -> tuple[str, float, str]:
    return step.node, step.ms, step.method


class ReplayDebugger(NodeDebugger):
    """Also stops at a target, wherever you have stopped before."""

    def __init__(self, piece: Path, target: Target | None) -> None:
        self.target = target
        """None once it's reached."""
        self._crashing: FrameType | None = None
        super().__init__(piece)
        self.steps = _StepCounter(piece, self)

    def dispatch_call(self, frame: FrameType, arg: None) -> Any:
        traced = super().dispatch_call(frame, arg)
        return self.trace_dispatch if self.target is not None and self.target.is_in(frame) else traced

    def dispatch_line(self, frame: FrameType) -> Any:
        target = self.target
        is_due = target is not None and self._crashing is None and target.begins(frame, self.steps.step)
        if target is not None and is_due and target.follows(self.steps.steps):
            if target.raises:
                self._crashing = frame
            else:
                self.target = None
                self.follow(frame, "before this line of the report runs")
        return super().dispatch_line(frame)

    def dispatch_exception(self, frame: FrameType, arg: Any) -> Any:
        if frame is self._crashing and not issubclass(arg[0], NO_ERRORS):
            self.target = self._crashing = None
            self.follow(frame, "at the error of the report")
        return super().dispatch_exception(frame, arg)

    def set_continue(self) -> None:
        """Go on tracing while the target lies ahead. pdb only does that for its own breakpoints."""
        if self.target is None:
            super().set_continue()
        else:
            assert self.botframe is not None
            self.set_next(self.botframe)  # that frame isn't the reader's, so it never stops

    def show_print(self, event: events.AnyEvent) -> None:
        """Before the first stop, the prints stand above the report already."""
        if isinstance(event, events.Said) and event.node and self.has_stopped:
            print(f"{event.at_ms:6.0f} ms  {event.node}: {event.text}", file=self._screen, flush=True)


class _StepCounter(Record):
    """A record that only numbers the steps of the nodes, and leaves their lines to a debugger."""

    def __init__(self, piece: Path, debugger: NodeDebugger) -> None:
        super().__init__(str(piece), math.inf, Focus(b"", (), (), math.inf))
        self._debugger = debugger
        self.give_up(NONE_FOUND)

    def trace(self, frame: FrameType, *_: object) -> Any:
        return (
            self._debugger.trace_dispatch(frame, "call", None)
            if frame.f_code.co_filename == self.file
            else None
        )


def debug_counterexample(
    found: Counterexample, scenario: Scenario, config: ClusterConfig, piece: Path
) -> None:
    """Stop at each breakpoint() of its run, and at its first line. Raises Quit."""
    with design_breakpoints(lambda _: None):
        target = _target(found, scenario, config)
    debugger = ReplayDebugger(piece, target)
    if found.first_line is None:
        debugger.say("The report shows no line that ran, so the debugger only stops at a breakpoint().")
    elif target is None:
        debugger.say(ANOTHER_RUN)
    world = RecordedWorld(without_a_step_budget(config), debugger.steps, guard_tick_s=TICK_S)
    world.watch(debugger.show_print)
    with design_breakpoints(debugger.stop_at_breakpoint), suppress(KvlabError):  # the report has that error
        run_world(scenario, world, debugger.steps, partial(ask_marked_methods, world, found.violation))
    debugger.say("The run has ended." if debugger.target is None else ANOTHER_RUN)


def _target(found: Counterexample, scenario: Scenario, config: ClusterConfig) -> Target | None:
    """Return None unless the report has lines, and a new record has each of them in the same place."""
    if found.first_line is None:
        return None
    recorded = record_of(found.violation, scenario, config)
    if isinstance(recorded, NoSteps):
        return None
    executions = recorded.record.log.executions
    shown = {
        (line.execution, call.node, line.at_ms, line.number)
        for call in found.calls
        for line in call.lines
        if line.execution >= 0
    }
    if not shown <= {(one.index, one.node, one.step.ms, one.statement.line) for one in executions}:
        return None
    return Target(recorded.record, executions[found.first_line.execution], found.violation)
