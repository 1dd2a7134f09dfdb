"""How long a project's checks take: to the first failure of an obvious mistake, and for a right node.

And whether the points are right with each seed.
"""

from __future__ import annotations

import re
import subprocess
import sys
import time
from collections.abc import Iterator
from tempfile import TemporaryDirectory

from bench.figure import Figure, Invariant
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects.project import find
from kvlab.course.verdict import Check, CheckOutcome
from tests.projects.designs import RIGHT, SUBTLE, design
from tests.projects.grading import graded

OBVIOUS = (("always-open", "tells_once"), ("too-big", "one_copy"), ("too-big", "burns_time"))
SEEDS = range(1, 6)


def measure() -> Iterator[Figure]:
    slowest = max(_to_the_first_failure(project, node) for project, node in OBVIOUS)
    yield Figure("from a save to a project's first failed check, at worst", [slowest], "s")
    for node, (project, name) in SUBTLE.items():
        checks = [
            check for seed in SEEDS for check in run_checks(find(project), design(node), seed, only=[name])
        ]
        missed = [check for check in checks if not _failed_by_script(check)]
        yield Invariant(f"seeds that miss the mistake of {node}", [len(missed)], "seeds", at_most=0)
    for project, nodes in RIGHT.items():
        took = []
        for node in nodes:
            begun = time.process_time()
            refused = [seed for seed in SEEDS if not graded(find(project), design(node), seed).passed]
            took.append((time.process_time() - begun) / len(SEEDS))
            yield Invariant(f"seeds that cost the right {node} a point", [len(refused)], "seeds", at_most=0)
        yield Figure(f"all checks of a right node, {project}", took, "s")


def _failed_by_script(check: Check) -> bool:
    """A random run doesn't count, because the next seed may miss the mistake."""
    if check.outcome is not CheckOutcome.FAILED or check.failure is None:
        return False
    return check.failure.counterexample is not None and not check.failure.counterexample.is_random


def _to_the_first_failure(project: str, node: str) -> float:
    """Return the real time of `kvlab check`, which stops at the first failure."""
    command = [sys.executable, "-m", "kvlab", "check", project, "--piece", str(design(node))]
    begun = time.perf_counter()
    with TemporaryDirectory() as folder:  # it saves the run that failed
        ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert ended.returncode == 1, ended.stderr
    assert re.search(r"check \d+ of \d+ fails", ended.stdout), ended.stdout
    return time.perf_counter() - begun
