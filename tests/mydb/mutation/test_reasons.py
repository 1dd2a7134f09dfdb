"""The reason for an answer: the first difference between the two runs, and the way from there."""

from pathlib import Path

import pytest

from kvlab.course.mydb.mutation.mutants import mutants_by_line
from kvlab.course.mydb.mutation.reason import compare, recorded_story
from kvlab.course.mydb.mutation.reason.compare import reason_for
from kvlab.course.mydb.mutation.runs import Runs
from kvlab.course.mydb.mutation.situations import SITUATIONS
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from tests.helpers.seeds import sample
from tests.mydb.mutation import quorum_with_tasks
from tests.mydb.mutation.test_search import NAMED, mutant_of

pytestmark = pytest.mark.long

EVICTS_IN_A_LOOP = """\
import kvlab


class Shop(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value
        self.touch(key)
        while len(self.store) > 3:
            del self.store[self.disk["order"].pop(0)]

    async def get(self, key):
        if key in self.store:
            self.touch(key)
        return self.store.get(key)

    def touch(self, key):
        self.disk["order"] = [one for one in self.disk.get("order", []) if one != key] + [key]
"""

TASKS = quorum_with_tasks.TEXT

CASES = {
    "another cart is evicted": ("a_read_in_between", "if key in self.store:", "if False:", EVICTS_IN_A_LOOP),
    "same condition": ("four_carts", "if key in order:", "if False:"),
    "a wait that outlasts the story": ("a_cut", "self.sleep(1000)", "self.sleep(100000)"),
    "a wait that outlasts both stories": ("a_write_in_a_cut", "self.sleep(1000)", "self.sleep(100000)"),
    "nothing is sent": (
        "a_read_elsewhere",
        "await self.each(self.replicas(key), self.keep, key, value, need=1)",
        "pass",
    ),
    "a constant": ("a_read_after_a_death", "N = 3", "N = 1"),
    "fewer answers": ("a_third_copy", "need=N", "need=1"),
    "no error": ("a_write_without_the_third", "need=N", "need=2"),
    "a variable": ("an_old_answer_first", "max(answers.values())", "min(answers.values())"),
    "an argument": ("a_late_message", "(self.now(), value)", "(1, value)"),
    "tasks": ("an_old_answer_last", "v > best", "True", TASKS),
    "a constant of the class": ("a_write_with_two_replicas", "WRITE_QUORUM = 2", "WRITE_QUORUM = 3", TASKS),
    "another receiver": ("a_repair", "v != best", "v == best", TASKS),
    "a later condition": ("a_second_write_of_ann", "context or NOTHING", "NOTHING"),
    "a skipped function that changes nothing": (
        "a_second_write_of_ann",
        "merged(self.disk.get(key, EMPTY), copy)",
        "copy",
    ),
    "a refusal": ("a_write_after_one_death", "self.living(key, W)", "self.living(key, 3)"),
    "a write that isn't refused": ("what_a_refused_write_leaves", "DEAD_MS = 1500", "DEAD_MS = 150000"),
    "news that isn't passed on": ("a_cut_cable", "self.beats[node] = beat", "pass"),
    "a hint that stays": ("after_all_handoffs", "owed.remove(peer)", "pass"),
    "hints after a restart": ("a_restart_of_the_stand_ins", "for key in self.store:", "for key in []:"),
    "nothing is spawned": ("a_write_to_stand_ins", "self.spawn(self.gossip)", "pass"),
    "a second round": ("a_slow_replica", "answers.keys().isdisjoint(replicas)", "False"),
    "traffic": ("replicas_that_agree", "    continue", "    pass"),
}
"""A situation, the old code, the new code, and the file if it isn't ours."""


def runs_of(chapter, text, folder):
    runs = Runs(mydb(chapter), text or solution_text(chapter), folder)
    runs.limit = 10_000
    return runs


def reason_of(folder, name, old, new, text=""):
    runs = runs_of(NAMED[name].chapter, text, folder)
    return reason_for(runs, mutant_of(runs.text, old, new), NAMED[name])


