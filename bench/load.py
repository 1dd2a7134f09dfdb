"""The service-time model: whether it agrees with queueing theory and with real processes, and its cost."""

from __future__ import annotations

import math
import os
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Literal, NamedTuple

import click

import kvlab
from bench.cases import TIMING
from bench.figure import Figure, Invariant, Ratio
from bench.simulator import RELEASE, ROOT, unpack_release
from kvlab.config import BOOK_SERVICE_MS

SERVICE_TIME = f"{BOOK_SERVICE_MS}ms"
ROUNDS = 3

REQUESTS_BY_UTILIZATION = {0.5: 10_000, 0.8: 50_000, 0.9: 200_000}
"""A busier queue forgets its past more slowly, so its mean needs more requests."""

SERVED_MIN = 0.99
"""A cluster can serve a load if it serves this share of the requests, each within its patience."""
TRIAL_S = 4
FIRST_RATE = 64
PRECISION = 1.03
"""The search ends when a rate that is too high is at most this many times one that was served."""

CHECKED_CHAPTERS = (3, 5, 7)
DESIGNS = Path("docs/designs")

# The two scripts also run with the kvlab of the release. So they may use only what that has.
FUZZING = """
import hashlib, sys, time
from kvlab.design.loader import declared
from kvlab.fuzz.search import hurried, search

configs, began = [hurried(5), hurried(declared(sys.argv[1]))], time.process_time()
runs = [run for config in configs for run in search(config, range(1, 5))]
took_s = time.process_time() - began
outcomes = [(str(run.kind), run.asked, run.answered, run.struck) for run in runs]
print(took_s, hashlib.sha256(repr(outcomes).encode()).hexdigest())
"""
LOADING = """
import sys, time
from kvlab.cluster import Cluster

design, options, *service_time = sys.argv[1:]
with Cluster(design, nodes=50, **{"service_time": ms for ms in service_time}) as cluster:
    cluster.wait("1s")
    began = time.process_time()
    [result] = cluster.run(f"load 2500/s for 2s keys=5000 reads=80% {options}")
    print(time.process_time() - began, result.partition(": ")[2])
"""


def measure() -> Iterator[Figure]:
    yield from against_theory()
    yield from against_processes()
    yield from scaling()
    with TemporaryDirectory(prefix="kvlab-release-") as folder:
        if problem := unpack_release(Path(folder)):
            click.echo(f"Not measured: processor time, compared with release {RELEASE}. {problem}", err=True)
            return
        yield from cost_of_checks(Path(folder))
        yield from cost_of_the_fuzzer(Path(folder))
        yield from cost_of_a_request(Path(folder))


# -- latency ---------------------------------------------------------------------------------------


def against_theory() -> Iterator[Figure]:
    for utilization, requests in REQUESTS_BY_UTILIZATION.items():
        rate = round(utilization * 1000 / BOOK_SERVICE_MS)
        with kvlab.Cluster(1, service_time=SERVICE_TIME) as cluster:
            figures = cluster.load(rate, f"{requests // rate}s", arrivals="random")
        mean_ms = math.inf if figures.mean_ms is None else figures.mean_ms
        ratio = mean_ms / md1_latency_ms(BOOK_SERVICE_MS, utilization)
        yield Ratio(f"mean latency at {utilization:.0%} busy / M/D/1", [ratio], at_least=0.9, at_most=1.1)


def md1_latency_ms(service_ms: float, utilization: float) -> float:
    """Return the mean time in an M/D/1 queue and its server, by the Pollaczek-Khinchine formula."""
    return service_ms + service_ms * utilization / (2 * (1 - utilization))


# -- capacity --------------------------------------------------------------------------------------


def against_processes() -> Iterator[Figure]:
    for stage, nodes in (1, 1), (5, 3):
        simulated, real = capacity(stage, nodes, "sim"), capacity(stage, nodes, "process")
        what = f"highest load of stage {stage}"
        yield Ratio(f"{what}, processes / simulator", [real / simulated], at_least=0.85, at_most=1.15)
        yield Figure(f"{what}, simulator", [simulated], "1/s")


def scaling() -> Iterator[Figure]:
    few, many = capacity(9, 5, "sim"), capacity(9, 50, "sim")
    yield Ratio("highest load of stage 9, 50 servers / 5", [many / few], at_least=5)
    yield Figure("highest load of stage 9, 5 servers", [few], "1/s")


