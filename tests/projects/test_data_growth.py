"""Data that multiplies gets a verdict with its line. Data that is only large or wasteful doesn't."""

import ast
import gc
import re
import sys
import weakref

import pytest

from kvlab.course.engine import data_growth
from kvlab.course.engine.data_growth import (
    ALLOWANCE_BYTES,
    BYTES_PER_WAIT,
    BYTES_PER_WRITTEN_BYTE,
    Growth,
    GrowthMeter,
    Site,
)
from kvlab.course.engine.growth_sites import MEASURE, SCAN, add_growth_sites
from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.mydb.step import mydb
from kvlab.course.verdict import CheckOutcome
from kvlab.design.disk.serialize import MODULE
from kvlab.explain.no_steps import TOO_COSTLY
from tests.mydb.edits import edited
from tests.projects.runaway_slips import FIRST_TRIAL, SECOND_TRIAL, TUNED_ON, growing_lines

SITE = Site(7, "`dots`")


class Cluster:
    """A meter, with what it would get from a cluster."""

    def __init__(self):
        self.waits, self.runaways = 1000, []  # those of earlier clusters don't count
        self.meter = GrowthMeter(lambda: self.waits, self.runaways.append)

    def after_a_wait(self, value, site=SITE):
        self.waits += 1
        assert self.meter.measure(value, site) is value

    def double(self, value, times, site=SITE):
        for _ in range(times):
            self.after_a_wait(value := value + value, site)


def test_list_that_doubles_is_named_with_its_line_and_its_repeated_item():
    cluster = Cluster()
    cluster.double([("n1", 2)], 21)
    assert not cluster.runaways
    cluster.after_a_wait([("n1", 2)] * 2**22)
    said = "`dots` has grown from 128 to 4,194,304 items. It has the same items again and again, such as"
    assert cluster.runaways == [Growth(7, f"{said} ('n1', 2).")]


@pytest.mark.parametrize(("waits", "written"), [(0, 0), (500, 0), (0, 9000)])
def test_only_a_value_above_the_allowance_counts_as_work(waits, written):
    cluster = Cluster()
    cluster.double("x" * 500, 4)
    cluster.waits += waits
    cluster.meter.allow_write(written)
    allowed = ALLOWANCE_BYTES + BYTES_PER_WAIT * (waits + 4) + BYTES_PER_WRITTEN_BYTE * written
    cluster.meter.measure("x" * allowed, SITE)
    assert cluster.meter.work_bytes == 0
    cluster.meter.measure("x" * (allowed + 1), SITE)
    assert cluster.meter.work_bytes == allowed + 1


def test_large_table_that_is_built_without_an_await_is_no_work():
    cluster = Cluster()
    for length in range(1, 20):
        cluster.meter.measure([0] * 2**length, SITE)
    cluster.after_a_wait([0] * 2**19)
    assert cluster.meter.work_bytes == 0


def test_adding_in_place_costs_only_what_is_new():
    cluster, site, text = Cluster(), Site(7, "`log`", is_in_place=True), "x" * 500
    cluster.double(text, 7, site)
    cluster.after_a_wait(text * 1000, site)
    cluster.after_a_wait(text * 1001, site)
    assert cluster.meter.work_bytes == len(text) * (1001 - 2**7)


def test_packed_value_is_more_work_than_a_string():
    cluster = Cluster()
    cluster.double(b"x" * 500, 4)
    cluster.after_a_wait(b"x" * 200_000)
    assert cluster.meter.work_bytes == 400_000


def test_value_that_would_fill_the_memory_needs_no_await(monkeypatch):
    monkeypatch.setattr(data_growth, "VALUE_BYTES_MAX", 500_000)
    cluster = Cluster()
    for length in (500_000, 500_001):
        cluster.meter.measure("x" * length, SITE)
    assert cluster.runaways == [Growth(7, "`dots` has grown from 500,000 to 500,001 characters.")]


def test_line_that_enlarges_a_list_is_blamed_and_not_those_that_copy_or_send_it():
    cluster, dots = Cluster(), [*range(100)]
    for _ in range(12):
        cluster.after_a_wait(b"x" * 30 * len(dots), Site(1, "a message"))
        cluster.after_a_wait([*dots, 0], Site(2, "`copy`"))
        cluster.after_a_wait(dots := [*range(2 * len(dots))])
    assert cluster.meter.runaway() == Growth(7, "`dots` has grown from 200 to 409,600 items.")
    assert cluster.meter.repeating() is None


def appended(cluster, count):
    """Build a list without an `await`, and scan it in each turn. Stop at a verdict."""
    found = []
    while len(found) < count and not cluster.runaways:
        cluster.meter.measure(found, SITE._replace(is_in_place=True)).append("n2")
        assert cluster.meter.scan(found) is found
    return found


