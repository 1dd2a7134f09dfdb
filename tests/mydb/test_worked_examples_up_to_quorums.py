"""The worked examples of chapters 3 to 5 are right: our files pass the tests that the reader gets."""

import runpy
import sys
from types import SimpleNamespace

import pytest

from kvlab.course.mydb.step import mydb


@pytest.mark.parametrize("step", [3, 4, 5])
def test_our_file_gives_the_results_of_the_examples(step, monkeypatch):
    ours = SimpleNamespace(**runpy.run_path(str(mydb(step).solution_file)))
    monkeypatch.setitem(sys.modules, f"mydb_{step}", ours)
    names = runpy.run_path(str(mydb(step).path.with_name(f"test_mydb_{step}.py")))
    (test,) = (names[name] for name in names if name.startswith("test_my_"))
    for example in names["EXAMPLES"]:
        test(*example)
