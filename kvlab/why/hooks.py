"""Hooks: a world whose nodes tell a Record what they do. They are subclasses, so other runs pay nothing.

No person reads the messages of this world. So `shown` has the number of the message in the record.
"""

from __future__ import annotations

import sys
import types
from collections import defaultdict, deque
from collections.abc import Callable, Coroutine, Iterator, Sequence
from functools import partial
from typing import Any, cast

from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.design.calling import NO_REPLY, Calls, Invoke, Invoked, Method
from kvlab.design.node_host import NodeHost
from kvlab.design.saving import NodeDisk, Values
from kvlab.design.tasks import Tasks
from kvlab.messages import NodeId
from kvlab.why.record import CLOCK, GIVEN, LABEL, LOG, Effect, Message, Record, Step, Variable
from kvlab.world.sim import SimWorld


class RecordedTasks(Tasks):
    host: RecordedHost

    def run(self, work: Any, caller: str | None = None) -> Any:
        host, starts = self.host, self.host.spawned[work.__name__]
        trigger, host.arriving = host.arriving, None
        return super().run(self._stepped(work, trigger or (starts.popleft() if starts else None)), caller)

    @types.coroutine
    def _stepped(self, work: Any, cause: Effect | None) -> Any:
        host, earlier, trigger = self.host, None, cause if isinstance(cause, Message) else None
        name = work.__name__
        try:
            while True:
                step = Step(host.me, host.at_ms(), len(host.record.steps), name, host.op, earlier, trigger)
                step.inputs += filter(None, [earlier.end() if earlier else cause])
                if trigger and not earlier:
                    step.again = any(other.node == host.me for other in trigger.handled)
                    trigger.handled.append(step)
                with host.record.inside(earlier := step):
                    waits_for = work.send(None)
                step.waits = True
                yield waits_for
        except StopIteration as end:
            return end.value
        finally:
            work.close()

    def spawn(self, function: Callable[..., Any], args: Sequence[object]) -> None:
        super().spawn(function, args)
        for step in self.host.record.running[-1:]:
            if step.stack:
                self.host.spawned[function.__name__].append(Effect(step, len(step.inputs), step.where()))

    def now(self) -> float:
        self.host.record.read(CLOCK)
        return super().now()


class RecordedCalls(Calls):
    host: RecordedHost

    def show(self, label: str) -> None:
        for step in self.host.record.running[-1:]:
            self.host.record.change(step, LABEL, label)
        super().show(label)

    async def one(self, *arguments: Any) -> Any:
        return await self._waited(super().one(*arguments))

    async def many(self, *arguments: Any) -> Any:
        return await self._waited(super().many(*arguments), by_node=True)

    async def _waited(self, call: Coroutine[Any, Any, Any], *, by_node: bool = False) -> Any:
        """Note the answers that the call has used."""
        record, number, result = self.host.record, len(self.host.record.messages), None
        try:
            result = await call
        finally:
            for step, question in zip(record.running[-1:], record.messages[number:], strict=False):
                if step.node == self.host.me and not self.host.dead:
                    used = result if by_node and result is not None else question.answers
                    heard = [question.answers[node] for node in used if node in question.answers]
                    step.heard += heard
                    step.inputs += heard
                    step.silent += [question] if len(question.answers) < len(question.asked) else []
        return result

    def _request(self, method: Method, args: Sequence[object], *, waits: bool = True) -> Invoke:
        request, record = super()._request(method, args, waits=waits), self.host.record
        shown = [record.message(step, request.called, tuple(args)) for step in record.running[-1:]]
        return replace(request, shown="".join(map(str, shown)))

    async def _ask(self, request: Invoke, limit_ms: int | None, peer: NodeId) -> Invoked:
        question = self._known(request)
        if question:
            question.asked.append(peer)
        reply = await super()._ask(request, limit_ms, peer)
        if question and (answer := self._known(reply)):
            question.answers[peer] = answer
        return reply

    async def answer(self, sender: NodeId, request: Invoke) -> Invoked:
        reply, record = await super().answer(sender, request), self.host.record
        if reply is NO_REPLY or not (question := self._known(request)):
            return replace(reply, shown="") if reply.shown else reply
        step = next(
            one for one in reversed(record.steps) if (one.trigger, one.node) == (question, self.host.me)
        )
        number = record.message(step, request.called, self._packer.unpack(reply.packed), question)
        record.messages[number].raised = reply.raised
        return replace(reply, shown=str(number))

    def _invoked(self, sender: NodeId, request: Invoke) -> Any:
        self.host.arriving = self._known(request)
        return super()._invoked(sender, request)

    def _known(self, body: Invoke | Invoked) -> Message | None:
        return self.host.record.messages[int(body.shown)] if body.shown else None


class _Read(dict[Any, Any]):
    """Reports each key that is looked up."""

    place: str

    def _note(self, *keys: Any) -> None:
        by_kvlab = (
            sys._getframe(2).f_globals["__name__"] == Values.__module__
        )  # a write looks at its key, too
        for key in () if by_kvlab else keys:
            vars(self)["_record"].read(Variable(self.place, key))

    def __getitem__(self, key: Any) -> Any:
        self._note(key)
        return super().__getitem__(key)

    def get(self, key: Any, default: Any = None) -> Any:
        self._note(key)
        return super().get(key, default)

    def __contains__(self, key: Any) -> bool:
        self._note(key)
        return super().__contains__(key)

    def __iter__(self) -> Iterator[Any]:
        self._note(*dict.keys(self))
        return super().__iter__()


class RecordedValues(_Read, Values):
    place = "store"


class RecordedDisk(_Read, NodeDisk):
    place = "disk"

    @property
    def log(self) -> Any:  # type: ignore[override]
        vars(self)["_record"].read(LOG)
        return vars(self)["log"]


class RecordedHost(NodeHost):
    tasks_class, calls_class = RecordedTasks, RecordedCalls
    store_class, disk_class = RecordedValues, RecordedDisk

    def __init__(self, *arguments: Any, record: Record, **more: Any) -> None:
        self.record = record
        self.arriving: Message | None = None
        self.spawned: dict[str, deque[Effect]] = defaultdict(deque)  # what has started each new task
        super().__init__(*arguments, **more)

    def begin(self) -> None:
        record, node = self.record, self._design.yours
        for saved in (node.store, node.disk):
            vars(saved)["_record"] = record
        node_class = cast(
            "Any", type(node)
        )  # each start runs the file again, so no other node has this class
        find = node_class.__getattribute__

        def noted(this: object, name: str) -> object:
            if record.running and record.running[-1].node != self.me:
                record.shared = True
            if name not in GIVEN:
                record.read(Variable("self", name))
            return find(this, name)

        node_class.__getattribute__, record.nodes[self.me] = noted, node
        with record.inside(step := Step(self.me, self.at_ms(), len(record.steps), "__init__")):
            record.change(step, LABEL, "")
            super().begin()


class RecordedWorld(SimWorld):
    def __init__(self, config: ClusterConfig, record: Record) -> None:
        super().__init__(config)
        self._host_class = cast("Any", partial(RecordedHost, record=record))
        self.watch(record.hear)
        self.tell_prints()
