"""A check that could decide nothing isn't a pass, wherever its result shows."""

import json
from itertools import islice

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

import kvlab
from kvlab import scorecard, stages
from kvlab.check.history import Judgement, Verdict
from kvlab.cli import main
from kvlab.config import ClusterConfig
from kvlab.course import checking
from kvlab.course.catalog import our_cases
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.verdict import CheckOutcome
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.plan import plan
from kvlab.fuzz.search import hurried, search
from kvlab.fuzz.statistics import FuzzStatistics
from kvlab.lab.design.background_fuzz import searching
from kvlab.promises import BACK, DENIED, EXPIRED, LOST, SAME, SIBLINGS, TREES, Fault
from kvlab.web.workbench import Workbench
from tests.fuzz.searching import SOLO, written

pytestmark = pytest.mark.long

PROMISING = f"""{SOLO}
    promises = ["no-lost-writes"]
"""
UNREADABLE = f"""{PROMISING}
    async def get(self, key):
        raise kvlab.Unknown("not today")
"""


def command(line):
    return CliRunner().invoke(main, line.split())


def first_run(*args, **more):
    yield from islice(search(*args, **more), 1)


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_siblings_break_linearizable_at_a_stage():
    with kvlab.Cluster(stage=6) as cluster:
        cluster.run("put k milk as ann\nput k eggs as ben\nget k")
        with pytest.raises(kvlab.ExpectationFailed, match="illegal: a read found siblings"):
            cluster.check("linearizable")


@pytest.mark.parametrize("claim", [LOST, SIBLINGS, BACK, DENIED, EXPIRED, SAME, TREES])
def test_check_that_reaches_too_few_nodes_is_undecided(claim):
    with kvlab.Cluster(stage=9, nodes=3) as cluster:
        cluster.run("put k milk\nkill n1\nkill n2")
        if claim == SAME:
            cluster.kill("n3")
        with pytest.raises(kvlab.ExpectationFailed, match="undecided"):
            cluster.check(claim)


def test_run_says_in_a_field_that_a_check_is_undecided(tmp_path):
    (tmp_path / "a.scenario").write_text("cluster stage=5 nodes=3\nput k v\nkill n1\ncheck convergence\n")
    result = command("run a.scenario --world sim --json")
    report = json.loads(result.stdout.splitlines()[-1])
    assert (result.exit_code, report["holds"], report["verdict"]) == (1, False, "undecided")


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        ("5 nodes=3 --faults death --check convergence", "No run could decide convergence: can't ask"),
        ("mine.py nodes=2 --check expired-is-gone", "No run checked a promise"),
    ],
)
def test_fuzzer_that_decides_nothing_exits_with_2(arguments, said, tmp_path, monkeypatch):
    monkeypatch.setattr("kvlab.cli.fuzz.search", first_run)
    written(tmp_path, f"{SOLO}    pass\n")
    result = command(f"fuzz {arguments} --seeds 1")
    assert result.exit_code == 2
    assert said in result.stdout
    summary = json.loads(command(f"fuzz {arguments} --seeds 1 --json").stdout)
    assert (summary["passed"], summary["tried"]["checks"]) == (False, {})


def test_each_promise_needs_one_run_that_decides_it():
    tally, planned = FuzzStatistics(stages.find(5)), replace(plan(hurried(5), 1), checks=(SAME, LOST, DENIED))
    tally.add(Judged(planned, Kind.UNDECIDED, LOST, "couldn't read k"))
    assert tally.checks == {SAME: 1}
    tally.add(Judged(replace(planned, checks=(DENIED,)), Kind.HOLDS))
    assert tally.inconclusive == "No run could decide no-lost-writes: couldn't read k"
    tally.add(Judged(planned, Kind.HOLDS))
    assert not tally.inconclusive


def test_undecided_check_hides_no_later_failure(tmp_path):
    lines = "cluster stage=5 nodes=3\nput k v\nkill n1\ncheck convergence\ncheck convergence\n"
    for value, line in (("v", 4), ("other", 6)):
        (tmp_path / "a.scenario").write_text(f"{lines}expect get k = {value}\n")
        assert f"line {line} fails" in command("run a.scenario --world sim").output


@pytest.fixture
def _checker_that_cannot_tell(monkeypatch):
    verdict = Judgement(Verdict.UNDECIDED, "couldn't read k")
    monkeypatch.setattr("kvlab.script.guarantees.no_lost_writes", lambda *_, **__: verdict)


@pytest.mark.usefixtures("_checker_that_cannot_tell")
def test_lab_and_site_name_the_promise_that_no_run_decides(tmp_path, monkeypatch):
    monkeypatch.setattr("kvlab.lab.design.background_fuzz.search", first_run)
    monkeypatch.setattr("kvlab.web.workbench.search", first_run)
    *_, found = searching(written(tmp_path, PROMISING))
    assert found.kind == "unsure"
    assert "No run could decide no-lost-writes" in found.sentence
    assert "No run could decide no-lost-writes" in Workbench().fuzz(1)["inconclusive"]


@pytest.mark.usefixtures("_checker_that_cannot_tell")
def test_random_runs_of_a_project_earn_no_point_if_they_decide_nothing(tmp_path, monkeypatch):
    def undecided(config, seeds, **_):
        yield from first_run(config, [1])

    monkeypatch.setattr("kvlab.course.engine.fuzz_checks.search", undecided)
    project = replace(our_cases()["two-owners"], casts=())
    (check,) = run_checks(project, written(tmp_path, PROMISING), only=["survives_a_search"])
    assert check.outcome is CheckOutcome.FAILED
    assert "couldn't read" in check.failure.got
    assert "check no-lost-writes" in check.failure.scenario


def test_workloads_of_a_chapter_earn_no_point_if_they_decide_nothing(monkeypatch):
    monkeypatch.setattr(checking.setup, "piece", None)
    monkeypatch.setattr(checking, "seeds", lambda _: [1])
    with pytest.raises(checking.Wrong) as raised:
        checking.hold(ClusterConfig(stage=5, nodes=3), 1, [SAME], faults=[Fault.DEATH])
    assert "can't ask" in raised.value.failure.got


def test_scorecard_shows_no_zero_for_what_it_could_not_read(tmp_path, monkeypatch):
    monkeypatch.setattr(scorecard, "LOAD", replace(scorecard.LOAD, ms=100))
    written(tmp_path, UNREADABLE)
    assert command("scorecard mine.py").stdout.splitlines()[2].split()[-3:] == ["?", "?", "?"]
    closes = "if self.uptime() > 5000: raise"
    written(tmp_path, UNREADABLE.replace("raise", closes))
    said = command("scorecard mine.py").stdout
    assert said.splitlines()[2].split()[-2] == "?"
    assert "couldn't be decided" in said
    assert json.loads(command("scorecard mine.py --json").stdout)["undecided"] == ["lost"]
