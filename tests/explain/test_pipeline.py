"""An explanation names the operations that contradict each other, and the steps that led there."""

import json
import sys

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli.fuzz import fuzz_command
from kvlab.design.loader import declared
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.pipeline import replay_of
from kvlab.explain.text.headline import headline_of
from kvlab.fuzz.judge import judge
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.plan import Plan
from kvlab.fuzz.readable_names import with_readable_names
from kvlab.fuzz.search import hurried, search
from kvlab.script.commands import At, Get, Put, StartCluster
from kvlab.world.sim import SimWorld
from tests.explain.small import COPIES, STALE, at_the_end, story

AT_N1 = """
    async def put(self, key, value):
        await self.call("n1", self.keep, key, value)
    async def get(self, key):
        return await self.call("n1", self.read, key)
    async def read(self, key):
        return self.store.get(key)
"""
KEEP = """
    async def keep(self, key, value):
        self.store[key] = value
"""


def test_only_the_first_crash_is_explained(explained):
    why = explained(
        AT_N1 + KEEP.replace("] =", "] +="), "put k milk via n2; wait 1s; kill n3; put j eggs via n2"
    )
    assert story(why) == ["A customer writes 'milk' at n2.", "n1 crashes."]


def test_failure_with_an_if_has_a_card_and_amounts(design):
    cas = """
    async def cas(self, key, old, new):
        await self.put(key, new)
        return True
"""
    cluster = StartCluster(str(design(COPIES + cas)), {"nodes": 3, "chance": "named"})
    puts = tuple(At(ms, Put(b"k1", b"v%d" % ms, only_if=())) for ms in (1, 99))
    small = with_readable_names(judge(Plan(cluster, puts, (), 1, ("linearizable",))), SimWorld)
    assert [(op.key, op.value) for op in small.history] == [(b"card:7", b"50"), (b"card:7", b"30")]


@pytest.mark.long
def test_explaining_leaves_a_debugger_alone_and_stops_at_no_breakpoint(explained, monkeypatch):
    stops = []
    monkeypatch.setattr(sys, "breakpointhook", lambda: stops.append(1))
    before = sys.gettrace(), sys.breakpointhook
    assert explained(COPIES + "        breakpoint()", STALE).steps
    assert (sys.gettrace(), sys.breakpointhook, stops) == (*before, [])


@pytest.mark.long
def test_failure_has_groceries_unless_the_design_behaves_differently_with_them(design):
    def values(methods):
        *_, small = find_counterexample(search(hurried(declared(design(methods))), [1]))
        return {(op.key, op.value) for op in small.witness if op.value}

    assert values(COPIES) == {(b"cart:42", b"milk")}
    ((key, value),) = values(COPIES + "        await self.sleep(0 if value[0] == 'v' else 1)")
    assert (key, value[:1]) == (b"cart:42", b"v")


@pytest.mark.long
@pytest.mark.processes
def test_fuzz_prints_the_explanation_and_has_the_diagram_and_the_steps_behind_options(design, tmp_path):
    def fuzz(*flags):
        arguments = [str(design(COPIES)), "--seeds", "1", "--out", str(tmp_path), *flags]
        return CliRunner().invoke(fuzz_command, arguments).stdout

    plain, diagram = fuzz(), fuzz("--diagram")
    assert "Ben read nothing" in plain
    assert "|--" not in plain
    assert len(plain.splitlines()) < 40
    assert "|--" in diagram
    assert "<- wrong" in diagram
    assert "<- missed" in diagram
    failure = next(one for one in map(json.loads, fuzz("--json").splitlines()) if one["type"] == "failure")
    assert failure["why"][-1]["lines"] == [6]
    assert "= missing" in failure["wrong"]
    assert "milk" in failure["missed"]


def test_wrong_clock_is_no_variable_of_a_node(scenario_of):
    assert set(at_the_end(scenario_of(COPIES, f"skew n3 1s; {STALE}"), "n3")) == {"disk.log", "shows"}


@pytest.mark.long
def test_long_run_still_has_the_lines_of_the_steps_for_its_key(explained, monkeypatch):
    monkeypatch.setattr("kvlab.explain.recording.record.THRIFTY_FROM", 3)
    lines = "put j tea via n1; wait 9ms; cut from n1 to n3; put k milk via n1; wait 2s; get k via n3"
    steps = explained(COPIES, f"{lines}; check linearizable").steps
    assert {8, 6} <= {line for step in steps for line in step.lines}


@pytest.mark.long
def test_explaining_prints_nothing(explained, capsys):
    assert explained(COPIES + "        print('kept')", STALE).steps
    assert capsys.readouterr() == ("", "")


def test_headline_names_a_promise_only_if_the_line_has_checked_one(scenario_of):
    findings = Findings(replay_of(scenario_of(COPIES, STALE)))
    failure = replace(findings.report.failure, expected="a fresh read")
    findings.report = replace(findings.report, failure=failure)
    assert headline_of(findings).endswith("That read misses the write.")


@pytest.mark.long
def test_write_that_is_still_running_at_the_check_is_told_as_it_ended(explained):
    methods = COPIES.replace("key, value)\n", "key, value)\n        await self.sleep(500)\n")
    reads = "at 9ms get k via n1; at 19ms get k via n3; at 29ms check linearizable"
    why = explained(
        methods, f"hold keep to n3 lost; at 0ms put k milk via n1 as zoe; {reads}", cluster="chance=named"
    )
    assert why.headline.startswith("Zoe wrote 'milk' to k and heard ok. Meanwhile, Ann read 'milk'.")


@pytest.mark.long
@pytest.mark.parametrize("cluster", ["", "chance=named"])
def test_clients_keep_their_names_also_if_one_asks_twice(explained, cluster):
    lines = "get k via n3 as ben; cut from n1 to n3; put k milk via n1 as cleo; get k via n3 as ben"
    why = explained(COPIES, f"{lines}; check linearizable", cluster=cluster)
    assert why.headline.startswith("Cleo wrote 'milk' to k and heard ok. Later, Ben read nothing.")
    assert [text.split()[0] for text in story(why) if " at n" in text] == ["Ben", "Cleo", "Ben"]
    assert "customer" not in str([why.steps, why.calls])


@pytest.mark.long
def test_names_that_the_fuzzer_gives_to_operations_are_no_clients(explained):
    lines = "cut from n1 to n3; put k milk via n1 as w3; get k via n3 as r6; check linearizable"
    assert story(explained(COPIES, lines, cluster="chance=named"))[-1] == "Ben reads at n3, and gets nothing."


def test_design_with_cas_has_a_card_also_if_its_small_failure_has_no_if(design):
    cas = """
    async def cas(self, key, old, new):
        return False
"""
    cluster = StartCluster(
        str(design(COPIES.replace("self.store.get(key)", "None") + cas)), {"chance": "named"}
    )
    ops = At(1, Put(b"k1", b"v1")), At(99, Get(b"k1"))
    small = with_readable_names(judge(Plan(cluster, ops, (), 1, ("linearizable",))), SimWorld)
    assert (small.history[0].key, small.history[0].value) == (b"card:7", b"50")
