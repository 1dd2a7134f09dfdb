"""A shared verdict is the one that the test's own grader would give."""

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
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

    def noted(exercise, piece, options, **more):
        folders.append(piece.parent.name)
        return check_piece(exercise, piece, options, **more)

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


def test_verdict_is_not_kept_if_its_file_was_saved_meanwhile(tmp_path, monkeypatch):
    def after_a_save(exercise, piece, options):
        piece.write_bytes(STEP.solution_file.read_bytes())
        return check_piece(exercise, piece, options)

    with monkeypatch.context() as patch:
        patch.setattr(shared_verdicts, "check_piece", after_a_save)
        assert verdict_in(tmp_path / "ann").passed
    assert not verdict_in(tmp_path / "ben").passed


@pytest.mark.usefixtures("shared_verdicts")
def test_fixture_lets_kvlab_check_share(tmp_path, monkeypatch, graded):
    for name in ("ann", "ben"):
        (tmp_path / name).mkdir()
        monkeypatch.chdir(tmp_path / name)
        (piece := tmp_path / name / STEP.piece).write_text(FORGETS, encoding="utf-8")
        assert CliRunner().invoke(main, ["check", "mydb-1", "--piece", str(piece)]).exit_code == 1
    assert graded == ["ann"]
