"""A counterexample has the lines that led to the failure, and notes on what the run hides."""

import gc

import msgspec
import pytest

from kvlab.debugger.line_values import locals_after
from kvlab.explain import violation as v
from kvlab.explain.analysis.line_ranking import Earlier
from kvlab.explain.counterexample import Counterexample, NoteKind
from kvlab.explain.pipeline import replay_of
from kvlab.explain.recording import record, replay
from kvlab.explain.text.report import report_rows
from kvlab.world.print_capture import without_await_warnings
from tests.explain.small import COPIES, STALE, shown, values

PLAIN = """
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
"""


@pytest.mark.long
def test_a_wrong_read_leads_into_the_helper_that_chose_its_value(found_in):
    found = found_in(
        """
    async def put(self, key, value):
        await self.majority(self.keep, key, (self.now(), value))
    async def keep(self, key, copy):
        self.disk[key] = copy
    async def fetch(self, key):
        return self.disk.get(key)
    async def get(self, key):
        unrelated = len(self.nodes) * 2
        self.show(unrelated)
        return newest(await self.each(self.nodes, self.fetch, key))[1]
    """,
        "put k milk via n1; wait 9ms; partition n3 | n1 n2; put k eggs via n1; wait 9ms; heal; "
        "expect get k via n3 = eggs",
        before="def newest(answers):\n    return min(answers.values())",
    )
    assert found.violation == v.WrongRead(key="k", node="n3", found=("milk",), allowed=(("eggs",),))
    assert values(shown(found)["return min(answers.values())"])[""].endswith("'milk')")
    ranks = {line.code[0]: line.rank for call in found.calls for line in call.lines}
    assert ranks["return min(answers.values())"] < ranks.get("unrelated = len(self.nodes) * 2", 99)
    assert found.first_line.function == "newest"
    assert any("n3 is cut off" in event.text for event in found.events)
    assert found.calls[-1].method == "get"  # the wrong answer comes last


@pytest.mark.long
def test_a_copy_that_never_arrives_leads_to_the_condition_that_kept_it_back(found_in):
    found = found_in(
        """
    def __init__(self):
        self.owed = []
    async def put(self, key, value):
        self.store[key] = value
        self.owed = self.peers[1:]
    async def get(self, key):
        return None
    async def keep(self, key, value):
        self.store[key] = value
    async def run(self):
        while True:
            await self.sleep(50)
            for peer in self.peers:
                if peer in self.owed:
                    self.send(peer, self.keep, "k", self.store["k"])
    """,
        "put k milk via n1; wait 300ms; expect k at n2 = milk",
    )
    assert found.violation == v.WrongCopy(key="k", node="n2", found=(), expected=("milk",))
    condition = shown(found)["if peer in self.owed:"]
    assert (condition.outcome, values(condition)) == ("False", {"peer": "'n2'", "self.owed": "['n3']"})
    assert "self.owed = self.peers[1:]" in shown(found)


@pytest.mark.parametrize(("fault", "waits"), [("wait 1ms", True), ("kill n1", False)])
def test_a_copy_that_never_arrives_leads_to_the_sleep_that_keeps_it_back(found_in, fault, waits):
    methods = """
    async def keep(self, key, value):
        self.store[key] = value
    async def run(self):
        while True:
            await self.sleep(200 * 1000)
            self.send("n2", self.keep, "k", self.store["k"])
    """
    found = found_in(PLAIN + methods, f"put k milk via n1; wait 2s; {fault}; expect k at n2 = milk")
    on_n1 = [(line.code[0], line.outcome) for call in found.calls for line in call.lines if call.node == "n1"]
    assert (("await self.sleep(200 * 1000)", "still waits at the end") in on_n1) is waits


@pytest.mark.long
def test_servers_that_die_together_are_named_together(found_in):
    found = found_in(COPIES, "kill n2; kill n3; put k milk via n1; expect result = ok")
    assert found.events[0].text == "n2 and n3 are killed."


def test_a_long_dict_keeps_the_entry_with_the_value(found_in):
    saving = "cart = {'values': [value], 'history': list(range(17))}\n"
    saving += "        self.store[key] = cart['values'][0][1:]"
    found = found_in(
        PLAIN.replace("self.store[key] = value", saving), "put k milk via n1; expect k at n1 = milk"
    )
    (making,) = (line for code, line in shown(found).items() if code.startswith("cart ="))
    assert values(making)[""] == "{'values': ['milk'], ...}"


