"""A report shows one or two calls, each from one turn of its loops, and helpers that you can paste."""

import ast

import pytest

from kvlab.explain.counterexample import NamedValue, ShownCall, ShownLine
from kvlab.explain.text.call_rows import call_rows
from tests.explain.small import COPIES, shown, values

GET = """
    async def get(self, key):
        return self.store.get(key)
"""
WRONG_COPY = "put k milk via n1; wait 50ms; expect k at n1 = milk"


def put(*lines):
    return GET + "    async def put(self, key, value):\n" + "".join(f"        {line}\n" for line in lines)


def code_rows(found, rows=30):
    return [row.text for row in call_rows(found.calls, 80, rows)]


@pytest.mark.long
def test_the_lines_of_a_loop_are_from_one_turn(found_in):
    methods = put(
        "for turn in range(4):",
        "    if turn == 1:",
        "        first = value[turn]",
        "    if turn == 2:",
        "        self.store[key] = first * turn",
    )
    (call,) = found_in(methods, WRONG_COPY).calls
    assert [(line.number, values(line)["turn"]) for line in call.lines] == [(at, "2") for at in (6, 7, 9, 10)]


def test_a_helper_that_ran_twice_is_shown_with_the_lines_of_one_call(found_in):
    helper = "def cut(text, end):\n    if end:\n        return text[:-1]\n    return text[1:]"
    methods = put("value = cut(value, False)", "self.store[key] = cut(value, True)")
    found = found_in(methods, WRONG_COPY, helper)
    assert [line.number for line in found.calls[0].lines if line.function == "cut"] == [3, 4]
    assert [row for row in code_rows(found) if row.startswith("   in")] == [
        "   in  cut('ilk', True)  -> 'il'"
    ]


def test_a_function_that_reads_the_node_isnt_offered_as_a_helper(found_in):
    methods = (
        put("self.store[key] = self.old(key)") + "    def old(self, key): return self.disk.get(key, 'a')"
    )
    assert {line.function: line.helper for line in shown(found_in(methods, WRONG_COPY)).values()}["old"] == ()


@pytest.mark.parametrize("columns", [30, 40, 60, 80])
def test_a_long_helper_can_be_pasted_or_is_left_out(columns):
    arguments = ["it's a, b  and c, too", {'a "b"': "c, d"}] * 3
    line = ShownLine(number=1, code=("pass",), function="f", helper=(f"f({arguments})", "7"), rank=0)
    text = "\n".join(row.text for row in call_rows([ShownCall(0, 0, "", "", "", (line,))], columns, 30))
    if columns == 30:
        assert text.split() == ["1", "pass", "(in", "f)"]
    else:
        assert ast.literal_eval(text.removeprefix("   in  f").partition("-> 7")[0].strip()) == arguments


def test_only_a_report_without_a_limit_has_more_than_two_calls(found_in):
    methods = put("self.send('n2', self.relay, key, value[1:])")
    methods += """
    async def relay(self, key, value):
        self.send('n1', self.keep, key, value[1:])
    async def keep(self, key, value):
        self.store[key] = value[1:]
    """
    found = found_in(methods, WRONG_COPY)
    assert [sum(" ms  " in row for row in code_rows(found, rows)) for rows in (30, None)] == [2, 3]
    assert found.first_line.function == "keep"


@pytest.mark.parametrize(("nodes", "is_shown"), [("self.nodes", False), ("[self.me, *self.peers]", True)])
def test_the_ring_is_shown_only_if_its_answers_differ(found_in, nodes, is_shown):
    methods = f"""
    def walk(self):
        return {nodes}[:2]
    @kvlab.replicas
    def replicas(self, key):
        return self.walk()
    async def put(self, key, value):
        await self.call(self.replicas(key)[1], self.keep, key, value)
    async def keep(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key) or self.replicas(key)[0]
    """
    found = found_in(methods, "put k milk via n1; expect get k via n3 = milk")
    assert any(line.function == "walk" for call in found.calls for line in call.lines) is is_shown


def test_a_loop_without_a_turn_is_shown_only_if_it_decides_something(found_in):
    methods = put("for peer in []:", "    print(peer)", "for one in ():", "    self.store[key] = value")
    methods += "        self.done = True"
    lines = shown(found_in(methods, WRONG_COPY))
    assert [code for code, line in lines.items() if line.outcome == "runs 0 times"] == ["for one in ():"]


def test_a_new_loop_that_never_has_a_turn_is_shown_also_far_from_the_failure(found_in):
    steps = ["cart = 'tea'", "for one in ():", "    cart = value", "a = cart", "b = a", "self.store[key] = b"]
    assert shown(found_in(put(*steps), WRONG_COPY))["for one in ():"].outcome == "runs 0 times"


