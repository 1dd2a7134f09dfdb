"""The reason for an answer: what the changed line does, and the way from there."""

import re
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
from tests.mydb.mutation.changes import NAMED, mutant_of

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

RESENDS = """\
import kvlab


class Shop(kvlab.Node):
    promises = ["convergence"]

    async def put(self, key, value):
        time = self.now()
        await self.keep(key, value, time)
        for peer in self.peers:
            self.send(peer, self.keep, key, value, time)

    async def get(self, key):
        return self.store.get(key)

    async def keep(self, key, value, time):
        if key in self.store:
            mine = self.disk[key]
            if time < mine:
                return
            if time == mine and value < self.store[key]:
                return
        self.store[key] = value
        self.disk[key] = time

    async def run(self):
        while True:
            await self.sleep(800)
            await self.resend()

    async def resend(self):
        for key in list(self.store):
            for peer in self.peers:
                self.send(peer, self.keep, key, self.store[key], self.disk[key])
"""

TASKS = quorum_with_tasks.TEXT

CASES = {
    "another cart is evicted": ("a_read_in_between", "if key in self.store:", "if False:", EVICTS_IN_A_LOOP),
    "same condition": ("a_cut", "if time < mine:", "if False:", RESENDS),
    "a later write": ("writes_on_both_sides", "await self.keep(key, value, time)", "pass", RESENDS),
    "both writes": ("writes_on_both_sides", "self.now()", "1", RESENDS),
    "a read that evicts": ("three_carts", "order.remove(key)", "pass"),
    "a wait that outlasts the story": ("a_cut", "self.sleep(1000)", "self.sleep(100000)"),
    "nothing is sent": (
        "a_read_elsewhere",
        "await self.each(self.replicas(key), self.keep, key, value, need=1)",
        "pass",
    ),
    "a constant": ("a_read_after_a_death", "N = 3", "N = 1"),
    "no error": ("a_write_without_the_third", "need=N", "need=2"),
    "a variable": ("an_old_answer_first", "max(answers.values())", "min(answers.values())"),
    "an argument": ("a_late_message", "(self.now(), value)", "(1, value)"),
    "tasks": ("an_old_answer_last", "v > best", "True", TASKS),
    "a constant of the class": ("a_write_with_two_replicas", "WRITE_QUORUM = 2", "WRITE_QUORUM = 3", TASKS),
    "another receiver": ("a_repair", "v != best", "v == best", TASKS),
    "a later condition": ("a_second_write_of_ann", "context or NOTHING", "NOTHING"),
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
    return reason_for(runs, mutant_of(runs.text, old, new), NAMED[name]).steps


@pytest.mark.corpus
@pytest.mark.parametrize("case", CASES)
def test_reason_reads_like_this(case, tmp_path, golden):
    name, old, new, *_ = CASES[case]
    lines = [f"{name}: {old.strip()} -> {new.strip()}", *reason_of(tmp_path, *CASES[case]), ""]
    assert "is missing" not in lines[1]
    file_name = case.replace("'", "").replace(" ", "_")
    golden(Path(__file__).with_name("golden") / f"{file_name}.txt", "\n".join(lines))


def test_eviction_is_explained_by_its_limit_and_not_by_a_line_that_it_keeps_from_running(tmp_path):
    first, *rest = reason_of(tmp_path, "three_carts", "> 3", "> 2", EVICTS_IN_A_LOOP)
    assert first.startswith("When Ann writes milk into cart:2, n1 runs the changed line 8.")
    assert "it deletes the cart in line 9 when Ann writes milk into cart:2" in rest[0]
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
    _, first, *_ = reason_of(tmp_path, "an_old_answer_first", "max(a, b)", "min(a, b)", text)
    assert first.endswith("has `(T+2, 'milk')` in `['newest']`. Without it, it has `(T+56, 'bread')` there.")


def test_reason_tells_the_write_that_the_answer_comes_from(tmp_path):
    first, *_ = reason_of(tmp_path, *CASES["a later write"])
    assert first.startswith("When Ben writes eggs at n3, n3 runs the changed line 9.")


def test_reason_begins_with_the_read_that_should_have_saved_the_cart(tmp_path):
    first, *_ = reason_of(tmp_path, *CASES["another cart is evicted"])
    assert first.startswith("When Ben reads cart:42, n1 runs the changed line 12.")


def test_reason_names_each_server_that_the_line_calls(tmp_path):
    first, *_ = reason_of(tmp_path, "a_cut", "await self.resend()", "pass", RESENDS)
    assert re.search(r"Without it, n\d calls `keep` on n\d and n3\.$", first)


def test_condition_comes_before_the_end_of_the_write_that_it_decides(tmp_path):
    reason = " ".join(reason_of(tmp_path, *CASES["a write that isn't refused"]))
    assert reason.index("if len(servers) < need:") < reason.index("`put` ends with")


def test_refusal_comes_before_the_store_that_it_leaves_empty(tmp_path):
    change = "len(servers) < need", "len(servers) <= need"
    *_, write, store = reason_of(tmp_path, "what_a_refused_write_leaves", *change)
    assert ("`put` ends with the `Failed`" in write, "n5 has nothing" in store) == (True, True)


def test_loop_that_ends_early_is_compared_in_the_same_turn(tmp_path):
    loop = """\
        for turn in range(3):
            wrong = []
            wrong.append(turn)
            if not wrong:
                return
"""
    text = RESENDS.replace("    async def resend(self):\n", f"    async def resend(self):\n{loop}")
    reason = " ".join(reason_of(tmp_path, "a_cut", "wrong.append(turn)", "pass", text))
    assert (
        "(`wrong` is empty). Without it, the condition is false (`wrong` is a list of 1 number, `[0]`)"
        in reason
    )


def test_different_turns_of_a_loop_are_not_compared(tmp_path):
    walk = """\
        todo = [0]
        while todo:
            depth = todo.pop()
            if depth == 2:
                await self.send_all()
            else:
                todo += self.disk.get("children", [[], []])[depth]

    async def send_all(self):
"""
    text = RESENDS.replace("    async def resend(self):\n", f"    async def resend(self):\n{walk}")
    line = 'self.disk["children"] = [[1], [2]]'
    text = text.replace("self.disk[key] = time\n", f"self.disk[key] = time\n        {line}\n")
    reason = " ".join(reason_of(tmp_path, "a_cut", line, "pass", text))
    assert "n3 has nothing" in reason
    assert "`depth` is `0`" not in reason  # there, the condition is false in both runs


@pytest.mark.parametrize(
    ("name", "order", "winner"),
    [
        ("an_old_answer_first", "first `(T+2, 'milk')` from n2, and last `(T+56, 'bread')` from n4", "first"),
        ("an_old_answer_last", "first `(T+56, 'bread')` from n4, and last `(T+2, 'milk')` from n2", "last"),
    ],
)
def test_answers_are_told_in_the_order_of_their_arrival(name, order, winner, tmp_path):
    heard, *_, end = reason_of(tmp_path, name, "max(answers.values())", "min(answers.values())")
    assert order in heard
    assert f"With the change, `get` returns milk, as in the {winner} answer" in end


def test_belief_begins_with_the_peer_and_ends_with_the_comparison_that_decides(tmp_path):
    old = "return node == self.me or self.uptime() - self.heard[node] < DEAD_MS"
    new = """quiet = self.uptime() - self.heard[node]
        if node != self.me and quiet >= DEAD_MS:
            return False
        return True"""
    text = solution_text(7).replace(old, new)
    first, fork, end = reason_of(tmp_path, "a_quiet_day", "self.beats[self.me] += 1", "pass", text)
    assert "`self.beats['n4']`" in first
    assert "where `node` is `'n4'`" in fork
    assert "`if node != self.me and quiet >= DEAD_MS:`. With the change, the condition is true" in end


def test_belief_needs_no_message_if_the_asked_server_has_not_noted_the_news(tmp_path):
    first, end = reason_of(tmp_path, "a_quiet_day", "self.heard[node] = self.uptime()", "pass")
    assert "n2 runs the changed line" in first
    assert "`self.heard['n4']`" in first
    assert end.startswith("In the end, we ask n2 about n4")


def test_nested_values_are_told_by_their_items(tmp_path):
    merge = "def later(a, b):\n    return max(a, b)\n\n\nclass Dynamo"
    text = solution_text(5).replace("class Dynamo", merge)
    text = text.replace("= max(answers.values())", "= later(*[[one] for one in answers.values()])[0]")
    reason = " ".join(reason_of(tmp_path, "an_old_answer_first", "max(a, b)", "min(a, b)", text))
    assert (
        "is a list with milk in it (no bread). Without it, it's a list with bread in it (no milk)" in reason
    )


def test_context_is_told_with_what_it_lacks_and_a_dot_with_its_item(tmp_path):
    first, *_ = reason_of(tmp_path, *CASES["a later condition"])
    assert "(it doesn't mention n2)" in first
    assert "`('n2', 1)` is the dot of the milk" in first


@pytest.mark.parametrize("left", ["False", "time < mine"])
def test_value_that_python_skips_is_not_named(left, tmp_path):
    text = RESENDS.replace("if time < mine:", "if time > mine and value:").replace(
        "                return\n            if time == mine and value < self.store[key]:\n"
        "                return\n",
        "                self.store[key], self.disk[key] = value, time\n            return\n",
    )
    first, *_ = reason_of(tmp_path, "writes_on_both_sides", "time > mine and", f"{left} and", text)
    changed, usual = first.split("Without it")
    assert ("`value` is" in changed, "`value` is" in usual) == (False, True)


def test_harmless_change_names_its_methods_and_says_how_the_cart_got_there(tmp_path):
    change = "answers.keys().isdisjoint(replicas)", "False"
    reason = " ".join(reason_of(tmp_path, "a_restart_of_the_stand_ins", *change))
    assert "as part of `get` on n2" in reason
    assert re.search(r"Either way, n2 has milk: it stores that in line \d+ while we wait 10 s", reason)


def test_line_that_sends_in_many_turns_is_compared_by_all_of_its_receivers(tmp_path):
    text = RESENDS.replace(
        "for peer in self.peers:\n                self",
        "for peer in sorted(self.peers):\n                self",
    )
    change = "sorted(self.peers)", "sorted(self.peers)[:1]"
    reason = " ".join(reason_of(tmp_path, "a_cut", *change, text))
    assert "With the change, n1 calls `keep` on n2. Without it, n1 calls `keep` on n2 and n3." in reason


def test_value_that_differs_is_the_last_to_be_left_out(tmp_path):
    text = RESENDS.replace("if time < mine:", "if self.store[key] and value and mine > time:")
    reason = " ".join(reason_of(tmp_path, "writes_on_both_sides", "self.now()", "-self.now()", text))
    assert "`mine` is `T+2`, `time` is `T+54`)" in reason


def test_nothing_is_told_twice(tmp_path):
    assert " ".join(reason_of(tmp_path, *CASES["a second round"])).count("on n1, n3 and n5") == 1
    (tmp_path / "other").mkdir()
    change = "self.send(peer, self.keep, key, self.store[key], self.disk[key])", "pass"
    reason = " ".join(reason_of(tmp_path / "other", "a_cut", *change, RESENDS))
    assert reason.count("sends nothing") == 1


@pytest.mark.parametrize(
    ("name", "old", "new", "text", "is_good"),
    [
        pytest.param(*CASES["same condition"], True, id="always the same outcome"),
        pytest.param(
            "a_cut", "time == mine and value < self.store[key]", "True", RESENDS, False, id="another"
        ),
        pytest.param("a_third_copy", "need=N", "need=1", "", False, id="fewer answers"),
        pytest.param("four_carts", "if key in order:", "if False:", "", False, id="too many values"),
        pytest.param(
            "a_write_in_a_cut", "self.sleep(1000)", "self.sleep(100000)", "", False, id="no condition"
        ),
    ],
)
def test_harmless_change_has_a_good_reason_only_if_its_line_decides_alike(
    name, old, new, text, is_good, tmp_path
):
    runs = runs_of(NAMED[name].chapter, text, tmp_path)
    mutant = mutant_of(runs.text, old, new)
    assert runs.answer(mutant, NAMED[name]) == NAMED[name].usual
    assert reason_for(runs, mutant, NAMED[name]).is_good == is_good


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
@pytest.mark.corpus
@pytest.mark.parametrize(
    "situation",
    sample([one for one in SITUATIONS if one.chapter < 7], one_in=15),
    ids=lambda one: one.steps.__name__,
)
def test_each_change_that_gives_another_answer_has_a_reason(situation, tmp_path):
    runs = runs_of(situation.chapter, "", tmp_path)
    for mutants in mutants_by_line(runs.text, runs.lines_in(situation)).values():
        for mutant in mutants:
            if runs.answer(mutant, situation) not in (None, situation.usual):
                *earlier, last = reason_for(runs, mutant, situation).steps
                assert re.search("runs (the changed )?line", " ".join(earlier)), mutant
                assert "With the change" in " ".join([earlier[-1], last]), mutant
