"""How long a project's checks take: to the first failure of an obvious mistake, and for a right node."""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Iterator
from functools import partial
from tempfile import TemporaryDirectory

from bench.figure import Figure, seconds
from kvlab.course.projects.project import find
from tests.projects.designs import RIGHT, design
from tests.projects.grading import graded

OBVIOUS = (("always-open", "tells_once"), ("too-big", "one_copy"), ("too-big", "burns_time"))


def measure() -> Iterator[Figure]:
    slowest = max(_to_the_first_failure(project, node) for project, node in OBVIOUS)
    yield Figure("from a save to a project's first failed check, at worst", [slowest], "s")
    for project, (node, _) in RIGHT.items():
        took = seconds(partial(_passes, project, node))
        yield Figure(f"all checks of a right node, {project}", [took], "s")


def _to_the_first_failure(project: str, node: str) -> float:
    """Return the real time of `kvlab check`, which stops at the first failure."""
    command = [sys.executable, "-m", "kvlab", "check", project, "--piece", str(design(node))]
    begun = time.perf_counter()
    with TemporaryDirectory() as folder:  # it saves the run that failed
        ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert ended.returncode == 1, ended.stderr
    assert "expected" in ended.stdout
    return time.perf_counter() - begun


def _passes(project: str, node: str) -> None:
    assert graded(find(project), design(node)).passed
