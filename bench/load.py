"""The service-time model: whether it agrees with queueing theory and with real processes, and its cost."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Literal

import click

import kvlab
from bench.figure import Figure, Ratio
from bench.release import no_slower, side_by_side, with_release
from kvlab.config import BOOK_SERVICE_MS

SERVICE_TIME = f"{BOOK_SERVICE_MS}ms"

REQUESTS_BY_UTILIZATION = {0.5: 10_000, 0.8: 50_000, 0.9: 200_000}
"""A busier queue forgets its past more slowly, so its mean needs more requests."""

SERVED_MIN = 0.99
"""A cluster can serve a load if it serves this share of the requests, each within its patience."""
TRIAL_S = 4
FIRST_RATE = 64
PRECISION = 1.03
"""The search ends when a rate that is too high is at most this many times one that was served."""

# This script also runs with the kvlab of the release. So it may use only what that has.
LOADING = """
import time
from pathlib import Path
import kvlab

design = Path(kvlab.__file__).parents[1] / "docs" / "designs" / "chapter_9.py"
with kvlab.Cluster(design, nodes=50, service_time="1ms") as cluster:
    cluster.wait("1s")
    began = time.process_time()
    [result] = cluster.run("load 2500/s for 2s keys=5000 reads=80% arrivals=random patience=300ms")
    print(time.process_time() - began, result.partition(": ")[2])
"""


def measure() -> Iterator[Figure]:
    yield from against_theory()
    yield from against_processes()
    yield from scaling()
    yield from with_release(cost_of_a_request)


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


def cost_of_a_request(release: Path) -> Iterator[Figure]:
    """Send a load to `chapter_9.py` on 50 simulated servers. Each version runs its own copy of that file."""

    def one_round() -> tuple[float, float]:
        ours, theirs = side_by_side(release, ["-c", LOADING])
        return _request_ms(ours.output), _request_ms(theirs.output)

    yield from no_slower("CPU of a request on 50 servers", one_round, "ms")


def _request_ms(output: str) -> float:
    """Return the processor time of one request. Raises ClickException unless all were served."""
    took_s, offered, _, served, *_ = output.split()  # "5000 offered, 5000 served" follows the time
    if served != offered:
        raise click.ClickException(f"expected all requests to be served, but got {output}")
    return 1000 * float(took_s) / int(offered)
