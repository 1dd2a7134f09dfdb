"""Run a node of a check with instrumentation, which counts its steps and measures its values."""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Callable, Sequence, Sized
from contextlib import AbstractContextManager, nullcontext
from functools import cached_property
from pathlib import Path
from types import ModuleType
from typing import Any
from weakref import WeakKeyDictionary

from kvlab.config import ClusterConfig
from kvlab.copies import Context, Item, Key
from kvlab.course.engine.data_growth import SMALL_BYTES, GrowthMeter, Site
from kvlab.course.engine.step_budget import METER, run_counted
from kvlab.design.disk.serialize import Packer
from kvlab.design.node_host import NodeHost
from kvlab.design.rpc import Invoke
from kvlab.design.tasks import Tasks, line_in
from kvlab.env import Work
from kvlab.messages import Decided, Frame, NodeId, Write
from kvlab.usercode.host import OwnHost

_GROWTH: WeakKeyDictionary[asyncio.AbstractEventLoop, GrowthMeter] = WeakKeyDictionary()
"""The meter of each cluster, by its event loop. A node that restarts finds its data and that meter again."""

MANY_TASKS = 100
"""The unfinished tasks of one method on one node, from which the report of a flood names them."""


class _InstrumentedTasks(Tasks):
    def __init__(self, host: OwnHost, save: Callable[[], object], marks: list[Sized]) -> None:
        """Start with no tasks."""
        super().__init__(host, save, marks)
        self._unfinished: Counter[str] = Counter()
        self._spawning_lines: defaultdict[str, Counter[int]] = defaultdict(Counter)

    def spawn(self, function: Callable[..., Any], args: Sequence[object]) -> None:
        """Start a background task, and note the line that starts it."""
        super().spawn(function, args)
        self._spawning_lines[_name_of(function)][self.line()] += 1

    async def _alone(self, function: Callable[..., Any], args: Sequence[object]) -> None:
        """Run a background task, and count it until it ends."""
        self._unfinished[_name_of(function)] += 1
        try:
            await super()._alone(function, args)
        finally:
            self._unfinished[_name_of(function)] -= 1

    def advice_on_a_flood(self) -> str:
        """Name a list that keeps getting the same items, or tasks that pile up. They may cause the flood."""
        growth = METER.growth.repeating()
        if growth is not None and growth.line:
            return f"In line {growth.line}, {growth.text}"
        for name, count in self._unfinished.most_common(1):
            if count >= MANY_TASKS:
                ((line, _),) = self._spawning_lines[name].most_common(1)
                return f"In line {line}, you start `{name}` again and again. {count:,} are running."
        return super().advice_on_a_flood()


def _name_of(function: Callable[..., Any]) -> str:
    """Return the name of a task's method. A `partial` has none."""
    return getattr(function, "__name__", "a task")


class _MeasuringPacker(Packer):
    def __init__(self, host: InstrumentedHost) -> None:
        """Pack for this node."""
        super().__init__()
        self._host = host

    def pack_assigned(self, thing: object) -> bytes:
        """Pack and measure a value for the disk. If it grows by nesting, only its bytes show that."""
        data = super().pack_assigned(thing)
        if len(data) >= SMALL_BYTES:
            self._host.measure_at_line(data, "the value that it puts on the disk")
        return data


class InstrumentedHost(NodeHost):
    """A node whose steps count."""

    tasks_class = _InstrumentedTasks

    @classmethod
    def watchdog(cls, config: ClusterConfig) -> AbstractContextManager[object]:
        """Disable the wall-clock watchdog with a no-op context. The step budget ends endless loops."""
        return nullcontext()

    @cached_property
    def growth(self) -> GrowthMeter:
        """Return the meter that all nodes of this cluster share."""
        METER.growth = _GROWTH.setdefault(asyncio.get_running_loop(), METER.new_growth_meter())
        return METER.growth

    def run_file(self, tasks: Tasks) -> ModuleType:
        """Execute the design's file with step counters, for the node that owns `tasks`. Return its module."""
        return run_counted(Path(self.stage.file), tasks, self.growth)

    def new_packer(self) -> Packer:
        """Return a packer that measures what the design puts on its disk."""
        return _MeasuringPacker(self)

    def measure_at_line(self, data: bytes, name: str) -> None:
        """Measure a serialized value, and blame the line of the design that runs now."""
        self.growth.measure(data, Site(line_in(self.stage.file), name))

    def put(self, key: Key, item: Item, w: int | None, context: Context) -> Work[Context | None]:
        """Write for a client. The design's data may grow with that."""
        self.growth.allow_write(len(key) + len(item.value))
        return super().put(key, item, w, context)

    def write(self, write: Write) -> Work[Decided]:
        """Compare and set for a client. The design's data may grow with that."""
        self.growth.allow_write(len(write.key) + len(write.value or b""))
        return super().write(write)

    def keep(self, table: str, key: bytes, data: bytes | None) -> None:
        """Save and measure a row. The design may have changed its value in place, so it has no line."""
        if data is not None and len(data) >= SMALL_BYTES:
            self.growth.measure(data, Site(0, "a saved value"))
        super().keep(table, key, data)

    def _send(self, to: NodeId, frame: Frame, question: str = "") -> None:
        """Send a message, and charge it to the step budget. In a reply, `question` is the request's ID."""
        if not self.dead:  # after a flood, a loop that only sends must still count as one without an `await`
            METER.charge_wait()
        call: object = frame.body
        if isinstance(call, Invoke) and len(call.packed) >= SMALL_BYTES:
            self.measure_at_line(call.packed, f"the message to `{call.called}`")
        super()._send(to, frame, question)
