"""A world whose nodes report to a Record what they do. Its parts are subclasses, so other runs pay nothing.

No person reads the messages of this world. So `shown` has the number of the message in the record.
"""

from __future__ import annotations

import sys
import types
from collections import defaultdict, deque
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any, TypeVar, cast

from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.design.disk.containers import NodeDisk, Values
from kvlab.design.disk.serialize import text_of
from kvlab.design.node_host import AsStage, NodeHost
from kvlab.design.rpc import NO_REPLY, Calls, Invoke, Invoked, Method
from kvlab.design.tasks import Tasks
from kvlab.env import Work
from kvlab.explain.no_steps import SHARED
from kvlab.explain.recording.change_detection import GIVEN
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.request_ids import request_id
from kvlab.explain.recording.steps import (
    CLOCK,
    LABEL,
    LOG,
    CallMessage,
    Effect,
    Execution,
    NodeStep,
    StepKind,
    Variable,
)
from kvlab.messages import NodeId
from kvlab.trace.events import AnyEvent, MessageDropped, NodeKilled
from kvlab.usercode.loop_guard import Endless, Guard
from kvlab.world.sim import SimWorld
from kvlab.world.sim.network import Life

T = TypeVar("T")

GUARD_TICK_S = 15
"""A recorded line is slow, so the usual guard would take a long loop for an endless one. The record's own
limit ends such a run much sooner than this guard."""


class RecordedTasks(Tasks):
    """Makes a step of all that a method does between two awaits."""

    host: RecordedHost

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._spawned_by: dict[str, deque[Effect | None]] = defaultdict(deque)  # by the name of the method
        self._next: tuple[StepKind, Effect | None] = (StepKind.CALLED, None)

    def expect(self, kind: StepKind, cause: Effect | None) -> None:
        """Say why the next method runs."""
        self._next = kind, cause

    def run(self, work: Any, caller: str | None = None) -> Any:
        (kind, cause), self._next = self._next, (StepKind.CALLED, None)
        is_of_asyncio = kind is StepKind.CALLED and cause is None
        origin = self.host.record.execution if is_of_asyncio else None
        return super().run(self._in_steps(work, kind, cause, origin), caller)

    @types.coroutine
    def _in_steps(self, work: Any, kind: StepKind, cause: Effect | None, origin: Execution | None) -> Any:
        step = None
        try:
            while True:
                step = self._new_step(work.__name__, kind, cause, earlier=step)
                step.cause, step.origin = cause, origin
                with self.host.record.inside(step):
                    waits_for = work.send(None)
                step.waits = True
                yield waits_for
        except StopIteration as end:
            return end.value
        finally:
            work.close()

    def _new_step(
        self, method: str, kind: StepKind, cause: Effect | None, earlier: NodeStep | None
    ) -> NodeStep:
        host = self.host
        step = NodeStep(host.me, host.at_ms(), len(host.record.steps), kind, method, host.op, earlier=earlier)
        if earlier is not None:
            earlier.later = step
        if isinstance(cause, CallMessage):
            step.trigger = cause
            if earlier is None:
                step.is_repeat = host.me in cause.latest_step
                cause.handled_by.append(step)
            cause.latest_step[host.me] = step
        return step

    def spawn(self, function: Callable[..., Any], args: Sequence[object]) -> None:
        super().spawn(function, args)
        record, cause = self.host.record, None
        if record.step is not None and record.follows_a_line:
            cause = Effect(record.step, by=record.execution)
        self._spawned_by[getattr(function, "__name__", "")].append(cause)

    async def _alone(self, function: Callable[..., Any], args: Sequence[object]) -> None:
        self.expect(StepKind.BACKGROUND, self._spawned_by[getattr(function, "__name__", "")].popleft())
        await super()._alone(function, args)

    def now(self) -> float:
        self.host.record.read(CLOCK)
        return self._noted("now", super().now())

    def uptime(self) -> float:
        return self._noted("uptime", super().uptime())

    def _noted(self, clock: str, ms: float) -> float:
        if (execution := self.host.record.execution) is not None:
            execution.clocks[clock] = ms
        return ms


