"""LoadMeter: sample the load's requests and the nodes' queues, and report both as one event.

A node only knows which operation a message belongs to. The load knows that operation's key, and when its
client stopped waiting. The meter joins the two, so it needs none of the nodes' own events.
"""

from __future__ import annotations

import asyncio
import math
from collections import Counter, OrderedDict, defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from kvlab.copies import Key
from kvlab.errors import OperationError
from kvlab.messages import NodeId, OpId
from kvlab.trace.events import PREVIEW, SAMPLE_MS, AnyEvent, LoadSampled, ServerSample
from kvlab.trace.request_counts import RequestCounts
from kvlab.world import node_calls
from kvlab.world.service_queue import QUEUE_MAX, QueueReport
from kvlab.world.world import World

KEYS_REPORTED = 3
"""The keys with the most work that a sample names for each node."""
HOPS_REMEMBERED = 4
"""An attempt is remembered for as long as its messages need to pass this many full queues."""


@dataclass(slots=True)
class Attempt:
    """One try of a request."""

    key: Key
    began_ms: float
    abandoned_ms: float = math.inf
    """When its client stopped waiting for it, without an ok."""


@dataclass
class _NodeWork:
    """What one node has done since the last sample."""

    last: QueueReport | None = None
    busy_ms: float = 0.0
    dropped: int = 0
    abandoned_ms: float = 0.0
    by_kind: defaultdict[str, float] = field(default_factory=lambda: defaultdict(float))
    by_key: defaultdict[Key, float] = field(default_factory=lambda: defaultdict(float))


class LoadMeter:
    """Tells a LoadSampled event every SAMPLE_MS, while a load runs or between `start` and `stop`."""

    def __init__(self, world: World) -> None:
        self._world = world
        self.counts = RequestCounts()
        """Since the last sample. The loads add to it."""
        self.busy_ms: defaultdict[NodeId, float] = defaultdict(float)
        """How long each node has been busy, up to the last `collect`."""
        self._attempts: OrderedDict[OpId, Attempt] = OrderedDict()  # oldest first
        self._work: defaultdict[NodeId, _NodeWork] = defaultdict(_NodeWork)
        self._reported_ms: dict[tuple[NodeId, int], float] = {}  # the busy time of each node and generation
        self._since_ms = 0.0
        self._users = 0
        self._sampler: asyncio.Task[None] | None = None

    def start(self) -> None:
        """Sample from now on, until `stop`. Call it on the world's loop."""
        self._users += 1
        if self._sampler is None:
            self._since_ms, self.counts = self._world.at_ms(), RequestCounts()
            self._sampler = asyncio.create_task(self._sample_regularly())
            self._sampler.add_done_callback(raise_failure)

    def stop(self) -> None:
        """Undo one `start`."""
        self._users -= 1
        if not self._users and self._sampler is not None:
            self._sampler.cancel()
            self._sampler = None

    async def flush(self) -> None:
        """If the next `stop` ends the sampling, report what has happened since the last sample."""
        if self._users == 1:
            await self._sample()

    def remember(self, op: OpId, attempt: Attempt) -> None:
        """Note which attempt the operation `op` is."""
        if self._sampler is not None:  # only the sampler forgets attempts
            self._attempts[op] = attempt

    async def collect(self) -> None:
        """Fetch what the running nodes have done."""
        if self._world.has_service_time:
            await asyncio.gather(*map(self._collect_from, self._world.up()))

    async def _collect_from(self, node: NodeId) -> None:
        life = node, self._world.nodes[node].generation
        try:
            report = await self._world.at(node, node_calls.queue_report, timeout_ms=SAMPLE_MS)
        except OperationError:
            return  # it has just died or was paused, so the sample leaves it out
        if report is None:
            return
        work, busy_ms = self._work[node], report.busy_ms - self._reported_ms.get(life, 0.0)
        self._reported_ms[life] = report.busy_ms
        self.busy_ms[node] += busy_ms
        work.last = report
        work.busy_ms += busy_ms
        work.dropped += report.dropped
        for job in report.finished:
            work.by_kind[job.kind] += job.service_ms
            attempt = self._attempts.get(job.op)
            if (key := job.key if attempt is None else attempt.key) is not None:
                work.by_key[key] += job.service_ms
            if attempt is not None and attempt.abandoned_ms < job.ends_ms:
                work.abandoned_ms += job.service_ms

    async def _sample_regularly(self) -> None:
        await self.collect()
        self._work.clear()  # it was done before the first sample began
        while True:
            await self._world.sleep((SAMPLE_MS - self._world.at_ms() % SAMPLE_MS) / 1000)
            if self._world.at_ms() - self._since_ms > SAMPLE_MS / 10:  # a real timer may fire a little early
                await self._sample()

    async def _sample(self) -> None:
        await self.collect()
        world, now_ms = self._world, self._world.at_ms()
        if now_ms <= self._since_ms and self.counts == RequestCounts():  # a load can end right after a sample
            return
        work, self._work = self._work, defaultdict(_NodeWork)
        servers = [_sample_of(node, work[node], now_ms - self._since_ms) for node in world.up()]
        counts, self.counts = self.counts, RequestCounts()
        since_ms, self._since_ms = self._since_ms, now_ms
        found = tuple(server for server in servers if server is not None)
        world.tell(LoadSampled(now_ms, NodeId(""), since_ms, world.service_ms, counts, found))
        slowest_ms = max((server.service_ms for server in found), default=0)
        self._forget_attempts(before_ms=now_ms - HOPS_REMEMBERED * QUEUE_MAX * slowest_ms)

    def _forget_attempts(self, before_ms: float) -> None:
        while self._attempts and next(iter(self._attempts.values())).began_ms < before_ms:
            self._attempts.popitem(last=False)


def _sample_of(node: NodeId, work: _NodeWork, window_ms: float) -> ServerSample | None:
    if work.last is None:
        return None
    keys = Counter(work.by_key).most_common(KEYS_REPORTED)
    return ServerSample(
        node,
        service_ms=work.last.service_ms,
        busy_ms=round(min(work.busy_ms, window_ms), 3),
        queued=work.last.waiting,
        dropped=work.dropped,
        abandoned_ms=round(work.abandoned_ms, 3),
        kinds={kind: round(ms, 3) for kind, ms in work.by_kind.items()},
        keys=tuple((key[:PREVIEW], round(ms, 3)) for key, ms in keys),
    )


@contextmanager
def collecting_samples(world: World) -> Iterator[list[LoadSampled]]:
    """Yield a list that collects the samples of the loads in this block."""
    samples: list[LoadSampled] = []

    def collect(event: AnyEvent) -> None:
        if type(event) is LoadSampled:
            samples.append(event)

    stop_watching = world.watch(collect, traffic=False)
    try:
        yield samples
    finally:
        stop_watching()


def raise_failure(task: asyncio.Task[None]) -> None:
    """Pass the error of a task that no code awaits to the loop's exception handler."""
    if not task.cancelled():
        task.result()
