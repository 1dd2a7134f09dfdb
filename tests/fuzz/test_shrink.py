"""Shrinking leaves only what a failure needs, with an amount of work that no clock decides."""

import math
import time
from itertools import count

import pytest
from msgspec.structs import replace

from kvlab.fuzz import ddmin, shrink_guided
from kvlab.fuzz.fault_episodes import Episode
from kvlab.fuzz.judge import Kind, judge
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.shrink import BLIND_SHARE, shrink
from kvlab.fuzz.shrink_budget import GIVING_UP_WORK, ShrinkBudget, attempt
from kvlab.promises import LINEAR, SAME, Fault
from kvlab.script.parse import parse_line
from kvlab.world.sim import SimWorld
from tests.fuzz.harness import ALONE, REFUSES, plan_for

FULL = """
    async def get(self, key):
        if key == "k0" and len(self.store) > 8:
            raise kvlab.Failed("evicted")
        return self.store.get(key)
"""
FORGETS = """
    async def run(self):
        await self.sleep(20_000)
        self.store.clear()
"""
NO_REPEATS = """
    async def keep(self, key, value):
        if value not in self.store.values():
            self.store[key] = value
"""
STALE = ["at 10ms put a 1 via n1 as w1", "at 100ms get a via n2 as r1"]
CUT = (Fault.PARTITION, "at 5ms partition n1 | n2 n3", "at 900ms heal")
DOWN = (Fault.RESTART, "at 5ms kill n2", "at 50ms restart n2")


def parsed(lines):
    return tuple(map(parse_line, lines))


def writes(keys):
    return [f"at {200 + 10 * n}ms put k{n} v via n1 as p{n}" for n in range(keys)]


def reads(key):
    return [f"get {key} via n1 as {key}a", f"get {key} via n1 as {key}b", "expect result = ok"]


@pytest.fixture
def run(tmp_path):
    def judged(method, operations, *faults, ending=(), check=LINEAR):
        episodes = tuple(Episode(fault, parsed(lines)) for fault, *lines in faults)
        plan = replace(plan_for(tmp_path, method), operations=parsed(operations), episodes=episodes)
        return judge(replace(plan, settle_ms=30_000, checks=(check,), ending=parsed(ending)))

    return judged


def after(one_pass, failing, work=math.inf):
    assert failing.failed
    attempts = ShrinkBudget(failing, SimWorld)
    attempts.allow(work)
    return one_pass(failing.plan, attempts)


@pytest.mark.long
def test_a_headline_tells_a_failed_read_from_a_failed_write(run):
    ending = [*reads("k1"), *reads("k0"), "put z 1 via n1 as e1", "expect result = ok"]
    unread, unwritten = (run(method, writes(9), DOWN, ending=ending) for method in (FULL, REFUSES))
    assert "can't read k0, 30 s after the last fault: failed" in unread.headline
    assert "takes no write" in unwritten.headline
    assert not unread.same_failure(unwritten)


def test_a_timeline_may_take_half_an_hour(run):
    assert run("", ["at 1800s get a via n1 as r1"]).kind is Kind.HOLDS


@pytest.mark.long
def test_a_bug_that_needs_nine_keys_keeps_nine_and_the_read_that_fails(run):
    bad = run(FULL, writes(40), DOWN, ending=[*reads("k1"), *reads("k0"), *reads("k2")])
    [small] = find_counterexample(one for one in [bad])
    assert (len(small.plan.operations), small.plan.episodes, small.plan.checks) == (9, (), ())
    assert small.plan.ending == parsed(reads("k0"))
    assert "k0" in small.headline


def test_only_the_keys_of_the_witness_stay(run):
    assert after(shrink_guided.fewer_keys, run(ALONE, STALE + writes(9)), work=1).operations == parsed(STALE)


@pytest.mark.long
def test_of_other_keys_that_are_needed_only_the_first_writes_stay(run):
    bad = run(FULL, ["at 1ms get k3 via n1 as r1", *writes(30)], ending=reads("k0"))
    assert after(shrink_guided.fewer_keys, bad).operations == parsed(writes(9))


def test_a_run_and_its_faults_end_with_the_witness(run):
    plan = after(shrink_guided.to_the_witness, run("", STALE + writes(3), CUT))
    assert plan.operations == parsed(STALE)
    assert 100 < plan.fault_lines[-1].ms < 110


@pytest.mark.long
def test_no_fault_stays_if_a_later_wrong_answer_needs_none(run):
    bad = run(NO_REPEATS, [*STALE, *writes(2), "at 300ms get k1 via n1 as r2"], DOWN)
    assert after(ddmin.blindly, bad).episodes
    small = shrink(bad).plan
    assert (small.episodes, len(small.operations)) == ((), 3)


