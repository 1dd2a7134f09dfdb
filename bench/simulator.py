"""What a message costs in the simulator, compared with the bare program on a heap of timers.

And how fast it runs a design, compared with the last release.
"""

from __future__ import annotations

import asyncio
import heapq
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from random import Random
from typing import cast

import click

from bench import bare_replica
from bench.figure import Figure, Invariant, Ratio, seconds
from bench.release import ROOT, SLOWER_AT_MOST, with_release
from kvlab.config import ClusterConfig
from kvlab.messages import Frame, decode, encode
from kvlab.world.sim import SimWorld

OPERATIONS = 3000
CLIENTS = 3
ROUNDS = 9
AT_MOST = 12
"""Times the bare program's processor time. It has no clients, timeouts, faults or events."""


def measure() -> Iterator[Figure]:
    rounds = [(_once(seed), _bare_once(seed)) for seed in range(ROUNDS)]
    ratios = [bare / ours for ours, bare in rounds]
    yield Ratio("CPU of a simulated message, stage 5 / bare", ratios, at_most=AT_MOST)
    yield Figure("simulated messages a second, stage 5", [ours for ours, _ in rounds], "1/s")

    world = _stepped(20_000)
    back = [seconds(lambda: list(world.rewinding(SimWorld(world.config), world.steps - 1))) for _ in range(5)]
    what = "making the world of step 20,000 again, to branch there"  # to look back, the lab uses its log
    yield Figure(what, [1000 * run for run in back], "ms")
    yield from with_release(against_release)


def against_release(release: Path) -> Iterator[Figure]:
    """Let two processes take turns with each saved plan. So a busy moment slows down both."""
    plans = sorted(ROOT.glob("bench/plans/*.scenario"))
    ratios, rates, different = [], [], set()
    with _replayer(ROOT) as ours, _replayer(release) as theirs:
        for _ in range(1 + ROUNDS):
            ours_s = theirs_s = 0.0
            for plan in 3 * plans:
                (one_s, one), (other_s, other) = _replay(ours, plan), _replay(theirs, plan)
                ours_s, theirs_s = ours_s + one_s, theirs_s + other_s
                if one != other:
                    different.add(plan)
            ratios.append(ours_s / theirs_s)
            rates.append(3 * len(plans) / ours_s)
    del ratios[0], rates[0]  # the first round compiles the designs
    yield Ratio("CPU of a design's run / last release", ratios, at_most=SLOWER_AT_MOST)
    yield Figure("runs of a design a second", rates, "1/s")
    yield Invariant("plans whose history differs from the release's", [len(different)], "plans", at_most=0)


def _replayer(code: Path) -> subprocess.Popen[str]:
    """Start replay.py with the kvlab in this folder."""
    command = [sys.executable, "-P", str(ROOT / "bench" / "replay.py")]
    env = os.environ | {"PYTHONPATH": str(code)}
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env)


def _replay(replayer: subprocess.Popen[str], plan: Path) -> tuple[float, str]:
    """Return the processor time of one run, and the digest of its history."""
    assert replayer.stdin is not None
    assert replayer.stdout is not None
    print(plan, file=replayer.stdin, flush=True)
    if not (answer := replayer.stdout.readline()):
        raise click.ClickException(f"{plan.name} didn't run. The error is above")
    took_s, digest = answer.split()
    return float(took_s), digest


def _stepped(steps: int) -> SimWorld:
    """Return a world of stage 4 that has made this many steps."""
    world = SimWorld(ClusterConfig(stage=4, seed=1))
    world.submit(lambda world: world.start())
    i = 0
    while world.steps < steps:
        key, i = b"k%d" % (i % 97), i + 1
        written = world.submit(partial(SimWorld.put, key=key, value=b"v%d" % i))
        while not written.done() and world.steps < steps:
            world.step()
    return world


def _once(seed: int) -> float:
    """Return the messages in a second of processor time."""
    world = SimWorld(ClusterConfig(stage=5, seed=seed))

    async def client(number: int) -> None:
        for i in range(OPERATIONS // CLIENTS):
            await world.put(b"k%d" % (i % 97), b"v%d" % i, via=f"n{number}")

    async def main() -> None:
        async with world:
            await asyncio.gather(*(client(number) for number in range(1, CLIENTS + 1)))

    started = time.process_time()
    world.run(main())
    return world.network.messages / (time.process_time() - started)


class BareNetwork:
    """Five bare nodes. Their messages are encoded, and wait in a heap for a random time."""

    def __init__(self, seed: int) -> None:
        self.random, self.now, self.messages = Random(seed), 0.0, 0
        self.flying: list[tuple[float, int, int, bytes]] = []
        self.nodes = [bare_replica.Node(5, index, 5) for index in range(5)]
        for node in self.nodes:
            node.peers = {to: cast(bare_replica.Peer, BareLink(self, node.index, to)) for to in range(5)}

    def run(self) -> None:
        """Deliver messages until none is left."""
        while self.flying:
            self.now, sender, to, data = heapq.heappop(self.flying)
            node = self.nodes[to]
            node.on_frame(node.peers[sender], decode(data))


class BareLink:
    """The way from one bare node to another."""

    def __init__(self, network: BareNetwork, sender: int, to: int) -> None:
        self.network, self.sender, self.to = network, sender, to

    def send(self, frame: Frame) -> None:
        network = self.network
        network.messages += 1
        due = network.now + network.random.random()
        heapq.heappush(network.flying, (due, self.sender, self.to, encode(frame)))


def _bare_once(seed: int) -> float:
    """Return the same for the bare program."""
    network = BareNetwork(seed)
    started = time.process_time()
    for i in range(OPERATIONS // CLIENTS):
        for node in network.nodes[:CLIENTS]:
            node.write(b"k%d" % (i % 97), b"v%d" % i, lambda _: None)
        network.run()
    return network.messages / (time.process_time() - started)