@pytest.mark.parametrize("case", CASES)
def test_reason_reads_like_this(case, tmp_path, golden):
    name, old, new, *_ = CASES[case]
    lines = [f"{name}: {old.strip()} -> {new.strip()}", *reason_of(tmp_path, *CASES[case]), ""]
    assert "is missing" not in lines[1]
    file_name = case.replace("'", "").replace(" ", "_")
    golden(Path(__file__).with_name("golden") / f"{file_name}.txt", "\n".join(lines))


def test_eviction_is_explained_by_its_limit_and_not_by_a_line_that_it_keeps_from_running(tmp_path):
    first, *rest = reason_of(tmp_path, "three_carts", "> 3", "> 2", EVICTS_IN_A_LOOP)
    assert first.startswith(
        "The first difference comes during “Ann writes milk into cart:2”, where n1 runs line 8."
    )
    assert "it deleted the cart in line 9 during “Ann writes milk into cart:2”" in rest[0]
    assert "line 13" not in " ".join([first, *rest])


def test_value_that_the_record_lacks_shows_in_the_next_line(tmp_path):
    loop = "for node in [node for node, one in answers.items() if one != newest]:"
    text = (
        solution_text(5)
        .replace("for node, answer in answers.items():", loop)
        .replace("answer != newest", "node")
    )
    first, *_ = reason_of(tmp_path, "a_repair", "one != newest", "one == newest", text)
    assert first.endswith("With the change, n1 calls `keep` on n4. Without it, n1 calls `keep` on n2.")


def test_of_a_large_result_only_the_part_that_differs_is_told(tmp_path):
    merge = "def merge(a, b):\n    return {'note': 'x' * 99, 'newest': max(a, b)}\n\n\nclass Dynamo"
    text = solution_text(5).replace("class Dynamo", merge)
    text = text.replace("max(answers.values())", "merge(*answers.values())['newest']")
    first, *_ = reason_of(tmp_path, "an_old_answer_first", "max(a, b)", "min(a, b)", text)
    assert first.endswith("has `(T+2, 'milk')` in `['newest']`. Without it, it has `(T+56, 'bread')` there.")


def test_bug_in_the_reason_costs_only_the_reason(monkeypatch, tmp_path):
    monkeypatch.setattr(compare, "first_difference", None)
    (reason,) = reason_of(tmp_path, *CASES["same condition"])
    assert reason.startswith("The reason is missing: kvlab's explanation has a bug")


@pytest.mark.parametrize("limit", ["THRIFTY_FROM", "ROUTINE_EXECUTIONS_MAX"])
def test_record_that_may_lack_lines_is_not_compared(limit, monkeypatch, tmp_path):
    monkeypatch.setattr(recorded_story, limit, 1)
    (reason,) = reason_of(tmp_path, *CASES["same condition"])
    assert reason == "The reason is missing: this run does too much for kvlab to follow it line by line."


def test_replay_with_another_answer_is_not_compared(tmp_path):
    runs = runs_of(1, "", tmp_path)
    played = runs.played(None, NAMED["four_carts"])
    assert "another way" in recorded_story.record_story(played, runs.file_of(None), passes=False).reason


@pytest.mark.sweep
@pytest.mark.parametrize(
    "situation",
    sample([one for one in SITUATIONS if one.chapter < 7], one_in=15),
    ids=lambda one: one.steps.__name__,
)
def test_each_change_that_gives_another_answer_has_a_first_difference(situation, tmp_path):
    runs = runs_of(situation.chapter, "", tmp_path)
    for mutants in mutants_by_line(runs.text, runs.lines_in(situation)).values():
        for mutant in mutants:
            if runs.answer(mutant, situation) not in (None, situation.usual):
                first, *_, last = reason_for(runs, mutant, situation)
                assert first.startswith("The first difference comes "), mutant
                assert "With the change" in last, mutant