def test_without_faults_the_operations_may_take_turns(run):
    slow = "async def put(self, key, value): await self.sleep(20); await super().put(key, value)"
    together = [*writes(2), "at 215ms get k1 via n1 as r1"]
    bad = run(f"    {slow}{NO_REPEATS}", STALE + together, CUT)
    assert after(shrink_guided.without_faults, bad).episodes == ()


def test_a_fault_that_only_chose_the_leader_goes_and_the_nodes_swap_roles(run):
    follows = """
        async def run(self):
            self.leader = "n1"
            await self.sleep(20)
            try:
                await self.call("n1", self.keep, "up", "yes")
            except Exception:
                self.leader = "n2"

        async def get(self, key):
            return "wrong" if self.me == self.leader else None
    """
    skew = (Fault.SKEW, "at 950ms skew n2 +5s")
    plan = after(shrink_guided.later_start, run(follows, ["at 1s get a via n2 as r1"], CUT, skew))
    assert (*plan.fault_lines, *plan.operations) == parsed(
        ["at 950ms skew n1 +5s", "at 1s get a via n1 as r1"]
    )


def test_a_hold_that_caught_nothing_goes(run):
    busy = (Fault.DELAY, "at 1ms hold keep as h1", "at 200ms release h1")
    idle = (Fault.DELAY, "at 50ms hold keep as h2", "at 60ms release h2")
    bad = run("", STALE, busy, idle, ending=reads("a"))
    plan = after(
        lambda plan, tries: shrink_guided.without_idle_holds(ddmin.one_check(plan, tries), tries), bad
    )
    assert plan.episodes == bad.plan.episodes[:1]


def test_a_kind_of_fault_goes_at_once(run):
    skews = [(Fault.SKEW, f"at 1ms skew {node} +5s") for node in ("n1", "n2")]
    assert after(shrink_guided.fewer_kinds, run("", STALE, *skews, CUT), work=1).faults == (Fault.PARTITION,)


@pytest.mark.parametrize(("check", "lines"), [(LINEAR, 3), (SAME, 4)])
def test_a_heal_goes_only_if_the_promise_holds_without_it_and_a_restart_stays(run, check, lines):
    assert len(after(shrink_guided.fewer_heals, run("", STALE, CUT, DOWN, check=check)).fault_lines) == lines


@pytest.mark.long
@pytest.mark.parametrize(("method", "read_ms"), [(ALONE, 1010), (FORGETS, 37_510)], ids=["idle", "timer"])
def test_a_gap_stays_about_as_long_as_the_bug_needs(run, method, read_ms):
    small = shrink(run(method, [STALE[0], "at 600010ms get a via n2 as r1"]))
    assert [at.ms for at in small.plan.operations] == [10, read_ms]


@pytest.mark.long
@pytest.mark.parametrize("work", [1, 1000, 4000])
def test_a_result_is_no_larger_than_after_the_blind_passes(run, work):
    bad = run("", STALE + writes(9), CUT, DOWN)
    blind = after(ddmin.blindly, bad, BLIND_SHARE * work)
    assert len(shrink(bad, work=work).plan.commands()) <= len(blind.commands())


def test_no_run_begins_when_the_work_is_used_up(run):
    bad = run(ALONE, STALE + writes(3))
    plans = [replace(bad.plan, operations=bad.plan.operations[:kept]) for kept in (4, 4, 3, 2)]
    attempts = ShrinkBudget(bad, SimWorld)
    attempts.allow(attempt(plans[0], SimWorld).work + 1)
    assert [*map(attempts.fails, plans)] == [True, True, True, False]


@pytest.mark.long
def test_a_slow_machine_gets_the_same_result(run, monkeypatch):
    bad = run(ALONE, STALE + writes(9))
    monkeypatch.setattr(time, "time", count(step=3600).__next__)
    assert shrink(bad).plan.operations == parsed(STALE)


def test_even_unlimited_work_ends_after_a_number_of_runs(run, monkeypatch):
    monkeypatch.setattr("kvlab.fuzz.shrink_budget.RUNS_MAX", 1)
    bad = run(ALONE, STALE + writes(3))
    assert after(ddmin.minimal, bad) == bad.plan


def test_a_checker_that_gives_up_counts_as_much_work(run, monkeypatch):
    undecided = replace(run("", STALE), kind=Kind.UNDECIDED)
    monkeypatch.setattr("kvlab.fuzz.shrink_budget.judge", lambda *_, **__: undecided)
    assert attempt(undecided.plan, SimWorld).work > GIVING_UP_WORK
