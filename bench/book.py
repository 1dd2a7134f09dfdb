"""Measure how long a lesson takes to open: from Enter in the list of chapters to its first words.

The first lesson of a visit also imports the book, and starts its cluster. So each run is a fresh lab.
"""

from __future__ import annotations

import os
import tempfile
import time
from collections.abc import Iterator
from unittest import mock

from bench.figure import Figure
from bench.lab import Terminal
from kvlab.course.chapters import chapters


def measure() -> Iterator[Figure]:
    took_s = []
    for number, of in chapters().items():
        with tempfile.TemporaryDirectory() as state, mock.patch.dict(os.environ, XDG_STATE_HOME=state):
            lab = Terminal("lab")
            lab.wait_for("bad day", lab.started)
            lab.press(str(number))
            lab.watch(0.3)
            pressed = time.perf_counter()
            lab.press("\r")
            took_s.append(lab.wait_for(f"{number}. {of.title}", pressed))
            lab.close()
    yield Figure("book: the first lesson opens, each chapter once", took_s, "s")
