"""The TaskGroup that a design gets from `asyncio`.

asyncio's own depends on the version of Python, and a verdict must not.
"""

from __future__ import annotations

from asyncio import CancelledError
from collections.abc import Coroutine
from typing import Any

from kvlab.design.event_loop import NodeLoop
from kvlab.design.futures import Future, Task
from kvlab.world.coroutine_stepping import wake


class TaskGroup:
    """Waits for its tasks at the end of its block. The first error cancels the other tasks and the block."""

    node_loop: NodeLoop

    def __init__(self) -> None:
        self._parent: Task | None = None
        self._unfinished: dict[Task, None] = {}
        self._errors: list[BaseException] = []
        self._all_done: Future | None = None
        self._is_exiting = self._is_aborting = self._has_canceled_parent = self._cancels_on_entry = False

    async def __aenter__(self) -> TaskGroup:
        if self._parent is not None:
            raise RuntimeError("TaskGroup has already been entered")
        self._parent = self.node_loop.current_task
        if self._cancels_on_entry:
            self.cancel()
        return self

    async def __aexit__(self, kind: type | None, error: BaseException | None, _: object) -> bool:
        if not isinstance(error, Exception | CancelledError | None):  # a kill waits for no task
            return False
        assert self._parent is not None
        self._is_exiting = True
        if error is not None:
            self._abort()
        cancellation = await self._wait_for_tasks()
        if isinstance(error, CancelledError):
            cancellation = error
        elif error is not None:
            self._errors.append(error)
        if self._has_canceled_parent and self._parent.uncancel() == 0:
            cancellation = None  # it was only our own
        if self._errors:
            if self._parent.cancelling():  # the errors come first, so the next `await` gets that request
                self._parent.uncancel()
                self._parent.cancel()
            raise BaseExceptionGroup("unhandled errors in a TaskGroup", self._errors) from None
        if cancellation is not None:
            raise cancellation
        return True

    def create_task(self, coro: Coroutine[Any, Any, Any], **options: object) -> Task:
        if refusal := self._why_inactive():
            coro.close()  # or Python warns that it never ran
            raise RuntimeError(f"TaskGroup {refusal}")
        task = self.node_loop.create_task(coro, **options)
        self._unfinished[task] = None
        task.add_done_callback(self._note_end)
        return task

    def cancel(self) -> None:
        """End the tasks and the block, without an error."""
        if self._parent is None:
            self._cancels_on_entry = True
        elif not self._why_inactive():
            self._abort_with_parent()

    def _why_inactive(self) -> str:
        if self._parent is None:
            return "has not been entered"
        if self._is_exiting and not self._unfinished:
            return "is finished"
        return "is shutting down" if self._is_aborting else ""

    async def _wait_for_tasks(self) -> CancelledError | None:
        """Wait even if the parent is canceled meanwhile. Then return that error."""
        cancellation = None
        while self._unfinished:
            self._all_done = self.node_loop.create_future()
            try:
                await self._all_done
            except CancelledError as error:
                cancellation = cancellation or error
                self._abort()
        return cancellation

    def _note_end(self, task: Task) -> None:
        del self._unfinished[task]
        if self._all_done is not None and not self._unfinished:
            wake(self._all_done)
        if not task.cancelled() and (error := task.exception()) is not None:
            self._errors.append(error)
            self._abort_with_parent()

    def _abort_with_parent(self) -> None:
        assert self._parent is not None
        if not self._is_aborting:
            self._abort()
            self._has_canceled_parent = True
            self._parent.cancel()

    def _abort(self) -> None:
        if not self._is_aborting:
            self._is_aborting = True
            for task in self._unfinished:
                task.cancel()
