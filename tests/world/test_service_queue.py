"""The service-time model: one queue for each node, in both worlds, for stages, designs and Redis clients."""

import asyncio
from pathlib import Path

import pytest
import redis

import kvlab
from kvlab.config import ClusterConfig
from kvlab.design.loader import declared
from kvlab.errors import Outcome, UserError
from kvlab.trace import events
from kvlab.world import node_calls
from kvlab.world.event_emitter import current_op
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.service_queue import CATCH_UP_MS, LARGE_BYTES, QUEUE_MAX, Job, ServiceQueue
from kvlab.world.sim import SimWorld
from tests.script.simulated import run

DESIGNS = Path(__file__).parents[2] / "docs/designs"


def in_world(main, **settings):
    world = SimWorld(ClusterConfig(**settings))

    async def started():
        async with world:
            return await main(world)

    return world.run(started())


def latencies(lines, cluster="stage=1 service-time=10ms"):
    report = run(f"cluster {cluster}\n{lines}")
    return [round(op.end_ms - op.start_ms, 3) for op in report.history]


def test_requests_are_served_one_at_a_time_in_order():
    assert latencies("at 0ms put a 1\nat 1ms put b 2\nat 2ms get a\nat 100ms get b") == [10, 19, 28, 10]


def test_without_a_service_time_a_node_has_no_queue():
    async def main(world):
        assert (await world.put(b"k", b"v")).took_ms == 0
        return await world.at("n1", node_calls.queue_report)

    assert in_world(main, stage=1) is None


@pytest.mark.parametrize(("size", "took_ms"), [(LARGE_BYTES, 10), (3 * LARGE_BYTES, 30)])
def test_large_request_takes_longer_in_proportion(size, took_ms):
    with kvlab.Cluster(1, service_time="10ms") as cluster:
        assert cluster.put("k", "v" * (size - 1)).took_ms == took_ms


@pytest.mark.parametrize("stage", [5, DESIGNS / "majority.py"])
def test_large_message_takes_longer_at_its_receiver(stage):
    with kvlab.Cluster(stage, nodes=3, service_time="10ms") as cluster:
        small, large = cluster.put("a", "v").took_ms, cluster.put("b", "v" * 10 * LARGE_BYTES).took_ms
    assert large - small == pytest.approx(2 * 90, abs=15)  # at the coordinator, and at a replica


@pytest.mark.parametrize("stage", ["9", DESIGNS / "chapter_9.py"])
@pytest.mark.long
def test_watching_a_run_does_not_change_its_figures(stage):
    text = f"cluster stage={stage} service-time=5ms\nload 100/s for 1s arrivals=random"
    assert run(text).steps[0].load == run(text, watched=[]).steps[0].load


def test_full_queue_refuses_a_request_and_nothing_is_written():
    async def main(world):
        results = await asyncio.gather(*(world.put(b"k%d" % i, b"v") for i in range(QUEUE_MAX + 1)))
        return results, await world.at("n1", node_calls.queue_report), await world.count("n1")

    results, report, stored = in_world(main, stage=1, service_ms=1)
    assert [result.outcome for result in results] == [Outcome.OK] * QUEUE_MAX + [Outcome.FAILED]
    assert (results[-1].error, report.dropped, stored.keys) == ("Overloaded", 1, QUEUE_MAX)


def test_full_queue_drops_a_message_and_reports_it():
    async def main(world):
        seen = []
        world.watch(seen.append)
        await world.set_service_time(1000, "n2")
        for _ in range(QUEUE_MAX):
            world.host("n2").queue.offer(Job("get", "", None), 1, lambda: None)
        await world.put(b"k", b"v", via="n1", w=2)
        await world.sleep(0.01)
        return seen

    seen = in_world(main, stage=5, nodes=3)
    (dropped,) = (event for event in seen if isinstance(event, events.MessageDropped))
    (sent,) = (event for event in seen if isinstance(event, events.Sent) and event.to == "n2")
    assert (dropped.node, dropped.to, dropped.why, dropped.msg) == ("n1", "n2", "queue full", sent.msg)


def test_kill_loses_the_queue():
    report = run(
        "cluster stage=1 service-time=10ms durable=on\nat 0ms put a 1\nat 0ms put b 2\nat 15ms kill n1\n"
        "wait 1s\nrestart n1\nexpect keys at n1 = 1"
    )
    assert report.holds
    assert [op.outcome for op in report.history] == [Outcome.OK, Outcome.UNKNOWN]


def test_node_does_not_make_up_for_a_pause():
    puts = "".join(f"at 0ms put k{i} v\n" for i in range(10))
    assert latencies(f"{puts}at 5ms pause n1\nat 500ms resume n1")[-1] == 500 + 90 - CATCH_UP_MS