def test_list_that_is_scanned_while_it_grows_ends_a_loop_without_an_await():
    appended(cluster := Cluster(), 20_000)
    said = "`dots` has grown from 100 to 14,141 items. It has the same items again and again, such as 'n2'."
    assert cluster.runaways == [Growth(7, f"{said} Is it in an endless loop?")]


@pytest.mark.parametrize(("is_in_place", "verdicts"), [(True, 0), (False, 1)])
def test_list_that_is_copied_in_each_turn_counts_as_scanned(is_in_place, verdicts):
    cluster, rows = Cluster(), []
    for _ in range(15_000):
        rows.append({})  # these can't be counted as repeats
        cluster.meter.measure(rows, SITE._replace(is_in_place=is_in_place))
    assert len(cluster.runaways) == verdicts


def test_large_table_may_be_scanned_for_many_keys():
    table = appended(cluster := Cluster(), 14_000)
    for _ in range(20_000):
        cluster.meter.scan(table)
    assert not cluster.runaways


def test_await_ends_the_count_of_scanned_items_and_the_suspicion():
    table = appended(cluster := Cluster(), 14_000)
    assert cluster.meter.growing_at_once().line == 7
    cluster.waits += 1
    assert cluster.meter.growing_at_once() is None
    for _ in range(1000):
        cluster.meter.measure(table := [*table, "n2"], Site(8, "`table`"))
    assert not cluster.runaways


def test_small_table_is_not_named_as_the_cause_of_an_endless_loop():
    appended(cluster := Cluster(), 2000)
    assert cluster.meter.growing_at_once() is None


@pytest.mark.parametrize(
    ("line", "count"),
    [
        ("set(a)", 1),
        ("dict.fromkeys(a)", 1),
        ("2 not in a", 1),
        ("a.count(2)", 1),
        ("len(a); a[0]; a == a; max(a, a); a.pop()", 0),
    ],
)
def test_line_in_a_while_loop_tells_what_it_scans(line, count):
    add_growth_sites(tree := ast.parse(f"list(a)\nwhile True:\n    {line}\n    break"))
    seen = []
    names = {"a": [1], SCAN: lambda value: seen.append(value) or value}
    exec(compile(ast.fix_missing_locations(tree), "mine.py", "exec"), names)
    assert seen == [[1]] * count


def measured(source):
    """Run this code, and return its variables, and the name and value at each of its sites."""
    add_growth_sites(tree := ast.parse(source))
    seen = []
    names = {"a": [1], "d": {}, MEASURE: lambda value, site: seen.append((site[1], repr(value))) or value}
    exec(compile(ast.fix_missing_locations(tree), "mine.py", "exec"), names)
    return names, seen


@pytest.mark.parametrize(
    ("line", "sites"),
    [
        ("b = a + a", [("`b`", "[1, 1]")]),
        ("len(a * 2)", [("`a * 2`", "[1, 1]")]),
        ("a += a", [("`a`", "[1, 1]")]),
        ("a *= 2", [("`a`", "[1, 1]")]),
        ("a.extend(a)", [("`a`", "[1]")]),
        ("d['k'] = (*a, *a)", [("`d['k']`", "(1, 1)"), ("`d`", "{}")]),
        ("b = {**d, 1: 2}", [("`b`", "{1: 2}")]),
        ("b = sum([a, a], [])", [("`b`", "[1, 1]")]),
        ("b = f'{a[0]:>{1 + 1}}'", [("`b`", "' 1'")]),
        ("b = [x for x in a]", [("`b`", "[1]")]),
        (f"len(a + a{' + []' * 20})", None),
        ("b = len(a) + 1; b += 1; c = [a, a]; [*e] = a; f = {1: 2}", []),
        ("d['k'] = 0; d[a.pop() and 'k'] += len(a)", [("`d`", "{}"), ("`d`", "{'k': 0}")]),
        ("match 1:\n case 1 + 2j: pass", []),
        ("b: int | None = 1", []),
    ],
)
def test_each_line_that_can_enlarge_a_value_measures_it(line, sites):
    _, seen = measured(line)
    assert seen == sites if sites is not None else seen[-1] == ("a value that this line builds", "[1, 1]")


def test_long_chain_of_conditions_can_be_measured():
    chain = "".join(f"elif len(a) == {number}: b = a + a\n" for number in range(300, 0, -1))
    assert measured(f"if not a: pass\n{chain}")[0]["b"] == [1, 1]


