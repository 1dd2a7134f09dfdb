import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.projects.project import find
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
