"""An explanation names the operations that contradict each other, and the steps that led there."""

import json
import sys
import textwrap

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli.fuzz import fuzz_command
from kvlab.design.loader import declared
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.explanation import Explanation, KeyMoment
from kvlab.explain.no_steps import NONE_FOUND
from kvlab.explain.pipeline import explain, replay_of
from kvlab.explain.rules.causes import going_back
from kvlab.explain.rules.faults import restarts
from kvlab.explain.text.headline import headline_of
from kvlab.fuzz.judge import judge
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.plan import Plan
from kvlab.fuzz.readable_names import with_readable_names
from kvlab.fuzz.search import hurried, search
from kvlab.script.commands import At, Get, Put, StartCluster
from kvlab.script.validate import validated
from kvlab.world.sim import SimWorld
from tests.explain.small import COPIES, STALE, at_the_end, texts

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


def test_stale_read_is_told_from_the_cut_to_the_wrong_answer(explained):
    why = explained(COPIES, STALE)
    assert (
        why.headline
        == "Ann wrote 'milk' to k and heard ok. Later, Ben read nothing. That breaks linearizable."
    )
    assert texts(why) == [
        "A partition cuts n3 off. At 0 ms, that hits keep with 'milk' from n1 to n3.",
        "n1 runs keep and sets store['k'] = 'milk' (line 8).",
        "n2 gets keep from n1 and sets store['k'] = 'milk' (line 8).",
        "n1 tells Ann that the write of 'milk' is ok. It's saved on n1 and n2. "
        "n1 has waited for n1 and n2 (line 4).",
        "n3 answers Ben: nothing. It looked in its own store (line 6).",
    ]
    assert why.ending == (("At the end", "n1", "n2", "n3"), ("store['k']", "'milk'", "'milk'", "-"))
    assert why.clients == {"n1": "Ann", "n3": "Ben", "n2": "Cleo"}


def test_moment_has_its_line_and_what_it_has_changed(explained):
    first = explained(COPIES, STALE).moments[1]
    assert (first.node, first.lines, first.changed) == ("n1", (8,), ("store['k']",))


def test_run_that_passes_has_no_explanation_unless_you_ask_about_its_last_answer(explained):
    assert explained(COPIES, "put k milk; get k") is None
    assert "n1 answers Ann: 'milk'" in texts(explained(COPIES, "put k milk; get k", passed=True))[-1]


def test_expected_read_says_that_it_misses_a_write_only_if_that_is_certain(explained):
    missed = explained(COPIES, "partition n3 | n1 n2; put k milk via n1; expect get k via n3 != missing")
    assert missed.headline.endswith("Later, Ben read nothing. That read misses the write.")
    right = explained(COPIES, "put k milk via n1; expect get k via n1 = eggs")
    assert right.headline.endswith("Expected get k via n1 = eggs, but found milk via n1.")


def test_failure_without_a_step_to_tell_has_no_explanation(explained):
    assert explained(COPIES, "expect keys at n1 = 3") == NONE_FOUND


def test_stage_has_no_explanation():
    assert explain(validated("cluster stage=1\nexpect get k = milk")) is None


def test_restart_says_which_variable_is_forgotten(explained):
    methods = """
    def __init__(self):
        self.carts, self.unused = {}, 0
    async def put(self, key, value):
        self.carts[key], self.unused = value, 1
    async def get(self, key):
        return self.carts.get(key)
"""
    why = explained(methods, "put k milk; kill n1; restart n1; expect get k via n1 = milk")
    assert "n1 restarts. self.carts was {'k': 'milk'}, and is now {} (line 4)." in texts(why)


def test_message_that_comes_twice_says_that_it_took_effect_twice(explained):
    lines = (
        "hold keep from n2 copies as h; put k milk via n2; put k eggs via n1; wait 100ms; release h; wait 1ms"
    )
    told = "\n".join(texts(explained(AT_N1 + KEEP, f"{lines}; get k via n1; check linearizable")))
    assert "Messages (keep) from n2 can arrive twice" in told
    assert "n1 gets keep from n2 again (sent 10" in told
    assert "changes store['k'] from 'eggs' to 'milk' (line 10). It had stored that before, at " in told


