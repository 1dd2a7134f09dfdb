"""The summary of a load's samples, and the bottleneck in it, from real runs."""

from pathlib import Path

import pytest

from kvlab.facts.bottleneck import Bottleneck, describe_bottleneck, find_bottleneck
from kvlab.facts.load import last_samples, summarize
from kvlab.trace.events import LoadSampled
from kvlab.trace.request_counts import Latencies
from tests.script.simulated import run

DESIGN = Path(__file__).parents[2] / "docs/designs/chapter_5.py"


def second_before(at_ms, text):
    seen = []
    run(f"cluster {text}", seen)
    samples = [event for event in seen if isinstance(event, LoadSampled) and event.at_ms <= at_ms]
    return summarize(last_samples(samples, 1000))


def test_summary_has_the_rates_of_the_last_second():
    lines = "at 0s load 20/s for 3s reads=100% hot=100%\nat 500ms load set rate=50/s"
    summary = second_before(2000, f"stage=1 service-time=10ms\n{lines}")
    assert (summary.duration_ms, summary.offered_rate, summary.served_rate) == (1000, 50, 50)
    assert (summary.served_share, summary.stale_share, summary.p50_ms, summary.p99_ms) == (1, 0, 10, 10)
    (server,) = summary.servers
    assert (server.busy, server.queued, server.kinds, server.keys) == (0.5, 0, {"get": 500}, {b"key:1": 500})


def test_summary_of_nothing_has_no_figures():
    summary = summarize([])
    assert (summary.offered_rate, summary.served_share, summary.stale_share, summary.p50_ms) == (
        0,
        *[None] * 3,
    )
    assert find_bottleneck(summary).cause == "unmeasured"


def test_dead_server_is_left_out():
    summary = second_before(1000, "stage=3 service-time=1ms\nat 0s load 20/s for 1100ms\nat 600ms kill n2")
    assert [server.node for server in summary.servers] == ["n1", "n3", "n4", "n5"]


@pytest.mark.parametrize(("unserved", "p99_ms"), [(1, 1.23), (2, None)])
def test_unserved_requests_are_the_slowest(unserved, p99_ms):
    latencies = Latencies(unserved=unserved)
    for _ in range(100 - unserved):
        latencies.add(1.2345)
    assert (latencies.percentile_ms(0.99), latencies.mean_ms()) == (p99_ms, None)


@pytest.mark.long
@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("stage=1 service-time=10ms\nload 90/s for 3s", "n1 isn't full: it's 90% busy."),
        ("stage=1 service-time=10ms\nload 60/s for 3s hot=100%", "n1 isn't full: it's 60% busy."),
        ("stage=1 service-time=10ms\nload 80/s for 3s hot=100%", "n1 isn't full: it's 80% busy, and 100% of"),
        ("stage=3 service-time=5ms\nload 50/s for 3s hot=100%", "No server is full. The busiest, n"),
        (
            "stage=1 service-time=10ms\nload 100/s for 3s reads=100%",
            "n1 is full, and 100% of its work is for get.",
        ),
        (
            "stage=1 service-time=10ms\nload 100/s for 3s hot=100%",
            "n1 is full, and 100% of its work is for one key, key:1.",
        ),
        (
            "stage=1 service-time=10ms\nload 200/s for 3s hot=100% patience=100ms retries=2",
            "n1 is full, and 100% of its work is for customers who have left. Retries add 40",
        ),
        (
            "stage=5 service-time=5ms\nservice-time 50ms at n3\nload 50/s for 3s",
            "n3 is full: it's slow, and takes 50 ms for each message.",
        ),
        (
            "stage=5 service-time=5ms\nload 400/s for 3s patience=100ms",
            "All 5 running servers are full, and 100% of their work is for customers who have left.",
        ),
    ],
)
def test_sentence_names_the_bottleneck(text, said):
    assert describe_bottleneck(find_bottleneck(second_before(2000, text))).startswith(said)


@pytest.mark.long
@pytest.mark.parametrize("stage", [5, DESIGN])
def test_hot_key_fills_its_replicas_while_the_others_have_room(stage):
    text = f"stage={stage} nodes=20 service-time=5ms\nload 300/s for 3s keys=1000 hot=60% patience=300ms"
    found = find_bottleneck(second_before(2000, text))
    replicas = run(f"cluster stage={stage} nodes=20\nexpect replicas key:1 = n1").failure.found.split()
    assert (found.cause, found.key, sorted(found.servers)) == ("key", b"key:1", sorted(replicas))
    assert found.share > 0.7


@pytest.mark.parametrize(
    ("full", "said"), [(3, "n1, n2 and n3 are full"), (4, "4 of 9 running servers are full")]
)
def test_sentence_names_a_few_servers_and_counts_more(full, said):
    found = Bottleneck("kind", tuple(f"n{i + 1}" for i in range(full)), 9, 0.4, kind="fetch")
    assert describe_bottleneck(found) == f"{said}, and 40% of their work is for fetch."


def test_server_in_the_middle_of_one_long_job_has_no_work_to_name():
    text = f"stage=1 service-time=1s\nat 0s put k {'v' * 20_000}\nat 0s load 1/s for 3s"
    assert describe_bottleneck(find_bottleneck(second_before(2000, text))) == "n1 is full."


def test_reply_of_a_design_counts_for_its_method():
    summary = second_before(1000, f"stage={DESIGN} service-time=1ms\nload 20/s for 1100ms")
    assert {kind for server in summary.servers for kind in server.kinds} == {"get", "put", "fetch", "keep"}


def test_work_after_an_ok_is_not_for_a_customer_who_has_left():
    summary = second_before(1000, "stage=5 w=1 r=1 service-time=5ms\nload 50/s for 1100ms patience=300ms")
    assert [server.abandoned_ms for server in summary.servers] == [0] * 5
