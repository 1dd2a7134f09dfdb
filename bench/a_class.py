"""How long it takes to grade a class. For a project, we grade one design on each core, and multiply."""

from __future__ import annotations

import math
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import click

from bench.figure import Figure, Ratio
from bench.simulator import RELEASE, ROOT, unpack_release
from kvlab.course.exercise_interface import our_projects
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.task import task
from kvlab.grade.batch import Limits, grade_all
from kvlab.grade.roster.lookup import Student
from kvlab.grade.submissions import Submission
from tests.projects.designs import RIGHT, design

CLASS = 100


def measure() -> Iterator[Figure]:
    cores = os.cpu_count() or 1
    rounds = math.ceil(CLASS / cores)
    for name, of in our_projects().items():
        text = design(RIGHT[name][0]).read_bytes()  # a right design does every run of every check
        copies = [text + f"# {number}\n".encode() for number in range(cores)]  # equal files would run once
        every = [Submission(Student(""), {of.key: {copy: of.piece}}) for copy in copies]
        with tempfile.TemporaryDirectory() as saved:
            started = time.monotonic()
            done = list(grade_all(every, [of], Path(saved), Limits()))
            minutes = (time.monotonic() - started) / 60
        if any(one.total != of.points for one in done):
            raise RuntimeError(f"the right design of {name} doesn't pass")
        what = f"{name} for a class of {CLASS}: {rounds} times {cores} designs"
        yield Figure(what, [rounds * minutes], "min")
    yield from _beside_the_release()


def _beside_the_release() -> Iterator[Figure]:
    """In each chapter, one student has finished, one is halfway, and one has only begun."""
    with tempfile.TemporaryDirectory(prefix="kvlab-release-") as name:
        release = Path(name)
        if problem := unpack_release(release, parts=()):
            click.echo(f"Not measured: grading, compared with release {RELEASE}. {problem}", err=True)
            return
        subprocess.run(
            [sys.executable, "-m", "compileall", "-q", release / "kvlab", ROOT / "kvlab"], check=True
        )
        for chapter in range(5, 10):
            count = len(task(chapter).milestones)
            for student, done in {"ann": count, "ben": count // 2, "eva": 1}.items():
                (folder := release / "class" / student).mkdir(parents=True, exist_ok=True)
                (folder / task(chapter).piece).write_text(solution_text(chapter, done), encoding="utf-8")
        ratio = _grading_s(ROOT, release / "class") / _grading_s(release, release / "class")
        yield Ratio("processor time to grade mydb-5 to mydb-9 / last release", [ratio], at_most=1.1)


def _grading_s(code: Path, submissions: Path) -> float:
    command = [sys.executable, "-P", "-m", "kvlab", "grade", str(submissions)]
    with tempfile.TemporaryDirectory() as folder:
        env, before = os.environ | {"PYTHONPATH": str(code), "XDG_STATE_HOME": folder}, os.times()
        subprocess.run(command, cwd=folder, env=env, stdout=subprocess.DEVNULL, check=True)
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system
