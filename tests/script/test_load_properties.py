"""Random loads with random faults: each request is counted once, no wait is hidden, and all places agree."""

import json
import math
from collections import defaultdict
from functools import cache
from random import Random

import pytest
from click.testing import CliRunner

import kvlab
from kvlab.cli import main
from kvlab.explain.load_profile import profile_of
from kvlab.facts.load import LoadFigures, percent, summarize
from kvlab.lab.experiment.traffic import summary_of, traffic_of
from kvlab.script.commands import Load
from kvlab.script.parse import ScriptError
from kvlab.trace.events import LoadSampled
from kvlab.trace.request_counts import Latencies, RequestCounts
from kvlab.web.load_figure import LoadFrame
from tests.script.simulated import run

TIMEOUT_MS = 100
OUTAGE = "at 100ms blackout\nat 300ms restart n1"
FAULTS = ("", OUTAGE, "at 0ms blackout", "at 150ms kill n1", "at 50ms pause n1\nat 400ms resume n1")
FAULTS += ("at 200ms load set rate=400/s", "at 250ms load stop")
SEEDS = range(4 * len(FAULTS))


def drawn(seed):
    """Return a cluster's settings, and the lines of a load. Each fault comes with a fill and without."""
    random = Random(seed)
    settings = random.choice([{"stage": 1}, {"stage": 5, "nodes": 3}, {"stage": 7, "nodes": 3, "w": 3}])
    settings |= {"seed": seed, "timeout": f"{TIMEOUT_MS}ms"}
    if seed % 4:
        settings["service-time"] = f"{random.choice([1, 5, 20])}ms"
    options = [
        "fill=cart:" if seed % 3 == 0 else random.choice(["", "arrivals=random", "reads=0%"]),
        random.choice(["", "patience=30ms", "patience=200ms"]),
        random.choice(["", "", "retries=2"]),
    ]
    load = f"load {random.choice([40, 200, 400])}/s for 500ms {' '.join(options)}"
    return settings, f"at 0ms {load}\n{FAULTS[seed % len(FAULTS)]}"


def scenario(seed):
    settings, lines = drawn(seed)
    return f"cluster {' '.join(f'{name}={value}' for name, value in settings.items())}\n{lines}\n"


@cache
def played(seed):
    """Return the load's step, its samples, and the history."""
    seen = []
    report = run(scenario(seed), seen)
    (step,) = (step for step in report.steps if isinstance(step.command, Load))
    return step, [event for event in seen if isinstance(event, LoadSampled)], report.history


@pytest.mark.long
@pytest.mark.parametrize("seed", SEEDS)
def test_each_request_is_counted_once(seed):
    step, samples, history = played(seed)
    load, figures = step.command, step.load
    assert figures.served + figures.failed + figures.late + figures.held_back == figures.offered > 0
    assert (figures.waiting, figures.latencies.ended) == (0, figures.offered)
    if load.arrivals is None and "load s" not in scenario(seed):
        assert figures.offered == load.rate // 2
    attempts = figures.offered - figures.held_back + figures.retried
    assert len(history) == attempts or (load.patience and len(history) < attempts)  # some outlast the load
    assert figures.served <= sum(op.outcome == "ok" for op in history)
    if samples:
        assert summarize(samples).counts == figures.counts


@pytest.mark.long
@pytest.mark.parametrize("seed", SEEDS)
def test_waiting_is_never_hidden(seed):
    step, samples, history = played(seed)
    load, figures = step.command, step.load
    assert (figures.p99_ms is None) == (100 * figures.served < 99 * figures.offered)
    assert (figures.p50_ms is None) == (2 * figures.served < figures.offered)
    if load.fill and "load s" not in scenario(seed):  # a key's number says when its request arrived
        limit_ms = (load.patience or 4 * TIMEOUT_MS) * (1 + (load.retries or 0))
        waits = defaultdict(lambda: math.inf)
        for op in history:
            arrived_ms = step.at_ms + (int(op.key.removeprefix(b"cart:")) - 1) * 1000 / load.rate
            if op.outcome == "ok":
                waits[op.key] = min(waits[op.key], op.end_ms - arrived_ms)
        in_time = sorted(ms for ms in waits.values() if ms <= limit_ms + 0.01)
        assert figures.served <= len(in_time)
        if figures.p50_ms is not None:
            assert figures.p50_ms >= 0.99 * in_time[math.ceil(figures.offered / 2) - 1] - 0.01
    for start in range(len(samples)):
        for end in range(start + 1, len(samples) + 1):
            part = summarize(samples[start:end])
            if part.offered:
                assert (part.served_share or 0) <= part.served / max(
                    1, min(0.9 * part.offered, part.offered - 5)
                )


@pytest.mark.long
@pytest.mark.parametrize("seed", SEEDS)
def test_all_places_agree(seed, tmp_path):
    step, samples, _ = played(seed)
    figures, (settings, lines) = step.load, drawn(seed)
    share = 100 * figures.served / figures.offered
    latency = "> 1h" if figures.p50_ms is None else f"<= {math.ceil(figures.p50_ms)}ms"
    expects = [f"offered = {figures.offered}", f"latency p50 {latency}"]
    expects += [f"served >= {math.floor(share)}%", f"served <= {math.ceil(share)}%"]
    path = tmp_path / "load.scenario"
    path.write_text(scenario(seed) + "".join(f"expect {one}\n" for one in expects))
    done = CliRunner().invoke(main, ["run", str(path), "--world", "sim", "--json"])
    (printed,) = (line for line in map(json.loads, done.stdout.splitlines()) if "load" in line)
    assert (done.exit_code, printed["load"], printed["text"]) == (0, figures.as_json(), str(figures))
    assert printed["text"].startswith(f"{figures.offered} offered, {figures.served} served")
    assert ("p50 not served" in printed["text"]) == (figures.p50_ms is None)
    with kvlab.Cluster(**settings) as cluster:
        cluster.run(lines)
        assert cluster.last_load == figures
    if samples:
        seconds = (samples[-1].at_ms - samples[0].since_ms) / 1000
        lab = traffic_of(summary_of(samples))
        site = LoadFrame.of(summarize(samples), seconds=seconds, is_over=True, said="")
        for shown in (lab, site):
            assert (shown.p50_ms, shown.p99_ms) == (figures.p50_ms, figures.p99_ms)
            assert shown.served == pytest.approx(figures.served / seconds, abs=0.051)
        assert (site.served_share, site.served_percent) == (figures.served_share, percent(share / 100))
        for column, sample in zip(profile_of(samples, 0, math.inf).intervals, samples, strict=True):
            frame = LoadFrame.of(summarize([sample]), seconds=0, is_over=False, said="")
            assert (column.offered, column.served) == (frame.offered, frame.served)


