"""Measure the lab with our finished design on five real processes: its keys, and what it costs the nodes."""

from __future__ import annotations

import shutil
import socket
import tempfile
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from statistics import quantiles

import psutil

from bench.figure import Figure, Ratio, divided
from bench.lab import AT_REST, PORT, Terminal, key_to_paint
from kvlab.design.examples import example

DESIGN = str(example("dynamo"))
KEY_AT_MOST = 1.5
"""Times the p95 of stage 9."""
IDLE_AT_MOST = 1.35
"""Times the processor time of the same nodes under `kvlab up`, which doesn't watch them."""
ROUNDS = 3
KEYS = 100
"""Of 40 keys, the two slowest would decide the p95, and the first key is always slow."""
IDLE_ROUNDS, SETTLE_S, IDLE_S = 15, 2, 4
CLUSTER = ("--nodes", "5", "--timeout", "200")


def measure() -> Iterator[Figure]:
    yield from _keys()
    yield from _idle()


def _keys() -> Iterator[Figure]:
    """The lab fuzzes a design when it starts, so that runs in the background of the first keys."""
    ours, stage = [], []
    for _ in range(ROUNDS):
        stage.append(_key_ms("9"))
        ours.append(_key_ms(DESIGN))
    yield Figure(f"design lab: key to paint, p95 of {KEYS}", ours, "ms")
    yield Ratio("key to paint, our design / stage 9, p95", divided(ours, stage), at_most=KEY_AT_MOST)


def _key_ms(stage: str) -> float:
    lab = Terminal("lab", stage, *CLUSTER)
    try:
        lab.wait_for(AT_REST, lab.started)
        return quantiles(key_to_paint(lab, KEYS), n=20)[-1]
    finally:
        lab.close()


def _idle() -> Iterator[Figure]:
    """The ratio differs more between two starts than within one. So each round has new clusters."""
    with tempfile.TemporaryDirectory() as folder:
        file = shutil.copy(DESIGN, Path(folder, "mydb_grows.py"))  # the lab starts no fuzzer for this name
        watched, alone = zip(*(_idle_shares(str(file)) for _ in range(IDLE_ROUNDS)), strict=True)
    yield Figure("design lab: five idle nodes, share of a core", watched, "")
    yield Ratio(
        "idle nodes' processor time, in the lab / alone", divided(watched, alone), at_most=IDLE_AT_MOST
    )


def _idle_shares(file: str) -> tuple[float, float]:
    """Run both clusters at the same time, so a busy machine slows them alike. Both have the same one cart."""
    with (
        closing(Terminal("lab", file, *CLUSTER)) as lab,
        closing(Terminal("up", file, *CLUSTER, "--port", str(PORT))) as alone,
    ):
        lab.wait_for(AT_REST, lab.started)
        alone.wait_for("redis-cli", alone.started)
        with socket.create_connection(("127.0.0.1", PORT)) as client:
            client.sendall(b"SET cart:42 milk\r\n")
            if (answer := client.recv(100)) != b"+OK\r\n":
                raise RuntimeError(f"`kvlab up` has answered {answer!r}")
        lab.watch(SETTLE_S)
        before = _nodes_s(lab), _nodes_s(alone)
        lab.watch(IDLE_S)
        return (_nodes_s(lab) - before[0]) / IDLE_S, (_nodes_s(alone) - before[1]) / IDLE_S


def _nodes_s(program: Terminal) -> float:
    return sum(map(_processor_s, program.process.children(recursive=True)))


def _processor_s(process: psutil.Process) -> float:
    """On Linux, psutil counts in steps of 10 ms, and an idle node uses only a few of those."""
    threads = [*Path(f"/proc/{process.pid}/task").glob("*/schedstat")]
    if not threads:
        return float(sum(process.cpu_times()[:2]))
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9
