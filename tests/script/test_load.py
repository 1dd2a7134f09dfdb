"""Loads: arrivals, impatient clients, their figures, and what a scenario can expect of them."""

import gc
import json
import sys
from collections import Counter
from itertools import pairwise
from pathlib import Path
from statistics import mean, stdev

import pytest
from click.testing import CliRunner

import kvlab
from kvlab.check.durability import stale_reads
from kvlab.cli import main
from kvlab.config import ClusterConfig
from kvlab.errors import UserError
from kvlab.script import load_generator
from kvlab.script.load_staleness import StaleReadDetector
from kvlab.script.parse import ScriptError, parse_line
from kvlab.script.session import ScriptSession
from kvlab.script.validate import validated
from kvlab.trace.events import LoadSampled
from kvlab.trace.request_counts import merge_counts
from kvlab.world.sim import SimWorld
from tests.script.simulated import run

ONE_SERVER = "cluster stage=1 service-time=10ms\n"
DESIGNS = Path(__file__).parents[2] / "docs/designs"


def figures(text):
    return [step.load for step in run(text).steps if step.load is not None]


def starts(text):
    return sorted(round(op.start_ms, 3) for op in run(text).history)


# -- arrivals ------------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize("busy", [0.5, 0.8])
def test_one_server_is_an_md1_queue(busy):
    (load,) = figures(f"{ONE_SERVER}load {busy * 100:.0f}/s for 150s arrivals=random reads=100%")
    assert load.mean_ms == pytest.approx(10 + 10 * busy / (2 * (1 - busy)), rel=0.1)
    assert load.busy["n1"] == pytest.approx(busy, rel=0.03)


@pytest.mark.long
def test_random_arrivals_have_exponential_gaps():
    gaps = [b - a for a, b in pairwise(starts("cluster stage=1\nload 500/s for 2s arrivals=random"))]
    assert mean(gaps) == pytest.approx(2, rel=0.1)
    assert stdev(gaps) == pytest.approx(2, rel=0.15)


def test_even_arrivals_below_the_capacity_never_wait():
    (load,) = figures(f"{ONE_SERVER}load 80/s for 1s")
    assert (load.offered, load.served, load.mean_ms, load.p99_ms, load.busy) == (80, 80, 10, 10, {"n1": 0.8})


@pytest.mark.long
def test_prefix_names_the_keys_and_the_hot_one():
    keys = Counter(
        op.key for op in run("cluster stage=1\nload 200/s for 1s keys=3 hot=50% prefix=cart:").history
    )
    assert keys.keys() == {b"cart:1", b"cart:2", b"cart:3"}
    assert keys.most_common(1)[0][0] == b"cart:1"


def test_no_client_goes_to_the_avoided_node_not_even_with_a_retry():
    text = "cluster stage=5 nodes=3\npartition n1 | others\nload 100/s for 1s retries=2 avoid=n2"
    assert {op.via for op in run(text).history} == {"n1", "n3"}


def test_clients_go_to_the_avoided_node_if_it_is_the_only_one():
    assert figures("cluster stage=1\nload 10/s for 1s avoid=n1")[0].served == 10


def test_hot_key_gets_its_share():
    keys = Counter(op.key for op in run("cluster stage=1\nload 1000/s for 1s hot=30% keys=1000").history)
    (key, count), (_, next_count) = keys.most_common(2)
    assert (key, count, next_count < 10) == (b"key:1", pytest.approx(300, abs=40), True)


def test_rate_changes_while_a_load_runs():
    began = starts("cluster stage=1\nat 0s load 4/s for 2s\nat 900ms load set rate=10/s")
    assert began == [0, 250, 500, 750, *range(1000, 2000, 100)]


def test_low_rate_does_not_delay_a_change_for_long():
    began = starts("cluster stage=1\nat 0s load 1/s for 1s hot=1%\nat 100ms load set rate=4/s")
    assert began == [0, 500, 750]


def test_change_leaves_the_other_settings():
    history = run("cluster stage=1\nat 0s load 10/s for 1s reads=0%\nat 450ms load set hot=100%").history
    assert {op.kind for op in history} == {"put"}
    assert [op.key == b"key:1" for op in history] == [False] * 5 + [True] * 5


def test_change_without_a_load_says_so():
    assert run("cluster stage=1\nload set rate=5/s").steps[0].text == "there was no load to change"


def test_load_without_the_model_has_the_same_text_and_figures():
    (step,) = run("cluster stage=1\nload 10/s for 1s").steps
    assert step.text == "10 offered, 10 served; p50 0.0 ms, p99 0.0 ms"
    assert (step.took_ms, step.load.served, step.load.busy) == (900, 10, {})


