"""A shared verdict is the one that the test's own grader would give."""

import pytest
from msgspec.structs import replace

from kvlab.course.mydb.step import mydb
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import CheckOptions
from tests.helpers import shared_verdicts

pytestmark = pytest.mark.processes

STEP = mydb(1)
FORGETS = f"{STEP.solution_file.read_text(encoding='utf-8')}\n    async def get(self, key):\n        pass\n"
OPTIONS = CheckOptions(run_all=False)


@pytest.fixture
def graded(monkeypatch):
    """Return the list of the folders whose file went to a grader."""
    folders = []

    def noted(exercise, piece, options):
        folders.append(piece.parent.name)
        return check_piece(exercise, piece, options)

    monkeypatch.setattr(shared_verdicts, "check_piece", noted)
    return folders


def verdict_in(folder, text=FORGETS, options=OPTIONS):
    folder.mkdir()
    (folder / STEP.piece).write_text(text, encoding="utf-8")
    return shared_verdicts.shared_check(folder.parent, STEP, folder / STEP.piece, options)


def test_same_text_is_graded_once_and_each_report_names_its_own_file(tmp_path, graded):
    verdict_in(tmp_path / "ann")
    shared = verdict_in(tmp_path / "ben")
    own = check_piece(STEP, tmp_path / "ben" / STEP.piece, OPTIONS)
    assert graded == ["ann"]
    assert not own.passed
    assert shared.piece == own.piece
    assert [check.failure for check in shared.checks] == [check.failure for check in own.checks]


def test_other_text_or_seed_is_graded_again(tmp_path, graded):
    verdict_in(tmp_path / "ann")
    verdict_in(tmp_path / "ben", text=f"{FORGETS}# mine\n")
    verdict_in(tmp_path / "cy", options=replace(OPTIONS, seed=2))
    assert graded == ["ann", "ben", "cy"]
