import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.projects.project import find
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from tests.projects.designs import design


@pytest.mark.long
def test_a_save_during_the_checks_does_not_change_what_they_judge(tmp_path):
    (piece := tmp_path / "always_open.py").write_bytes(design("gossip").read_bytes())
    project = find("always-open")
    verdict = DesignChecker(
        find_exercise("always-open"),
        piece,
        CheckOptions(only=project.check_names[:2]),
        on_status=lambda _: piece.write_text("async def half_typed("),
    ).verdict()
    assert (verdict.problem, [check.passed for check in verdict.checks]) == (None, [True, True])


@pytest.mark.processes
def test_file_that_changed_during_its_check_is_not_ready_to_hand_in(tmp_path, monkeypatch):
    mine, of = workspace.begin(tmp_path / "kv"), find_exercise("mydb-1")
    monkeypatch.chdir(mine.folder)
    CliRunner().invoke(main, ["check", "mydb-1"])
    mine.piece(of).write_text(of.solution_file.read_text())
    assert "hand in" in CliRunner().invoke(main, ["check", "mydb-1"]).output

    def check_and_break(*arguments, **options):
        verdict = check_piece(*arguments, **options)
        mine.piece(of).write_text("this is not Python")
        return verdict

    monkeypatch.setattr("kvlab.cli.check.check_piece", check_and_break)
    said = CliRunner().invoke(main, ["check", "mydb-1"]).output
    assert "mydb_1.py has changed during this check" in said
    assert "hand in" not in said