def test_slow_load_without_the_model_runs_as_in_version_0_10():
    """Its last request is due together with the nodes' timers, so any other timer changes their order."""
    (step,) = run("cluster stage=9\nload 3/s for 2500ms").steps
    assert round(step.took_ms, 3) == 2003.983


# -- overload ------------------------------------------------------------------------------------


def test_client_that_has_left_leaves_its_work_in_the_queue():
    report = run(f"{ONE_SERVER}load 200/s for 1s patience=102ms reads=0%\nwait 2s")
    load = report.steps[0].load
    assert (load.served, load.late, load.failed) == (19, 181, 0)
    assert sum(op.outcome == "ok" for op in report.history) == 200
    assert (
        report.steps[0].text
        == "200 offered, 19 served, 181 late; p50 not served, p99 not served; n1 was 100% busy"
    )


def test_client_retries_until_it_is_served_and_its_latency_counts_from_the_first_try():
    text = "at 0s load 1/s for 1s patience=100ms retries=5\nat 5ms pause n1\nat 250ms resume n1"
    (load,) = figures(ONE_SERVER + text)
    assert (load.offered, load.retried, load.served, load.mean_ms) == (1, 2, 1, 270)


def test_failures_are_retried_and_never_look_fast():
    (load,) = figures(f"{ONE_SERVER}at 0s load 50/s for 2s retries=2\nat 1495ms kill n1")
    assert (load.offered, load.served, load.failed, load.retried) == (100, 75, 25, 50)
    assert (load.p50_ms, load.p99_ms, load.mean_ms) == (10, None, None)
    assert str(load).startswith("100 offered, 75 served, 25 failed, 50 retries; p50 10.0 ms, p99 not served")


def test_request_without_an_answer_is_late_also_without_patience():
    (load,) = figures(f"{ONE_SERVER}at 0s load 1/s for 1s\nat 5ms pause n1")
    assert (load.late, load.failed) == (1, 0)


@pytest.mark.long
def test_limit_on_requests_in_flight_does_not_hide_a_collapse():
    (load,) = figures(f"{ONE_SERVER}load 1000/s for 2s")
    assert (load.offered, load.held_back) == (2000, 0)
    assert load.served + load.late + load.failed == 2000
    assert load.served < 250
    assert load.failed > 500  # the queue was full


def test_request_that_is_held_back_counts_as_offered_and_not_served(monkeypatch):
    monkeypatch.setattr(load_generator, "MODELED_IN_FLIGHT_MAX", 2)
    (load,) = figures(f"{ONE_SERVER}load 1000/s for 10ms patience=1ms")
    assert (load.offered, load.late, load.held_back, load.p50_ms) == (10, 2, 8, None)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("stage", [9, DESIGNS / "chapter_9.py"])
@pytest.mark.parametrize(("retries", "recovers"), [(0, True), (2, False)])
def test_retries_keep_dynamo_down_after_a_rush(stage, retries, recovers):
    client = {"arrivals": "random", "patience": "300ms", "retries": retries, "keys": 1000, "reads": "80%"}
    with kvlab.Cluster(stage, service_time="5ms") as cluster:
        before, rush, _, after = (
            cluster.load(rate, duration, **client)
            for rate, duration in [(70, "2s"), (200, "2s"), (70, "8s"), (70, "2s")]
        )
    assert before.served == before.offered
    assert rush.served < rush.offered / 2
    assert after.served == (after.offered if recovers else 0)


# -- stale reads ---------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize(("quorums", "has_stale"), [("r=1 w=1", True), ("r=2 w=2", False)])
def test_stale_reads_are_nearly_all_that_the_checker_finds(quorums, has_stale):
    report = run(
        f"cluster stage=5 zones=3 zone-delay=40ms {quorums}\nload 200/s for 2s keys=20 arrivals=random"
    )
    certain, counted = len(stale_reads(report.history)), report.steps[0].load.stale
    assert 0.9 * certain <= counted <= certain
    assert (counted > 0) is has_stale


@pytest.mark.parametrize(
    ("found", "is_stale"),
    [([], True), ([b"old"], True), ([b"new"], False), ([b"beside"], False), ([b"old", b"unknown"], False)],
)
def test_read_is_stale_only_if_all_its_values_are_older_than_a_write(found, is_stale):
    detector = StaleReadDetector()
    assert not detector.is_stale(b"k", found, detector.newest_ms(b"k"))
    detector.acknowledge(b"k", b"old", 0, 1)
    detector.acknowledge(b"k", b"new", 2, 3)
    detector.acknowledge(b"k", b"beside", 1, 4)
    assert detector.is_stale(b"k", found, detector.newest_ms(b"k")) is is_stale


