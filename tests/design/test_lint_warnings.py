"""A guess about your code reaches you wherever the design runs, and never keeps it from running."""

import pytest

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects.project import find
from kvlab.lab.design import background_fuzz
from kvlab.web.workbench import Workbench

DOUBTFUL = "async def Run(self):\n    pass"
WARNING = "mine.py, line 12: nothing uses `Run`. Did you mean `run`?"


@pytest.mark.long
def test_the_lab_says_a_warning_before_what_the_fuzzer_found(design):
    found = next(filter(None, background_fuzz.searching(design(DOUBTFUL))))
    assert found.kind == "failure"
    assert found.sentence.startswith(f"Warning: {WARNING} Ann ")


def test_the_workbench_gets_a_warning_until_you_fix_the_line(design, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = design(DOUBTFUL, name="other.py").read_text()
    assert Workbench().save(text) == {"warning": WARNING}
    assert Workbench().save(text.replace("Run(", "run(") + "\n") == {}


@pytest.mark.long
def test_a_failed_check_of_a_project_has_the_warning(design):
    failed = next(check for check in run_checks(find("always-open"), design(DOUBTFUL), 1) if not check.passed)
    assert failed.failure.likely == WARNING
