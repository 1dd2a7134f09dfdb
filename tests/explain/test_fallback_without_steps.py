"""An explanation can't hide a failure. If there are no steps, one line says why."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.catalog import find_exercise
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import CheckOutcome
from kvlab.course.verdict_text import Layout, verdict_lines
from kvlab.explain import no_steps
from kvlab.explain.no_steps import ANOTHER_WAY, LOST_TRACK, SHARED, TOO_COSTLY, NoSteps
from kvlab.explain.pipeline import counterexample_of
from kvlab.explain.recording.replay import Reported
from kvlab.grade.output.feedback import report
from kvlab.lab.design.background_fuzz import searching
from kvlab.script.run import config_of
from kvlab.web.workbench import Workbench
from tests.explain.small import COPIES, STALE, at_the_end, explain, story

LINKED = """
class Place:
    def __init__(self, successor=None):
        self.successor = successor
class Touchy:
    __slots__ = ["unset"]
    def __getattr__(self, name):
        raise RuntimeError(name)
"""
ONLY_WHILE_RECORDED = "type(self.store).__name__ != 'Values'"


@pytest.mark.long
@pytest.mark.parametrize(
    "start",
    [
        "self.odd = Place()\n        for _ in range(50):\n            self.odd = Place(self.odd)",
        "self.odd = Place()\n        self.odd.successor = self.odd",
        "self.odd = 1 << 16384",
        "self.odd = Touchy()",
        "self.odd = {number: [number] for number in range(20_000)}",
        "self.odd = float('nan')",
    ],
    ids=["chain", "ring", "long int", "__getattr__", "20,000 entries", "nan"],
)
def test_odd_value_does_not_cost_the_steps(scenario_of, start):
    scenario = scenario_of(f"{COPIES}    def __init__(self):\n        {start}", STALE, LINKED)
    assert story(explain(scenario))[-1] == "Ben reads at n3, and gets nothing."
    assert len(at_the_end(scenario, "n1")["self.odd"]) < 300


@pytest.mark.parametrize(
    "line",
    [
        f"assert not {ONLY_WHILE_RECORDED}",
        f"await self.sleep(9 * ({ONLY_WHILE_RECORDED}))",
        f"self.store[key] = str({ONLY_WHILE_RECORDED})",
    ],
    ids=["crashes", "is later", "stores something else"],
)
def test_replay_that_goes_another_way_has_no_steps(explained, line):
    assert explained(f"{COPIES}        {line}", STALE).no_steps == ANOTHER_WAY


@pytest.mark.parametrize("reported", [Reported(crashed=True), Reported(history=()), Reported(reason="eggs")])
def test_failure_that_is_not_the_reported_one_has_no_steps(explained, reported):
    assert explained(COPIES, STALE, reported=reported).no_steps == ANOTHER_WAY


@pytest.mark.long
def test_reported_failure_that_passes_or_crashes_this_time_has_no_steps(explained, scenario_of):
    violation, passes = explained(COPIES, STALE).violation, scenario_of(COPIES, "put k milk")
    assert counterexample_of(violation, passes, config_of(passes)).no_steps == ANOTHER_WAY
    crashes = scenario_of(f"{COPIES}        1 / 0", STALE)
    assert counterexample_of(violation, crashes, config_of(crashes)).no_steps == ANOTHER_WAY
    assert explained(f"{COPIES}        1 / 0", STALE, reported=Reported(crashed=True)).steps


@pytest.mark.long
def test_long_int_in_a_message_does_not_crash_a_node_that_is_watched(explained):
    methods = COPIES.replace("key, value)\n", "key, value, 1 << 16384)\n").replace(
        "keep(self, key, value", "keep(self, key, value, bits"
    )
    assert explained(methods, STALE).headline.endswith("That breaks linearizable.")


def test_print_of_an_address_is_no_other_way(explained):
    assert explained(f"{COPIES}        print(object(), id(self))", STALE).steps


def test_node_that_reaches_into_another_has_no_steps(explained, monkeypatch):
    monkeypatch.setattr("kvlab.everyone", [], raising=False)
    methods = (
        f"{COPIES}        kvlab.everyone[-1].me\n    def __init__(self):\n        kvlab.everyone.append(self)"
    )
    assert explained(methods, STALE).no_steps == SHARED


@pytest.mark.long
@pytest.mark.parametrize("then", ["", "self.disk[0]", "kill n3; restart n3"])
def test_change_that_escapes_us_costs_the_steps_and_not_the_truth(explained, then):
    methods = f"""{COPIES}
    async def run(self):
        first = self.disk[0] = []
        self.disk.update({{number: [] for number in range(1, 99)}})
        first.append("changed")
        {then if then.startswith("self") else "pass"}
