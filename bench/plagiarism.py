"""How the time to search for copies grows with the class."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from itertools import cycle, islice

from bench.figure import Figure, Ratio, divided, seconds
from kvlab.course.mydb.step import mydb
from kvlab.grade.plagiarism.matches import compare
from kvlab.grade.roster.lookup import Student
from kvlab.grade.similarity import code_of
from kvlab.grade.submissions import Submission
from tests.grade.disguises import independent_files

ROUNDS = 5
SMALL, LARGE = 30, 300


def measure() -> Iterator[Figure]:
    rounds = [(_seconds(SMALL), _seconds(LARGE)) for _ in range(ROUNDS)]
    small, large = zip(*rounds, strict=True)
    yield Figure(f"compare {LARGE} files of mydb-5", large, "s")
    yield Ratio(f"{LARGE} files / {SMALL} files", divided(large, small), at_most=12)


def _seconds(size: int) -> float:
    code_of.cache_clear()
    return seconds(partial(compare, _class_of(size), mydb(5)))


def _class_of(size: int) -> list[Submission]:
    """The files repeat, each with a line of its own. Many matches are the most work."""
    texts = islice(cycle(independent_files("mydb-5").values()), size)
    return [
        Submission(Student(str(number)), {"mydb-5": {f"{text}\nassert {number}\n".encode(): "mydb_5.py"}})
        for number, text in enumerate(texts)
    ]
