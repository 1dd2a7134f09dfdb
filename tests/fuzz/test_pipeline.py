"""The pipeline passes runs on until one fails. It makes that one small, and confirms it."""

from contextlib import contextmanager

import pytest

from kvlab.fuzz.judge import Judged, Kind, judge
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.plan import calm_plan
from tests.fuzz.harness import ALONE, plan_for


@pytest.fixture
def calm(tmp_path):
    return lambda *methods: judge(calm_plan(plan_for(tmp_path, *methods).config(), 1))


def hunted(*runs, **more):
    return list(find_counterexample((run for run in runs), **more))


def test_the_pipeline_goes_on_after_an_undecided_run_and_yields_each_run_once(calm):
    holds = calm()
    runs = [holds, Judged(holds.plan, Kind.UNDECIDED), holds]
    assert (hunted(*runs), hunted()) == (runs, [])


@pytest.mark.long
def test_the_search_has_ended_before_a_failure_is_made_small_in_its_context(calm):
    bad, happened = calm(ALONE), []

    def runs():
        try:
            yield from [bad, bad]
        finally:
            happened.append("closed")

    @contextmanager
    def apart():
        happened.append("apart")
        yield

    search = runs()
    [small] = find_counterexample(search, apart=apart)
    assert happened == ["closed", "apart"]
    assert len(small.plan.operations) == 2 < len(bad.plan.operations)


def test_without_work_to_shrink_a_failure_still_gets_its_events(calm):
    bad = calm(ALONE)
    [same] = hunted(bad, work=0)
    assert (same.plan, bool(bad.events), bool(same.events)) == (bad.plan, False, True)


@pytest.mark.parametrize("passes", [False, True])
def test_a_failure_that_passes_in_another_python_does_not_repeat(calm, passes):
    [small] = hunted(calm(ALONE), work=0, elsewhere=lambda text: passes)
    assert small.repeats != passes


@pytest.mark.long
def test_no_other_python_is_asked_about_a_crash_or_a_failure_that_does_not_repeat_here(calm):
    crash = calm("async def get(self, key): raise KeyError(key)")
    once = Judged(calm().plan, Kind.VIOLATED, "linearizable")
    asked = []
    found = [run for bad in (crash, once) for run in hunted(bad, work=0, elsewhere=asked.append)]
    assert ([run.repeats for run in found], asked) == ([True, False], [])
