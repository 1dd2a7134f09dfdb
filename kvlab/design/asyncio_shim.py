"""The functions of `asyncio` that start, limit or combine work, for the tasks of one node.

Where Python's versions differ, these follow 3.15, so they do the same on every version.

Deviation: locks and queues are Python's own.
"""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Awaitable, Iterable
from typing import Any

from kvlab.design.event_loop import NodeLoop, awaited
from kvlab.design.futures import Future, Outcome, Task
from kvlab.design.task_group import TaskGroup

UNCHANGED = (
    *("Lock", "Event", "Condition", "Semaphore", "BoundedSemaphore", "Barrier", "BrokenBarrierError"),
    *("Queue", "PriorityQueue", "LifoQueue", "QueueEmpty", "QueueFull", "QueueShutDown"),
    *("CancelledError", "InvalidStateError", "TimeoutError"),
    *("FIRST_COMPLETED", "FIRST_EXCEPTION", "ALL_COMPLETED"),
    *("isfuture", "iscoroutine", "iscoroutinefunction", "AbstractEventLoop", "Handle", "TimerHandle"),
)
"""The names that a design gets from asyncio itself, if its Python has them. They start no work."""
CLASSES = ("Future", "Task", "TaskGroup", "Timeout")
FUNCTIONS = (
    *("create_task", "ensure_future", "current_task", "get_running_loop", "get_event_loop"),
    *("sleep", "gather", "shield", "wait", "as_completed", "wait_for", "timeout", "timeout_at"),
)
"""The names that it gets from `Asyncio`."""


class Asyncio:
    """Each attribute does what it does in the module."""

    def __init__(self, loop: NodeLoop) -> None:
        self._loop, self._gathering, self._outcome = loop, loop.own(Gathering), loop.own(Outcome)
        self.Future, self.Task, self.create_task = loop.future_class, loop.task_class, loop.create_task
        self.TaskGroup = type("TaskGroup", (TaskGroup,), {"node_loop": loop})
        self.Timeout = type("Timeout", (Timeout,), {"node_loop": loop})
        self.get_running_loop = self.get_event_loop = lambda: loop

    def current_task(self) -> Task | None:
        return self._loop.current_task

    def ensure_future(self, work: Awaitable[Any]) -> asyncio.Future[Any]:
        if asyncio.isfuture(work):
            return work
        if not inspect.isawaitable(work):
            raise TypeError("An asyncio.Future, a coroutine or an awaitable is required")
        return self.create_task(work if inspect.iscoroutine(work) else awaited(work))

    async def sleep(self, delay: float, result: object = None) -> object:
        await self._loop.tasks.sleep(delay * 1000)
        return result

    def gather(self, *works: Awaitable[Any], return_exceptions: bool = False) -> Future:
        distinct = dict.fromkeys(works)
        # Toward a flood, all these tasks count as one. Otherwise, each gathered call would count twice.
        self._loop.tasks.count(1 - sum(not asyncio.isfuture(work) for work in distinct))
        futures = {work: self.ensure_future(work) for work in distinct}
        return self._gathering([futures[work] for work in works], return_exceptions)

    def shield(self, work: Awaitable[Any]) -> asyncio.Future[Any]:
        inner = self.ensure_future(work)
        if inner.done():
            return inner
        outer = self._outcome()

        def pass_on(_: object) -> None:
            if outer.cancelled():
                return
            if inner.cancelled():
                outer.cancel()
            elif (error := inner.exception()) is not None:
                outer.fail(error)
            else:
                outer.set_result(inner.result())
            self._loop.tasks.settle_soon()

        inner.add_done_callback(pass_on)
        return outer

    async def wait(self, futures: Iterable[asyncio.Future[Any]], **options: Any) -> object:
        self._loop.tasks.count()  # it may take no time, so a loop around it would keep the time from passing
        return await asyncio.wait(futures, **options)

    def as_completed(self, works: Iterable[Awaitable[Any]], *, timeout: float | None = None) -> object:
        futures = [self.ensure_future(work) for work in dict.fromkeys(works)]
        return AsCompleted(futures, timeout)

    async def wait_for(self, fut: Awaitable[Any], timeout: float | None) -> Any:  # noqa: ASYNC109
        if timeout is None or timeout > 0:
            async with self.timeout(timeout):
                return await fut
        future = self.ensure_future(fut)
        if future.done():
            return future.result()
        future.cancel()
        await asyncio.wait([future])
        if future.cancelled():
            raise TimeoutError
        return future.result()

    def timeout(self, delay: float | None) -> Timeout:
        return self.timeout_at(None if delay is None else self._loop.time() + delay)

    def timeout_at(self, when: float | None) -> Timeout:
        limit: Timeout = self.Timeout(when)
        return limit


