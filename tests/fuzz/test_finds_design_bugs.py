"""The fuzzer finds the mistakes of designs that it doesn't know."""

from __future__ import annotations

import json
from itertools import islice
from pathlib import Path
from textwrap import dedent, indent

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab import scorecard
from kvlab.cli.fuzz import fuzz_command
from kvlab.design.loader import declared
from kvlab.fuzz.judge import Judged, Kind, judge
from kvlab.fuzz.plan import plan
from kvlab.fuzz.report import counterexample, diagram
from kvlab.fuzz.search import hurried, search
from kvlab.fuzz.shrink import shrink
from kvlab.promises import Fault
from kvlab.script.commands import Delete, Hold, Put
from kvlab.script.run import run_scenario
from kvlab.script.validate import read_scenario, validated
from kvlab.trace import events
from kvlab.world.sim import SimWorld
from tests.fuzz.searching import SOLO
from tests.helpers.variants import design_file
from tests.pitfalls.designs import DESIGNS, PLANTED

pytestmark = pytest.mark.long


@pytest.fixture
def solo(tmp_path):
    """Write a design with everything on n1. These lines begin at line 15."""

    def write(lines="pass", name="mine.py"):
        (path := tmp_path / name).write_text(SOLO + indent(dedent(lines).strip(), "    "), encoding="utf-8")
        return path

    return write


def runs_of(path: Path, seeds=(1,), **more):
    return search(hurried(declared(path)), seeds, **more)


def first_failure(path: Path, seeds=(1,)) -> Judged:
    return next(run for run in runs_of(path, seeds) if run.failed)


def kvlab_fuzz(path: Path, *arguments: str):
    return CliRunner().invoke(
        fuzz_command, [str(path), "--out", str(path.parent), *arguments], catch_exceptions=False
    )


# -- what it finds -------------------------------------------------------------------------------


@pytest.mark.corpus
@pytest.mark.parametrize("path", sorted(DESIGNS.glob("wrong/*.scenario")), ids=lambda path: path.stem)
def test_a_saved_run_still_breaks_its_wrong_node(path) -> None:
    design_file(path)  # writes the file that the scenario names
    scenario = read_scenario(path, trusted=True)
    world = SimWorld(scenario.cluster.config())
    assert world.run(_played(scenario, world)).failure.expected == "linearizable"


async def _played(scenario, world):
    async with world:
        return await run_scenario(scenario, world)


@pytest.mark.corpus
@pytest.mark.parametrize(
    "name", ["abd_awaits_after_comparing", "caspaxos_promise_in_memory", "chain_versions_in_memory"]
)
def test_the_search_finds_a_wrong_node(name) -> None:
    """For all that we have: python -m bench fuzz."""
    assert first_failure(design_file(DESIGNS / "wrong" / name), range(1, 30)).violated == "linearizable"


@pytest.mark.corpus
@pytest.mark.parametrize("name", ["raft_figure_8", "raft_vote_not_saved"])
def test_the_search_finds_a_mistake_in_a_raft_that_it_does_not_know(name) -> None:
    bad = first_failure(PLANTED[name], range(1, 100))
    right = replace(bad.plan.cluster, stage=declared(DESIGNS / "right" / "raft.py"))
    assert judge(replace(bad.plan, cluster=right)).kind is Kind.HOLDS


@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("always_failed", "takes no write, without any fault: failed: no"),
        ("no_promises", "doesn't read what it has written"),
        ("nothing_to_compare", "breaks convergence: its nodes agree only because `self.store` lacks"),
    ],
)
def test_a_node_that_does_nothing_does_not_pass(name, said) -> None:
    assert said in first_failure(DESIGNS / "idle" / f"{name}.py").headline


def test_a_node_that_never_recovers_from_a_fault_does_not_pass(solo) -> None:
    bad = first_failure(solo('survives = ["death"]'))
    assert "takes no write, 30 s after the last fault" in bad.headline


