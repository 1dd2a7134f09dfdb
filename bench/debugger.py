"""Measure the debugger in a terminal: from a key to the last byte of its picture.

Each round steps through a short failure of chapter 5, and through one of chapter 9 with all its gossip. It
compares that with a key in the lab.
"""

from __future__ import annotations

import contextlib
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from bench.figure import Figure, Ratio, divided
from bench.game import ARROW_KEYS, AT_MOST, ROUNDS, in_the_lab, p95
from bench.lab import Terminal
from kvlab.course.mydb.step import mydb

MISTAKES = {
    5: ("reads_the_newest", "max(answers.values())", "min(answers.values())"),
    9: ("repairs_a_missing_cart", "theirs.get(child)", "theirs.get(child, digest)"),
}
"""By chapter: a check, and a replacement in our file that makes it fail."""
UP, DOWN, LEFT, RIGHT = (ARROW_KEYS[arrow] for arrow in ("up", "down", "left", "right"))
TOUR = (UP, DOWN, "b", "v", RIGHT, RIGHT, "v", "m", "\r", "\r", DOWN, LEFT, RIGHT, "n")
"""Keys for each kind of step. Each draws something, if only why it does nothing there."""
TOURS = 5


def measure() -> Iterator[Figure]:
    key_ms = []
    step_ms: dict[int, list[float]] = {chapter: [] for chapter in MISTAKES}
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        for _ in range(ROUNDS):
            key_ms.append(p95(in_the_lab()))
            for chapter in MISTAKES:
                step_ms[chapter].append(p95(_steps(chapter)))
    for chapter, ours_ms in step_ms.items():
        name = f"debugger: step in chapter {chapter}"
        yield Ratio(f"{name} / key in the lab, p95", divided(ours_ms, key_ms), at_most=AT_MOST)
        yield Figure(f"{name}, p95", ours_ms, "ms")


def _steps(chapter: int) -> list[float]:
    (check, right, wrong), piece = MISTAKES[chapter], Path(mydb(chapter).piece)
    text = mydb(chapter).solution_file.read_text(encoding="utf-8")
    assert right in text, right
    piece.write_text(text.replace(right, wrong), encoding="utf-8")
    command = "check", f"mydb-{chapter}", "--piece", str(piece), "--only", check, "--play"
    took_ms = []
    with contextlib.closing(Terminal(*command)) as debugger:
        debugger.wait_for("Variables", debugger.started)
        debugger.watch(0.5)
        for key in TOUR * TOURS:
            pressed = time.perf_counter()
            debugger.press(key)
            took_ms.append(1000 * debugger.last_output(pressed))
    return took_ms