def test_a_helper_that_would_change_what_the_failure_reads_is_named_if_it_never_ran(found_in):
    methods = (
        PLAIN.replace("self.store.get(key)", "self.cache.get(key)")
        + """
    def __init__(self):
        self.cache = {}
    def remember(self, key):
        self.cache[key] = self.store[key]
    def count(self):
        self.total = len(self.store)
    """
    )
    notes = found_in(methods, "wait 1ms; put k milk via n1; expect get k via n1 = milk").notes
    assert [(note.kind, note.line) for note in notes] == [(NoteKind.NEVER_RAN, 9)]


@pytest.mark.parametrize(
    ("making", "is_noted"),
    [
        ("dict.fromkeys([0, 1], [])", True),
        ("[[]] * 2", True),
        ("[[], []]", False),
        ("[[[]] * 2 for _ in 'ab']", False),
        ("dict.fromkeys([0], [])", False),
    ],
)
def test_a_container_that_all_entries_share_is_named(found_in, making, is_noted):
    methods = f"""
    def __init__(self):
        self.carts = {making}
    async def put(self, key, value):
        self.carts[0].append(value)
        self.carts[-1][:] = self.carts[0]
    async def get(self, key):
        return self.carts[0][-1] + "s"
    """
    notes = found_in(methods, "put k milk via n1; expect get k via n1 = milk").notes
    assert [note.kind for note in notes] == [NoteKind.SHARED_VALUE] * is_noted


def test_a_shared_container_that_stays_empty_is_harmless(found_in):
    methods = PLAIN.replace("self.store.get(key)", "self.carts[0] or None")
    methods += "    def __init__(self):\n        self.carts = [[]] * 2"
    assert found_in(methods, "put k milk via n1; expect get k via n1 = milk").notes == ()


@pytest.mark.long
@pytest.mark.parametrize(
    ("requests", "cause"),
    [
        ("put old milk via n1; del old via n1", "if len(self.store) > 9: pass"),
        ("get old via n1", "return None"),
    ],
)
def test_a_key_error_leads_to_what_has_last_happened_to_that_key(found_in, requests, cause):
    methods = """
    async def put(self, key, value):
        self.store[key] = self.store["old"] if key == "k" else value
    async def get(self, key):
        return None
    async def delete(self, key):
        self.store.pop(key)
        if len(self.store) > 9: pass
        return True
    """
    found = found_in(methods, f"{requests}; put other milk via n1; get other via n1; put k milk via n1")
    (call,) = (call for call in found.calls if any(line.code == (cause,) for line in call.lines))
    assert "'old'" in call.text


def test_if_all_copies_agree_with_a_wrong_read_the_write_comes_first(found_in):
    found = found_in(
        PLAIN.replace("= value", "= value.upper()"), "put k milk via n1; expect get k via n1 = milk"
    )
    assert found.first_line.code == ("self.store[key] = value.upper()",)


@pytest.mark.long
def test_a_wrong_belief_leads_to_the_marked_method_and_to_the_entry_of_that_peer(found_in):
    found = found_in(
        PLAIN
        + """
    def __init__(self):
        self.heard = {}
    async def run(self):
        for delay in (10, 20):
            await self.sleep(delay)
            self.heard[self.peers[delay // 20]] = self.uptime()
    @kvlab.alive
    def alive(self, node):
        return self.uptime() - self.heard[node] < DEAD
    """,
        "wait 100ms; expect n1 sees n2 = alive",
        before="DEAD = 2",
    )
    assert found.violation == v.WrongBelief(node="n1", peer="n2", believes_alive=False)
    wanted = {"": "False", "self.uptime()": "100.0", "self.heard[node]": "10.0", "DEAD": "2"}
    answer = shown(found)["return self.uptime() - self.heard[node] < DEAD"]
    assert (values(answer), answer.needs) == (wanted, 4)
    assert (
        values(shown(found)["self.heard[self.peers[delay // 20]] = self.uptime()"])["self.heard['n2']"]
        == "10.0"
    )
    assert "DEAD = 2" in shown(found)


def test_a_line_that_is_wrong_itself_isnt_called_a_wrong_belief(found_in):
    methods = PLAIN + "    @kvlab.alive\n    def alive(self, node):\n        return True"
    assert isinstance(found_in(methods, "expect n1 sees n2 = failed").violation, v.FailedExpectation)


def test_a_crash_shows_the_request_the_line_and_its_variables(found_in):
    found = found_in(
        """
    async def put(self, key, value):
        await self.call(self.me, self.keep, key)
        sizes = {"eggs": 6}
        return sizes[value]
    async def keep(self, key):
        pass
    async def get(self, key):
        pass
    """,
        "put k milk via n2 as ann",
    )
    assert (found.violation.node, found.violation.line) == ("n2", 6)
    assert [call.text for call in found.calls] == ["Ann asks n2: put('k', 'milk')"]
    assert (found.first_line.outcome, values(found.first_line)["sizes"]) == ("raises KeyError", "{'eggs': 6}")


