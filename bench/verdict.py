"""How long it takes from saving a piece to its verdict, as in `kvlab watch` and in the lab's book."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from bench.figure import Figure
from kvlab.course import workspace
from kvlab.course.chapters import chapters
from kvlab.course.runner.watcher import LOOK_S, PieceWatcher

SAVES = 3
TYPING_S = 1.5
"""The time between a verdict and the next save. The next grader starts meanwhile."""


def measure() -> Iterator[Figure]:
    with tempfile.TemporaryDirectory() as folder:
        mine = workspace.begin(Path(folder, "kv"))
        for number, chapter in chapters().items():
            with PieceWatcher(mine, chapter) as watcher:
                watcher.check()
                solution = chapter.file("solution.py").read_text(encoding="utf-8")
                runs = [_save(watcher, solution) for _ in range(SAVES)]
            what = f"chapter {number}: from saving a right piece to its verdict"
            yield Figure(what, runs, "s")


def _save(watcher: PieceWatcher, text: str) -> float:
    time.sleep(TYPING_S)
    watcher.piece.write_text(text, encoding="utf-8")
    started = time.monotonic()
    time.sleep(LOOK_S / 2)  # on average, the next look is this far away
    while not watcher.saved():
        time.sleep(LOOK_S)
    verdict = watcher.check()
    took = time.monotonic() - started
    if verdict is None or not verdict.passed:
        raise RuntimeError(f"the solution of {watcher.exercise.label} doesn't pass")
    return took
