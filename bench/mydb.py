"""The processor time of each chapter's checks for our own file, compared with the last release."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from bench.cases import checks_s
from bench.figure import Figure, Ratio, divided
from bench.simulator import RELEASE, ROOT, unpack_release
from kvlab.course.mydb.task import task
from kvlab.course.projects.project import MYDB_STEPS

ROUNDS = 3
AT_MOST = 1.25


def measure() -> Iterator[Figure]:
    with TemporaryDirectory(prefix="kvlab-release-") as folder:
        release = Path(folder)
        if problem := unpack_release(release):
            click.echo(f"Not measured: the chapters' checks, compared with {RELEASE}. {problem}", err=True)
            return
        for chapter, name in enumerate(MYDB_STEPS, 1):
            piece, ours, theirs = task(chapter).solution_file, [], []
            for seed in range(1, ROUNDS + 1):  # in turns, so a busy moment slows down both
                ours.append(checks_s(ROOT, name, piece, seed))
                theirs.append(checks_s(release, name, piece, seed))
            yield Ratio(f"checks of {name}, this code / last release", divided(ours, theirs), at_most=AT_MOST)
            yield Figure(f"checks of {name}", ours, "s")