@pytest.mark.parametrize(
    ("fault", "told"),
    [
        (
            "partition others | n3",
            "A partition cuts n3 off. At 0 ms, that hits keep with 'milk' from n1 to n3.",
        ),
        ("cut from n1 to n3", "The message keep with 'milk' from n1 to n3 is lost."),
        ("slow n1 n3 900ms", "Messages between n1 and n3 can be late. At 0 ms, that hits keep with 'milk'"),
        ("slow n3 900ms", "Messages to and from n3 can be late."),
        ("hold keep to n3 as h", "Messages (keep) to n3 are held back. At 0 ms"),
        ("hold all to n3 for 9ms as h", "Some messages to n3 are held back."),
    ],
)
def test_fault_of_the_network_is_a_sentence_with_the_message_that_it_hits(explained, fault, told):
    why = explained(COPIES, f"{fault}; put k milk via n1; get k via n3; check linearizable")
    assert texts(why)[0].startswith(told)


def test_fault_that_has_hit_no_message_is_left_out(explained):
    why = explained(COPIES, f"partition n2 | n1 n3; wait 9ms; heal; wait 9ms; cut from n2 to n3; {STALE}")
    assert [text.split(".")[0] for text in texts(why) if not text.startswith("n")] == [
        "A partition cuts n3 off"
    ]


def test_loss_says_some_if_a_newer_hold_has_saved_a_message(explained):
    lines = "hold all to n3 lost; hold all to n3 as h; put a eggs via n1; wait 9ms; release h; wait 9ms"
    why = explained(
        COPIES, f"{lines}; put b eggs via n1; put k milk via n1; wait 9ms; get k via n3; check linearizable"
    )
    assert any(text.startswith("Some messages to n3 are lost.") for text in texts(why))


def test_late_message_is_named_although_it_arrives(explained):
    lines = "hold keep from n2 as h; put k milk via n2; put k eggs via n1; release h; wait 1ms; get k via n1"
    told = texts(explained(AT_N1 + KEEP, f"put k milk via n1; {lines}; expect get k via n1 != milk"))
    assert any(text.startswith("n1 gets keep from n2 (sent 200 ms ago) and changes") for text in told)


def test_role_without_the_value_and_a_dead_node_are_told(explained, scenario_of):
    methods = """
    async def put(self, key, value):
        self.disk["value", key] = self.last = value
    async def get(self, key):
        self.show("boss")
        return self.disk.get(("value", key))
"""
    lines = "put k milk via n1; kill n1; wait 9ms; get k via n2; check linearizable"
    why = explained(methods, lines)
    assert texts(why)[0] == "n1 sets disk['value', 'k'] = 'milk' (line 4)."
    assert "n1 is dead." in texts(why)
    assert "n2 shows 'boss' (line 6). Its disk has no 'milk'." in texts(why)
    assert at_the_end(scenario_of(methods, lines), "n1") == {"disk['value', 'k']": "'milk'", "disk.log": "[]"}
    assert (why.ending[0][1], why.ending[-1]) == ("n1 (dead)", ("shows", "-", "'boss'", "-"))


def test_restart_with_an_empty_disk_says_so_and_blames_no_line(explained):
    why = explained(AT_N1 + KEEP, "put k milk; kill n1; restart n1 empty; get k; check linearizable")
    assert "n1 restarts with an empty disk. store['k'] was 'milk', and is now nothing." in texts(why)


def test_first_answer_after_a_restart_is_told(explained):
    lines = "put k milk via n2; kill n1; wait 9ms; restart n1 empty; get k via n2; check linearizable"
    assert "n1 gets read from n2 and answers None (line 8)." in texts(explained(AT_N1 + KEEP, lines))


def test_only_the_first_crash_is_explained(explained):
    why = explained(
        AT_N1 + KEEP.replace("] =", "] +="), "put k milk via n2; wait 1s; kill n3; put j eggs via n2"
    )
    assert texts(why) == ["n1 gets keep('k', 'milk') from n2 and crashes (line 10)."]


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


def test_run_without_an_operation_has_nothing_to_explain(explained):
    assert explained(COPIES, "wait 1ms", passed=True) is None


def test_pause_is_told_with_its_end(explained):
    lines = "pause n3; hold all to n3 lost; put k milk via n1; wait 100ms; resume n3; get k via n3"
    assert any(
        text.startswith("n3 is paused, until 10")
        for text in texts(explained(COPIES, f"{lines}; check linearizable"))
    )


def test_wrong_clock_and_the_line_that_turns_the_write_away_are_told(explained):
    methods = """
    async def put(self, key, value):
        await self.call("n1", self.keep, key, (self.now(), 0), value)
    async def get(self, key):
        return self.store.get(key)
    async def keep(self, key, version, value):
        if version > self.disk.get(key, (0, 0)):
            self.disk[key], self.store[key] = version, value
"""
    lines = "skew n2 -5s; put k milk via n1; put k eggs via n2; get k via n1; check linearizable"
    told = "\n".join(texts(explained(methods, lines)))
    assert "n2 now has a clock that is 5 seconds behind. It reads it at 0 ms (line 4)." in told
    assert "'eggs') from n2 and saves nothing. It finds the larger (T+0, 0) in disk['k'] (line 8)." in told


