"""Run a `kvlab.Node` as a stage. The worlds can't tell it from one of the ten."""

from __future__ import annotations

from collections.abc import Callable, Sized
from contextlib import AbstractContextManager
from contextvars import copy_context
from functools import cache
from pathlib import Path
from types import ModuleType
from typing import Any, TypeVar, cast

from kvlab import messages
from kvlab.config import ClusterConfig
from kvlab.copies import Copy, Item, Key, Siblings
from kvlab.core.store import Store
from kvlab.design.class_checks import node_in, writes
from kvlab.design.client_requests import Requests
from kvlab.design.disk.containers import NodeDisk, Values, made
from kvlab.design.disk.dirty_rows import Saver
from kvlab.design.disk.serialize import MODULE, Packer, sendable
from kvlab.design.disk.write_barrier import may_thaw
from kvlab.design.node import Node, started
from kvlab.design.rpc import NO_REPLY, Calls, Invoke, Invoked, came_from_a_call
from kvlab.design.stdlib_shims import builtins_for, compiled
from kvlab.design.tasks import Tasks, crash_of, stop
from kvlab.env import Handlers, Work
from kvlab.errors import Failed, NotKept, OperationError, Unknown
from kvlab.messages import Decided, Frame, NodeId, RingSpec, Write
from kvlab.stage import Stage
from kvlab.stages.protocols import StageNode
from kvlab.trace import events
from kvlab.usercode.host import OwnHost
from kvlab.usercode.load_file import PieceError, PieceFailed, execute
from kvlab.usercode.loop_guard import WORKLOAD, Endless, Guard, Workload
from kvlab.world.event_emitter import current_op, unwatched
from kvlab.world.service_queue import Job

T = TypeVar("T")

ROW_S, MEGABYTE_S = 0.001, 0.1
"""How much longer a call may run for each saved row, and each saved MB. A start may go through them all."""


class AsStage(Requests):
    """Offers a world what stages/protocols.py asks of a stage, and lets your Node do it."""

    host: NodeHost

    def __init__(self, host: NodeHost, config: ClusterConfig, ring: RingSpec) -> None:
        self.host, self.tasks = host, host.tasks_class(host, host.try_to_save, host._marks)
        packer = host.new_packer()
        # Each start runs the file again. So simulated nodes share no global, and a restart loads an edit.
        self.tasks.module = module = host.run_file(self.tasks)
        packer.use(module)
        if (node_class := node_in(module)) is None:
            raise PieceError(host.stage.file, 0, "this no longer has a class with `kvlab.Node` as its base")
        calls = host.calls_class(host, self.tasks, packer, host.post)
        self.store: Store[Item | Siblings] = Store(None, host.changed)
        self.handlers: Handlers = {Invoke: self._answer}
        self.calls = calls
        self.values = made(host.store_class, self.store, self._report_gone, host.stage.contexts)
        node_classes = frozenset(base.__name__ for base in node_class.__mro__ if issubclass(base, Node))
        self.saver = Saver(host, packer, not may_thaw(module.__source__, node_classes))
        vars(module)[WORKLOAD] = Workload(lambda: self.tasks.waits, self._time_for_data_s)
        yours = calls.node = started(node_class, calls, self.values, made(host.disk_class, self.saver))
        super().__init__(host, yours, packer)

    def begin(self) -> None:
        """Start your node. By now, its store has what the disk had."""
        for key, item in self.store.items(0):
            self.values._follow(key, item)
        node_class = type(self.yours)
        node_class.__init__(self.yours)
        if writes(node_class, "run"):
            self.tasks.spawn(self.yours.run, ())

    def _time_for_data_s(self) -> float:
        """Ask the disk, because an endless loop may be filling the memory."""
        tables = ("store", *self.saver.tables())
        sizes = [len(key) + len(data) for table in tables for key, data in self.host.kept(table).items()]
        return len(sizes) * ROW_S + sum(sizes) / 1e6 * MEGABYTE_S

    def _report_gone(self, key: Key) -> None:
        self.host.changed(key, None, "deleted")

    def _answer(self, sender: NodeId, request: Invoke) -> Work[Invoked]:
        self.host.require_room()
        return self.calls.answer(sender, request)

    async def serve(self, method: Callable[..., Work[Any]], *args: object) -> Any:
        """Whatever the method says, the client hears it only if the save has worked."""
        self.host.require_room()
        try:
            result = await self.tasks.run_method(method(*args))
        except (Failed, Unknown) as error:
            self.host.save()
            if isinstance(error, Failed) and came_from_a_call(error):  # it may have worked, and come twice
                raise Unknown(
                    f"a call raised {error!r}, which doesn't show that nothing was written"
                ) from None
            if (text := sendable(str(error))) != str(error):
                raise (Failed if isinstance(error, Failed) else Unknown)(text) from None
            raise
        self.host.save()
        return result


