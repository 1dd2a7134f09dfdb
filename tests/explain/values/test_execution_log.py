"""A record has each call and each statement, with the values that they really had."""

import pytest

from kvlab.explain.analysis.dead_stores import dead_stores
from kvlab.explain.pipeline import replay_of
from kvlab.explain.recording import execution_log, record
from kvlab.explain.recording.source_index import index_of
from kvlab.explain.recording.steps import CallEnd
from kvlab.explain.text.executions import ExecutionWords
from kvlab.explain.text.words import call_as_python

GET = """
    async def get(self, key):
        return None
"""
FAILS = "put k milk via n1; expect get k via n1 = milk"


@pytest.fixture
def recorded(scenario_of):
    def run(methods, lines=FAILS, before=""):
        return replay_of(scenario_of(methods + GET, lines, before)).record

    return run


@pytest.fixture
def annotated(recorded):
    """Return what stands next to each line of `put` and its helpers, in the order of the run."""

    def run(methods, **more):
        found = recorded(methods, **more)
        words = ExecutionWords(found, {})
        return [
            (words.code(one.statement)[0], words.outcome(one), {v.name: v.text for v in words.values(one)})
            for one in found.log.executions
            if one.call.root.function.name == "put"
        ]

    return run


def test_a_value_is_shown_as_it_was_then_and_not_as_it_ends(annotated):
    assert annotated("""
    async def put(self, key, value):
        cart = [1]  # a comment
        cart.append(2)
        size, empty = len(cart), set()
    """) == [
        ("cart = [1]", "", {"": "[1]"}),
        ("cart.append(2)", "", {"cart": "[1, 2]"}),
        ("size, empty = len(cart), set()", "", {"size": "2", "empty": "set()", "cart": "[1, 2]"}),
    ]


def test_a_condition_has_its_outcome_and_its_operands(annotated):
    lines = annotated(
        """
    def __init__(self):
        self.beats = {"n2": 5, "n3": 7}
    async def put(self, key, value):
        peer = "n3"
        if self.beats[peer] < LIMIT:
            return
        elif self.beats.get("n2") == 5:
            pass
    """,
        before="LIMIT = 6",
    )
    assert lines[1] == (
        "if self.beats[peer] < LIMIT:",
        "False",
        {"self.beats[peer]": "7", "LIMIT": "6", "peer": "'n3'"},
    )
    assert lines[2][1:] == ("True", {"self.beats.get('n2')": "5"})


def test_a_condition_on_one_line_with_its_body_claims_no_outcome(annotated):
    lines = annotated("""
    async def put(self, key, value):
        if value: count = 1
    """)
    assert lines == [("if value: count = 1", "", {"count": "1"})]


@pytest.mark.parametrize(("body", "outcome"), [("...", "True"), ("'later'", "True"), ("count: int", "")])
def test_a_true_condition_whose_body_does_nothing_is_not_false(annotated, body, outcome):
    lines = annotated(f"    async def put(self, key, value):\n        if key:\n            {body}")
    assert lines[0][1] == outcome


def test_an_equal_value_of_another_type_or_at_another_place_is_a_change(annotated):
    lines = annotated("""
    async def put(self, key, value):
        self.disk.update(k=1, other=1)
        self.disk[key] = True
        self.disk[key] = self.disk.pop(key)
    """)
    assert [line[1:] for line in lines[1:]] == [("", {"": "True"}), ("", {"disk['k']": "True"})]


@pytest.mark.parametrize("clock", ["self.now()", "self.now() / 1000", "self.uptime()"])
@pytest.mark.parametrize("step", [0.001, 0.0002])
def test_two_times_that_a_line_compares_look_different(annotated, clock, step):
    lines = annotated(f"""
    async def put(self, key, value):
        old = float(round({clock}))
        new = old + {step}
        assert new > old
    """)
    assert lines[2][2]["new"] != lines[2][2]["old"]


def test_a_lookup_after_a_pop_does_not_get_the_popped_value(annotated):
    lines = annotated("""
    async def put(self, key, value):
        counts = {key: 3}
        total = counts.pop(key) + counts.get(key, 1)
    """)
    assert lines[1][2] == {"": "4", "counts": "{}"}