def first_failure(step, file):
    """Return the result of the first part that fails, without the fuzzer, or None."""
    runner = PartRunner(mydb(step), file, seed=1)
    parts = [part for part in mydb(step).check_parts() if part.check and "fuzzer" not in part.check]
    return next((result for result in map(runner.explained, parts) if not result.passed), None)


@pytest.fixture
def small_budget(monkeypatch):
    """End each run ten times sooner."""
    monkeypatch.setattr(data_growth, "WORK_BYTES", data_growth.WORK_BYTES // 10)
    monkeypatch.setattr(data_growth, "BLAMED_WORK_BYTES", data_growth.BLAMED_WORK_BYTES // 10)


NAMED = {
    "two histories are joined": "`self.disk[key]`",
    "a log takes each peer's log": "`self.disk.log`",
    "a text has each route": "`self.route`",
    "each rumor is passed on": "`self.rumors`",
    "a saved value nests": "the value that it puts on the disk",
    "a queue takes its own entries": "`self.queue`",
    "the ring wraps around again": "`self.ring`",
    "a hint is logged again while it waits": "`self.disk.log`",
    "news of deaths is passed on": "`self.disk['deaths']`",
}


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.usefixtures("small_budget")
@pytest.mark.parametrize("name", NAMED)
def test_verdict_names_the_milestone_the_value_and_the_line(name, tmp_path):
    slip = (TUNED_ON | FIRST_TRIAL)[name]
    result = first_failure(slip.step, file := slip.file_in(tmp_path))
    (line,) = growing_lines(file)
    found = result.failure.counterexample
    assert found.headline.startswith(f"Your data keeps growing in line {line}: {NAMED[name]} has grown")
    assert (result.outcome, bool(result.milestone)) == (CheckOutcome.ENDLESS, True)
    assert (found.scenario, result.failure.scenario) == ("", ""), "a replay would fill the memory"


@pytest.mark.long
@pytest.mark.usefixtures("small_budget")
def test_loop_that_fills_the_disk_ends_long_before_its_steps_run_out(tmp_path):
    loop = "for slot in range(100_000): self.disk['log', slot] = 0\n        self.disk[key] = "
    said = first_failure(2, edited(2, {"self.disk[key] = ": loop}, tmp_path)).failure.got
    assert re.fullmatch(r"`self.disk` has grown from 10 to 2\d,\d+ entries.", said)


@pytest.mark.long
@pytest.mark.parametrize(("error", "said"), [("MemoryError", "`text` has grown"), ("KeyError", "KeyError")])
def test_only_a_full_memory_is_blamed_on_a_value_that_was_built_at_once(error, said, tmp_path):
    lines = f"text = key * 2_000_000\n        raise {error}\n        self.disk[key] = "
    assert first_failure(2, edited(2, {"self.disk[key] = ": lines}, tmp_path)).failure.got.startswith(said)


WALK = """
    def walk(self, key):
        found = []
        while {condition}:
            {turn}  # grows
"""


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("condition", "turn", "ending"),
    [
        ("len(set(found)) < N", "found.append(self.me)", "Is it in an endless loop?"),
        ("found or N", "found = found + [self.me]", "Is it in an endless loop?"),
        ("found or N", "found.append(self.me)", "such as 'n1'."),  # here, the steps run out first
    ],
)
def test_endless_loop_names_the_list_that_grows_in_it(condition, turn, ending, tmp_path):
    file = edited(4, {"": WALK.format(condition=condition, turn=turn)}, tmp_path)
    said = first_failure(4, file).failure.counterexample.headline
    assert re.search(rf"line {growing_lines(file)[0]}[:,] `found` has grown", said)
    assert said.endswith(ending)


@pytest.mark.long
@pytest.mark.usefixtures("small_budget")
def test_message_that_nests_is_named_at_the_line_that_sends_it(tmp_path):
    failure = first_failure(7, FIRST_TRIAL["gossip nests the peer's tables"].file_in(tmp_path)).failure
    assert failure.got.startswith("the message to `hear_tables` has grown")
    assert failure.code.startswith("self.send(peer, self.hear_tables")


@pytest.mark.long
@pytest.mark.parametrize("lacks_memory", [False, True])
def test_check_that_fails_first_blames_the_value_that_runs_away(lacks_memory, tmp_path, monkeypatch):
    def without_memory(*_):
        raise MemoryError

    if lacks_memory:
        monkeypatch.setattr("kvlab.course.engine.harness.crashed", without_memory)
    monkeypatch.setattr(data_growth, "BLAMED_WORK_BYTES", 1)
    grows = (
        "self.seen = self.seen + self.seen\n        assert len(self.seen) < 50_000\n        self.disk[key] = "
    )
    edits = {"self.disk[key] = ": grows, "    async def put": "    seen = [0]\n\n    async def put"}
    assert first_failure(2, edited(2, edits, tmp_path)).failure.got.startswith("`self.seen` has grown")


@pytest.mark.long
@pytest.mark.usefixtures("small_budget")
def test_data_that_multiplies_in_a_random_run_gets_the_same_verdict(tmp_path):
    file = TUNED_ON["two histories are joined"].file_in(tmp_path)
    fuzzing = [part for part in mydb(2).check_parts() if "fuzzer" in part.check]
    result = PartRunner(mydb(2), file, seed=1).explained(fuzzing[0])
    assert [result.failure.line] == growing_lines(file)
    assert result.failure.counterexample.violation.is_growing


@pytest.mark.long
def test_flood_names_the_queue_that_it_sends(tmp_path):
    file = TUNED_ON["an outbox keeps what it has sent"].file_in(tmp_path)
    runner = PartRunner(mydb(2), file, seed=1)
    said = next(one for one in map(runner.run, mydb(2).check_parts()) if not one.passed).failure.got
    assert f"was stopped. In line {growing_lines(file)[0]}, `self.outbox` has grown" in said


KEEPS_ALL = "    async def keep_all(self, versions):\n"
WASTEFUL = {
    "a text with each message": 'self.log = getattr(self, "log", "") + f"{self.now()} {versions}"',
    "a copy of a list for each message": 'self.seen = getattr(self, "seen", []) + [*versions.items()]',
    "a large table for each message": "self.table = [0] * 500_000",
}


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("name", WASTEFUL)
def test_wasteful_file_passes(name, tmp_path):
    edits = {KEEPS_ALL: f"{KEEPS_ALL}        {WASTEFUL[name]}\n"}
    assert first_failure(2, edited(2, edits, tmp_path)) is None


@pytest.mark.long
@pytest.mark.parametrize("is_random", [False, True])
def test_flood_keeps_its_scenario_but_is_neither_shrunk_nor_traced(is_random, tmp_path, monkeypatch):
    monkeypatch.setattr("kvlab.design.tasks.BUSY_MAX", 50)
    monkeypatch.setattr("kvlab.course.engine.fuzz_checks.find_counterexample", None)
    runner = PartRunner(mydb(2), SECOND_TRIAL["`run` starts itself"].file_in(tmp_path), seed=1)
    parts = [part for part in mydb(2).check_parts() if ("fuzzer" in part.check) == is_random]
    failure = next(one for one in map(runner.explained, parts) if not one.passed).failure
    assert failure.got.startswith("a flood")
    assert failure.scenario
    assert (failure.counterexample.no_steps, failure.counterexample.calls) == (TOO_COSTLY, ())


@pytest.mark.long
@pytest.mark.parametrize(("task", "is_named"), [("self.run", True), ("self.get, ''", False)])
def test_flood_names_the_line_whose_tasks_pile_up_but_not_tasks_that_end(
    task, is_named, tmp_path, monkeypatch
):
    monkeypatch.setattr("kvlab.design.tasks.BUSY_MAX", 1000)
    spawns = f"for _ in range({1 if is_named else 2000}):\n                self.spawn({task})  # grows"
    file = edited(
        2,
        {"sleep(1000)\n": f"sleep(1000)\n            {spawns}\n                await self.sleep(0)\n"},
        tmp_path,
    )
    said = first_failure(2, file).failure.got
    assert said.startswith("a flood")
    assert (f"In line {growing_lines(file)[0]}, you start" in said) == is_named


@pytest.mark.parametrize(("items", "is_blamed"), [(2**13, False), (2**15, True)])
def test_list_of_repeats_is_blamed_as_soon_as_it_exceeds_its_allowance(items, is_blamed):
    repeats, different = Cluster(), Cluster()
    for length in (2**7, 2**8, 2**9, items):
        repeats.after_a_wait(["n2"] * length)
        different.after_a_wait([*range(length)])
    assert (repeats.meter.runaway() is not None, different.meter.runaway()) == (is_blamed, None)


@pytest.mark.long
@pytest.mark.usefixtures("small_budget")
def test_cluster_that_ran_away_is_freed_before_the_next_part(tmp_path):
    runner = PartRunner(mydb(7), FIRST_TRIAL["gossip nests the peer's tables"].file_in(tmp_path), seed=1)
    first, second, *_ = mydb(7).check_parts()
    gc.disable()
    try:
        assert not runner.run(first).passed
        node_class = weakref.ref(sys.modules[MODULE].Dynamo)
        runner.run(second)
        assert node_class() is None
    finally:
        gc.enable()