def test_a_design_that_starts_slowly_gets_its_clients_later(solo) -> None:
    path = solo("""
        async def put(self, key, value):
            if self.uptime() < 4000:
                raise kvlab.Failed("still electing")
            await super().put(key, value)
    """)
    calm, *played = islice(runs_of(path), 6)
    assert (calm.kind, calm.plan.settle_ms) == (Kind.HOLDS, 30_000)
    assert all(run.kind is Kind.HOLDS and run.answered > run.asked / 2 for run in played[1:])


def test_a_crash_ends_the_run_and_names_its_line(solo) -> None:
    path = solo("""
        async def keep(self, key, value):
            print("keeping", value)
            raise KeyError(value)
    """)
    bad = judge(first_failure(path).plan, recorded=True)
    assert bad.headline == "your design, mine.py: n1 has a bug: mine.py, line 17: KeyError: 'v1'"
    rows = [line.split("** ")[1] for line in diagram(bad) if "** " in line]
    assert rows == ["n1 prints keeping v1", "n1 fails in line 17"]


def test_an_endless_loop_names_its_line(solo, monkeypatch) -> None:
    monkeypatch.setattr("kvlab.usercode.loop_guard.TICKS_MAX", 1)
    bad = first_failure(solo("async def keep(self, key, value):\n    while True: pass"))
    assert "mine.py, line 16: this never returns" in bad.headline


def test_an_endless_loop_is_waited_for_only_once(solo, monkeypatch) -> None:
    """Each wait takes seconds, so neither the other nodes nor a smaller plan get their turn."""
    monkeypatch.setattr("kvlab.usercode.loop_guard.TICKS_MAX", 1)
    bad = first_failure(solo("async def run(self):\n    print('begun')\n    while True: pass"))
    assert shrink(bad) is bad
    assert sum(isinstance(event, events.Said) for event in judge(bad.plan, recorded=True).events) == 1


# -- the plans -----------------------------------------------------------------------------------


def plans_of(path: Path, seeds=(3,)):
    return [run.plan for run in runs_of(path, seeds)]


def test_the_runs_have_every_fault_that_the_design_survives_and_no_other(solo) -> None:
    every = {str(fault) for fault in Fault} - {"change"}
    plans = plans_of(solo(f"survives = {sorted(every)}"), range(3, 12))
    assert {fault for one in plans for fault in one.faults} == every
    for one in plans[:12]:
        assert validated(one.text())


@pytest.mark.parametrize("fault", ["loss", "delay", "duplication", "pause", "restart"])
def test_a_design_that_survives_one_fault_meets_only_that(solo, fault) -> None:
    plans = plans_of(solo(f"survives = [{fault!r}]"))
    assert {one for planned in plans for one in planned.faults} == {fault}
    holds = [at.command for one in plans for at in one.fault_lines if isinstance(at.command, Hold)]
    assert all(hold.lost == (fault == "loss") and hold.copies == (fault == "duplication") for hold in holds)


def test_only_a_design_that_has_them_gets_delete_and_cas(solo) -> None:
    def used(path):
        lines = [at.command for run in islice(runs_of(path, [3]), 12) for at in run.plan.operations]
        compares = any(isinstance(line, Put) and line.only_if is not None for line in lines)
        return any(isinstance(line, Delete) for line in lines), compares

    assert used(solo()) == (False, False)
    assert used(DESIGNS / "right" / "caspaxos.py") == (True, True)


def test_the_name_of_the_file_changes_no_run(solo) -> None:
    def runs(name):
        plans = plans_of(solo('survives = ["restart", "power"]', name))
        return [(one.cluster.given, one.operations, one.episodes) for one in plans]

    assert runs("a.py") == runs("b.py")


def test_a_search_ends_when_its_time_is_up(solo) -> None:
    assert list(runs_of(solo(), range(1, 10**9), until=0)) == []


# -- the report ----------------------------------------------------------------------------------


def test_a_report_leads_to_the_lines_of_the_design(solo, capsys) -> None:
    path = solo("""
        survives = ["delay", "duplication"]
        def __init__(self):
            self.show("ready")
            print("hello")
    """)
    text = counterexample(shrink(first_failure(path)), "")
    for part in ("keep('k", "AGAIN (duplicate), line 6", "** n1 shows 'ready'", "** n2 prints hello"):
        assert part in text
    assert "hello" not in capsys.readouterr().out