@pytest.mark.long
def test_new_quorums_are_not_blamed_for_the_writes_before_them():
    seen = []
    run(
        "cluster stage=5 nodes=3 r=1 w=1 read-repair=off service-time=1ms\npartition n1 | n2 n3\n"
        "at 0s load 100/s for 3s keys=20\nat 1s heal\nat 1100ms quorum r=1 w=3",
        seen,
    )
    stale = [sample.counts.stale for sample in seen if isinstance(sample, LoadSampled)]
    assert sum(stale[:4]) > 0 == sum(stale[5:])


# -- samples -------------------------------------------------------------------------------------


def test_samples_cover_a_load_without_gaps_and_add_up_to_its_figures():
    seen = []
    report = run(f"{ONE_SERVER}wait 100ms\nload 150/s for 1s patience=102ms retries=1\nwait 1s", seen)
    samples, load = [event for event in seen if isinstance(event, LoadSampled)], report.steps[1].load
    assert [(sample.since_ms, sample.at_ms) for sample in samples[:2]] == [(100, 250), (250, 500)]
    assert all(first.at_ms == second.since_ms for first, second in pairwise(samples))
    assert samples[-1].at_ms == report.steps[2].at_ms
    counts = merge_counts(sample.counts for sample in samples)
    assert (counts.offered, counts.retried, counts.late) == (load.offered, load.retried, load.late)
    assert counts.latencies.percentile_ms(0.1) is not None


def test_work_before_a_load_is_not_in_its_samples_or_figures():
    seen = []
    report = run(f"{ONE_SERVER}put a 1\nput b 2\nload 10/s for 200ms reads=100%", seen)
    (sample,) = (event for event in seen if isinstance(event, LoadSampled))
    assert (sample.servers[0].kinds, sample.servers[0].busy_ms) == ({"get": 20}, 20)
    assert report.steps[-1].load.busy == {"n1": 0.1}


def test_busy_time_counts_across_a_restart():
    (load,) = figures(f"{ONE_SERVER}at 0s load 50/s for 2s\nat 1015ms kill n1\nat 1016ms restart n1")
    assert load.busy["n1"] == pytest.approx(0.5, abs=0.01)


def test_busy_time_counts_across_a_restart_if_the_service_time_begins_during_the_load():
    faults = "at 1ms service-time 10ms\nat 1900ms kill n1\nat 1950ms restart n1"
    (load,) = figures(f"cluster stage=1\nat 0s load 80/s for 2s\n{faults}")
    assert 0.65 < load.busy["n1"] < 0.8


def test_node_that_leaves_during_a_load_keeps_its_busy_time():
    cluster = "cluster stage=5 nodes=4 service-time=5ms\n"
    during, after = figures(f"{cluster}at 0s load 60/s for 2s\nat 1s remove n2\nat 3s load 60/s for 1s")
    assert during.busy["n2"] > 0.1
    assert "n2" not in after.busy


@pytest.mark.long
@pytest.mark.parametrize("generation", [0, 1, 2])
def test_simulation_can_be_dropped_in_the_middle_of_a_load(monkeypatch, generation):
    """The lab does that for a branch. The garbage collector then ends its coroutines, in any order."""
    errors = []
    monkeypatch.setattr(sys, "unraisablehook", errors.append)
    world = SimWorld(ClusterConfig(stage=1))
    world.run(world.start())
    session = ScriptSession(world)
    world.submit(lambda _, do=session.do: do(parse_line("load 300/s for 9s patience=50ms")))
    gc.collect(generation)  # so the coroutines have different ages
    world.run(world.set_service_time(5))
    world.run_to(600)
    del world, session
    gc.collect()
    assert errors == []


def test_load_without_the_model_makes_no_samples():
    seen = []
    run("cluster stage=1\nload 10/s for 1s", seen)
    assert not any(isinstance(event, LoadSampled) for event in seen)


# -- expect, --json and kvlab.Cluster --------------------------------------------------------------

HALF_BUSY = "load 50/s for 1s"
OVERLOADED = "load 200/s for 1s patience=102ms"


