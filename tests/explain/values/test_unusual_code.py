"""Unusual code costs neither a report's lines nor the debugger, and gets no false advice."""

import gc

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.engine.run_checks import run_checks
from kvlab.debugger.recorded_run import FOR_THE_DEBUGGER, Result, run_of_scenario
from kvlab.explain.analysis.anomalies import loop_over_a_set
from kvlab.explain.analysis.side_effects import SideEffects
from kvlab.explain.counterexample import NoteKind
from kvlab.explain.pipeline import replay_of
from kvlab.explain.recording import record
from kvlab.game.source_view import code_of
from kvlab.script.parse import parse
from kvlab.world.print_capture import without_await_warnings

FORGETS = """
    async def get(self, key):
        LINE
        return None
    async def put(self, key, value):
        pass
    async def look(self, key):
        return True, key
    def double(self, number):
        return 2 * number
"""
FAILS = "put k milk via n1; expect get k via n1 = milk"
PINGS_THE_DEAD = """
    promises = ["convergence"]
    @kvlab.replicas
    def replicas(self, key):
        return ["n2", "n3", "n4"]
    @kvlab.alive
    def alive(self, node):
        return True
    async def put(self, key, value, context):
        pass
    async def get(self, key):
        return [], None
    async def run(self):
        self.spawn(self.ping)
    async def ping(self):
        await self.sleep(1000)
        await self.call("n2", self.get, "k")
"""


def lines_of(found):
    return [line.code[0] for call in found.calls for line in call.lines]


@pytest.mark.long
def test_a_crash_at_the_very_end_of_a_wait_happens_again_in_the_saved_run(design):
    file = design(PINGS_THE_DEAD)
    (check,) = run_checks(find_exercise("mydb-9"), file, only=["repairs_a_missing_cart"])
    assert 'await self.call("n2", self.get, "k")' in lines_of(check.failure.counterexample)
    assert (
        run_of_scenario(parse(check.failure.scenario), file, effort=FOR_THE_DEBUGGER).result is Result.FAILS
    )


@pytest.mark.long
def test_a_printed_stack_is_no_other_run(found_in):
    found = found_in(FORGETS.replace("LINE", "traceback.print_stack()"), FAILS, "import traceback")
    assert "return None" in lines_of(found)


@pytest.mark.parametrize("line", ["found, value = self.look(key)", "[*self.look(key)]", "key + look()"])
def test_a_missing_await_is_named_however_python_words_its_error(found_in, line):
    with without_await_warnings():
        found = found_in(FORGETS.replace("LINE", line), FAILS, "async def look(): pass")
        gc.collect(1)
    assert [(note.kind, note.line) for note in found.notes] == [(NoteKind.MISSING_AWAIT, 5)]


@pytest.mark.parametrize("body", ["total = number", "self.double(number)"])
def test_the_lines_after_a_record_is_full_cost_no_work(scenario_of, monkeypatch, body):
    monkeypatch.setattr(record, "EXECUTIONS_MAX", 20)
    monkeypatch.setattr(record, "WORK_MAX", 2000)
    methods = FORGETS.replace("LINE", f"for number in range(1000):\n            {body}")
    assert replay_of(scenario_of(methods, FAILS)).record.log.left_out


@pytest.mark.parametrize(("call", "writes"), [("clock.get(1)", False), ("self.get(1)", True)])
def test_the_get_of_a_dict_is_not_that_of_the_node(scenario_of, call, writes):
    methods = FORGETS.replace("LINE", "self.last = key").replace("2 * number", call)
    effects = SideEffects(replay_of(scenario_of(methods, FAILS)).record.log)
    assert bool(effects.of_methods(frozenset({"double"}))) == writes


def test_a_form_feed_is_shown_but_ends_no_block(tmp_path):
    (file := tmp_path / "mine.py").write_text("if 1:\n if 2:\n  a\n\f\n  b\n c\n", encoding="utf-8")
    assert [line[0].text for line in code_of(file, "").lines[3:]] == ["\\x0c", "  b", " c"]


@pytest.mark.parametrize(
    ("line", "loops"),
    [
        ("for name in NAMES: pass", True),
        ("for name in NAMES - {key}: pass", True),
        ("[name for name in set(self.nodes)]", True),
        ("list(self.store.keys() | self.nodes)", True),
        ("for name in sorted(NAMES): pass", False),
        ("for name in self.nodes + self.peers: name in NAMES", False),
        ("if not key:\n            list(NAMES)", False),
    ],
)
def test_only_a_loop_that_ran_over_a_set_is_blamed(scenario_of, line, loops):
    scenario = scenario_of(FORGETS.replace("LINE", line), FAILS, "NAMES = {'a', 'b'}")
    assert (loop_over_a_set(replay_of(scenario).record.log) is not None) == loops
