"""Write our files for the chapters 1 to 9 and the finale."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.course.mydb.solutions import solution_text


def step_file(number: int) -> Iterator[str]:
    yield solution_text(number).rstrip()
