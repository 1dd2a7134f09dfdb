"""The cost of a replicated write: the processor time of all five nodes, compared with a bare program.

The bare program (bench/bare_replica.py) sends the same messages and does nothing else. Both run in turn, so a
change of the machine's speed affects both. Needs redis-benchmark.
"""

from __future__ import annotations

import asyncio
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import psutil

from bench.figure import Figure, Ratio, divided
from bench.ports import free_ports, missing_tools, wait_for
from kvlab.config import ClusterConfig
from kvlab.world.process.supervisor import ProcessWorld

NODES = 5
ROUNDS = 20
WRITES = 5_000
AT_MOST = {5: 2.0, 9: 3.0}
"""Times the bare program's processor time, for each stage measured."""
PATIENCE_MS = 30_000
"""On a busy machine, no node may count as failed: stand-ins would do work that the bare program doesn't."""


def measure() -> Iterator[Figure]:
    if missing_tools("redis-benchmark"):
        return
    for stage, most in AT_MOST.items():
        ours, bare = asyncio.run(_measure(stage))
        yield Ratio(f"CPU of a write, all nodes, stage {stage} / bare", divided(ours, bare), at_most=most)
        yield Figure(f"the same of stage {stage}", ours, "µs")
        yield Figure(f"the same of the bare program, stage {stage}'s messages", bare, "µs")


async def _measure(stage: int) -> tuple[list[float], list[float]]:
    """Microseconds for each write, in turn: the cluster's and the bare program's."""
    ms = PATIENCE_MS
    config = ClusterConfig(stage=stage, nodes=NODES, timeout_ms=ms, suspect_ms=ms, fail_ms=ms)
    with bare_cluster(stage) as bare:
        async with ProcessWorld(config) as world:
            nodes = [world.info(f"n{i + 1}") for i in range(NODES)]
            clusters = [(nodes[0].port, [node.pid for node in nodes]), bare]
            every = [[cost_us(*cluster, number) for cluster in clusters] for number in range(1 + ROUNDS)]
    rounds = every[1:]  # the first round warms up
    return [ours for ours, _ in rounds], [theirs for _, theirs in rounds]


@contextmanager
def bare_cluster(stage: int) -> Iterator[tuple[int, list[int]]]:
    """Run the bare program. When all its nodes are ready, yield the first one's port and all their pids."""
    ports = free_ports(2 * NODES)
    client_ports, peer_ports = ports[:NODES], ports[NODES:]
    command = [sys.executable, "-m", "bench.bare_replica", str(stage)]
    processes = [
        subprocess.Popen([*command, *map(str, (index, port, *peer_ports))])
        for index, port in enumerate(client_ports)
    ]
    try:
        for port in client_ports:
            wait_for(port)
        yield client_ports[0], [process.pid for process in processes]
    finally:
        for process in processes:
            process.kill()
            process.wait()


def cost_us(port: int, pids: list[int], round_number: int) -> float:
    """Microseconds of processor time that one write costs all these processes.

    Nearly every write has a key of its own. redis-benchmark never reads, so a key written often collects
    siblings. The bare program has none. Two starts of redis-benchmark often draw the same random numbers, so
    each key begins with the number of its round.
    """
    key = f"{round_number:03}:__rand_int__"
    before_s = _spent_s(pids)
    subprocess.run(
        f"redis-benchmark -q -c 50 -r 100000000 -p {port} -n {WRITES} SET {key} xxx".split(),
        capture_output=True,
        check=True,
        timeout=120,  # if no node answers, it never ends
    )
    return (_spent_s(pids) - before_s) / WRITES * 1e6


def _spent_s(pids: list[int]) -> float:
    return sum(sum(psutil.Process(pid).cpu_times()[:2]) for pid in pids)
