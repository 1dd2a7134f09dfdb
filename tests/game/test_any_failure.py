"""The debugger opens any failed run of a design: a scenario, a counterexample, a project's check, a crash."""

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.verdict import CheckOutcome
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import hurried, search
from kvlab.game.own_code.check_playback import CheckController, FailureController
from kvlab.script.parse import parse
from tests.game.debugging import copies, events_of
from tests.mydb.edits import edited

READS_ALONE = {'self.call("n1", self.read, key)': "self.read(key)"}
RUN = """cluster stage=another.py nodes=3
put cart milk via n1
wait 20ms
expect get cart via n2 = milk
put cart eggs via n1
"""


@pytest.fixture
def design(tmp_path):
    def write(edits):
        text = example("one_server").read_text(encoding="utf-8")
        for old, new in edits.items():
            assert old in text
            text = text.replace(old, new)
        (tmp_path / "mine.py").write_text(text, encoding="utf-8")
        return tmp_path / "mine.py"

    return write


def marked_line(view):
    return "".join(word.text for word in view.code.lines[view.debugging.frame.line - 1])


@pytest.mark.long
def test_scenario_ends_at_its_first_failure(design):
    *_, last = events_of(FailureController(design(READS_ALONE), parse(RUN), "My run"))
    assert (last.title, last.outcome) == ("My run", "loss")
    assert "gets nothing from n2" in last.debugging.frame.said
    assert copies(last) == ["milk", "no copy", "no copy"]
    assert "self.read(key)" in marked_line(last)


@pytest.mark.long
def test_request_without_an_answer_ends_with_a_wrong_row(design):
    file = design({'self.call("n1", self.read, key)': "self.sleep(10**9)"})
    *_, last = events_of(FailureController(file, parse(RUN), ""))
    assert (last.debugging.frame.line, last.debugging.diagram.rows[-1].is_wrong) == (0, True)


@pytest.mark.long
def test_scenario_that_passes_now_is_not_called_a_failure(design):
    *_, last = events_of(FailureController(design({}), parse(RUN), ""))
    assert (last.outcome, last.debugging.verdict) == ("win", "This run passes.")


@pytest.mark.parametrize(
    "edits",
    [
        {"self.store[key] = value": "self.store[key] = 1 / 0"},
        {"self.store.get(key)": "1 / 0"},
        {"    async def read": "    async def run(self):\n        1 / 0\n\n    async def read"},
    ],
    ids=["first line", "later line", "at the start"],
)
def test_crash_ends_at_its_node_and_its_line(design, edits):
    views = events_of(FailureController(design(edits), parse(RUN), ""))
    (last,) = [view for view in views if "crashes" in view.debugging.frame.said]
    assert (last.outcome, "ZeroDivisionError" in last.debugging.verdict) == ("loss", True)
    assert "1 / 0" in marked_line(last)
    assert last.debugging.frame.node == "n1"


def test_node_that_cannot_start_has_no_run(design):
    file = design({"    async def read": "    def __init__(self):\n        1 / 0\n\n    async def read"})
    with pytest.raises(UserError):
        FailureController(file, parse(RUN), "")


@pytest.mark.long
def test_counterexample_of_the_fuzzer_ends_with_its_headline(design):
    file = design(READS_ALONE)
    found = next(run for run in find_counterexample(search(hurried(declared(file)), [1, 2])) if run.failed)
    *_, last = events_of(FailureController(file, found.plan.scenario(), ""))
    assert (last.outcome, last.debugging.verdict) == ("loss", found.why.headline)


@pytest.mark.long
def test_check_that_crashes_plays_until_the_error_is_fixed(tmp_path):
    of, file = find_exercise("mydb-1"), edited(1, {"store[key] = value": "store[key] = 1 / 0"}, tmp_path)
    (check,) = run_checks(of, file, only=[of.bad_day])
    assert (check.outcome, check.has_a_run) == (CheckOutcome.RAISED, True)
    view = CheckController(of, file.read_text(encoding="utf-8"), check).view()
    assert (view.outcome, view.debugging.frame.line) == ("loss", check.failure.line)
    with pytest.raises(UserError, match="changed"):
        CheckController(of, of.solution_file.read_text(encoding="utf-8"), check)


@pytest.mark.long
def test_check_of_a_project_plays(design):
    of, file = find_exercise("always-open"), design(READS_ALONE)
    check = next(check for check in run_checks(of, file) if not check.passed)
    *_, last = events_of(CheckController(of, file.read_text(encoding="utf-8"), check))
    assert (last.outcome, last.debugging.verdict) == ("loss", check.failure.counterexample.headline)