class RecordedCalls(Calls):
    """Notes each message, and which answers a call has got."""

    host: RecordedHost
    tasks: RecordedTasks

    def show(self, label: str) -> None:
        self.host.record.assign(LABEL, label)
        super().show(label)

    async def one(self, *arguments: Any) -> Any:
        number = len(self.host.record.messages)
        try:
            return await super().one(*arguments)
        finally:
            self._note_end(number, results=None)

    async def many(self, *arguments: Any) -> Any:
        number, results = len(self.host.record.messages), None
        try:
            results = await super().many(*arguments)
        finally:
            self._note_end(number, results)
        return results

    def _note_end(self, number: int, results: dict[str, Any] | None) -> None:
        """Note the end of the call with this number. Without `results`, all of its answers count."""
        record, step = self.host.record, self.host.record.step
        if step is None or step.node != self.host.me or self.host.dead or number >= len(record.messages):
            return  # a kill has ended it, or it has never begun
        question = record.messages[number]
        answers = question.answers
        used = [answers[node] for node in (answers if results is None else results) if node in answers]
        errors = [answer for answer in answers.values() if answer.is_error]
        step.calls.append(question)
        if question.by is not None:
            question.by.heard += dict.fromkeys([*used, *errors])

    def _request(self, method: Method, args: Sequence[object], *, waits: bool = True) -> Invoke:
        request, record = super()._request(method, args, waits=waits), self.host.record
        if record.step is None:
            return replace(request, shown="")
        return replace(request, shown=str(record.send(record.step, request.called, tuple(args))))

    async def _ask(self, request: Invoke, limit_ms: int | None, peer: NodeId) -> Invoked:
        if (question := self._noted(request)) is None:
            return await super()._ask(request, limit_ms, peer)
        question.asked.append(peer)
        reply = await super()._ask(request, limit_ms, peer)
        if answer := self._noted(reply):
            question.answers[peer] = answer
        return reply

    async def answer(self, sender: NodeId, request: Invoke) -> Invoked:
        reply, record = await super().answer(sender, request), self.host.record
        if reply is NO_REPLY:
            return reply
        if (question := self._noted(request)) is None:
            return replace(reply, shown="")
        step = question.latest_step[self.host.me]
        number = record.send(step, request.called, self._packer.unpack(reply.packed), question)
        record.messages[number].is_error = reply.raised
        return replace(reply, shown=str(number))

    def _invoked(self, sender: NodeId, request: Invoke) -> Coroutine[Any, Any, Any]:
        self.tasks.expect(StepKind.CALLED, self._noted(request))
        return cast("Coroutine[Any, Any, Any]", super()._invoked(sender, request))

    def _noted(self, body: Invoke | Invoked) -> CallMessage | None:
        return self.host.record.messages[int(body.shown)] if body.shown else None


class _RecordedRows(dict[Any, Any]):
    """Reports each key that is read or written. The other methods of `store` and `disk` end in these."""

    place: str

    def _note_reads(self, *keys: Any) -> None:
        host: RecordedHost = vars(self)["_host"]
        caller = sys._getframe(2).f_globals["__name__"]
        for key in keys:
            row = host.record.watches[host.me].note_read(self.place, key)
            if caller != Values.__module__:  # a write also looks at its key
                host.record.read(row)

    def _note_writes(self, *keys: Any) -> None:
        host: RecordedHost = vars(self)["_host"]
        for key in keys:
            host.record.watches[host.me].note_write(self.place, key)

    def _note_assignments(self, *keys: Any) -> None:
        self._note_writes(*keys)
        if keys and (step := vars(self)["_host"].record.step):
            step.assigns_a_row = True

    def __getitem__(self, key: Any) -> Any:
        self._note_reads(key)
        return super().__getitem__(key)

    def get(self, key: Any, default: Any = None) -> Any:
        self._note_reads(key)
        return super().get(key, default)

    def setdefault(self, key: Any, default: Any = None) -> Any:
        self._note_reads(key)
        return super().setdefault(key, default)

    def __contains__(self, key: Any) -> bool:
        self._note_reads(key)
        return super().__contains__(key)

    def __iter__(self) -> Iterator[Any]:
        self._note_reads(*dict.keys(self))
        return super().__iter__()

    def __setitem__(self, key: Any, value: Any) -> None:
        super().__setitem__(key, value)
        self._note_assignments(key)

    def update(self, other: Any = (), /, **more: Any) -> None:
        new = dict(other, **more)
        super().update(new)
        self._note_assignments(*new)

    def pop(self, key: Any, *default: Any, **keywords: Any) -> Any:
        value = super().pop(key, *default, **keywords)
        self._note_writes(key)
        if (record := vars(self)["_host"].record).is_watching:
            record.note_changes()  # the same line may put it back, and so move it to the end
        return value

    def clear(self) -> None:
        self._note_writes(*dict.keys(self))
        super().clear()