def test_servers_that_never_agree_are_explained_by_the_last_write(explained):
    why = explained(COPIES, "partition n3 | n1 n2; put k milk via n1; wait 1s; heal; check convergence")
    assert why.headline.startswith("Ann wrote 'milk' to k and heard ok. The end breaks convergence: ")
    assert "that hits keep with 'milk' from n1 to n3." in texts(why)[0]


def test_write_that_never_works_again_says_where_it_waits_and_for_what(explained):
    keep = """
    busy = False
    async def keep(self, key, value):
        await self.until(lambda: not self.busy)
        self.busy = True
"""
    told = texts(explained(AT_N1 + keep, "put k milk via n2; put k eggs via n2; expect result = ok"))
    assert told == [
        "n1 gets keep from n2 and sets self.busy = True (line 12).",
        "n1 gets keep from n2 and still waits at the end (line 11). It finds True in self.busy.",
        "n2 tells Ann that the write of 'eggs' is unknown (line 4). keep got no answer from n1 (line 4).",
    ]


def test_crash_is_told_with_its_message_and_without_the_prints(explained):
    keep = """
    async def keep(self, key, value):
        print("got", value)
        self.store[key] += value
"""
    why = explained(AT_N1 + keep, "put k milk via n2")
    assert why.headline == "n1 has a bug: mine.py, line 11: KeyError: 'k'."
    assert texts(why) == ["n1 gets keep('k', 'milk') from n2 and crashes (line 11)."]


def test_changes_of_one_step_are_told_in_the_order_of_their_lines(explained):
    keep = """
    async def keep(self, key, value):
        self.store[key] = "half"
        self.disk["last"] = value
        self.store[key] = value
    async def run(self):
        await self.until(lambda: self.store)
        self.store["k"] = "old"
        self.disk.clear()
        del self.store["k"]
"""
    told = texts(explained(AT_N1 + keep, "put k milk via n2; get k; check linearizable"))
    first, second = "disk['last'], which was 'milk' (line 16)", "store['k'], which was 'old' (line 17)"
    assert f"n1 deletes {first}, then deletes {second}." in told


def test_change_in_place_of_an_own_object_is_noticed_at_its_line(explained):
    methods = """
    class Cart:
        def __init__(self):
            self.items, self.me = [], self
        def __eq__(self, other):
            return self.items == other.items
    def __init__(self):
        self.disk.setdefault("cart", self.Cart())
    async def put(self, key, value):
        cart = self.disk["cart"]
        cart.items.append(value)
        await self.sleep(1)
    async def get(self, key):
        return None
"""
    why = explained(methods, "put k milk; get k; check linearizable")
    assert "n1 sets disk['cart'] = Cart(['milk'], ...) (line 12)." in texts(why)


def test_explaining_leaves_a_debugger_alone_and_stops_at_no_breakpoint(explained, monkeypatch):
    stops = []
    monkeypatch.setattr(sys, "breakpointhook", lambda: stops.append(1))
    before = sys.gettrace(), sys.breakpointhook
    assert explained(COPIES + "        breakpoint()", STALE)
    assert (sys.gettrace(), sys.breakpointhook, stops) == (*before, [])


def test_small_page_drops_the_least_important_moments_and_narrows_the_table():
    moments = tuple(KeyMoment(at, f"step {at}", rank=rank) for at, rank in enumerate((1, 2, 0)))
    why = Explanation(
        "Why.", "mine.py", moments, (("At the end", "n1"), ("store['k']", "x" * 50)), legend="Legend."
    )
    assert (
        why.lines(24, 8)
        == textwrap.dedent("""\
        Why.

            ms  Legend.
             0  step 0
             2  step 2

        At the end  n1
        store['k']  xxxxxxxxx...""").splitlines()
    )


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


def test_long_run_still_has_the_lines_of_the_steps_for_its_key(explained, monkeypatch):
    monkeypatch.setattr("kvlab.explain.recording.record.THRIFTY_FROM", 3)
    lines = "put j tea via n1; wait 9ms; cut from n1 to n3; put k milk via n1; wait 2s; get k via n3"
    told = texts(explained(COPIES, f"{lines}; check linearizable"))
    assert "n1 runs keep and sets store['k'] = 'milk' (line 8)." in told
    assert told[-1] == "n3 answers Ben: nothing. It looked in its own store (line 6)."


