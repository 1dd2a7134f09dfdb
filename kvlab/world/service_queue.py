"""The service-time model: a node handles one message or client request at a time, and each takes time.

This is a FIFO queue with one server and deterministic service times. A job waits for its turn, keeps the node
busy for its service time, and only then reaches the node's code. That code itself takes no time in the model.
Both worlds use this class, on virtual or on real time. docs/load.md says what the model leaves out.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable
from contextvars import copy_context

import msgspec

from kvlab.copies import Key
from kvlab.messages import OpId
from kvlab.world.coroutine_stepping import wake
from kvlab.world.event_emitter import NO_OP, current_op

QUEUE_MAX = 1000
"""The most jobs in one queue, including the one in service."""
LARGE_BYTES = 4096
"""A larger message takes longer, in proportion to its size."""
CATCH_UP_MS = 20.0
"""How much time a node makes up after a late timer. Real timers are always a little late. A node that was
paused must not make up the whole pause."""
FINISHED_MAX = 2000
"""The most finished jobs that wait for the next report."""


class Job(msgspec.Struct, array_like=True, gc=False):
    """One message or client request. `kind` is the type of the message, or a method."""

    kind: str
    op: OpId
    key: Key | None
    service_ms: float = 0.0
    ends_ms: float = 0.0
    """When its service ends, in ms since the world started. While it waits: when it could end at best."""


class QueueReport(msgspec.Struct, frozen=True):
    """The state of a queue, and what it has done."""

    service_ms: int
    busy_ms: float
    """Since the queue began."""
    waiting: int
    """The jobs behind the one in service."""
    dropped: int
    """The jobs that found the queue full, since the last report."""
    finished: tuple[Job, ...]
    """Since the last report."""


class ServiceQueue:
    """The queue of one node. Create it in that node's context."""

    def __init__(self, service_ms: int, at_ms: Callable[[], float]) -> None:
        self.service_ms = service_ms
        """The service time of the jobs that arrive from now on."""
        self._at_ms, self._loop = at_ms, asyncio.get_running_loop()
        self._context = copy_context()  # or a job would inherit the operation of the job before it
        self._context.run(current_op.set, NO_OP)
        self._jobs: deque[tuple[Job, Callable[[], object]]] = deque()
        self._finished: deque[Job] = deque(maxlen=FINISHED_MAX)
        self._timer: asyncio.TimerHandle | None = None
        self._busy_ms = 0.0
        self._dropped = 0

    def offer(self, job: Job, size: int, handle: Callable[[], object]) -> bool:
        """Call `handle` when a job of `size` bytes has been served. Return False if the queue is full."""
        if len(self._jobs) >= QUEUE_MAX:
            self._dropped += 1
            return False
        self._add(job, size, handle)
        return True

    def turn(self, job: Job, size: int) -> asyncio.Future[None]:
        """Return a future that is done when this job has been served. It also joins a full queue."""
        served = self._loop.create_future()
        self._add(job, size, lambda: wake(served))
        return served

    def _add(self, job: Job, size: int, handle: Callable[[], object]) -> None:
        job.service_ms = self.service_ms * max(1.0, size / LARGE_BYTES)
        job.ends_ms = self._at_ms() + job.service_ms
        self._jobs.append((job, handle))
        if len(self._jobs) == 1:
            self._wait_for(job)

    def _wait_for(self, job: Job) -> None:
        delay_s = max(0.0, job.ends_ms - self._at_ms()) / 1000
        self._timer = self._loop.call_later(delay_s, self._finish, context=self._context)

    def _finish(self) -> None:
        job, handle = self._jobs.popleft()
        self._busy_ms += job.service_ms
        self._finished.append(job)
        if self._jobs:
            following, _ = self._jobs[0]
            free_ms = max(job.ends_ms, self._at_ms() - CATCH_UP_MS)
            following.ends_ms = max(following.ends_ms, free_ms + following.service_ms)
            self._wait_for(following)
        handle()

    def close(self) -> None:
        """Serve no more jobs."""
        if self._timer is not None:
            self._timer.cancel()

    def report(self) -> QueueReport:
        """Return what has happened since the last report."""
        busy_ms = self._busy_ms
        if self._jobs:
            job, _ = self._jobs[0]
            busy_ms += job.service_ms - max(0.0, job.ends_ms - self._at_ms())
        waiting = max(0, len(self._jobs) - 1)
        report = QueueReport(self.service_ms, busy_ms, waiting, self._dropped, tuple(self._finished))
        self._finished.clear()
        self._dropped = 0
        return report
