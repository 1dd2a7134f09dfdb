"""The same file and seed get the same verdict on every system. Linux has written the golden files."""

from pathlib import Path

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.mydb.registry import MYDB_STEPS
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import CheckOptions
from tests.helpers.seeds import sample
from tests.mydb.edits import WRONG, edited

pytestmark = pytest.mark.processes

GOLDEN = Path(__file__).parent / "golden"
WRONG_FILES = [list(WRONG)[number * len(WRONG) // 20] for number in range(20)]


@pytest.mark.sweep
@pytest.mark.parametrize("key", sample([*range(1, 11), *MYDB_STEPS], one_in=7))
def test_our_solution_passes(key):
    exercise = find_exercise(key)
    assert check_piece(exercise, exercise.solution_file).passed


@pytest.mark.corpus
@pytest.mark.parametrize(("chapter", "check"), WRONG_FILES)
def test_wrong_file_with_crlf_fails_in_the_same_run(chapter, check, tmp_path, golden):
    """The failure's text and scenario show each random choice of the run that was found and shrunk."""
    file = edited(chapter, WRONG[chapter, check][0], tmp_path)
    file.write_text(file.read_text(encoding="utf-8"), encoding="utf-8", newline="\r\n")
    verdict = check_piece(find_exercise(f"mydb-{chapter}"), file, CheckOptions(run_all=False, only=[check]))
    failure = verdict.first.failure
    said = f"{verdict.first.outcome} at line {failure.line}: {failure.got}\n{failure.scenario}".strip()
    name = f"mydb-{chapter} {check}"
    golden(GOLDEN / "verdicts.txt", f"== {name}\n{said}\n\n", part=rf"(?ms)^== {name}\n.*?(?=^== |\Z)")