class NodeHost(OwnHost):
    """A node of your own, from its start to its end.

    A real kill can come between two lines. So all changes go to the disk together, before the next message.
    On real processes, the messages of one turn of the loop wait for one such write.

    While the disk is full, the node knows more than its disk. So its messages are lost, and it takes no
    request, until a save has worked.
    """

    tasks_class, store_class, disk_class = Tasks, Values, NodeDisk
    calls_class: type[Calls] = Calls
    """To watch a node's steps, explain/recording/hooks.py puts subclasses here."""
    faults = (*OwnHost.faults, Endless)  # kvlab calls a marked method outside of any task

    def __init__(self, *arguments: Any, **more: Any) -> None:
        self._unsaved: dict[tuple[str, bytes], bytes | None] = {}
        self._unsent: list[tuple[NodeId, Frame, str]] = []  # they leave after the next write
        self._full = self._has_begun = False
        self._marks: list[Sized] = []  # if all are empty, there is nothing to save
        super().__init__(*arguments, **more)
        self._design = design = cast("AsStage", self.node)
        self._marks += [self._unsaved, self._unsent, design.values._due, *design.saver.marks()]
        reasons_to_stop: list[str] = []  # a stop in `__init__` fails the start, as an exception there does
        on_stop, self._on_stop = self._on_stop, reasons_to_stop.append
        try:
            self.begin()
        except Exception as error:
            raise self._explained(error) from error
        except BaseException as error:
            raise crash_of(error, self.stage.file) or error from None
        self._has_begun = True
        self.try_to_save()
        if reasons_to_stop:
            raise PieceFailed(self.stage.file, 0, f"{self.me} stopped in `__init__`: {reasons_to_stop[0]}")
        self._on_stop = on_stop

    def begin(self) -> None:
        self._design.begin()

    @staticmethod
    def decoder(stage: Stage) -> Callable[[bytes | memoryview], Frame]:
        return _decoder()

    @classmethod
    def watchdog(cls, config: ClusterConfig) -> AbstractContextManager[object]:
        return Guard(cls.files_of(config), error=Endless)

    def load(self) -> type[StageNode]:
        self.sources = {self.stage.file: ""}
        return cast("type[StageNode]", AsStage)

    def run_file(self, tasks: Tasks) -> ModuleType:
        return execute(Path(self.stage.file), MODULE, builtins_for(tasks), compiled)

    def new_packer(self) -> Packer:
        return Packer()

    def write(self, write: Write) -> Work[Decided]:
        return self._tried(super().write(write))

    def post(self, peer: NodeId, request: Invoke) -> None:
        """Send a request, and expect no reply."""
        self._frames += 1
        self._send(peer, Frame(self._frames, 0, current_op.get(), request))  # type: ignore[arg-type]

    def job_for(self, frame: Frame, encoded_size: int | None) -> tuple[Job, int]:
        """A reply counts for its method. Only arguments and results have a size: the rest is for watchers."""
        call: object = frame.body
        if not isinstance(call, (Invoke, Invoked)):
            return super().job_for(frame, encoded_size)
        method = call.called if type(call) is Invoke else call.called.rpartition("_")[0]
        return Job(method, frame.op, None), len(call.packed)

    def receive(self, sender: NodeId, sender_generation: int, data: bytes | memoryview | Frame) -> None:
        """Take a short cut for a call that needs no answer, no decoding and no event."""
        frame: Any = data
        body: object = getattr(frame, "body", None)
        if type(body) is not Invoke or body.waits or self.watched or self._full or self.dead:
            return super().receive(sender, sender_generation, data)
        context = copy_context()
        context.run(current_op.set, frame.op)
        context.run(self._advance, self._design.calls.unanswered(sender, body))
        self._frames += 1  # the number of NO_REPLY. A scenario can name later messages by theirs

    def _send(self, to: NodeId, frame: Frame, question: str = "") -> None:
        body: object = frame.body
        if body is NO_REPLY:
            return
        if type(body) not in (Invoke, Invoked):  # a refusal tells nothing of the node's data
            super()._send(to, frame, question)
        elif self.simulated and not self.watched and self.holding is None:
            # A call can't be changed, and no event needs its size. So it needn't be encoded.
            if not self.dead and (not any(self._marks) or self.try_to_save()):
                self._transport.send(to, frame, unwatched)  # type: ignore[arg-type]
        elif not self.simulated and any(self._marks):
            if not self._unsent:
                self._loop.call_soon(self.try_to_save)
            self._unsent.append((to, frame, question))
        elif self.try_to_save():
            super()._send(to, frame, question)

    async def held_back(self, work: Work[T]) -> T:
        """Also a "no" waits for the disk: `cas` may have seen a value that a power failure would lose."""
        try:
            return await super().held_back(work)
        except OperationError:
            await self.synced()
            raise

    def changed(self, key: Key, copy: Copy | None, why: str) -> None:
        super().changed(key, copy, why)
        if isinstance(copy, Item | Siblings):
            self._design.values._follow(key, copy)

    def replicas(self, key: Key) -> list[NodeId]:
        return self._design.replicas(key) if self.stage.places else super().replicas(key)

    def placed(self, key: Key) -> tuple[NodeId, ...]:
        """While `__init__` runs, your method may not work yet. If it's wrong, the next request says so."""
        if not (self.stage.places and self._has_begun):
            return ()
        try:
            return tuple(self.replicas(key))
        except Exception:
            return ()

    def sent_event(self, msg: str, to: NodeId, frame: Frame, size: int, question: str) -> events.Sent:
        """A call says itself what it carries, and from which line it comes."""
        call: object = frame.body
        if not isinstance(call, (Invoke, Invoked)):
            return super().sent_event(msg, to, frame, size, question)
        line = call.line if type(call) is Invoke else 0
        return events.Sent(
            self.at_ms(), self.me, msg, to, call.called, size, frame.op, question, line=line, shown=call.shown
        )

    def keep(self, table: str, key: bytes, data: bytes | None) -> None:
        self._unsaved[table, key] = data

    def save(self) -> None:
        """Write all changes since the last time. Raises NotKept."""
        try:
            if any(self._marks):
                self._design.values._changed()
                self._design.saver.keep_changes()
        except TypeError as error:
            if not self.dead:
                self.fault(PieceFailed(self.stage.file, 0, str(error)))
            stop(self, f"it can't save what it has changed: {error}")
        if self.dead:
            raise NotKept(f"{self.me} has stopped before it could save its changes")
        held = self._unsent.copy()
        self._unsent.clear()
        if self._unsaved:
            self._full = True
            self.keep_all([(table, key, data) for (table, key), data in self._unsaved.items()])
            self._unsaved.clear()
        self._full = False
        for message in held:
            super()._send(*message)

    def try_to_save(self) -> bool:
        """Return whether it has worked. If not, the next request hears why."""
        try:
            self.save()
        except NotKept:
            return False
        return True

    def require_room(self) -> None:
        """Raise NotKept if the disk is still full."""
        if self._full:
            self.save()


@cache
def _decoder() -> Callable[[bytes | memoryview], Frame]:
    return messages.decoder((Invoke, Invoked))
