"""A failure under load shows its chart, the fullest servers, and the methods and keys that fill them."""

import pytest
from msgspec.structs import replace

from kvlab.course.engine.check_parts import Part
from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.mydb.registry import LOAD
from kvlab.course.mydb.step import mydb_step
from kvlab.explain import violation as v
from kvlab.explain.load_profile import Interval, LoadProfile, ServerUse, profile_of
from kvlab.explain.text.load_rows import load_rows
from kvlab.explain.text.violations import headline_for
from kvlab.script.parse import parse
from kvlab.script.run import config_of, run_scenario
from kvlab.trace.events import LoadSampled, ServerSample
from kvlab.trace.request_counts import Latencies, RequestCounts
from kvlab.world.sim import SimWorld

STEP = mydb_step(LOAD)
PROFILE = LoadProfile(
    duration_ms=750,
    intervals=(Interval(100, 100, False), Interval(300, 100, False), Interval(300, 0, True)),
    servers=(ServerUse("n2", 1.0, 250), ServerUse("n1", 0.42, 0)),
    server_count=8,
    methods=(("fetch", 0.8), ("get", 0.1)),
    keys=(("offer:1", 0.9),),
    bottleneck="n2 is full.",
)


def drawn(profile, columns, rows):
    return [row.text for row in load_rows(profile, columns, rows)]


def test_chart_has_the_servers_next_to_it_and_the_work_below():
    assert drawn(PROFILE, 80, 8) == [
        "requests/s  . offered  # served  = judged       busy            queue",
        " 300 |         ..................           n2  ########## 100%   250",
        "     |         ..................           n1  ####        42%     0",
        "     |##################.........",
        "   0 +------------------========= 0.8 s",
        "n2 is full.",
        "The work of the 2 fullest servers, by method: fetch 80%, get 10%.",
        "By key: offer:1 90%.",
    ]


@pytest.mark.parametrize("columns", [30, 50, 69, 80, 120])
@pytest.mark.parametrize("rows", [8, 12, 20])
@pytest.mark.parametrize("samples", [1, 100])
def test_chart_fits_and_never_loses_its_sentences(columns, rows, samples):
    lines = drawn(replace(PROFILE, intervals=PROFILE.intervals * samples), columns, rows)
    assert len(lines) <= rows
    assert max(map(len, lines)) <= columns
    assert lines[-1] == "By key: offer:1 90%."


def test_narrow_report_has_the_servers_below_the_chart():
    assert "n2  ########## 100%   250" in drawn(PROFILE, 50, None)


def test_work_of_a_whole_cluster_is_not_called_that_of_the_fullest():
    assert drawn(replace(PROFILE, server_count=2), 80, 8)[-2].startswith("The work of the servers, by")


def sample(at_ms, *, offered, served, queued):
    counts = RequestCounts(offered=offered, reads=Latencies({1000: served}))
    idle = ServerSample(
        "n1", service_ms=5, busy_ms=50, queued=0, dropped=0, abandoned_ms=0, kinds={"hear": 50}, keys=()
    )
    work = {"fetch": 100, "fetch_ok": 70, "fetch_no": 27, "rare": 3}
    full = replace(
        idle, node="n2", busy_ms=200, queued=queued, kinds=work, keys=((b"hot", 150), (b"cold", 25))
    )
    return LoadSampled(at_ms, "", at_ms - 250, 5, counts, (idle, full))


def test_profile_sums_up_only_the_judged_time_and_leaves_out_what_follows():
    samples = [
        sample(250, offered=10, served=10, queued=99),
        sample(500, offered=50, served=5, queued=7),
        sample(750, offered=50, served=0, queued=3),
        sample(1000, offered=0, served=0, queued=99),
    ]
    assert profile_of(samples, 250, 750) == LoadProfile(
        duration_ms=750,
        intervals=(Interval(40, 40, False), Interval(200, 20, True), Interval(200, 0, True)),
        servers=(ServerUse("n2", 0.8, 7), ServerUse("n1", 0.2, 0)),
        server_count=2,
        methods=(("fetch", 0.788), ("hear", 0.2)),
        keys=(("hot", 0.6),),
        bottleneck="No server is full. The busiest, n2, is 80% busy, "
        "and 75% of its work is for one key, hot.",
    )


@pytest.mark.parametrize(
    ("counts", "said"),
    [
        ((0, 0, 9), "None of the 9 reads were served: 9 got no answer in time."),
        (
            (899, 100, 1),
            "Only 89% of the 1000 reads were served: "
            "100 heard failed or unknown and 1 got no answer in time.",
        ),
    ],
)
def test_headline_says_what_became_of_the_customers(counts, said):
    served, failed, late = counts
    wrong = v.TooFewServed(what="reads", served=served, failed=failed, late=late, goal_percent=90)
    assert headline_for(wrong) == f"{said} The goal is at least 90%."


def explained(name):
    milestone, runner = STEP.milestone(name), PartRunner(STEP, STEP.starter_file, seed=1)
    return runner, runner.explained(Part(milestone.check, name, milestone.rule))


@pytest.mark.long
def test_hot_key_is_named_and_no_line_is_traced():
    runner, check = explained("serves_a_hot_key")
    found = check.failure.counterexample
    assert (found.load.keys[0][0], found.load.methods[0][0]) == ("offer:1", "fetch")
    queues = [server.queued for server in found.load.servers]
    assert min(queues[:3]) > 1.5 * max(queues[3:])  # all are full by then, but its three replicas come first
    assert (found.calls, found.no_steps, check.has_a_run) == ((), None, True)
    assert runner.with_current_lines(check) == check


@pytest.mark.long
def test_scenario_of_a_failure_repeats_its_numbers(monkeypatch):
    failure = explained("serves_during_a_rush")[1].failure
    monkeypatch.chdir(STEP.starter_file.parent)
    scenario = parse(failure.scenario)
    world = SimWorld(config_of(scenario))
    world.run(world.start())
    *_, rush = (step.load for step in world.run(run_scenario(scenario, world)).steps if step.load)
    world.run(world.close())
    wrong = failure.counterexample.violation
    assert (rush.served, rush.failed, rush.late) == (wrong.served, wrong.failed, wrong.late)