class RecordedValues(_RecordedRows, Values):
    place = "store"


class RecordedDisk(_RecordedRows, NodeDisk):
    place = "disk"

    @property
    def log(self) -> Any:  # type: ignore[override]
        vars(self)["_host"].record.read(LOG)
        return vars(self)["log"]


class RecordedStage(AsStage):
    """Makes a step of each question that kvlab asks a marked method."""

    host: RecordedHost

    def replicas(self, key: Key) -> list[NodeId]:
        with self._asking():
            return super().replicas(key)

    def belief(self, peer: NodeId) -> str:
        with self._asking():
            return super().belief(peer)

    def _asking(self) -> AbstractContextManager[None]:
        host, record = self.host, self.host.record
        if record.step is not None or host.is_placing:
            return nullcontext()
        return record.inside(NodeStep(host.me, host.at_ms(), len(record.steps), StepKind.ASKED, op=host.op))


class RecordedHost(NodeHost):
    tasks_class: Any = RecordedTasks
    calls_class: Any = RecordedCalls
    store_class, disk_class = RecordedValues, RecordedDisk

    def __init__(self, *arguments: Any, record: Record, **more: Any) -> None:
        self.record = record
        self.is_placing = False
        """kvlab asks for a key's replicas only to put them into an event."""
        super().__init__(*arguments, **more)

    def load(self) -> Any:
        super().load()
        return RecordedStage

    def begin(self) -> None:
        record, node = self.record, self._design.yours
        for rows in (node.store, node.disk):
            vars(rows)["_host"] = self
        self._note_reads_of_attributes(type(node))
        kind = record.watch(self.me, node)
        with record.inside(NodeStep(self.me, self.at_ms(), len(record.steps), kind)):
            record.assign(LABEL, "")
            super().begin()

    def placed(self, key: Key) -> tuple[NodeId, ...]:
        """Inside a step, kvlab's own question would look like the node's work."""
        if self.record.step is not None:
            return ()
        self.is_placing = True
        try:
            return super().placed(key)
        finally:
            self.is_placing = False

    def _note_reads_of_attributes(self, node_class: Any) -> None:
        """Each start runs the file again, so no other node has this class."""
        record, find = self.record, node_class.__getattribute__

        def find_and_note(node: object, name: str) -> object:
            if record.is_watching and (step := record.step) is not None:
                if step.node != self.me:
                    record.give_up(SHARED)
                if name not in GIVEN:
                    record.read(Variable("self", name))
            return find(node, name)

        node_class.__getattribute__ = find_and_note


class RecordedWorld(SimWorld):
    def __init__(self, config: ClusterConfig, record: Record, guard_tick_s: float = GUARD_TICK_S) -> None:
        super().__init__(config)
        self._record, self.print_log = record, record.printed
        self._host_class = cast("Any", partial(RecordedHost, record=record))
        self.watchdog = Guard(NodeHost.files_of(config), error=Endless, tick_s=guard_tick_s)
        self._is_closing = False
        self.watch(self._report)

    async def close(self) -> None:
        """The end of the run stops the nodes, and so loses messages. That's no part of the run."""
        self._is_closing = True
        await super().close()

    def _report(self, event: AnyEvent) -> None:
        if not self._is_closing:
            self._record.hear(event)
        if isinstance(event, NodeKilled) and event.node in self.network.lives:
            self._lose_unread_messages(event)

    async def _done_by(self, lived: Life, work: Callable[[], Work[T]], limit_ms: float | None = None) -> T:
        """A node has its own context, so hand it the id of the client's request."""
        of_the_client = request_id.get()

        def with_the_id() -> Work[T]:
            request_id.set(of_the_client)
            return work()

        return await super()._done_by(lived, with_the_id, limit_ms)

    def _lose_unread_messages(self, event: NodeKilled) -> None:
        """A kill loses what waits in a paused node's sockets. As with real sockets, no event reports that."""
        for transit in filter(None, map(self._record.transits.get, self.network.unread(event.node))):
            sent = transit.sent
            transit.lost = MessageDropped(
                event.at_ms, sent.node, sent.msg, sent.to, sent.kind, "receiver down"
            )

    async def rot(self, node: str, key: Key) -> None:
        """This changes a store, though no method of its node runs."""
        await super().rot(node, key)
        record = self._record
        with record.inside(NodeStep(node, self.at_ms(), len(record.steps), StepKind.ROT)):
            record.watches[node].note_write("store", text_of(key))
