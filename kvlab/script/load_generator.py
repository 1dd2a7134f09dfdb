"""An open-loop load generator: requests start on time, even if earlier ones haven't been answered.

Real clients work like this too. If the store gets slow, they don't send less. A load that waited for answers
would hide the long latencies. A client that runs out of patience only stops waiting: its request stays in the
cluster. There is a limit on operations in flight. Above it, a request is held back, and counts as offered but
not served. So does one that this machine is too busy to start on time.

A load that fills the store must leave no key out, so it sends only a few writes at a time. The others wait in
line. That time is part of their latency, and can make them late.
"""

from __future__ import annotations

import asyncio
import math
from collections import deque
from collections.abc import Awaitable, Callable, Iterator
from itertools import accumulate
from random import Random
from typing import Literal, NamedTuple

import msgspec

from kvlab.copies import Key
from kvlab.errors import NoAnswer, Outcome
from kvlab.facts.load import LoadFigures
from kvlab.messages import NodeId, OpId
from kvlab.script.commands import Load, SetLoad
from kvlab.script.load_meter import Attempt, LoadMeter
from kvlab.script.load_staleness import StaleReadDetector
from kvlab.trace.events import SAMPLE_MS
from kvlab.trace.request_counts import RequestCounts
from kvlab.world.control_messages import Result
from kvlab.world.coroutine_stepping import wake
from kvlab.world.world import World

IN_FLIGHT_MAX = 512
MODELED_IN_FLIGHT_MAX = 100_000
"""The limit if the load or the cluster models overload. The world's timeout ends a request long before."""
BURST_MAX = 4
"""Late operations to start before the rest of the program has a turn, such as the lab's keys."""
FILL_IN_FLIGHT_MAX = 16
LATE_MS_MAX = 1000.0
READS_PERCENT = 50.0
KEYS = 100
KEY = b"key:"
"""Start of the keys of a load, unless it has a prefix. A number follows."""


class Request(NamedTuple):
    """One operation of a load. `kind` is get or put, and `via` the node that coordinates."""

    kind: str
    key: Key
    value: bytes
    via: NodeId
    op: OpId = OpId("")
    """Its name in messages. "": the node picks one."""


Perform = Callable[[Request], Awaitable[Result]]