"""
    lines = f"wait 9ms; {then}; {STALE}" if then.startswith("kill") else STALE
    assert explained(methods, lines).no_steps == LOST_TRACK


@pytest.mark.long
def test_row_of_a_large_disk_is_watched_again_once_it_is_read(scenario_of):
    methods = COPIES.replace("self.store[key] = value", "self.disk[0].append(value)")
    methods += "    def __init__(self):\n        self.disk.update({number: [] for number in range(99)})"
    assert at_the_end(scenario_of(methods, STALE), "n1")["disk[0]"] == "['milk']"


def test_error_while_we_look_at_a_node_never_reaches_the_node(explained, monkeypatch):
    monkeypatch.setattr("kvlab.explain.recording.change_detection.copy_of", lambda *_: 1 / 0)
    assert "ZeroDivisionError" in explained(COPIES, STALE).no_steps.reason


def test_each_reason_is_one_line():
    reasons = [value for value in vars(no_steps).values() if isinstance(value, NoSteps)]
    assert max(len(str(reason)) for reason in reasons) <= 80
    assert (
        str(NoSteps.after(ValueError("one\ntwo")))
        == "No steps: kvlab's explanation has a bug (ValueError: one)."
    )


# -- each place that explains ----------------------------------------------------------------------


@pytest.fixture(params=["crashes", "costs too much", "goes another way"])
def trouble(request, monkeypatch, tmp_path):
    """Let each explanation fail. Return the line that says so."""
    monkeypatch.chdir(tmp_path)
    if request.param == "crashes":
        monkeypatch.setattr("kvlab.explain.pipeline.refined", lambda *_: 1 / 0)
        return "No steps: kvlab's explanation has a bug (ZeroDivisionError: division by zero)."
    if request.param == "costs too much":
        monkeypatch.setattr("kvlab.explain.recording.record.WORK_MAX", 100)
        return str(TOO_COSTLY)
    monkeypatch.setattr("kvlab.explain.recording.hooks.RecordedValues.get", lambda *_: "another value")
    return str(ANOTHER_WAY)


def kvlab(*arguments):
    done = CliRunner().invoke(main, arguments, catch_exceptions=False)
    assert done.exit_code == 1
    return done.stdout


def words(lines):
    return " ".join(" ".join(lines).split())


@pytest.mark.long
@pytest.mark.parametrize("cluster", ["", "chance=named"])
def test_run_reports_the_failure(trouble, scenario_of, cluster):
    scenario_of(COPIES, STALE, cluster=cluster)
    said = kvlab("run", "a.scenario", "--world", "sim")
    assert "get k via n3 = missing" in said
    assert trouble in said
    fields = json.loads(kvlab("run", "a.scenario", "--world", "sim", "--json").splitlines()[-1])
    assert (fields["expected"], fields["why"], f"No steps: {fields['no_steps']}") == (
        "linearizable",
        [],
        trouble,
    )


def test_run_reports_the_failure_after_a_ctrl_c_in_the_explanation(scenario_of, monkeypatch, tmp_path):
    def interrupt(_):
        raise KeyboardInterrupt

    scenario_of(COPIES, STALE)
    monkeypatch.setattr("kvlab.explain.pipeline.story_of", interrupt)
    assert "line 5 fails" in kvlab("run", str(tmp_path / "a.scenario"), "--world", "sim")


@pytest.mark.long
def test_fuzz_reports_and_saves_the_failure(trouble, design, monkeypatch):
    monkeypatch.setattr("kvlab.cli.fuzz.passes_elsewhere", None)
    design(COPIES)
    said = kvlab("fuzz", "mine.py", "--seeds", "1")
    assert "breaks linearizable" in said
    assert f"\n{trouble}\n" in said
    assert "check linearizable" in Path("fuzz-mine-1.scenario").read_text(encoding="utf-8")
    failure = json.loads(kvlab("fuzz", "mine.py", "--seeds", "1", "--json").splitlines()[0])
    assert (failure["claim"], f"No steps: {failure['no_steps']}") == ("linearizable", trouble)


@pytest.mark.long
@pytest.mark.parametrize("check", ["shares", "serves_many_at_once"], ids=["scripted", "random"])
def test_check_and_grade_report_the_failure(trouble, design, check):
    alone = COPIES.replace("await self.majority(self.keep, key, value)", "self.store[key] = value")
    verdict = DesignChecker(
        find_exercise("too-big"), design(alone), CheckOptions(only=[check], run_all=False)
    ).verdict()
    assert (verdict.is_grade, verdict.checks[0].outcome) == (True, CheckOutcome.FAILED)
    assert trouble in words(
        line for line, _ in verdict_lines(verdict, "kvlab check too-big", Layout(columns=80))
    )
    assert trouble in words(report(verdict))


@pytest.mark.long
def test_lab_reports_the_failure(trouble, design):
    found = next(filter(None, searching(design(COPIES))))
    assert (found.kind, found.scenario) == ("failure", "")
    assert "breaks linearizable" in found.sentence
    assert found.sentence.endswith(trouble)


@pytest.mark.long
def test_workbench_reports_the_failure(trouble, design):
    workbench = Workbench()
    workbench.save(design(COPIES).read_text(encoding="utf-8"))
    found = workbench.fuzz(1)["run"]
    assert "linearizable" in found.headline
    assert found.notes[-1].endswith(trouble)
    assert found.diagram.rows if "has a bug" in trouble else any("get" in line for line in found.listing)


@pytest.mark.long
def test_error_before_the_explanation_does_not_hide_the_failure(design, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("kvlab.fuzz.pipeline.with_readable_names", lambda *_: 1 / 0)
    workbench = Workbench()
    workbench.save(design(COPIES).read_text(encoding="utf-8"))
    found = workbench.fuzz(1)["run"]
    assert "linearizable" in found.headline
    assert "ZeroDivisionError" in found.notes[-1]
    assert found.diagram is None
