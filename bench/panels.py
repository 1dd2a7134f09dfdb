"""Measure what the lab's four panels and its check of each read cost, against the last release."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from pathlib import Path
from statistics import median

from bench.figure import Figure, Ratio
from bench.lab import AT_REST, Terminal
from bench.release import ROOT, no_slower, with_release

LARGE = 200, 50
GROWTH_AT_MOST = 1.1
KEYS = 60
LOAD_RATE, WARM_UP_S, LOAD_S = 500, 3, 6
LOADS = {
    "stage 6": ("6", ()),
    "stage 5, cut, R = W = 1": ("5", ("quorum r=1 w=1", "partition n1 n2 | others")),
}
"""In the second one, about a third of the reads get a mark."""
MEMORY_RATE, FILL_S, MEMORY_S = 1000, 30, 30


def measure() -> Iterator[Figure]:
    yield from with_release(_against_release)
    yield from _memory()


def _against_release(release: Path) -> Iterator[Figure]:
    what = f"200x50: key to four panels, median of {KEYS}"
    yield from no_slower(what, lambda: (_key_ms(ROOT), _key_ms(release)), "ms")
    for name, (stage, lines) in LOADS.items():
        yield from no_slower(f"lab's share of a core, {name}", partial(_shares, release, stage, lines), "")


def _key_ms(code: Path) -> float:
    """Go from tab 2 back to the first tab. That draws all rows again, so no key needs longer."""
    with closing(Terminal("lab", "6", "--no-animation", code=code, size=LARGE)) as lab:
        lab.wait_for(AT_REST, lab.started)
        lab.press("w")  # after that, a first visit has the panels too
        lab.wait_for("s06_clocks.py", lab.started)
        lab.watch(1)
        took = []
        for _ in range(KEYS):
            lab.press("2")
            lab.last_output(lab.started)
            pressed = time.perf_counter()
            lab.press("1")
            took.append(1000 * lab.last_output(pressed))
    return median(took)  # the p95 differs between rounds by more than the tolerance


def _loaded(code: Path, stage: str, lines: tuple[str, ...], rate: int) -> Terminal:
    lab = Terminal("lab", stage, code=code)
    lab.wait_for(AT_REST, lab.started)
    for line in (*lines, f"load {rate}/s for 300s"):
        lab.press(f":{line}\r")
        lab.watch(0.3)
    return lab


def _shares(release: Path, stage: str, lines: tuple[str, ...]) -> tuple[float, float]:
    return _share(ROOT, stage, lines), _share(release, stage, lines)


def _share(code: Path, stage: str, lines: tuple[str, ...]) -> float:
    with closing(_loaded(code, stage, lines, LOAD_RATE)) as lab:
        lab.watch(WARM_UP_S)
        return lab.watch(LOAD_S)


def _memory() -> Iterator[Figure]:
    """By the first figure, the log and the histories are full."""
    with closing(_loaded(ROOT, *LOADS["stage 5, cut, R = W = 1"], MEMORY_RATE)) as lab:
        lab.watch(FILL_S)
        before = lab.memory_mb()
        lab.watch(MEMORY_S)
        after = lab.memory_mb()
    yield Ratio(
        f"lab: memory growth in {MEMORY_S} s of such a load", [after / before], at_most=GROWTH_AT_MOST
    )
