"""How much processor time a case's checks take for a right repair, compared with the last release."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from bench.figure import Figure, Ratio, divided
from bench.simulator import RELEASE, ROOT, unpack_release
from kvlab.course.projects.project import CASES
from tests.cases.repairs import RIGHT, repaired

ROUNDS = 3
AT_MOST = 2

TIMING = """
import sys, time
from pathlib import Path
from kvlab.course.projects.run_checks import run_checks
from kvlab.course.exercise_interface import exercise

project, began = exercise(sys.argv[1]).project, time.process_time()
assert all(check.passed for check in run_checks(project, Path(sys.argv[2]), int(sys.argv[3])))
print(time.process_time() - began)
"""
"""It also runs with the kvlab of the release. So it may use only what that has."""


def measure() -> Iterator[Figure]:
    with TemporaryDirectory(prefix="kvlab-release-") as name:
        folder = Path(name)
        if problem := unpack_release(folder):
            click.echo(
                f"Not measured: the cases' checks, compared with release {RELEASE}. {problem}", err=True
            )
            return
        for case in CASES:
            piece = folder / "repair.py"
            piece.write_text(repaired(case, next(iter(RIGHT[case].values()))), encoding="utf-8")
            ours, theirs = [], []
            for seed in range(1, ROUNDS + 1):  # in turns, so a busy moment slows down both
                ours.append(checks_s(ROOT, case, piece, seed))
                theirs.append(checks_s(folder, case, piece, seed))
            yield Ratio(f"checks of {case}, this code / last release", divided(ours, theirs), at_most=AT_MOST)
            yield Figure(f"checks of {case}", ours, "s")


def checks_s(code: Path, project: str, piece: Path, seed: int) -> float:
    """Return the processor time of all checks, with the kvlab in this folder."""
    command = [sys.executable, "-P", "-c", TIMING, project, str(piece), str(seed)]
    env = os.environ | {"PYTHONPATH": str(code)}
    return float(subprocess.run(command, stdout=subprocess.PIPE, text=True, env=env, check=True).stdout)