def test_explaining_prints_nothing(explained, capsys):
    assert explained(COPIES + "        print('kept')", STALE)
    assert capsys.readouterr() == ("", "")


def test_moment_has_all_changes_of_its_step_and_those_of_its_sentence_first(explained):
    methods = COPIES.replace("        self.store[key] =", "        self.count = 1\n        self.store[key] =")
    why = explained(methods + "    count = 0", STALE)
    assert why.moments[1].changed == ("store['k']", "self.count")


def test_answer_has_the_changes_of_the_step_that_gives_it(explained):
    why = explained(COPIES.replace("        return", "        self.reads = 1\n        return"), STALE)
    assert why.moments[-1].changed == ("self.reads",)


def test_restart_that_lowers_a_counter_is_told_only_as_a_restart(scenario_of):
    methods = """
    def __init__(self):
        self.disk["round"] = 0
    async def put(self, key, value):
        self.disk["round"], self.store[key] = 5, value
    async def get(self, key):
        return self.store.get(key) if self.disk["round"] else None
"""
    findings = Findings(
        replay_of(scenario_of(methods, "put k milk; kill n1; restart n1; get k; check linearizable"))
    )
    assert [statement.text for statement in restarts(findings)] == [
        "n1 restarts. disk['round'] was 5, and is now 0 (line 4)."
    ]
    assert [*going_back(findings)] == []


def test_headline_names_a_promise_only_if_the_line_has_checked_one(scenario_of):
    findings = Findings(replay_of(scenario_of(COPIES, STALE)))
    failure = replace(findings.report.failure, expected="a fresh read")
    findings.report = replace(findings.report, failure=failure)
    assert headline_of(findings).endswith("That read misses the write.")


@pytest.mark.parametrize(
    "lines",
    [
        "put k milk via n1; put k eggs via n2; expect result = failed",
        "hold keep to n3 lost; at 0ms put k milk via n1; at 9ms get k via n3; expect result = failed",
    ],
    ids=["it is no read", "the write hasn't ended before it"],
)
def test_operation_misses_no_write_if(explained, lines):
    slow_read = COPIES.replace("        return self", "        await self.sleep(50)\n        return self")
    slow = slow_read.replace("key, value)\n", "key, value)\n        await self.sleep(20)\n")
    assert explained(slow, lines).headline.endswith("Expected result = failed, but found ok.")


def test_write_that_is_still_running_at_the_check_is_told_as_it_ended(explained):
    methods = COPIES.replace("key, value)\n", "key, value)\n        await self.sleep(500)\n")
    reads = "at 9ms get k via n1; at 19ms get k via n3; at 29ms check linearizable"
    why = explained(
        methods, f"hold keep to n3 lost; at 0ms put k milk via n1 as zoe; {reads}", cluster="chance=named"
    )
    assert why.headline.startswith("Zoe wrote 'milk' to k and heard ok. Meanwhile, Ann read 'milk'.")


@pytest.mark.parametrize("cluster", ["", "chance=named"])
def test_clients_keep_their_names_also_if_one_asks_twice(explained, cluster):
    lines = "get k via n3 as ben; cut from n1 to n3; put k milk via n1 as cleo; get k via n3 as ben"
    why = explained(COPIES, f"{lines}; check linearizable", cluster=cluster)
    assert why.headline.startswith("Cleo wrote 'milk' to k and heard ok. Later, Ben read nothing.")
    assert texts(why)[-1] == "n3 answers Ben: nothing. It looked in its own store (line 6)."
    assert "n2 gets keep from n1 and sets store['k'] = 'milk' (line 8)." in texts(why)
    assert why.clients == {"n1": "Cleo", "n2": "Eve", "n3": "Ben"}


def test_names_that_the_fuzzer_gives_to_operations_are_no_clients(explained):
    lines = "cut from n1 to n3; put k milk via n1 as w3; get k via n3 as r6; check linearizable"
    assert explained(COPIES, lines, cluster="chance=named").legend.startswith("Ann uses n1 and Ben uses n3.")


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


def test_steps_are_in_the_order_of_time_also_while_no_node_runs(explained):
    later = """
    async def put(self, key, value):
        await self.keep(key, value)
    async def run(self):
        while True:
            await self.sleep(300)
            for key, value in self.store.items():
                self.send("n2", self.keep, key, value)
    """
    methods = later.rstrip() + COPIES[COPIES.index("\n    async def get") :]
    why = explained(methods, "put k milk via n1; wait 50ms; partition n2 | n1 n3; wait 1s; check convergence")
    times = [round(moment.at_ms) for moment in why.moments]
    assert any("from here on" in text for text in texts(why))
    assert times == sorted(times)