@pytest.mark.long
def test_the_random_loads_have_each_kind_of_ending():
    loads = [played(seed)[0].load for seed in SEEDS]
    for name in ("served", "failed", "late", "held_back", "retried"):
        assert any(getattr(load, name) for load in loads), name
    assert {0, 1} < {load.served_share for load in loads}


# -- a part of a load ----------------------------------------------------------------------------


def part_of(duration_ms, offered, served):
    return LoadFigures(duration_ms, RequestCounts(offered=offered, reads=Latencies({20_000: served})))


@pytest.mark.parametrize(
    ("duration_ms", "offered", "served", "shown"),
    [
        (1000, 508, 124, (384, "24%", None, None)),
        (1000, 100, 0, (100, "0%", None, None)),
        (1000, 20, 15, (0, "100%", 20, 20)),
        (1000, 20, 14, (6, "70%", 20, None)),
        (1000, 200, 180, (0, "100%", 20, 20)),
        (1000, 200, 179, (21, "89%", 20, None)),
        (4000, 800, 779, (21, "97%", 20, None)),
        (250, 100, 89, (11, "89%", 20, 20)),
        (250, 100, 59, (41, "59%", 20, None)),
        (1000, 10, 300, (0, "100%", 20, 20)),
    ],
)
def test_requests_that_pile_up_are_not_served(duration_ms, offered, served, shown):
    part = part_of(duration_ms, offered, served)
    assert (part.waiting, percent(part.served_share), part.p50_ms, part.p99_ms) == shown


def test_reads_and_writes_each_get_their_part_of_the_waiting():
    counts = RequestCounts(offered=200, reads=Latencies({1000: 75}), writes=Latencies({2000: 25}))
    part = LoadFigures(1000, counts)
    assert [part.with_waiting(kind).unserved for kind in (counts.reads, counts.writes)] == [75, 25]


@pytest.mark.parametrize(
    ("share", "text"),
    [(0, "0%"), (0.0001, "0.1%"), (0.0049, "0.4%"), (0.01, "1%"), (0.29, "29%"), (0.999, "99%"), (1, "100%")],
)
def test_only_all_is_100_percent_and_only_none_is_0(share, text):
    assert percent(share) == text


# -- which load a line is about --------------------------------------------------------------------

EARLIER = "cluster stage=1\nload 10/s for 1s\n"


@pytest.mark.parametrize("options", ["", "fill=cart:"])
def test_load_goes_on_through_a_total_outage(options):
    report = run(f"{EARLIER}at 0s load 20/s for 1s {options}\nat 225ms kill n1\nat 475ms restart n1")
    figures = report.steps[-1].load
    assert (figures.offered, figures.served, figures.failed) == (20, 15, 5)


@pytest.mark.parametrize("line", ["at 500ms expect served = 100%", "then expect offered = 10"])
def test_expect_never_judges_an_earlier_load_than_the_one_above_it(line):
    assert not run(f"{EARLIER}at 0s load 20/s for 1s\n{line}").holds


def test_wait_until_waits_for_the_load_above_it():
    assert run(
        f"{EARLIER}at 0s load 20/s for 1s\nthen wait until offered > 0\nthen expect offered = 20"
    ).holds


def test_expect_judges_a_phase_of_a_timeline_while_the_next_runs():
    assert run(
        "cluster stage=1\nat 0s load 10/s for 1s\nat 1500ms expect offered = 10\nat 1s load 20/s for 1s"
    ).holds


def test_load_in_the_background_does_not_hide_a_later_one():
    assert run("cluster stage=1\nat 0s load 10/s for 2s\nthen load 4/s for 1s\nthen expect offered = 4").holds


@pytest.mark.parametrize(
    "lines",
    [
        "at 0s blackout\nat 1s load 10/s for 1s avoid=cart#1",
        "at 0s expect served = 100%\nat 1s load 1/s for 1s",
    ],
)
def test_line_about_a_load_is_never_skipped(lines):
    with pytest.raises(ScriptError):
        run(f"cluster stage=5\n{lines}")


def test_request_that_ends_right_after_the_last_full_sample_is_in_a_sample():
    seen = []
    run("cluster stage=1 service-time=5ms\nload 200/s for 250ms fill=k", seen)
    samples = [event for event in seen if isinstance(event, LoadSampled)]
    assert [summarize([sample]).served for sample in samples] == [49, 1]


def test_fill_counts_the_time_in_its_line_and_still_writes_each_key():
    report = run(
        "cluster stage=1 service-time=5ms timeout=50ms\nload 1000/s for 100ms fill=k\nexpect keys at n1 = 100"
    )
    figures = report.steps[0].load
    assert (report.holds, figures.duration_ms, figures.served, figures.late) == (True, 100, 49, 51)
