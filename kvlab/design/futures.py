"""The Future and the Task that a design gets from `asyncio`.

asyncio's own task would go on after a kill, and the garbage collector would decide when its error is
reported. These run as steps of their node. They take their turns in the same order as asyncio's.
"""

from __future__ import annotations

import asyncio
import sys
import types
from collections.abc import Callable, Coroutine, Generator, Iterator
from contextvars import Context, copy_context
from typing import Any, ClassVar, Protocol

from kvlab.design.disk.serialize import MODULE
from kvlab.design.tasks import Tasks, is_meant
from kvlab.usercode.load_file import PieceFailed, described, failed, line_of

UNRETRIEVED_MAX_S = 10
"""How long the error of a task may wait for a method that still runs, before it's reported as a bug."""


class Loop(Protocol):
    """What a future needs of its node's loop."""

    tasks: Tasks
    file: str
    world_loop: asyncio.AbstractEventLoop
    numbers: Iterator[int]
    current_task: Task | None
    running: dict[int, Task]

    def as_step(self, function: Callable[..., object]) -> Callable[..., object]: ...

    def start(self, task: Task, steps: Any) -> None: ...


class Future(asyncio.Future[Any]):
    """A future whose callbacks are steps of its node."""

    node_loop: ClassVar[Loop]
    """Each node has its own subclass, which sets this."""

    def __init__(self, *, loop: object = None) -> None:
        super().__init__(loop=self.node_loop.world_loop)
        self._number = next(self.node_loop.numbers)

    def __hash__(self) -> int:
        """Give a set of futures, as from `asyncio.wait`, the same order in every run."""
        return self._number

    def __del__(self) -> None:
        """Leave an unretrieved error to `Outcome`, which reports it at the same time in every run."""

    def add_done_callback(self, function: Callable[[Any], object], *, context: Context | None = None) -> None:
        if sys._getframe(1).f_globals.get("__name__") == MODULE:  # others only wake a method that waits
            function, context = self.node_loop.as_step(function), None
        super().add_done_callback(function, context=copy_context() if context is None else context)


class Outcome(Future):
    """The future of work that a line has started. An error that no code retrieves is a bug of the node."""

    def __init__(self) -> None:
        super().__init__()
        creator = self.node_loop.current_task  # only by number, or a chain of tasks would never be freed
        self._creator = None if creator is None else hash(creator)
        self.line = self.node_loop.tasks.line()

    def fail(self, error: BaseException) -> None:
        """End with this error. A quorum leaves its late calls behind, so their refusals aren't bugs."""
        Future.set_exception(self, error)
        if isinstance(error, Exception) and not (is_meant(error) or isinstance(error, TimeoutError)):
            self.node_loop.world_loop.call_later(1, self._report_if_unretrieved, error, 1)

    def _report_if_unretrieved(self, error: Exception, waited_s: int) -> None:
        """Look once a second. With a single timer, a pause of the node would use up the time."""
        loop = self.node_loop
        if loop.tasks.host.dead or not self._log_traceback:  # asyncio clears it at a look or a `cancel`
            return
        if waited_s < UNRETRIEVED_MAX_S and self._creator in loop.running:
            loop.world_loop.call_later(1, self._report_if_unretrieved, error, waited_s + 1)
        elif isinstance(error, PieceFailed) or line_of(error, loop.file):
            loop.tasks.host.fault(failed(error, loop.file))
        else:
            loop.tasks.host.fault(PieceFailed(loop.file, self.line, described(error)))


class Task(Outcome):
    """A coroutine that can be canceled."""

    def __init__(self, work: Coroutine[Any, Any, Any], *, name: object = None, start: bool = True) -> None:
        """Without `start`, the caller runs the `steps`."""
        if not asyncio.iscoroutine(work):
            raise TypeError(f"a coroutine was expected, got {work!r}")
        super().__init__()
        self._work = work
        self._name = f"Task-{self._number}" if name is None else str(name)
        self._waits_for: asyncio.Future[Any] | None = None
        self._cancel_requests = 0
        self._cancel_due: asyncio.CancelledError | None = None  # to be raised in the next step
        if start:
            self.node_loop.start(self, self._to_its_outcome())

    def __repr__(self) -> str:
        return f"<Task {self._state.lower()} name={self._name!r}>"

    def get_coro(self) -> Coroutine[Any, Any, Any]:
        return self._work

    def get_name(self) -> str:
        return self._name

    def set_name(self, name: object) -> None:
        self._name = str(name)

    def set_result(self, result: object) -> None:
        raise RuntimeError("Task does not support set_result operation")

    def set_exception(self, exception: object) -> None:
        raise RuntimeError("Task does not support set_exception operation")

    def cancel(self, msg: object = None) -> bool:
        self._log_traceback = False
        if self.done():
            return False
        self._cancel_requests += 1
        self._cancel_due = asyncio.CancelledError() if msg is None else asyncio.CancelledError(msg)
        self._pass_cancel_on()
        return True

    def cancelling(self) -> int:
        return self._cancel_requests

    def uncancel(self) -> int:
        if self._cancel_requests:
            self._cancel_requests -= 1
            if not self._cancel_requests:
                self._cancel_due = None
        return self._cancel_requests

    def _pass_cancel_on(self) -> None:
        """Cancel what the coroutine waits for, if possible. Then its `await` raises the error."""
        error, waits_for = self._cancel_due, self._waits_for
        if error is not None and waits_for is not None and waits_for.cancel(*error.args):
            self._cancel_due = None

    @types.coroutine
    def steps(self) -> Generator[Any, None, Any]:
        """Await the coroutine, as the current task."""
        loop = self.node_loop
        try:
            while True:
                error, self._cancel_due = self._cancel_due, None
                if error is not None and self._waits_for is not None:
                    self._waits_for._log_traceback = False  # it has ended, but the cancel replaces its error
                self._waits_for = None
                outer, loop.current_task = loop.current_task, self
                try:
                    self._waits_for = self._work.send(None) if error is None else self._work.throw(error)
                finally:
                    loop.current_task = outer
                self._pass_cancel_on()
                yield self._waits_for
        except StopIteration as end:
            return end.value
        finally:
            self._work.close()

    @types.coroutine
    def _to_its_outcome(self) -> Generator[Any]:
        try:
            result = yield from self.steps()
        except asyncio.CancelledError as error:
            Future.cancel(self, *error.args[:1])
        except Exception as error:
            self.fail(error)
        else:
            if self._cancel_due is None:
                Future.set_result(self, result)
            else:
                Future.cancel(self, *self._cancel_due.args)