def test_job_does_not_inherit_the_operation_of_another():
    async def main(world):
        current_op.set("first")
        queue, seen = ServiceQueue(1, world.at_ms), []
        queue.offer(Job("get", "", None), 1, lambda: seen.append(current_op.get()))
        await world.sleep(1)
        return seen

    assert in_world(main, stage=1) == [""]


def test_report_counts_the_job_in_service_and_forgets_finished_ones():
    async def main(world):
        queue = ServiceQueue(10, world.at_ms)
        for kind in "abcd":
            queue.offer(Job(kind, "", None), 1, lambda: None)
        await world.sleep(0.014)
        return queue.report(), queue.report()

    first, second = in_world(main, stage=1)
    assert (first.busy_ms, first.waiting, [job.kind for job in first.finished]) == (14, 2, ["a"])
    assert (second.busy_ms, second.finished) == (14, ())


def test_command_changes_the_service_time_and_a_restart_gives_a_node_the_clusters():
    lines = "get k\nservice-time 5ms\nget k\nservice-time 50ms at n1\nget k\nkill n1\nrestart n1\nget k\n"
    assert latencies(lines + "service-time 0ms\nget k", "stage=1") == [0, 5, 50, 5, 0]


def test_service_time_of_all_is_refused_while_a_node_is_paused():
    with kvlab.Cluster(3) as cluster:
        cluster.pause("n2")
        with pytest.raises(UserError, match="service time of n2: it is paused"):
            cluster.run("service-time 5ms")
        assert cluster.load(10, "100ms").busy == {}


@pytest.mark.parametrize("chance", ["stream", "named"])
def test_zone_delay_slows_only_messages_between_zones_and_outlasts_heal(chance):
    cluster = f"stage=5 nodes=3 zones=2 zone-delay=40ms chance={chance}"  # n1 and n3 share a zone
    near, far = latencies("heal\nput k v via n1 w=2\nput k v via n1 w=3", cluster)
    assert near <= 6
    assert 80 < far <= 86


def test_processes_get_the_zone_delay_as_a_delay_of_their_links():
    async def main(world):
        await world.slow("n1", "n2", 5)
        return world.faults.links_from("n1", world.members())

    links = in_world(main, stage=5, nodes=4, zones=2, zone_delay_ms=40)
    assert {node: link.delay_ms for node, link in links.items()} == {"n2": 45, "n4": 40}


def test_zone_delay_needs_two_zones():
    with pytest.raises(UserError, match="Set zones to 2 or more"):
        kvlab.Cluster(5, zone_delay="40ms")


@pytest.mark.long
@pytest.mark.parametrize("stage", [5, DESIGNS / "chapter_5.py"])
def test_simulator_takes_a_hundred_nodes_and_no_more(stage):
    with kvlab.Cluster(stage, nodes=100) as cluster:
        assert cluster.put("k", "v", via="n100").ok
        assert cluster.get("k", via="n57").value == "v"
        with pytest.raises(UserError, match="at most 100 nodes"):
            cluster.add("n101")


def test_processes_stay_at_twelve_and_the_error_says_what_to_type():
    with pytest.raises(UserError, match="`kvlab lab 5 --nodes 13 --world sim`"):
        kvlab.Cluster(5, nodes=13, world="process")


@pytest.mark.processes
@pytest.mark.parametrize("stage", [5, DESIGNS / "majority.py"])
def test_processes_queue_the_same_jobs_as_the_simulator(stage):
    config = ClusterConfig(stage=declared(stage), nodes=3, service_ms=2, timeout_ms=30_000)

    async def jobs(world):
        async with world:
            await world.put(b"k", b"v" * 2 * LARGE_BYTES, via="n1")
            reports = [await world.at(node, node_calls.queue_report) for node in world.up()]
        return {(job.kind, round(job.service_ms, 1)) for report in reports for job in report.finished}

    simulator = SimWorld(config)
    simulated = simulator.run(jobs(simulator))
    assert ("put", 4) in simulated
    assert len(simulated) > 2
    assert asyncio.run(jobs(ProcessWorld(config))) == simulated


@pytest.mark.processes
def test_commands_of_redis_clients_wait_in_the_same_queue():
    def talk(port):
        with redis.Redis(port=port, host="127.0.0.1") as client:
            client.set("cart", "x" * 2 * LARGE_BYTES)
            with pytest.raises(redis.ResponseError):
                client.execute_command("\x1b[2J")
            return client.incr("visits"), client.incr("visits")

    async def main():
        async with ProcessWorld(ClusterConfig(stage=1, service_ms=3)) as world:
            answers = await asyncio.to_thread(talk, world.info("n1").port)
            return answers, await world.at("n1", node_calls.queue_report)

    answers, report = asyncio.run(main())
    jobs = [(job.kind, job.key, round(job.service_ms)) for job in report.finished[-4:]]
    assert answers == (1, 2)
    assert jobs == [("SET", b"cart", 6), ("unknown commands", None, 3), *[("INCRBY", b"visits", 3)] * 2]
