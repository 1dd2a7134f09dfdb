"""Stage 10 beside a real etcd: writes per second, and the pause after a killed leader. Then stage 10 alone,
under a long load: does it keep its leader, and do memory and disk level off?

Both clusters have three nodes, and wait for the same disk: that of the temporary folder (TMPDIR). They take
turns, so a change of the machine's speed affects both. bench/etcd.py has etcd's settings, and
bench/writers.py the clients. Without etcd, only the long load runs. Its elections and errors get no verdict:
a busy machine can cause them.

    python -m bench.leader --kills 0 --writes 0     only the writes per second, in 90 s
"""

from __future__ import annotations

import asyncio
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Iterable, Iterator, Sequence
from contextlib import AsyncExitStack, closing, suppress
from itertools import chain, cycle
from pathlib import Path
from random import Random
from statistics import median
from typing import NamedTuple

import click
import psutil
import uvloop

from bench.etcd import Etcd
from bench.figure import Figure, Ratio, report
from bench.ports import missing_tools
from bench.writers import RedisWriter
from kvlab.config import ClusterConfig
from kvlab.world.process.supervisor import ProcessWorld

CONFIG = ClusterConfig(stage=10, nodes=3)
CLIENTS = 50
KEYS = 10_000
LONG_WRITES = 200_000
SMALL, LARGE = 100, 1024
"""Bytes of a value."""
LOAD_S = 2.0
"""How long each store gets one load, in each round."""
ROUNDS, KILLS = 5, 21
KILLS_OF_A_ROUND = 7
"""The timeouts are random, so a single pair of pauses says nothing. A round compares two medians."""
TRY_EVERY_S = 0.02
PATIENCE_S = 60


class Kvlab:
    """Stage 10, with the methods of `Etcd`."""

    writer = RedisWriter

    def __init__(self, world: ProcessWorld) -> None:
        self.world, self.names = world, world.members()
        self.ports = [world.info(name).port for name in self.names]

    @property
    def pids(self) -> list[int]:
        return [self.world.info(name).pid for name in self.world.up()]

    async def start(self, node: int) -> None:
        await self.world.restart(self.names[node])

    async def kill(self, node: int) -> None:
        await self.world.kill(self.names[node])

    async def leader(self) -> int | None:
        leader = await self.world.leader()
        return None if leader is None else self.names.index(leader)

    async def term(self) -> int:
        return max([(await self.world.standing(name)).term for name in self.names])


class Load(NamedTuple):
    per_second: float
    cpu_us: float
    """Of all nodes, for one write."""
    errors: int


class Workload(NamedTuple):
    size: int
    clients: int
    via: str
    goal: float | None
    """For our writes per second, divided by those of etcd."""


WORKLOADS = (
    Workload(SMALL, CLIENTS, "all nodes", 1.5),
    Workload(SMALL, CLIENTS, "the leader", 1),
    Workload(LARGE, CLIENTS, "all nodes", 1),
    Workload(SMALL, 1, "the leader", None),
)


def measure(rounds: int = ROUNDS, kills: int = KILLS, writes: int = LONG_WRITES) -> Iterator[Figure]:
    async def all_figures() -> list[Figure]:
        compared = [] if missing_tools("etcd") else [figure async for figure in _beside_etcd(rounds, kills)]
        return compared + (await _long_load(writes) if writes else [])

    yield from uvloop.run(all_figures())


async def _beside_etcd(rounds: int, kills: int) -> AsyncIterator[Figure]:
    async with AsyncExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        etcd = Etcd(folder, CONFIG)
        stack.push_async_callback(etcd.close)
        for node in range(CONFIG.nodes):
            await etcd.start(node)
        await stack.enter_async_context(world := ProcessWorld(CONFIG, data_dir=folder / "kvlab"))
        both: list[Kvlab | Etcd] = [Kvlab(world), etcd]
        for store in both:
            await _settled(store)
            await _load(store, store.ports, _for_s(LOAD_S / 2), SMALL)  # warms up
        if kills:
            pauses = [[await _pause_s(store) for store in both] for _ in range(kills)]
            ours_s, theirs_s = zip(*pauses, strict=True)
            parts = [slice(first, first + KILLS_OF_A_ROUND) for first in range(0, kills, KILLS_OF_A_ROUND)]
            ratios = [median(ours_s[part]) / median(theirs_s[part]) for part in parts]
            yield Ratio("pause after a killed leader, stage 10 / etcd", ratios, at_most=1.2)
            yield Figure("the same of stage 10", ours_s, "s")
            yield Figure("the same of etcd", theirs_s, "s")
        for workload in WORKLOADS:
            for figure in await _compared(both, workload, rounds):
                yield figure


async def _compared(both: Sequence[Kvlab | Etcd], workload: Workload, rounds: int) -> list[Figure]:
    size, clients, via, goal = workload
    loads: tuple[list[Load], list[Load]] = [], []
    for _ in range(rounds):
        for store, done in zip(both, loads, strict=True):
            leader = await _settled(store)
            ports = store.ports if via == "all nodes" else [store.ports[leader]]
            done.append(await _load(store, ports, _for_s(LOAD_S), size, clients))
    ratios = [ours.per_second / theirs.per_second for ours, theirs in zip(*loads, strict=True)]
    who = "one client" if clients == 1 else f"{clients} clients"
    figures: list[Figure] = [Ratio(f"{size} bytes, {who} via {via}, stage 10 / etcd", ratios, at_least=goal)]
    for name, done in zip(("stage 10", "etcd"), loads, strict=True):
        figures.append(Figure(f"writes of {name}", [load.per_second for load in done], "1/s"))
        figures.append(Figure("  CPU of a write, all nodes", [load.cpu_us for load in done], "µs"))
    return figures


