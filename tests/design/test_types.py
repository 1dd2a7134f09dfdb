"""A type checker accepts our designs and a typed one, and still finds wrong calls."""

import subprocess
import sys
from pathlib import Path

import pytest

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb.step import mydb
from kvlab.design.examples import example

CHAPTER_6 = Path(__file__).parent / "right" / "typed_chapter_6.py"
FORMS = Path(__file__).with_name("typed_forms.txt")  # only for mypy: it's no design that runs
OURS = sorted(example("dynamo").parent.glob("*.py"))


@pytest.fixture(scope="module")
def mypy(tmp_path_factory):
    """Run mypy as a reader does: in another folder, without our settings."""
    folder = tmp_path_factory.mktemp("mypy")

    def run(*arguments):
        command = [sys.executable, "-m", "mypy", "--config-file=", *arguments]
        return subprocess.run(command, cwd=folder, capture_output=True, text=True).stdout.strip()

    return run


@pytest.mark.processes
def test_our_designs_have_no_type_errors(mypy):
    assert mypy(*OURS) == f"Success: no issues found in {len(OURS)} source files"


@pytest.mark.processes
def test_typed_designs_have_only_their_marked_errors_in_strict_mode(mypy):
    assert mypy("--strict", CHAPTER_6, FORMS) == "Success: no issues found in 2 source files"


@pytest.mark.long
def test_typed_chapter_6_passes_its_checks():
    """The fuzzer's check is left out, because it takes seconds."""
    names = [check.name for check in mydb(6).checks if check.trial != "random"]
    checks = run_checks(mydb(6), CHAPTER_6, only=names)
    assert [check.name for check in checks if check.passed] == names