@pytest.mark.long
def test_an_endless_recursion_names_the_call(found_in):
    methods = PLAIN.replace("self.store[key] = value", "self.touch(key)")
    found = found_in(
        methods + "    def touch(self, key):\n        size = len(key)\n        self.touch(key)",
        "put k milk via n1",
    )
    assert (found.violation.line, found.first_line.number) == (9, 9)


@pytest.mark.long
@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
def test_a_missing_await_is_named_at_its_own_line(found_in):
    getting = "answers = self.each(self.nodes, self.get, key)\n        return max(answers.values())"
    found = found_in(PLAIN.replace("return self.store.get(key)", getting), "get k via n1")
    assert [(note.kind, note.line) for note in found.notes] == [(NoteKind.MISSING_AWAIT, 6)]
    assert sorted(line.number for line in shown(found).values()) == [6, 7]
    gc.collect()  # or Python warns in a later test


@pytest.mark.long
def test_a_missing_await_inside_the_line_that_crashes_is_named(found_in):
    with without_await_warnings():
        found = found_in(
            PLAIN.replace("self.store.get(key)", "max(self.each(self.nodes, self.get, key))"), "get k via n1"
        )
        gc.collect()
    assert [(note.kind, note.line) for note in found.notes] == [(NoteKind.MISSING_AWAIT, 6)]


@pytest.mark.long
def test_the_line_in_which_the_missing_value_gets_lost_ranks_high(found_in):
    padding = "".join(
        f"        if len(copies) > {number}:\n            return None\n" for number in range(5, 9)
    )
    getting = f"copies = self.disk[key]\n        copies = copies[0]\n{padding}        return copies"
    methods = PLAIN.replace("self.store[key] = value", "self.disk.setdefault(key, []).append(value)")
    found = found_in(
        methods.replace("return self.store.get(key)", getting),
        "put k milk via n1; put k eggs via n1; expect get k via n1 = eggs",
    )
    assert shown(found)["copies = copies[0]"].rank <= 2


def test_a_coroutine_that_is_awaited_later_gets_no_note(found_in):
    getting = "nap = self.sleep(1)\n        await nap\n        return None"
    found = found_in(
        PLAIN.replace("return self.store.get(key)", getting), "put k milk via n1; expect get k via n1 = milk"
    )
    assert found.notes == ()


SWALLOWS = (
    PLAIN
    + """
    def look(self, counts):
        return counts["k"]
    async def run(self):
        while True:
            await self.sleep(100)
            try:
                if self.uptime() < 500:
                    self.look({})
            except CAUGHT:
                pass
"""
)
NOT_COPIED = "put k milk via n1; wait 3s; expect k at n2 = milk"


@pytest.mark.long
@pytest.mark.parametrize("thrifty_from", [record.THRIFTY_FROM, 0], ids=["followed", "in a routine step"])
def test_an_error_that_a_catch_all_hides_is_shown_where_it_began(found_in, monkeypatch, thrifty_from):
    monkeypatch.setattr(record, "THRIFTY_FROM", thrifty_from)
    found = found_in(SWALLOWS.replace("CAUGHT", "Exception"), NOT_COPIED)
    (note,) = found.notes
    assert (note.kind, note.line) == (NoteKind.CAUGHT_ERROR, 8)
    assert "line 15" in note.text
    assert "KeyError('k')" in note.text
    assert values(shown(found)['return counts["k"]']) == {"counts": "{}"}


@pytest.mark.long
def test_an_error_that_is_caught_by_its_name_gets_no_note(found_in):
    assert found_in(SWALLOWS.replace("CAUGHT", "KeyError"), NOT_COPIED).notes == ()


IDLE = {
    "a loop that is spawned too late": (
        "    async def run(self):\n        await self.sleep(9999)\n        self.spawn(self.sync)\n"
        "    async def sync(self):\n        while True:\n            await self.sleep(50)",
        [10],
    ),
    "a method that no line mentions": ("    async def hand_back(self, peer):\n        pass", [7]),
    "a handler whose message isn't due": (
        "    async def run(self):\n        if self.store: self.send('n1', self.keep)\n"
        "    async def keep(self):\n        pass\n    async def delete(self, key):\n        return False",
        [],
    ),
}


