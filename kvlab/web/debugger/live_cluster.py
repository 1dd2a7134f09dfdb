"""LiveCluster: the reader's file on simulated servers that wait for their next command.

Two worlds get the same commands. The plain one goes first, because only it can tell an endless loop quickly.
Its session checks each read.
"""

from __future__ import annotations

import math
import sys
from collections.abc import Callable, Coroutine
from typing import Any

from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.errors import KvlabError, UserError
from kvlab.explain.analysis.classify import crash_of
from kvlab.explain.events.selection import Recording
from kvlab.explain.recording.hooks import RecordedWorld
from kvlab.explain.recording.record import Effort, Record
from kvlab.explain.recording.relevant_steps import Focus
from kvlab.explain.recording.steps import NodeStep, StepKind
from kvlab.explain.violation import Crash
from kvlab.messages import NodeId
from kvlab.monitor.contract import Contract
from kvlab.monitor.session import MonitoredSession
from kvlab.script.commands import Command, StartCluster
from kvlab.script.parse import Line, Scenario
from kvlab.script.run import Report
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation
from kvlab.usercode.load_file import PieceError
from kvlab.usercode.loop_guard import Guard
from kvlab.web.debugger.live_pictures import LivePictures
from kvlab.web.design_pictures.schema import Pictures
from kvlab.world.control_messages import Result
from kvlab.world.print_capture import Prints, without_await_warnings
from kvlab.world.sim import SimWorld

EFFORT = Effort(parts=10, is_strict=False)


class _AllRequests(Focus):
    def __init__(self) -> None:
        super().__init__(b"", (), (), math.inf)

    def is_central(self, step: NodeStep) -> bool:
        return bool(step.op) and step.kind is not StepKind.ASKED


class LiveCluster:
    def __init__(self, config: ClusterConfig, contract_for: Callable[[ClusterConfig], Contract]) -> None:
        self.config = config
        self._plain = SimWorld(config)
        self._record = Record(self._plain.stage.file, math.inf, _AllRequests(), EFFORT)
        self.model = Model(config)
        self._plain.watch(self.model.apply)
        self._sessions = [
            MonitoredSession(self._plain, self.model, contract_for),
            ScriptSession(RecordedWorld(config, self._record)),
        ]
        self._commands: list[Command] = [StartCluster.of(config)]
        self._steps: list[Step] = []
        for session in self._sessions:
            _world_of(session).tell_prints()
        self._failed_start: Crash | None = None
        self._in_both_worlds(lambda session: session.world.start())
        self._pictures = LivePictures(config) if self.crash is None else None

    def do(self, command: Command) -> Step | None:
        """Return None if a node has crashed. Raises UserError if the command makes no sense now."""
        self._commands.append(command)
        try:
            step: Step | None = self._in_both_worlds(lambda session: session.do(command))
        except UserError:
            self._commands.pop()
            raise
        if step is not None:
            self._steps.append(step)
            if self._pictures is not None:
                self._pictures.repeat(command, step)
        return step

    def pictures(self, key: Key) -> Pictures | None:
        """Return the design's pictures of this key. After a crash, there are none."""
        return self._pictures.of(key) if self._pictures and self.crash is None else None

    @property
    def crash(self) -> Crash | None:
        world = self._plain
        if self._failed_start is not None:
            return self._failed_start
        if world.fault is None:
            return Crash(error=world.bug) if world.bug else None
        return crash_of(
            world.fault, is_endless=isinstance(world.watchdog, Guard) and world.watchdog.has_ended_a_call
        )

    @property
    def last_found(self) -> tuple[bytes, ...]:
        """What the last request has read."""
        return self._sessions[0].history[-1].found

    @property
    def last_request(self) -> TracedOperation | None:
        """The last request, with the verdict on its answer."""
        result = self._sessions[0].last
        return self.model.operations.get(result.op) if isinstance(result, Result) else None

    @property
    def members(self) -> list[NodeId]:
        return list(self._plain.members())

    @property
    def next_name(self) -> str:
        return self._plain.next_name()

    @property
    def printed(self) -> Prints:
        return self._plain.print_log.prints()

    def scenario(self) -> Scenario:
        return Scenario(
            "run", tuple(Line(at, str(one), one) for at, one in enumerate(self._commands, start=1))
        )

    def recording(self) -> Recording:
        record, now_ms = self._record, self._plain.at_ms()
        record.until_ms, record.report = now_ms, Report(tuple(self._steps), 0, now_ms)
        return Recording(record)

    @without_await_warnings()
    def _in_both_worlds(self, work: Callable[[ScriptSession], Coroutine[Any, Any, Any]]) -> Any:
        result, tracer = None, sys.gettrace()
        for session in self._sessions:
            world = _world_of(session)
            try:
                with world.watchdog:  # in a browser, a new one for each step of the simulator would be slow
                    task = world.submit(lambda _, session=session: work(session))  # type: ignore[misc]
                    while not task.done() and not world.bug and not self._record.gave_up and world.step():
                        pass
            finally:
                sys.settrace(tracer)
            if self._record.gave_up:
                raise KvlabError(f"kvlab can't record this run any further: {self._record.gave_up.reason}")
            if task.done() and isinstance(error := task.exception(), PieceError):
                self._failed_start = crash_of(error)
            if self.crash is not None:
                return None
            result = task.result()
        return result


def _world_of(session: ScriptSession) -> SimWorld:
    assert isinstance(session.world, SimWorld)
    return session.world