class LoadGenerator:
    """Runs one load. Unless that has a value, it writes `name.1`, `name.2`, ..., which are all different."""

    def __init__(
        self,
        load: Load,
        world: World,
        meter: LoadMeter,
        perform: Perform,
        name: str,
        avoided: NodeId | None = None,
    ) -> None:
        """`avoided` is the node that the load's `avoid` refers to."""
        self.load = load
        """With its current settings."""
        self.since_ms = world.at_ms()
        self._world, self._meter, self._perform, self._name = world, meter, perform, name
        self._random = Random(f"{world.config.seed} {name}")
        self._gaps = Random(f"{world.config.seed} {name} arrivals")
        self._avoided = avoided
        prefix = KEY if load.prefix is None else load.prefix
        self._keys = [b"%s%d" % (prefix, i + 1) for i in range(load.keys or KEYS)]
        ranks = range(1, len(self._keys) + 1)
        self._weights = list(accumulate(1 / rank if load.zipf else 1.0 for rank in ranks))
        self._counts = RequestCounts()
        self._staleness = StaleReadDetector()
        self._line: deque[tuple[int, float]] = deque()  # a fill's unsent writes: number, and time of arrival
        self._clients: set[asyncio.Task[None]] = set()
        self._attempts: set[asyncio.Task[Result]] = set()  # also those whose client has left
        self._errors: list[Exception] = []
        self._is_sampling = False

    @property
    def models_overload(self) -> bool:
        """Whether nodes take time, or clients are more than a fixed rate."""
        load = self.load
        options = load.arrivals, load.patience, load.retries, load.hot
        return self._world.has_service_time or any(option is not None for option in options)

    def change(self, settings: SetLoad) -> None:
        """Use these settings for the requests that arrive from now on."""
        given = {name: value for name, value in msgspec.structs.asdict(settings).items() if value is not None}
        self.load = msgspec.structs.replace(self.load, **given)

    def note_new_quorums(self) -> None:
        """Don't blame later reads for missing a write that had a smaller quorum."""
        self._staleness.start_over(self._world.at_ms())

    async def run(self, going: Callable[[], bool] = lambda: True) -> LoadFigures:
        """Run until the load ends, or until `going()` is false. Then wait until the last client is done."""
        world, meter = self._world, self._meter
        try:
            self._start_sampling_if_needed()
            await meter.collect()
            self.since_ms, before_ms = world.at_ms(), meter.busy_ms.copy()
            await self._send_requests(going)
            duration_ms = world.at_ms() - self.since_ms
            await meter.collect()
            members = world.members() if world.has_service_time else []
            # A node that has left meanwhile may have been the busiest.
            worked = [node for node, ms in meter.busy_ms.items() if ms > before_ms[node]]
            busy_ms = {node: meter.busy_ms[node] - before_ms[node] for node in (*members, *worked)}
            await self._empty_line(going)
            await asyncio.gather(*self._clients)
            if self._is_sampling:
                await meter.flush()
        finally:  # no await here: the garbage collector ends the loads of a simulation that was dropped
            self._line.clear()
            if self._is_sampling:
                meter.stop()
        if self._errors:
            raise self._errors[0]
        return LoadFigures(round(duration_ms, 3), self._counts, busy_ms)

    def _start_sampling_if_needed(self) -> None:
        """Let the meter sample until the load ends. Otherwise, a node's busy time would die with the node."""
        if not self._is_sampling and (self._world.has_service_time or self._world.probed):
            self._is_sampling = True
            self._meter.start()

    # -- arrivals --------------------------------------------------------------------------------

    async def _send_requests(self, going: Callable[[], bool]) -> None:
        world, number, ends_ms = self._world, 0, self.since_ms + self.load.ms
        rate, times = self.load.rate, self._arrival_times(self.since_ms, ends_ms)
        due_ms = next(times, None)
        while going() and (due_ms is not None or self.models_overload):  # utilization needs the whole time
            self._start_sampling_if_needed()  # the nodes may have got a service time
            if self.load.rate != rate:
                rate = self.load.rate
                times = self._arrival_times(world.at_ms() + 1000 / rate, ends_ms)
                due_ms = next(times, None)
            early_ms = (ends_ms if due_ms is None else due_ms) - world.at_ms()
            # A low rate shouldn't delay a change. But more timers would reorder a run without the model.
            if early_ms > SAMPLE_MS and self.models_overload:
                await world.sleep(SAMPLE_MS / 1000)
                continue
            if early_ms > 0:
                await world.sleep(early_ms / 1000)
            elif number % BURST_MAX == 0 and world.kind == "process":  # the simulator is never late
                await asyncio.sleep(0)
            if due_ms is None or not going():
                return
            number += 1
            self._arrive(number, behind_ms=max(0.0, -early_ms))
            due_ms = next(times, None)

    def _arrival_times(self, from_ms: float, to_ms: float) -> Iterator[float]:
        """Yield when requests arrive at the current rate: evenly, or as a Poisson process."""
        rate = self.load.rate
        if self.load.arrivals == "random":
            at_ms = from_ms
            while (at_ms := at_ms + self._gaps.expovariate(rate / 1000)) < to_ms:
                yield at_ms
        else:
            for i in range(rate * round(to_ms - from_ms) // 1000):
                yield from_ms + i * 1000 / rate

    def _arrive(self, number: int, *, behind_ms: float) -> None:
        """Start the client of one request, which was due `behind_ms` ago."""
        load, arrived_ms = self.load, self._world.at_ms() - behind_ms
        for counts in self._all_counts():
            counts.offered += 1
        if load.fill is not None:
            self._line.append((number, arrived_ms))
            self._send_from_line()
            return
        reads = READS_PERCENT if load.reads is None else load.reads
        kind = "get" if self._random.random() < reads / 100 else "put"
        key, via = self._choose_key(), self._choose_node()
        limit = MODELED_IN_FLIGHT_MAX if self.models_overload else IN_FLIGHT_MAX
        if behind_ms > LATE_MS_MAX or max(len(self._clients), len(self._attempts)) >= limit:
            self._count_unserved(kind, "held_back")
        else:
            self._start_client(number, arrived_ms, kind, key, via)

    def _send_from_line(self) -> None:
        """Send the writes of a fill for which there is room, through the first node that is up."""
        while self._line and len(self._clients) < FILL_IN_FLIGHT_MAX:
            number, arrived_ms = self._line.popleft()
            via = (self._world.up() or self._world.members())[0]
            self._start_client(number, arrived_ms, "put", b"%s%d" % (self.load.fill, number), via)

    async def _empty_line(self, going: Callable[[], bool]) -> None:
        """Wait until all writes of a fill are sent. If the load is stopped, the rest is held back."""
        while self._line and going():
            await asyncio.wait(self._clients, return_when=asyncio.FIRST_COMPLETED)
        for _ in self._line:
            self._count_unserved("put", "held_back")
        self._line.clear()

    def _start_client(self, number: int, arrived_ms: float, kind: str, key: Key, via: NodeId) -> None:
        name = f"{self._name}.{number}"
        value = name.encode() if self.load.value is None else self.load.value
        client = asyncio.create_task(self._client(Request(kind, key, value, via), name, arrived_ms))
        self._clients.add(client)
        client.add_done_callback(self._end_client)

    def _end_client(self, client: asyncio.Task[None]) -> None:
        self._clients.discard(client)
        if not client.cancelled():
            self._send_from_line()

    def _choose_key(self) -> Key:
        if self.load.hot and self._random.random() < self.load.hot / 100:
            return self._keys[0]
        return self._random.choices(self._keys, cum_weights=self._weights)[0]

    def _choose_node(self) -> NodeId:
        if up := self._world.up():
            return self._random.choice([node for node in up if node != self._avoided] or up)
        return self._world.members()[0]  # there, the request fails

    # -- one client ------------------------------------------------------------------------------

    async def _client(self, request: Request, name: str, arrived_ms: float) -> None:
        """Try a request until it's served, or no retry is left."""
        load = self.load
        newest_ms = self._staleness.newest_ms(request.key)
        try:
            result = await self._attempt(request, name, load.patience)
            for retry in range(1, 1 + (load.retries or 0)):
                if result is not None and result.outcome is Outcome.OK:
                    break
                for counts in self._all_counts():
                    counts.retried += 1
                again = f"{name}.{retry}"
                value = again.encode() if load.value is None else load.value
                request = request._replace(value=value, via=self._choose_node())
                result = await self._attempt(request, again, load.patience)
        except Exception as error:
            self._errors.append(error)
            self._count_unserved(request.kind, "failed")
            return
        took_ms = self._world.at_ms() - arrived_ms
        if result is None or result.error == NoAnswer.__name__:
            self._count_unserved(request.kind, "late")
        elif result.outcome is not Outcome.OK:
            self._count_unserved(request.kind, "failed")
        elif load.fill is not None and took_ms > self._longest_wait_ms(load):
            self._count_unserved(request.kind, "late")
        else:
            is_stale = request.kind == "get" and self._staleness.is_stale(
                request.key, result.values, newest_ms
            )
            self._count_served(request.kind, took_ms, is_stale=is_stale)

    def _longest_wait_ms(self, load: Load) -> float:
        """Return how long a client waits for all its attempts together."""
        patience_ms = min(load.patience or math.inf, self._world.call_timeout_ms)
        return patience_ms * (1 + (load.retries or 0))

    async def _attempt(self, request: Request, name: str, patience_ms: int | None) -> Result | None:
        """Send a request once. Return its result, or None if that takes longer than `patience_ms`."""
        attempt = Attempt(request.key, self._world.at_ms())
        if self._world.has_service_time:
            request = request._replace(op=OpId(name))
            self._meter.remember(request.op, attempt)
        result: Result | None
        if patience_ms is None:
            result = await self._perform(request)
        else:
            result = await self._perform_within(request, patience_ms)
        if result is None or result.outcome is not Outcome.OK:
            attempt.abandoned_ms = self._world.at_ms()
        elif request.kind == "put":
            self._staleness.acknowledge(request.key, request.value, attempt.began_ms, self._world.at_ms())
        return result

    async def _perform_within(self, request: Request, patience_ms: int) -> Result | None:
        """Return the result, or None if it comes too late. `asyncio.wait` would take longer."""
        loop = asyncio.get_running_loop()
        task, ended = asyncio.ensure_future(self._perform(request)), loop.create_future()
        self._attempts.add(task)
        task.add_done_callback(self._attempts.discard)
        task.add_done_callback(lambda _: wake(ended))
        timer = loop.call_later(patience_ms / 1000, wake, ended)
        await ended
        timer.cancel()
        return task.result() if task.done() else None

    # -- counting --------------------------------------------------------------------------------

    def _all_counts(self) -> tuple[RequestCounts, RequestCounts]:
        """Return the counts of the whole load, and those of the meter's current sample."""
        return self._counts, self._meter.counts

    def _count_served(self, kind: str, took_ms: float, *, is_stale: bool) -> None:
        for counts in self._all_counts():
            (counts.reads if kind == "get" else counts.writes).add(took_ms)
            if is_stale:
                counts.stale += 1

    def _count_unserved(self, kind: str, reason: Literal["failed", "late", "held_back"]) -> None:
        """`reason` is a field of RequestCounts."""
        for counts in self._all_counts():
            (counts.reads if kind == "get" else counts.writes).unserved += 1
            setattr(counts, reason, getattr(counts, reason) + 1)