def test_a_call_is_written_so_python_would_pass_the_same_arguments(recorded):
    methods = """
    async def put(self, key, value):
        merge(key, 1, 2, need=3, late=True)
        merge(self, need=0)
        merge(print, need=0)
    """
    calls = recorded(methods, before="def merge(first, *more, need, **how):\n  pass").log.calls
    assert [*map(call_as_python, calls[1:4])] == ["merge('k', 1, 2, need=3, late=True)", None, None]


def test_a_loop_has_an_execution_for_each_turn_and_one_for_its_end(annotated):
    lines = annotated("""
    async def put(self, key, value):
        for number in (4, 5):
            continue
        for other in []:
            continue
    """)
    assert [line[1:] for line in lines if line[0].startswith("for")] == [
        ("", {"number": "4"}),
        ("", {"number": "5"}),
        ("the loop ends", {"number": "4, then 5"}),
        ("runs 0 times", {}),
    ]


def test_a_change_names_its_entry_and_a_write_without_effect_says_so(annotated):
    lines = annotated("""
    def __init__(self):
        self.seen = {"n2": 1, "n3": 1}
    async def put(self, key, value):
        self.seen["n3"] += 1
        self.store[key] = "eggs"
        self.store[key] = "eggs"
        self.store[key] = value
        del self.store[key]
    """)
    assert [(outcome, next(iter(values.items()))) for _, outcome, values in lines] == [
        ("", ("self.seen['n3']", "2")),
        ("", ("", "'eggs'")),
        ("no change", ("key", "'k'")),
        ("", ("", "'milk' (was 'eggs')")),
        ("", ("store['k']", "(deleted)")),
    ]


def test_a_call_goes_on_after_an_await_and_knows_its_messages(recorded):
    log = recorded(
        """
    async def put(self, key, value):
        answers = await self.each(self.peers, self.double, 21)
        return None
    async def double(self, number):
        return 2 * number
    """,
        "partition n3 | n1 n2; " + FAILS,
    )
    put, double = (call for call in log.log.calls if call.function.name != "get")
    asking, _ = put.executions
    assert (put.end, put.serves_a_client, double.serves_a_client) == (CallEnd.RETURNED, True, False)
    assert (double.origin, double.arguments, double.result) == (asking, {"number": 21}, 42)
    assert [answer.by for answer in asking.heard] == double.executions
    assert asking.assigned == {"answers": {"n2": 42}}
    words = ExecutionWords(log, {})
    assert (words.outcome(asking), words.heading(double)) == (
        "to n2 and n3 (lost)",
        "n1 calls n2: double(21)",
    )


def test_the_parts_of_a_gather_belong_to_its_line(recorded):
    log = recorded(
        """
    async def put(self, key, value):
        await asyncio.gather(*(self.part(number) for number in (1, 2)))
    async def part(self, number):
        await self.sleep(number)
    """,
        before="import asyncio",
    ).log
    put, *parts = (call for call in log.calls if call.function.name != "get")
    assert [(part.caller, part.arguments) for part in parts] == [
        (put.executions[0], {"number": n}) for n in (1, 2)
    ]


@pytest.mark.parametrize(
    ("handling", "outcome"),
    [
        ("try:\n  {}[key]\n except KeyError:\n  pass", "raises KeyError, caught in line 7"),
        ("with suppress(KeyError):\n  {}[key]", "raises KeyError, caught in line 5"),
        ("try:\n  {}[key]\n except KeyError:\n  raise", "raises KeyError"),
        ("try:\n  {}[key]\n finally:\n  pass", "raises KeyError"),
    ],
)
def test_an_error_counts_as_caught_only_if_it_ends_there(annotated, handling, outcome):
    body = handling.replace("\n", "\n       ")
    lines = annotated(
        f"    async def put(self, key, value):\n        {body}", before="from contextlib import suppress"
    )
    assert next(line[1] for line in lines if line[0] == "{}[key]") == outcome


def test_looking_runs_none_of_the_readers_methods(annotated):
    spy = "class Spy:\n" + "".join(
        f"  def {name}(self, *_): raise SystemExit\n"
        for name in ("__repr__", "__getattr__", "__getitem__", "__len__")
    )
    lines = annotated(
        """
    async def put(self, key, value):
        spy = Spy()
        spy.count = 3
        if spy.count > 2 or spy[0] or spy.other:
            pass
    """,
        before=spy,
    )
    assert lines[2][1:] == ("True", {"spy.count": "3", "spy": "Spy(count=3)"})