def capacity(stage: int, nodes: int, world: Literal["sim", "process"]) -> int:
    """Return the most requests a second that such a cluster can serve. Each trial gets a new cluster."""

    def can_serve(rate: int) -> bool:
        with kvlab.Cluster(stage, world=world, nodes=nodes, service_time=SERVICE_TIME) as cluster:
            figures = cluster.load(
                rate, f"{TRIAL_S}s", arrivals="random", patience="300ms", keys=5000, reads="80%"
            )
        return figures.served >= SERVED_MIN * figures.offered

    return highest_rate(can_serve)


def highest_rate(can_serve: Callable[[int], bool]) -> int:
    """Double the rate until it's too high, and then bisect. Return 0 if no rate is served."""
    served, too_high = 0, FIRST_RATE
    while can_serve(too_high):
        served, too_high = too_high, 2 * too_high
    while too_high > max(served + 1, served * PRECISION):
        middle = (served + too_high) // 2
        if can_serve(middle):
            served = middle
        else:
            too_high = middle
    return served


# -- processor time --------------------------------------------------------------------------------


class Timed(NamedTuple):
    """What a script has printed: its processor time, and then a text."""

    seconds: float
    text: str


def cost_of_checks(release: Path) -> Iterator[Figure]:
    """Time the checks of the release's own files, because ours may have changed."""
    ratios = []
    for seed in range(1, ROUNDS + 1):
        ours_s = theirs_s = 0.0
        for chapter in CHECKED_CHAPTERS:
            arguments = f"mydb-{chapter}", release / DESIGNS / f"chapter_{chapter}.py", seed
            ours, theirs = side_by_side(TIMING, release, arguments, arguments)
            ours_s, theirs_s = ours_s + ours.seconds, theirs_s + theirs.seconds
        ratios.append(ours_s / theirs_s)
    yield Ratio("CPU of checks, this code / last release", ratios, at_most=1.05)


def cost_of_the_fuzzer(release: Path) -> Iterator[Figure]:
    arguments = [release / DESIGNS / "abd.py"]
    rounds = [side_by_side(FUZZING, release, arguments, arguments) for _ in range(ROUNDS)]
    ratios = [ours.seconds / theirs.seconds for ours, theirs in rounds]
    yield Ratio("CPU of the fuzzer, this code / last release", ratios, at_most=1.05)
    digests = {run.text for both in rounds for run in both}
    yield Invariant("different results of those runs of the fuzzer", [len(digests)], "results", at_most=1)


def cost_of_a_request(release: Path) -> Iterator[Figure]:
    """Compare a modeled request with one of the release, which has no queues, and its own design."""
    limits = release / "kvlab" / "stage.py"
    text = limits.read_text(encoding="utf-8")
    limits.write_text(text.replace("\nNODES_MAX = 12\n", "\nNODES_MAX = 50\n"), encoding="utf-8")
    modeled = ROOT / DESIGNS / "chapter_9.py", "arrivals=random patience=300ms", "1ms"
    plain = release / DESIGNS / "chapter_9.py", ""
    rounds = [side_by_side(LOADING, release, modeled, plain) for _ in range(ROUNDS)]
    ratios = [_request_ms(ours) / _request_ms(theirs) for ours, theirs in rounds]
    yield Ratio("CPU of a request on 50 servers, this code / last release", ratios, at_most=0.7)
    yield Figure("CPU of a request on 50 servers", [_request_ms(ours) for ours, _ in rounds], "ms")


def _request_ms(load: Timed) -> float:
    """Return the processor time of one request. Raises ClickException unless all were served."""
    offered, _, served, *_ = load.text.split()  # "5000 offered, 5000 served", or "5000 operations: 5000 ok"
    if served != offered:
        raise click.ClickException(f"expected all requests to be served, but got {load.text}")
    return 1000 * load.seconds / int(offered)


def side_by_side(
    script: str, release: Path, ours: Sequence[object], theirs: Sequence[object]
) -> tuple[Timed, Timed]:
    """Run a script with this kvlab and with the release, each with its arguments.

    Both run at once, on the same core where that's possible. So a busy moment slows down both.
    """
    with _start(script, ROOT, ours) as first, _start(script, release, theirs) as second:
        return _result_of(first), _result_of(second)


def _start(script: str, code: Path, arguments: Sequence[object]) -> subprocess.Popen[str]:
    command = [sys.executable, "-P", "-c", script, *map(str, arguments)]
    env = os.environ | {"PYTHONPATH": str(code)}
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=env)
    if sys.platform == "linux":
        os.sched_setaffinity(process.pid, {min(os.sched_getaffinity(0))})
    return process


def _result_of(process: subprocess.Popen[str]) -> Timed:
    printed, _ = process.communicate()
    if process.returncode:
        raise click.ClickException("a timed script has failed. The error is above")
    seconds, _, text = printed.partition(" ")
    return Timed(float(seconds), text)
