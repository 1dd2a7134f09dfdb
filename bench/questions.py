"""The processor time of a student's sheet of questions, compared with grading their file."""

from __future__ import annotations

import resource
from collections.abc import Iterator

from bench.figure import Figure, Invariant, Ratio, divided
from kvlab.course.mydb.mutation.question import COUNT, Wanted
from kvlab.course.mydb.step import mydb
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import CheckOptions
from kvlab.course.runner.question_process import search_in_a_process

CHAPTERS = range(4, 10)
SEEDS = (1, 2, 3)
AT_MOST = 2


def measure() -> Iterator[Figure]:
    for chapter in CHAPTERS:
        of, file = mydb(chapter), mydb(chapter).solution_file
        sheets, grades, counts = [], [], []
        for seed in SEEDS:  # in turns, so a busy moment slows down both
            began = _children_s()
            check_piece(of, file, CheckOptions(seed=seed, run_optional=False))
            graded = _children_s()
            wanted = Wanted(seed=str(seed))
            counts.append(len(search_in_a_process(of, file.read_text(encoding="utf-8"), wanted).questions))
            grades.append(graded - began)
            sheets.append(_children_s() - graded)
        yield Ratio(f"a sheet of {of.key} / grading its file", divided(sheets, grades), at_most=AT_MOST)
        yield Figure(f"a sheet of {of.key}", sheets, "s")
        yield Invariant(f"questions about {of.key}", counts, "questions", at_least=COUNT)


def _children_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
