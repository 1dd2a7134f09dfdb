"""What a message costs in the simulator, compared with the bare program on a heap of timers.

And how fast it runs a design, compared with the last release.
"""

from __future__ import annotations

import asyncio
import heapq
import os
import subprocess
import sys
import tempfile
import time
import zipfile
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from random import Random
from typing import cast

import click

from bench import bare_replica
from bench.figure import Figure, Invariant, Ratio, seconds
from kvlab.config import ClusterConfig
from kvlab.messages import Frame, decode, encode
from kvlab.world.sim import SimWorld

OPERATIONS = 3000
CLIENTS = 3
ROUNDS = 9
AT_MOST = 12
"""Times the bare program's processor time. It has no clients, timeouts, faults or events."""

ROOT = Path(__file__).resolve().parent.parent
PARTS = ("kvlab", "chapters", "docs/designs")
"""What a release needs to run its checks."""
RELEASE = "6b2333b8"
"""The commit of the last release."""
BEFORE_MILESTONES = "04043527"
"""The commit of 0.9.0. The goals for a reader's waits are fractions of its times, so they stay with it."""
AT_LEAST = 0.95
"""Times its runs a second. This guards against a slower release, and leaves room for the machine's noise."""


def measure() -> Iterator[Figure]:
    rounds = [(_once(seed), _bare_once(seed)) for seed in range(ROUNDS)]
    ratios = [bare / ours for ours, bare in rounds]
    yield Ratio("CPU of a simulated message, stage 5 / bare", ratios, at_most=AT_MOST)
    yield Figure("simulated messages a second, stage 5", [ours for ours, _ in rounds], "1/s")

    world = _stepped(20_000)
    back = [seconds(lambda: list(world.rewinding(SimWorld(world.config), world.steps - 1))) for _ in range(5)]
    what = "making the world of step 20,000 again, to branch there"  # to look back, the lab uses its log
    yield Figure(what, [1000 * run for run in back], "ms")
    yield from against_release()


def against_release() -> Iterator[Figure]:
    with tempfile.TemporaryDirectory(prefix="kvlab-release-") as folder:
        if problem := unpack_release(Path(folder)):
            click.echo(f"Not measured: a design's runs, compared with release {RELEASE}. {problem}", err=True)
        else:
            yield from _compared(Path(folder))


def unpack_release(folder: Path, parts: Sequence[str] = PARTS, commit: str = "") -> str:
    """Put these parts of the last release, or of a commit, into this folder. Return why not, or ""."""
    archive = folder / "release.zip"
    command = ["git", "-C", str(ROOT), "archive", f"--output={archive}", commit or RELEASE, *parts]
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        return "Its code comes from git, which isn't installed."
    if done.returncode:
        return f"That needs a clone with the whole history, but git says: {done.stderr.strip()}"
    with zipfile.ZipFile(archive) as files:
        files.extractall(folder)
    return ""


def _compared(release: Path) -> Iterator[Figure]:
    """Two processes take turns with each saved plan. So a busy moment slows down both."""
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
            ratios.append(theirs_s / ours_s)
            rates.append(3 * len(plans) / ours_s)
    del ratios[0], rates[0]  # the first round compiles the designs
    yield Ratio("runs of a design a second, this code / last release", ratios, at_least=AT_LEAST)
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
