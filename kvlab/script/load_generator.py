"""Start many operations per second, on time, even if earlier ones haven't been answered.

Real clients work like this too. If the store gets slow, they don't send less. A load that waited for answers
would hide the long latencies. There is still a limit on operations in flight. Above it, an operation is
skipped and counted as held back. So is one that this machine is too busy to start on time.

A load that fills the store is different: it must leave no key out, so it waits for a cluster that is slow.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable
from itertools import accumulate
from random import Random

from kvlab.copies import Key
from kvlab.errors import Outcome
from kvlab.script.commands import Load
from kvlab.trace.time_series import percentile
from kvlab.world.control_messages import Result
from kvlab.world.world import World

IN_FLIGHT_MAX = 512
BURST_MAX = 4
"""Late operations to start before the rest of the program has a turn, such as the lab's keys."""
FILL_IN_FLIGHT_MAX = 16
LATE_MS_MAX = 1000.0
READS_PERCENT = 50.0
KEYS = 100
KEY = b"key:"
"""Start of the keys of a load. A number follows."""

Perform = Callable[[str, Key, bytes, str | None], Awaitable[Result]]
"""Run one operation: its kind (get or put), key, value (for a put), and the node that coordinates."""


class LoadSummary:
    """What a load has done. It counts latencies in steps of 0.1 ms, so its size doesn't grow with time."""

    def __init__(self) -> None:
        self.outcomes: Counter[Outcome] = Counter()
        self.tenths: Counter[int] = Counter()
        self.max_ms = 0.0
        self.held_back = 0

    def __str__(self) -> str:
        counts = ", ".join(f"{self.outcomes[outcome]} {outcome}" for outcome in Outcome)
        held_back = f", {self.held_back} held back" if self.held_back else ""
        return (
            f"{self.outcomes.total()} operations: {counts}{held_back}; "
            f"p50 {self.percentile(0.5):.1f} ms, p99 {self.percentile(0.99):.1f} ms, max {self.max_ms:.1f} ms"
        )

    def add(self, result: Result) -> None:
        self.outcomes[result.outcome] += 1
        self.tenths[round(result.took_ms * 10)] += 1
        self.max_ms = max(self.max_ms, result.took_ms)

    def percentile(self, share: float) -> float:
        """Return the nearest-rank percentile of the latencies, in ms, or 0 if there are none."""
        return percentile(self.tenths, share) / 10


async def run_load(
    load: Load,
    world: World,
    perform: Perform,
    random: Random,
    name: str,
    going: Callable[[], bool] = lambda: True,
) -> LoadSummary:
    """Run a load until it ends, or until `going()` is false. Then wait for the last answer.

    Unless the load has a value, it writes `name.1`, `name.2`, ..., which are all different.
    """
    keys = [b"%s%d" % (KEY, i + 1) for i in range(load.keys or KEYS)]
    weights = list(accumulate(1 / rank if load.zipf else 1.0 for rank in range(1, len(keys) + 1)))
    reads = (READS_PERCENT if load.reads is None else load.reads) / 100
    summary = LoadSummary()
    in_flight: set[asyncio.Task[None]] = set()
    failures: list[Exception] = []

    async def one(kind: str, key: Key, value: bytes, via: str | None) -> None:
        try:
            summary.add(await perform(kind, key, value, via))
        except Exception as error:
            failures.append(error)

    begun = world.at_ms()
    count = load.rate * load.ms // 1000
    for i in range(count):
        early_ms = begun + i * 1000 / load.rate - world.at_ms()
        if early_ms > 0:
            await world.sleep(early_ms / 1000)
        elif i % BURST_MAX == 0 and world.kind == "process":  # in the simulator, nothing is ever late
            await asyncio.sleep(0)
        if not going():
            break
        if load.fill is None:
            kind = "get" if random.random() < reads else "put"
            (key,) = random.choices(keys, cum_weights=weights)
            up = world.up()
            via = random.choice(up) if up else None
            if len(in_flight) >= IN_FLIGHT_MAX or early_ms < -LATE_MS_MAX:
                summary.held_back += 1
                continue
        else:
            kind, key, via = "put", b"%s%d" % (load.fill, i + 1), None
            if len(in_flight) >= FILL_IN_FLIGHT_MAX:
                await asyncio.wait(in_flight, return_when=asyncio.FIRST_COMPLETED)
        value = f"{name}.{i + 1}".encode() if load.value is None else load.value
        task = asyncio.create_task(one(kind, key, value, via))
        in_flight.add(task)
        task.add_done_callback(in_flight.discard)
    await asyncio.gather(*in_flight)
    if failures:
        raise failures[0]  # after all operations have ended
    return summary