class Gathering(Outcome):
    """The future of `gather`. To cancel it is to cancel its children."""

    def __init__(self, children: list[asyncio.Future[Any]], return_exceptions: bool) -> None:
        super().__init__()
        self._children, self._return_exceptions = children, return_exceptions
        self._unfinished = dict.fromkeys(children)
        self._cancel_requested = False
        if not children:
            self.set_result([])
        for child in [*self._unfinished]:
            if child.done():
                self._note_end(child)
            else:
                child.add_done_callback(self._note_end)

    def cancel(self, msg: object = None) -> bool:
        if self.done():
            return False
        accepted = [child for child in self._children if child.cancel(msg)]
        if accepted:
            self._cancel_requested = True
        return bool(accepted)

    def _note_end(self, child: asyncio.Future[Any]) -> None:
        del self._unfinished[child]
        error = _error_of(child)  # as in asyncio, an error after the first one counts as retrieved
        if self.done():
            return
        if error is not None and not self._return_exceptions:
            self.fail(error)
        elif self._unfinished:
            return
        elif self._cancel_requested:
            self.fail(asyncio.CancelledError())
        else:
            self.set_result([_error_or_result(child) for child in self._children])
        self.node_loop.tasks.settle_soon()


def _error_of(future: asyncio.Future[Any]) -> BaseException | None:
    try:
        return future.exception()
    except asyncio.CancelledError as error:
        return error


def _error_or_result(future: asyncio.Future[Any]) -> object:
    error = _error_of(future)
    return future.result() if error is None else error


class AsCompleted:
    """The iterator of `as_completed`. `async for` gets each future, and `for` an awaitable of its result."""

    def __init__(self, futures: list[asyncio.Future[Any]], timeout: float | None) -> None:
        self._unfinished, self._left = set(futures), len(futures)
        self._finished: asyncio.Queue[asyncio.Future[Any] | None] = asyncio.Queue()  # None: too late
        loop = asyncio.get_running_loop()
        self._timer = None if timeout is None else loop.call_later(timeout, self._expire)
        for future in futures:
            future.add_done_callback(self._note_end)

    def __iter__(self) -> AsCompleted:
        return self

    __aiter__ = __iter__

    def __next__(self) -> Awaitable[Any]:
        if not self._left:
            raise StopIteration
        self._left -= 1
        return self._next_result()

    async def __anext__(self) -> asyncio.Future[Any]:
        if not self._left:
            raise StopAsyncIteration
        self._left -= 1
        return await self._next_future()

    async def _next_result(self) -> Any:
        return (await self._next_future()).result()

    async def _next_future(self) -> asyncio.Future[Any]:
        try:
            future = await self._finished.get()
        except asyncio.CancelledError:
            self._left += 1
            raise
        if future is None:
            raise TimeoutError
        return future

    def _note_end(self, future: asyncio.Future[Any]) -> None:
        if future in self._unfinished:
            self._unfinished.remove(future)
            self._finished.put_nowait(future)
        if not self._unfinished and self._timer is not None:
            self._timer.cancel()

    def _expire(self) -> None:
        while self._unfinished:
            self._unfinished.pop().remove_done_callback(self._note_end)
            self._finished.put_nowait(None)


class Timeout:
    """Cancels the current task at a time of the node's clock, and turns that into a TimeoutError."""

    node_loop: NodeLoop

    def __init__(self, when: float | None) -> None:
        self._when, self._expired = when, False
        self._timer: asyncio.Handle | None = None
        self._task: Task | None = None
        self._is_active = False

    def when(self) -> float | None:
        return self._when

    def expired(self) -> bool:
        return self._expired

    def reschedule(self, when: float | None) -> None:
        if not self._is_active:
            raise RuntimeError("Cannot change a Timeout that isn't active")
        if self._timer is not None:
            self._timer.cancel()
        self._when, loop = when, self.node_loop
        self._timer = None if when is None else loop.timer(when - loop.time(), self._expire)

    async def __aenter__(self) -> Timeout:
        if self._task is not None:
            raise RuntimeError("Timeout has already been entered")
        self._task, self._is_active = self.node_loop.current_task, True
        assert self._task is not None
        self._earlier_requests = self._task.cancelling()
        self.reschedule(self._when)
        return self

    async def __aexit__(self, kind: type | None, error: BaseException | None, _: object) -> None:
        assert self._task is not None
        self._is_active = False
        if self._timer is not None:
            self._timer.cancel()
        is_the_only_request = self._expired and self._task.uncancel() <= self._earlier_requests
        if is_the_only_request and isinstance(error, asyncio.CancelledError):
            raise TimeoutError from error

    def _expire(self) -> None:
        assert self._task is not None
        self._expired, self._is_active = True, False
        self._task.cancel()