def test_a_long_diagram_keeps_its_end(solo) -> None:
    bad = judge(first_failure(solo('survives = ["delay", "duplication"]')).plan, recorded=True)
    lines = diagram(bad)
    assert (len(lines), lines[21].split()[0]) == (82, "...")
    assert float(lines[-1].split()[0]) >= round(max(op.end_ms for op in bad.witness))


def test_a_failure_that_does_not_come_again_says_so(solo) -> None:
    bad = first_failure(solo("async def get(self, key): return 'wrong'"))
    assert shrink(bad).repeats
    solo()
    assert "doesn't fail each time" in shrink(bad).headline


@pytest.mark.processes
@pytest.mark.parametrize("names", ["set", "sorted"])
def test_the_command_warns_of_a_run_that_passes_in_another_python(solo, monkeypatch, names) -> None:
    monkeypatch.setattr("kvlab.mark", True, raising=False)  # like the order of a set, only this Python has it
    is_marked = f"'mark' in list({names}(vars(kvlab)))"
    path = solo(f"async def get(self, key): return 'x' if {is_marked} else await super().get(key)")
    result = kvlab_fuzz(path)
    assert result.exit_code == 1
    said = " ".join(result.stdout.split())
    assert "doesn't fail each time" in said
    assert ("loops over a set" in said) == (names == "set")


def test_the_summary_says_what_was_tried_and_what_was_not(solo) -> None:
    path = solo('survives = ["pause"]')
    first, tried, *rest = kvlab_fuzz(path, "--seeds", "2").stdout.splitlines()
    assert first == "your design, mine.py: 2 of 2 seeds: 2 ok"
    assert tried.startswith("Tried: 37 runs on 3 and 5 nodes, with ")
    assert rest[:2] == ["Faults: pause.", "Checked: linearizable, failed-is-failed."]
    assert rest[2].startswith("Not tried: delay, loss, duplication, partition, death")
    assert rest[-1] == "Another run may still break it. To go on, add --seeds 3..1002"


def test_a_plain_command_has_a_time_limit(solo, monkeypatch) -> None:
    monkeypatch.setattr("kvlab.cli.fuzz.SEARCH_S", -1)
    result = kvlab_fuzz(solo())
    assert result.stdout == "your design, mine.py: 0 of 300 seeds, the time was up: nothing yet\n"
    assert result.exit_code == 2


@pytest.mark.parametrize("survives", [["restart"], ["restart", "power"]])
def test_power_fails_only_if_a_design_promises_to_survive_it(survives, solo) -> None:
    config = hurried(declared(solo(f"survives = {survives}")))
    plans = [plan(config, seed) for seed in range(20)]
    assert {fault for one in plans for fault in one.faults} == set(survives)
    assert all(one.checks for one in plans)


def test_runs_under_a_fault_that_no_promise_covers_are_not_called_checked(solo) -> None:
    arguments = (solo(), "nodes=2", "--seeds", "2..2", "--faults", "amnesia")
    assert "runs checked nothing, because no promise covers" in kvlab_fuzz(*arguments).stdout
    assert json.loads(kvlab_fuzz(*arguments, "--json").stdout)["tried"]["nodes"] == [2]


# -- the scorecard -------------------------------------------------------------------------------


@pytest.mark.parametrize("idle", [False, True])
def test_the_scorecard_kills_the_busiest_node_of_a_design(solo, idle, monkeypatch) -> None:
    monkeypatch.setattr(scorecard, "LOAD", replace(scorecard.LOAD, ms=300))
    path = DESIGNS / "idle" / "always_failed.py" if idle else solo(name="a_very_long_name.py")
    [(name, config)] = scorecard.entries([declared(path)], seed=1)
    world = SimWorld(config)
    score = world.run(scorecard.score(name, world))
    assert score.dead == 0
    assert score.lost > 0 or idle
    assert len(scorecard.row(score)) <= len(scorecard.HEAD[1])
