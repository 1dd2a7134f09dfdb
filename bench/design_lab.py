"""Measure the lab with our finished design on five real processes: its keys, and what it costs the nodes."""

from __future__ import annotations

from collections.abc import Iterator
from statistics import quantiles

from bench.figure import Figure, Ratio, divided
from bench.lab import AT_REST, Terminal, key_to_paint
from kvlab.design.examples import example

DESIGN = str(example("dynamo"))
KEY_AT_MOST = 1.5
"""Times the p95 of stage 9."""
IDLE_AT_MOST = 1.2
"""Times the processor time of the same nodes under `kvlab up`, which doesn't watch them."""
ROUNDS = 3
IDLE_S = 20
"""Idle nodes use little, and the system counts their time in steps of 10 ms."""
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
    yield Figure("design lab: key to paint, p95 of 40", ours, "ms")
    yield Ratio("key to paint, our design / stage 9, p95", divided(ours, stage), at_most=KEY_AT_MOST)


def _key_ms(stage: str) -> float:
    lab = Terminal("lab", stage, *CLUSTER)
    try:
        lab.wait_for(AT_REST, lab.started)
        return quantiles(key_to_paint(lab), n=20)[-1]
    finally:
        lab.close()


def _idle() -> Iterator[Figure]:
    """Both clusters run at the same time, so a busy machine slows them alike."""
    lab = Terminal("lab", DESIGN, *CLUSTER)
    lab.wait_for("no failure found", lab.started)
    alone = Terminal("up", DESIGN, *CLUSTER)
    try:
        alone.wait_for("redis-cli", alone.started)
        lab.watch(3)
        watched, unwatched = [], []
        for _ in range(ROUNDS):
            before = _nodes_s(lab), _nodes_s(alone)
            lab.watch(IDLE_S)
            watched.append(_nodes_s(lab) - before[0])
            unwatched.append(_nodes_s(alone) - before[1])
    finally:
        lab.close()
        alone.close()
    yield Figure("design lab: five idle nodes, share of a core", [took / IDLE_S for took in watched], "")
    yield Ratio(
        "idle nodes' processor time, in the lab / alone", divided(watched, unwatched), at_most=IDLE_AT_MOST
    )


def _nodes_s(program: Terminal) -> float:
    return sum(sum(child.cpu_times()[:2]) for child in program.process.children(recursive=True))
