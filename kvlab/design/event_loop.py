"""NodeLoop: the event loop as a design sees it. All that it starts pauses and dies with the node.

Only a file that imports asyncio gets one, because a task for each method takes time.
"""

from __future__ import annotations

import asyncio
import itertools
import types
from collections.abc import Awaitable, Callable, Coroutine, Generator, Iterator
from functools import partial
from typing import Any, NoReturn, TypeVar

from kvlab.design.futures import Future, Task
from kvlab.design.tasks import Tasks
from kvlab.usercode.audit_hook import call_for
from kvlab.usercode.load_file import PieceFailed, failed

K = TypeVar("K", bound=type)

NOT_OFFERED = "Its work wouldn't pause and die with the node. Use asyncio.create_task, or self.spawn"


class NodeLoop:
    """The tasks and callbacks of one node."""

    def __init__(self, tasks: Tasks) -> None:
        self.tasks, self.file, self.world_loop = tasks, tasks.host.stage.file, asyncio.get_running_loop()
        self.numbers: Iterator[int] = itertools.count(1)
        self.current_task: Task | None = None
        self.running: dict[int, Task] = {}
        """The unfinished tasks, by number. So the garbage collector can't end one that waits forever."""
        self.future_class = type("Future", (Future,), {"node_loop": self})
        self.task_class = self.own(Task)
        self._reported: set[str] = set()
        tasks.run_method = self._run_as_task
        tasks.line_of_task = lambda: 0 if self.current_task is None else self.current_task.line

    def own(self, kind: K) -> K:
        """Return this node's subclass of a kind of future."""
        return type(kind.__name__, (kind, self.future_class), {})  # type: ignore[return-value]

    # -- what asyncio's loop offers --------------------------------------------------------------

    def time(self) -> float:
        return Tasks.uptime(self.tasks) / 1000  # a recording would show it as the line's `self.uptime()`

    def create_future(self) -> Future:
        future: Future = self.future_class()
        return future

    def create_task(self, coro: Coroutine[Any, Any, Any], *, name: object = None, **options: object) -> Task:
        for option, value in options.items():
            if value is not None and value is not False:
                coro.close()  # or Python warns that it never ran
                self.refuse(f"create_task({option}=...)", "Leave it out")
        return self.task_class(coro, name=name)

    def call_soon(self, callback: Callable[..., object], *args: object) -> asyncio.Handle:
        return self.call_later(0, callback, *args)

    def call_later(self, delay: float, callback: Callable[..., object], *args: object) -> asyncio.Handle:
        return self.timer(delay, partial(self.as_step(callback), *args))

    def call_at(self, when: float, callback: Callable[..., object], *args: object) -> asyncio.Handle:
        return self.call_later(when - self.time(), callback, *args)

    def __getattr__(self, name: str) -> object:
        if not name.startswith("_") and hasattr(asyncio.AbstractEventLoop, name):
            self.refuse(f"loop.{name}")
        raise AttributeError(f"the event loop has no attribute {name!r}")

    # -- how it works ----------------------------------------------------------------------------

    def refuse(self, name: str, instead: str = NOT_OFFERED) -> NoReturn:
        """Report the line now, because an `except` may swallow the error."""
        error = PieceFailed(self.file, self.tasks.line(), f"a node can't use {name}. {instead}")
        if str(error) not in self._reported:
            self._reported.add(str(error))
            self.tasks.host.fault(error)
        raise error

    def timer(self, delay_s: float, callback: Callable[[], object]) -> asyncio.Handle:
        delay_s = round(delay_s, 9)  # `time() + 0.1 - time()` must end at the same moment as `sleep(0.1)`
        if delay_s < 0.001:  # a loop around this would keep the time from passing
            self.tasks.count()
        if delay_s <= 0:
            return self.world_loop.call_soon(callback)
        return self.world_loop.call_later(delay_s, callback)

    def as_step(self, function: Callable[..., object]) -> Callback:
        return Callback(self.tasks, function)

    def start(self, task: Task, steps: Any) -> None:
        """Run the steps of a new task, from the next turn of the loop on."""
        host = self.tasks.host
        steps.__name__ = getattr(task.get_coro(), "__name__", "task")
        work = self.tasks.run(steps, self.tasks.caller)

        async def run() -> None:
            try:
                await work
            except PieceFailed as crash:  # an endless loop or an `exit()`, which no `except` may hide
                host.fault(crash)
                Future.set_exception(task, crash)
            del self.running[hash(task)]

        def begin() -> None:
            if host.dead:
                task.get_coro().close()  # or Python warns that it never ran
            else:
                host.later(run())

        self.running[hash(task)] = task
        self.tasks.count()
        if host.dead:
            begin()
        else:
            self.world_loop.call_soon(begin)

    def _run_as_task(self, work: Any, caller: str | None = None) -> Any:
        """Await a method that kvlab has called. It's a task too, so `asyncio.timeout` can cancel it."""
        steps: Any = self._method_steps(self.task_class(work, start=False))
        steps.__name__ = work.__name__
        return self.tasks.run(steps, caller)

    @types.coroutine
    def _method_steps(self, task: Task) -> Generator[Any, None, Any]:
        self.running[hash(task)] = task
        try:
            return (yield from task.steps())
        except asyncio.CancelledError as error:
            raise failed(error, self.file) from None
        except ExceptionGroup as group:  # of a TaskGroup. Only the errors in it have a line and a meaning
            raise _first_in(group) from None
        finally:
            del self.running[hash(task)]
            Future.set_result(task, None)


class Callback:
    """A function of the design, which the loop calls once, as a step of the node."""

    def __init__(self, tasks: Tasks, function: Callable[..., object]) -> None:
        self._host, self._function = tasks.host, function
        self._args: tuple[object, ...] = ()
        step: Any = self._step()
        step.__name__ = getattr(function, "__name__", "callback")
        self._work = tasks.run(step, tasks.caller)  # now, so a recording knows which line has asked for it

    def __eq__(self, function: object) -> bool:
        """Let `remove_done_callback` find it."""
        return self._function == function

    def __hash__(self) -> int:
        return hash(self._function)

    def __call__(self, *args: object) -> None:
        self._args = args
        self._host.later(awaited(self._work))

    @types.coroutine
    def _step(self) -> Generator[Any]:
        yield from ()
        try:
            call_for(partial(PieceFailed, self._host.stage.file, 0), self._function, *self._args)
        except (Exception, asyncio.CancelledError) as error:
            self._host.fault(failed(error, self._host.stage.file))


async def awaited(work: Awaitable[Any]) -> Any:
    return await work


def _first_in(error: Exception) -> Exception:
    return _first_in(error.exceptions[0]) if isinstance(error, ExceptionGroup) else error