@pytest.mark.parametrize(
    ("load", "condition", "said"),
    [
        (HALF_BUSY, "offered = 50", "yes"),
        (HALF_BUSY, "offered > 50", "no: 50 requests"),
        (HALF_BUSY, "served = 100%", "yes"),
        (HALF_BUSY, "latency mean <= 10ms", "yes"),
        (HALF_BUSY, "latency p99 < 10ms", "no: 10 ms"),
        (HALF_BUSY, "busy n1 = 50%", "yes"),
        (HALF_BUSY, "busy max > 50%", "no: n1 50% busy"),
        (OVERLOADED, "served >= 10%", "no: 19 of 200 requests served"),
        (OVERLOADED, "latency p50 < 1h", "no: no p50, with only 19 of 200 requests served"),
        (OVERLOADED, "latency p99 > 1h", "yes"),
        ("load 1/s for 10ms", "served = 100%", "no: that the load had no requests"),
    ],
)
def test_scenario_can_expect_the_figures_of_the_last_load(load, condition, said):
    assert run(f"{ONE_SERVER}load 1/s for 1s\n{load}\nexpect {condition}").steps[-1].text == said


def test_each_latency_is_its_own_figure():
    text = f"{ONE_SERVER}load 1000/s for 3ms\n"  # they take 10, 19 and 28 ms
    assert run(text + "expect latency p50 = 19ms\nexpect latency p99 = 28ms").holds
    assert run(f"{ONE_SERVER}load 1000/s for 2ms\nexpect latency mean < 10ms").failure.found == "14.5 ms"


def test_busy_max_is_the_busiest_node():
    report = run("cluster stage=3\nservice-time 20ms at n4\nload 20/s for 1s\nexpect busy max = 0%")
    assert report.failure.found.startswith("n4 ")


@pytest.mark.parametrize(
    ("lines", "said"),
    [
        ("expect served = 100%", "no load has ended yet"),
        ("load 1/s for 1s\nexpect busy max < 50%", "Add service-time=5ms"),
    ],
)
def test_figure_that_does_not_exist_is_an_error(lines, said):
    with pytest.raises(ScriptError, match=said):
        run(f"cluster stage=1\n{lines}")


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("load 5/s for 1s retries=11", "0 to 10"),
        ("load 5/s for 1s hot=130%", "0% to 100%"),
        ("load 5/s for 1s arrivals=poisson", "one of even, random"),
        ("load 5/s for 1s fill=k hot=5%", "writes each key once"),
        ("load 5/s for 1s fill=k prefix=j", "Leave out prefix= and avoid="),
        ("load 5/s for 1s avoid=n9", "n9"),
        ("load set", "say what changes"),
        ("service-time 2s", "at most 1000ms"),
        ("service-time 2ms at n9", "n9"),
    ],
)
def test_impossible_line_is_refused_before_the_run(line, said):
    with pytest.raises(ScriptError, match=said):
        validated(f"cluster stage=4\n{line}")


def test_json_has_the_figures_in_the_step_of_a_load(tmp_path):
    path = tmp_path / "load.scenario"
    path.write_text(f"{ONE_SERVER}{HALF_BUSY}\nget k\n")
    output = CliRunner().invoke(main, ["run", str(path), "--world", "sim", "--json"]).stdout
    load, get, _ = map(json.loads, output.splitlines())
    wanted = {"offered": 50, "served": 50, "mean_ms": 10, "p50_ms": 10, "p99_ms": 10, "busy": {"n1": 0.5}}
    assert wanted.items() <= load["load"].items()
    assert "load" not in get


def test_missed_figure_blames_no_line_of_a_design_and_no_request(tmp_path):
    path = tmp_path / "load.scenario"
    cluster = f"cluster stage={DESIGNS / 'chapter_5.py'} service-time=5ms"
    path.write_text(f"{cluster}\nload 20/s for 100ms\nexpect latency p99 < 5ms\n")
    done = CliRunner().invoke(main, ["run", str(path), "--world", "sim"])
    assert (done.exit_code, "expected  latency p99 < 5ms" in done.stdout) == (1, True)
    assert "key:" not in done.stdout


def test_cluster_returns_the_figures():
    with kvlab.Cluster(1, service_time="10ms") as cluster:
        assert cluster.last_load is None
        load = cluster.load(50, "1s", reads="80%", zipf=True)
        assert (load.served, load.p99_ms, load.busy) == (50, 10, {"n1": 0.5})
        cluster.run("load 10/s for 1s")
        assert cluster.last_load.offered == 10
        with pytest.raises(UserError, match="patience"):
            cluster.load(50, "1s", patiense="1s")


@pytest.mark.long
@pytest.mark.parametrize("change", ["add n6", "remove n2"])
def test_ring_change_that_fails_under_load_names_the_load(change):
    report = run(f"cluster stage=9 service-time=20ms timeout=100ms\nat 0s load 100/s for 2s\nat 1s {change}")
    (step,) = (step for step in report.steps if step.error)
    assert "lower the load" in step.text
    assert "Restart" not in step.text