def test_a_helper_whose_result_is_stored_comes_before_the_next_lines():
    storing = ShownLine(number=1, code=("a.b = f(c)",), stored=("f(6)", "7"), rank=0)
    call = ShownCall(0, 0, "", "", "", (storing, ShownLine(number=2, code=("pass",), rank=2)))
    assert [row.text for row in call_rows([call], 80, 2)] == ["    1  a.b = f(c)", "   in  f(6)  -> 7"]


def test_a_long_line_of_another_function_still_names_it():
    line = ShownLine(number=1, code=("x" * 70,), function="alive", rank=0)
    assert call_rows([ShownCall(0, 0, "", "put", "", (line,))], 80, 2)[0].text.strip() == "(in alive)"


def test_a_name_stays_in_the_row_of_its_value():
    used = tuple(NamedValue(name * 26, "1500", is_operand=True) for name in "ab")
    line = ShownLine(number=1, code=("x" * 70,), outcome="False", values=used, needs=2, rank=0)
    rows = call_rows([ShownCall(0, 0, "", "", "", (line,))], 80, 3)
    assert rows[-1].text.strip() == f"{'b' * 26} = 1500"


def test_two_servers_that_run_the_same_lines_are_one_call(found_in):
    methods = put("await self.each(self.nodes, self.keep, key, value)")
    methods += "    async def keep(self, key, value):\n        self.store[key] = value[1:] + value[0]"
    calls = found_in(methods, WRONG_COPY.replace("at n1", "at n2")).calls
    assert [call.node for call in calls if call.method == "keep"] == ["n2"]


HANDOFF = """    async def keep(self, key, value):
        self.store[key] = value
    async def run(self):
        while True:
            await self.sleep(20)
            for key in self.keys_for("n2"):
                self.send("n2", self.keep, key, self.store[key])
                del self.store[key]
    def keys_for(self, peer):
        return [*self.store]
"""


@pytest.mark.long
def test_a_send_that_is_lost_with_the_value_is_shown_from_its_own_turn(found_in):
    lines = "cut from n1 to n2; wait 50ms; put k milk via n1; wait 90ms; expect k at n2 = milk"
    found = found_in(put("self.store[key] = value") + HANDOFF, lines)
    assert "to n2 (lost)" in "".join(code_rows(found, 4))
    assert {call.at_ms for call in found.calls if call.is_background and not call.is_extra} == {60}


@pytest.mark.long
def test_a_loop_without_a_turn_shows_its_short_values_first(found_in):
    methods = put(
        "rows, name = {'a' * 20: [value] * 9}, 'b'",
        "for one in [*rows.get(name, ())]:",
        "    self.store[key] = one",
    )
    assert "runs 0 times, with name = 'b'" in "".join(code_rows(found_in(methods, WRONG_COPY)))


def test_the_line_that_misses_a_row_of_a_lost_disk_comes_first(found_in):
    methods = put(
        "count = self.disk.get('count', 0) + 1",
        "self.disk['count'] = count",
        "self.store[key] = value * count",
    )
    found = found_in(
        methods, "put k a via n1; kill n1; restart n1 empty; put k b via n1; expect k at n1 = bb"
    )
    assert found.first_line.code[0].startswith("count =")


@pytest.mark.long
def test_a_read_that_has_found_the_value_and_repairs_nothing_comes_first(found_in):
    methods = """
    async def put(self, key, value):
        await self.call(self.me, self.keep, key, value)
    async def keep(self, key, value):
        self.store[key] = value
    async def fetch(self, key):
        return self.store.get(key, "")
    async def get(self, key):
        answers = await self.each(self.nodes, self.fetch, key)
        newest = max(answers.values())
        return newest
    """
    found = found_in(methods, "put k eggs via n2; put k milk via n1; get k via n3; expect k at n2 = milk")
    assert found.first_line.function == "get"


@pytest.mark.long
def test_a_request_for_another_key_is_no_reason_for_an_old_copy(found_in):
    methods = COPIES + "    async def delete(self, key):\n        return bool(self.store.pop(key, None))"
    lines = "put k eggs via n1; wait 9ms; cut from n1 to n2; put k milk via n1; put j x via n2; del j via n2"
    found = found_in(methods, f"{lines}; get k via n2; check linearizable")
    assert "delete" not in [call.method for call in found.calls if not call.is_extra]


def test_what_a_start_sets_is_shown_only_if_the_failure_depends_on_it(found_in):
    start = "    def __init__(self):\n        self.ring = sorted(self.nodes)\n        self.end = 1 + 1"
    lines = shown(found_in(put("self.store[key] = value[: self.end]") + start, WRONG_COPY))
    assert ("self.end = 1 + 1" in lines, "self.ring = sorted(self.nodes)" in lines) == (True, False)
