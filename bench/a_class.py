"""How long it takes to grade a class. For a project, we grade one design on each core, and multiply."""

from __future__ import annotations

import math
import tempfile
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from bench.figure import Figure
from bench.release import command_s, no_slower, with_release
from kvlab.course.catalog import our_projects
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.grade.batch import Limits, grade_all
from kvlab.grade.roster.lookup import Student
from kvlab.grade.submissions import Submission
from kvlab.system.cores import usable_cores
from tests.projects.designs import RIGHT, design

CLASS = 100


def measure() -> Iterator[Figure]:
    cores = usable_cores()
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
    yield from with_release(_against_release)


def _against_release(release: Path) -> Iterator[Figure]:
    """Grade three students in each chapter: one has finished, one is halfway, and one has only begun."""
    for chapter in range(5, 10):
        count = len(mydb(chapter).milestones)
        for student, done in {"ann": count, "ben": count // 2, "eva": 1}.items():
            (folder := release / "class" / student).mkdir(parents=True, exist_ok=True)
            text = solution_text(chapter, done)
            (folder / mydb(chapter).piece).write_text(text, encoding="utf-8")
    one_round = partial(command_s, release, "grade", release / "class", "--jobs", "1", "--seed", "1")
    yield from no_slower("CPU of grading mydb-5 to mydb-9", one_round)
