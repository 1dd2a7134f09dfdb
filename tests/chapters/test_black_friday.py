"""The lesson Black Friday quotes the runs of its figures, and runs show the causes that it names."""

import json
import math
import re
from functools import cache
from statistics import mean

import pytest
from msgspec.structs import replace

from kvlab.course.curriculum import BLACK_FRIDAY
from kvlab.course.mydb.check_thresholds import PATIENCE_MS, SERVICE_MS
from kvlab.web.figures import LOADS, NO_SHEDDING, SOLUTION, solution_with
from kvlab.web.load_figure import LoadFigure
from kvlab.web.publish import rush_chart
from tests.chapters.lessons import ROOT

pytestmark = pytest.mark.long

PAGE = BLACK_FRIDAY.file.read_text(encoding="utf-8").replace("\N{MULTIPLICATION SIGN}", "x")
WORDS_MAX = 1800


@cache
def frames(name, label, is_on=False, *, test_ms=0, **changes):
    """Return the frames of a figure's setting by their seconds. `changes` replace fields of that setting."""
    plan = LOADS[name]
    [setting] = [replace(one, **changes) for one in plan.settings if one.label == label]
    figure = LoadFigure(replace(plan, settings=(setting,), test_ms=test_ms or plan.test_ms))
    return {frame.seconds: frame for frame in figure.frames(0, is_on)}


def last(*setting, **changes):
    return list(frames(*setting, **changes).values())[-1]


def busy(frame):
    return f"{mean(server.busy for server in frame.servers):.0%}"


def ms(latency_ms):
    return f"{math.floor(latency_ms + 0.5)} ms"


def test_lesson_is_no_longer_than_a_chapters():
    unfolded = re.sub(r"(?s)<(details|figure).*?</\1>", "", PAGE)
    assert len(re.findall(r"\S*\w\S*", re.sub(r"<.*?>|\]\(.*?\)", "", unfolded))) <= WORDS_MAX


def test_figures_have_the_model_of_the_exercise():
    names = re.findall(r'data-figure="(\w+)"', PAGE)
    assert names == [name for name, plan in LOADS.items() if not plan.chapter]
    assert {LOADS[name].service_ms for name in names} == {SERVICE_MS}
    assert f"busy for {SERVICE_MS} ms. A customer leaves after {PATIENCE_MS} ms" in PAGE


@pytest.mark.corpus
def test_run_confirms_the_estimate_of_servers():
    read_ms = 7 * SERVICE_MS
    work_s = 500 * read_ms / 1000
    assert f"7 x {SERVICE_MS} ms = {read_ms} ms" in PAGE
    assert f"500 x {read_ms} ms = {work_s} s" in PAGE
    assert f"{work_s} / 70% = **{work_s / 0.7:.0f} servers**" in PAGE
    five, ten, fifteen, thirty = (last("enough_servers", count) for count in ("5", "10", "15", "30"))
    assert (five.served_share, fifteen.served_share) == (0, 1)
    assert f"ten serve {ten.served_percent}" in PAGE
    busiest = max(server.busy for server in fifteen.servers)
    assert f"15 servers are {busy(fifteen)} busy on average. The busiest is at {busiest:.0%}" in PAGE
    assert f"Thirty servers are only {busy(thirty)} busy" in PAGE


@pytest.mark.corpus
def test_hot_key_fills_its_three_replicas_first_and_then_all_thirty_servers():
    hot_rate = 500 * LOADS["enough_servers"].switch.hot // 100
    assert f"{hot_rate} x {SERVICE_MS} ms = {hot_rate * SERVICE_MS / 1000} s" in PAGE
    seen = frames("enough_servers", "30", True)
    assert [sum(server.is_full for server in seen[second].servers) for second in (1, 4)] == [3, 30]
    assert seen[4].served_share < 0.01


@pytest.mark.corpus
def test_cache_lets_fifteen_servers_serve_the_offer():
    frame = last("enough_servers", "15", True, file=SOLUTION)
    assert frame.offered == pytest.approx(500, rel=0.1)
    assert frame.served_share > 0.9
    assert "fifteen servers then serve over 90%" in PAGE


@pytest.mark.corpus
def test_twice_the_load_has_goodput_only_with_shedding():
    assert last("twice_the_load", "200/s").served_share == 1
    assert 200 < last("twice_the_load", "200/s", rate=250).served < 250, "about 250 is the limit"
    plain, shedding = last("twice_the_load", "500/s"), last("twice_the_load", "500/s, shed")
    assert (plain.served, busy(plain)) == (0, "100%")
    assert f"refuses some, and serves {shedding.served_percent}" in PAGE
    assert last("twice_the_load", "500/s, shed", file=solution_with(NO_SHEDDING)).served == 0


@pytest.mark.corpus
def test_shop_is_back_six_seconds_after_the_rush_without_retries():
    seen = frames("stays_down", "0")
    assert (seen[6].served, seen[9].served_share) == (0, 1)  # the rush ends at second 2
    assert seen[7].served_share < 0.5 < seen[8].served_share


@pytest.mark.corpus
def test_retries_keep_the_shop_down_for_half_a_minute():
    seen = frames("stays_down", "2", test_ms=32_000)
    assert seen[1].served_share == 1
    rush = seen[2]  # no customer has given up yet
    assert (rush.unserved, rush.waiting, rush.p50_ms) == (0, rush.offered - rush.served, None)
    assert rush.served_share == rush.served / rush.offered < 0.3
    assert {frame.served for second, frame in seen.items() if second >= 3} == {0}
    assert sum(one.queued for one in seen[32].servers) > 0.9 * sum(one.queued for one in seen[10].servers)


@pytest.mark.corpus
def test_shedding_brings_the_shop_back_within_a_second():
    assert frames("stays_down", "2, shed")[4].served_share == 1
    assert last("stays_down", "2, shed", file=solution_with(NO_SHEDDING)).served == 0


@pytest.mark.corpus
def test_asking_two_saves_work_and_costs_tail_latency():
    three, two = (last("one_slow_server", label) for label in ("three", "two"))
    slow_three, slow_two, hedged = (last("one_slow_server", one, True) for one in ("three", "two", "hedged"))
    assert f"falls from {busy(three)} to {busy(two)}" in PAGE
    assert f"p99 goes from {ms(two.p99_ms)} to {ms(slow_two.p99_ms)}" in PAGE
    assert f"With hedged requests, it's {ms(hedged.p99_ms)}" in PAGE
    assert slow_three.p99_ms < 30
    assert (two.p50_ms, slow_two.p50_ms) == pytest.approx((15, 15), abs=1)
    assert busy(last("one_slow_server", "hedged")) == busy(two)


@pytest.mark.corpus
def test_hedges_cause_a_collapse_only_without_a_budget_and_without_shedding():
    shares = [last("too_many_hedges", label).served_share for label in ("none", "no limit", "a budget")]
    assert shares == [1, 0, 1]
    assert last("too_many_hedges", "a budget").p99_ms > last("too_many_hedges", "none").p99_ms
    unlimited, limited = (
        last("too_many_hedges", "no limit", file=solution_with(*lines)) for lines in (["BUDGET = 1"], [])
    )
    assert 0.75 < unlimited.served_share < limited.served_share


@pytest.mark.corpus
def test_readmes_chart_is_that_of_todays_run():
    recorded = (ROOT / f"docs/live/figures/recordings/{rush_chart.NAME}.json").read_bytes()
    assert json.loads(recorded) == rush_chart.recording(), "run `make generated-stills`"
