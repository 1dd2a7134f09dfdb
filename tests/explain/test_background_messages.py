"""Gossip and other routine neither use up an explanation nor fill a report."""

import pytest

from kvlab.design.loader import declared
from kvlab.explain.no_steps import TOO_COSTLY
from kvlab.fuzz.judge import judge
from kvlab.fuzz.plan import calm_plan
from kvlab.fuzz.report import counterexample
from kvlab.fuzz.search import hurried
from tests.explain.small import at_the_end

pytestmark = pytest.mark.long

GOSSIPS = """
    promises = ["convergence"]
    def __init__(self):
        self.beat, self.table = 0, {}
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
    async def run(self):
        while True:
            self.beat += 1
            await self.call(self.peers[0], self.hear, self.beat, self.store if self.me == "n1" else {})
            await self.sleep(50)
    async def hear(self, beat, copies):
        self.table[self.caller, beat] = [beat] * 20
        for key, value in copies.items():
            self.store.setdefault(key, value)
"""
LONG_AFTER = "wait 5s; put k milk via n1; wait 5s; check convergence"


def lines_that_store(found, node):
    return next(step.lines for step in found.steps if f"{node} stores 'milk'" in step.text)


@pytest.fixture(autouse=True)
def _small_limits(monkeypatch):
    monkeypatch.setattr("kvlab.explain.recording.record.THRIFTY_FROM", 20_000)
    monkeypatch.setattr("kvlab.explain.recording.record.WORK_MAX", 80_000)


def test_background_step_that_saves_the_key_keeps_its_line_and_a_large_attribute_is_unseen(
    explained, scenario_of
):
    why = explained(GOSSIPS, LONG_AFTER)
    assert 18 in lines_that_store(why, "n2")
    variables = at_the_end(scenario_of(GOSSIPS, LONG_AFTER), "n1")
    assert variables["self.table"] == "..."
    assert int(variables["self.beat"]) > 50


def test_customers_of_other_keys_are_routine_too(explained):
    methods = GOSSIPS.replace('self.store if self.me == "n1" else {}', "{}").replace(
        "sleep(50)", "sleep(5000)"
    )
    why = explained(methods, "put cart milk via n1; load 1500/s for 1s fill=z; wait 3s; check convergence")
    assert 7 in lines_that_store(why, "n1")


def test_routine_has_a_limit_too(explained, monkeypatch):
    monkeypatch.setattr("kvlab.explain.recording.record.ROUTINE_MAX", 1000)
    assert explained(GOSSIPS, LONG_AFTER).no_steps == TOO_COSTLY


def test_turns_of_a_comprehension_cost_nothing(explained):
    methods = GOSSIPS.replace(
        "self.store[key] = value", "self.store[key] = [value for _ in range(99_999)][0]"
    )
    assert 7 in lines_that_store(explained(methods, "put k milk; check convergence"), "n1")


def test_diagram_has_routine_only_where_it_first_brings_a_value(design):
    report = counterexample(
        judge(calm_plan(hurried(declared(design(GOSSIPS)), {"nodes": 3}), 1), recorded=True), ""
    )
    assert [
        line.partition("hear")[2].partition(", ")[2] for line in report.splitlines() if " hear(" in line
    ] == ["{'k1': 'v1'}), line 13"]
    assert "hear_ok" not in report
    assert "  left out as routine: hear\n" in report