WALKS = """
    async def put(self, key, value):
        self.spawn(self.work)
    async def work(self):
        for _ in range(6):
            total = self.walk(50)
    def walk(self, steps):
        total = 0
        for step in range(steps):
            total += step
        CHANGE
        return total
"""


@pytest.mark.long
@pytest.mark.parametrize(
    ("change", "followed"), [("pass", execution_log.LONG_CALLS_SEEN), ("self.last = total", 6)]
)
def test_a_long_function_is_summarized_only_if_it_changes_nothing(recorded, change, followed):
    methods = WALKS.replace("CHANGE", change)
    log = recorded(methods, "put other milk via n1; wait 5ms; expect get k via n1 = milk").log
    walks = [call for call in log.calls if call.function.name == "walk"]
    assert [(call.arguments, call.result) for call in walks] == [({"steps": 50}, 1225)] * 6
    assert (sum(bool(call.executions) for call in walks), log.left_out) == (followed, 6 - followed)


def test_a_loop_that_is_joined_late_isnt_said_to_have_no_turn(recorded, monkeypatch):
    monkeypatch.setattr(record, "THRIFTY_FROM", 0)
    methods = """
    async def put(self, key, value):
        pass
    async def run(self):
        for _ in range(2):
            await self.sleep(1500)
    """
    found = recorded(methods, "wait 5s; expect k at n1 = milk")
    headers = [one for one in found.log.executions if one.statement.line == 6]
    assert {ExecutionWords(found, {}).outcome(one) for one in headers} == {"the loop ends"}


def test_a_value_comes_from_its_last_assignment_also_if_that_is_equal(recorded):
    log = recorded("""
    async def put(self, key, value):
        count = 1
        count = 1
        return count - 1 or None
    """).log
    _, second, using = log.executions[:3]
    assert using.used["count"].by is second


def test_a_change_inside_an_object_names_its_attribute_and_entry(annotated):
    methods = """
    def __init__(self):
        self.table = Table()
    async def put(self, key, value):
        self.table.beats["n2"] += 1
        if self.caller:
            pass
    """
    table = "class Table:\n  def __init__(self):\n    self.beats = {'n1': 0, 'n2': 4}"
    change, condition = annotated(methods, before=table)
    assert next(iter(change[2].items())) == ("self.table.beats['n2']", "5")
    assert condition[1:] == ("False", {})


def test_only_a_value_that_no_line_uses_is_a_dead_store(recorded):
    log = recorded("""
    async def put(self, key, value):
        key = key.strip()
        value = key * 2
        unused = len(key)
        self.store[key] = value
    """).log
    assert [statement.line for statement in dead_stores(log)] == [5, 6]


def test_a_default_in_a_class_is_no_constant():
    assert [*index_of("N = 3\nclass Member:\n    beat: int = 0\n").constants] == ["N"]


def test_a_record_has_a_limited_number_of_executions(recorded, monkeypatch):
    monkeypatch.setattr(record, "EXECUTIONS_MAX", 10)
    log = recorded("""
    async def put(self, key, value):
        for number in range(5000):
            total = number
    """).log
    assert len(log.executions) <= 10
    assert log.left_out > 0


def test_the_guards_of_a_statement_include_the_clauses_that_could_have_left_its_block():
    source = index_of("def f(a):\n for b in a:\n  if b:\n   continue\n  if a:\n   pass\n  g(a,\n    b)\n")
    assert source.at[8] is source.at[7]
    assert [guard.line for guard in source.at[7].guards] == [2, 3]


def test_the_variables_of_a_comprehension_are_not_those_of_its_function():
    statement = index_of("x = [y for y in z if y > w]").at[1]
    assert (statement.reads, statement.binds) == (["z", "w"], ["x"])


def test_handler_that_names_its_error_is_a_statement():
    index = index_of("def f():\n    try:\n        g()\n    except KeyError as error:\n        h(error)\n")
    assert [(one.line, one.last_line) for one in index.statements] == [(3, 3), (4, 4), (5, 5)]
