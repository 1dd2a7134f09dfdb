"""How long it takes to judge seeds, check registers, and find and shrink a failure, on one core."""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from bench.figure import Figure, Invariant, seconds
from bench.release import no_slower, side_by_side, with_release
from kvlab.check.history import Operation
from kvlab.check.linearizability import by_search
from kvlab.check.linearizability_zones import by_zones
from kvlab.config import ClusterConfig
from kvlab.design.loader import declared
from kvlab.errors import Outcome
from kvlab.fuzz.judge import judge
from kvlab.fuzz.plan import SETTLE_MS, SPAN_MS, plan
from kvlab.fuzz.search import hurried, search
from kvlab.fuzz.shrink import shrink
from tests.fuzz.planted import Hasty, with_node
from tests.helpers.variants import design_file, design_files
from tests.pitfalls.designs import DESIGNS

FOUR = ClusterConfig(stage=4, timeout_ms=200)

# This script also runs with the kvlab of the release. So it may use only what that has.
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


def measure() -> Iterator[Figure]:
    virtual_s = (SPAN_MS + SETTLE_MS) / 1000
    runs = [seconds(partial(_judge, first)) for first in (1, 101, 201)]
    scaled = [run * 20 / virtual_s for run in runs]
    yield Figure("100 seeds of 20 virtual s, stage 4, checked", scaled, "s")
    made = with_node(Hasty)
    failing = [judged for seed in range(1, 60) if (judged := judge(plan(FOUR, seed), made)).failed]
    runs = [seconds(partial(shrink, judged, made)) for judged in failing[:10]]
    yield Figure("a planted bug, made small", runs, "s")
    unique, repeating = _history(10_000, unique=True), _history(1000, unique=False)
    runs = [1000 * seconds(lambda: by_zones(unique)) for _ in range(5)]
    yield Figure("zones, 10,000 operations", runs, "ms")
    runs = [1000 * seconds(lambda: by_search(repeating)) for _ in range(5)]
    yield Figure("search for an order, 1,000 operations, 10 clients", runs, "ms")
    yield from _designs()
    yield from with_release(against_release)


def against_release(release: Path) -> Iterator[Figure]:
    """Fuzz stage 5 and the release's `abd.py` with both versions, which must do the same runs."""
    digests: set[str] = set()

    def one_round() -> tuple[float, float]:
        runs = side_by_side(release, ["-c", FUZZING, release / "docs" / "designs" / "abd.py"])
        (ours_s, our_digest), (theirs_s, their_digest) = (run.output.split() for run in runs)
        digests.update((our_digest, their_digest))
        return float(ours_s), float(theirs_s)

    yield from no_slower("CPU of the fuzzer", one_round)
    yield Invariant("different results of those runs of the fuzzer", [len(digests)], "results", at_most=1)


def _designs() -> Iterator[Figure]:
    runs = [_to_the_counterexample() for _ in range(3)]
    yield Figure("from a saved node with a mistake to its counterexample", runs, "s")
    runs = sorted(seconds(partial(_find, path)) for path in design_files(DESIGNS / "wrong"))
    yield Figure("ten wrong nodes, the ninth to be found", runs[8:9], "s")
    yield Figure("ten wrong nodes, the last to be found", runs[9:], "s")


def _to_the_counterexample() -> float:
    """Return the real time from the start of `kvlab fuzz` to the first line of its report."""
    with TemporaryDirectory() as folder:
        wrong = design_file(DESIGNS / "wrong" / "abd_no_write_back")
        command = [sys.executable, "-m", "kvlab", "fuzz", str(wrong), "--out", folder]
        begun = time.perf_counter()
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as fuzzing:
            assert fuzzing.stdout is not None
            first = fuzzing.stdout.readline()
            took = time.perf_counter() - begun
            report = first + fuzzing.stdout.read()
            _, errors = fuzzing.communicate()
    assert "breaks linearizable" in " ".join(report.split()), report + errors
    return took


def _find(path: Path) -> None:
    assert any(run.failed for run in search(hurried(declared(path))))


def _judge(first: int) -> None:
    for seed in range(first, first + 100):
        judge(plan(FOUR, seed))


def _history(count: int, *, unique: bool) -> list[Operation]:
    """Return the history of a register with ten clients. An operation takes up to ten times the gap between
    two."""
    random = Random(1)
    operations = []
    value: tuple[bytes, ...] = ()
    free = [0.0] * 10
    for number in range(count):
        client = number % 10
        start, end = max(free[client], number - random.uniform(0, 9)), number + random.uniform(0.1, 0.9)
        free[client] = end + 0.01
        if random.random() < 0.5:
            value = (b"%d" % (number if unique else number % 7),)
            operations.append(Operation("put", b"k", "n1", start, end, Outcome.OK, value[0]))
        else:
            operations.append(Operation("get", b"k", "n1", start, end, Outcome.OK, found=value))
    return operations