@pytest.mark.parametrize("name", IDLE)
def test_a_background_method_that_never_ran_is_named(found_in, name):
    methods, lines = IDLE[name]
    notes = found_in(PLAIN + methods, "wait 1ms; " + NOT_COPIED + "; ").notes
    assert [(note.kind, note.line) for note in notes] == [(NoteKind.NEVER_RAN, line) for line in lines]


@pytest.mark.long
def test_a_line_that_is_new_since_the_earlier_file_ranks_higher(found_in, design):
    steps = "".join(f"        value = value + '{number}'\n" for number in range(6))
    methods = PLAIN.replace("        self.store[key] = value\n", steps + "        self.store[key] = value\n")
    earlier = design(methods.replace("+ '1'", "")).read_text(encoding="utf-8")

    def rank(**more):
        found = found_in(methods, "put k milk via n1; expect k at n1 = milk", **more)
        return next(line.rank for call in found.calls for line in call.lines if "'1'" in line.code[0])

    assert rank(earlier=Earlier(earlier)) == 0 < rank() == rank(earlier=Earlier("def broken(:"))


def test_a_result_that_is_thrown_away_is_shown_although_nothing_depends_on_it(found_in):
    methods = PLAIN.replace("= value", "= self.names[0]")
    start = "    def __init__(self):\n        self.names = ['tea', 'milk']\n        sorted(self.names)"
    assert "sorted(self.names)" in shown(
        found_in(methods + start, "put k milk via n1; expect k at n1 = milk")
    )


@pytest.mark.long
def test_a_run_with_many_operations_gets_its_lines_and_its_story(found_in, monkeypatch):
    monkeypatch.setattr(replay, "WHOLE_OPERATIONS_MAX", 1)
    found = found_in(COPIES, "put other tea via n2; wait 2s; " + STALE)
    assert found.events[-2].text.endswith("n1 and n2 store it.")
    assert found.first_line.code == ("return self.store.get(key)",)


@pytest.mark.long
def test_prints_are_whole_and_change_no_line_of_the_report(found_in):
    loud = COPIES.replace(
        "        await self.majority", "        print('x' * 300, value)\n        await self.majority"
    )
    found, quiet = (
        found_in(loud, STALE),
        found_in(loud.replace("print('x' * 300, value)", "'a string'"), STALE),
    )
    assert [(one.node, one.line, one.text) for one in found.printed.lines] == [("n1", 4, "x" * 300 + " milk")]
    assert report_rows(found) == report_rows(quiet)


def test_a_counterexample_survives_json(found_in):
    found = found_in(COPIES, STALE)
    assert isinstance(found.violation, v.BrokenPromise)
    assert msgspec.json.decode(msgspec.json.encode(found), type=Counterexample) == found


@pytest.mark.long
def test_a_line_after_a_wait_stands_below_what_ran_during_the_wait(found_in):
    found = found_in(
        """
    async def put(self, key, value):
        self.store[key] = await self.later(value, 50 if value == "milk" else 1)
    async def later(self, value, ms):
        await self.sleep(ms)
        return value
    async def get(self, key):
        return self.store.get(key)
    """,
        "begin put k milk via n1 as ann; wait 9ms; put k eggs via n1 as ben; wait 90ms; "
        "expect get k via n1 = eggs",
    )
    text = "\n".join(row.text for row in report_rows(found))
    assert text.index("hears ok") < text.index("(was 'eggs')")


def test_a_return_in_the_line_of_its_if_says_whether_it_ran(found_in):
    found = found_in(
        """
    async def put(self, key, value):
        if value == "": return
        if key in self.store: return
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
    """,
        "put k milk via n1; wait 1ms; put k eggs via n1; expect get k via n1 = eggs",
    )
    lines = shown(found)
    assert lines["if key in self.store: return"].outcome == "True"
    assert lines['if value == "": return'].outcome == "False"


def test_a_change_in_a_long_list_names_its_index(found_in):
    found = found_in(
        """
    def __init__(self):
        self.slots = [None] * 200
    async def put(self, key, value):
        self.slots[len(value) * 30] = value.upper()
    async def get(self, key):
        return self.slots[120]
    """,
        "put k milk via n1; expect get k via n1 = milk",
    )
    assert values(shown(found)["self.slots[len(value) * 30] = value.upper()"])["self.slots[120]"] == "'MILK'"


def test_a_debugger_lists_no_local_variable_that_was_deleted(scenario_of):
    record = replay_of(scenario_of(COPIES + "        del value", STALE)).record
    deleting = next(one for one in record.log.executions if one.statement.line == 9)
    assert locals_after(deleting) == {"key": "k"}