def _for_s(seconds: float) -> Iterator[None]:
    """Yield until this time is over."""
    ends = time.monotonic() + seconds
    while time.monotonic() < ends:
        yield


async def _settled(store: Kvlab | Etcd) -> int:
    """Wait until every node takes writes. Return the leader."""
    async with asyncio.timeout(PATIENCE_S):
        while (leader := await store.leader()) is None:  # noqa: ASYNC110  # etcd has no event for it
            await asyncio.sleep(TRY_EVERY_S)
        for port in store.ports:
            while not await _write_once(store, port):  # noqa: ASYNC110
                await asyncio.sleep(TRY_EVERY_S)
    return leader


async def _write_once(store: Kvlab | Etcd, port: int) -> bool:
    with suppress(OSError), closing((writer := await store.writer.open(port)).transport):
        return await writer.put(b"probe", b"x")
    return False


async def _try_a_write(store: Kvlab | Etcd, port: int, back: asyncio.Event) -> None:
    if await _write_once(store, port):
        back.set()


async def _pause_s(store: Kvlab | Etcd) -> float:
    """Kill the leader, and return how long it takes until a write is ok again.

    A write that was passed to the dead leader may hang until its own timeout. So don't wait for it: begin a
    new one every few ms, at each of the other nodes in turn.
    """
    leader, back = await _settled(store), asyncio.Event()
    tries: list[asyncio.Task[None]] = []
    others = [port for port in store.ports if port != store.ports[leader]]
    began = time.monotonic()
    await store.kill(leader)
    async with asyncio.timeout(PATIENCE_S):
        while not back.is_set():
            tries.append(asyncio.create_task(_try_a_write(store, others[len(tries) % len(others)], back)))
            with suppress(TimeoutError):
                await asyncio.wait_for(back.wait(), TRY_EVERY_S)
    took_s = time.monotonic() - began
    for task in tries:
        task.cancel()
    await store.start(leader)
    await _settled(store)
    return took_s


async def _load(
    store: Kvlab | Etcd, ports: Sequence[int], turns: Iterable[object], size: int, clients: int = CLIENTS
) -> Load:
    """Let the clients write random keys, each as fast as it gets its answers: one write for each turn."""
    value = b"x" * size
    keys = cycle([b"key:%d" % number for number in Random().choices(range(KEYS), k=2 * KEYS)])
    shared = zip(turns, keys, strict=False)

    async def client(port: int) -> list[bool]:
        with closing((writer := await store.writer.open(port)).transport):
            return [await writer.put(key, value) for _, key in shared]

    began, cpu_s = time.monotonic(), _cpu_s(store)
    answers = [*chain(*await asyncio.gather(*[client(ports[i % len(ports)]) for i in range(clients)]))]
    took_s, cpu_s = time.monotonic() - began, _cpu_s(store) - cpu_s
    return Load(answers.count(True) / took_s, cpu_s / len(answers) * 1e6, answers.count(False))


def _cpu_s(store: Kvlab | Etcd) -> float:
    return sum(sum(psutil.Process(pid).cpu_times()[:2]) for pid in store.pids)


def _disk_mb(folder: Path) -> float:
    return sum(file.stat().st_size for file in folder.glob("n1.sqlite*")) / 1e6


async def _long_load(writes: int) -> list[Figure]:
    """Both rise and fall between two snapshots. So compare the peaks of the two halves of the run."""
    async with AsyncExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        world = await stack.enter_async_context(ProcessWorld(CONFIG, data_dir=folder))
        store = Kvlab(world)
        await _settled(store)
        term, errors, memory, disk = await store.term(), 0, [], []
        for _ in range(40):
            errors += (await _load(store, store.ports, range(max(1, writes // 40)), LARGE)).errors
            memory.append(max(psutil.Process(pid).memory_info().rss for pid in store.pids) / 1e6)
            disk.append(_disk_mb(folder))
        elections = await store.term() - term
    figures = [
        Figure(f"of {writes} writes of {LARGE} bytes, not ok", [errors], "writes"),
        Figure("elections meanwhile", [elections], "terms"),
    ]
    for what, sizes in (("memory", memory), ("disk", disk)):
        growth = max(sizes[20:]) / max(sizes[:20])
        figures.append(Ratio(f"peak of a node's {what}, second half / first", [growth], at_most=1.2))
        figures.append(Figure("the peak", [max(sizes)], "MB"))
    return figures


@click.command()
@click.option("--rounds", type=click.IntRange(1), default=ROUNDS, help="Measure each load this often.")
@click.option("--kills", type=click.IntRange(0), default=KILLS, help="Kill each leader this often.")
@click.option("--writes", type=click.IntRange(0), default=LONG_WRITES, help="Of the long load.")
def main(rounds: int, kills: int, writes: int) -> None:
    """Compare stage 10 with etcd."""
    sys.exit(report(measure(rounds, kills, writes)))


if __name__ == "__main__":
    main()
