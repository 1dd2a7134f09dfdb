"""Sessions on a simulated cluster: what each command does, and how a failure is reported."""

from __future__ import annotations

import asyncio
import contextlib
import math
import re
import weakref
from collections.abc import Awaitable, Callable
from itertools import pairwise
from pathlib import Path
from textwrap import dedent
from typing import Any, cast

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kvlab.config import ClusterConfig
from kvlab.errors import Outcome, UserError
from kvlab.facts.load import LoadFigures
from kvlab.messages import NodeId, OpId
from kvlab.script.commands import Load
from kvlab.script.load_generator import LoadGenerator, Request
from kvlab.script.load_meter import LoadMeter
from kvlab.script.parse import ScriptError, parse_line
from kvlab.script.run import Report, config_of, run_scenario
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step
from kvlab.script.validate import read_scenario, validated
from kvlab.trace import events
from kvlab.trace.events import AnyEvent
from kvlab.trace.request_counts import Latencies
from kvlab.world.control_messages import Result
from kvlab.world.sim import SimWorld

SCENARIOS = sorted((Path(__file__).parent / "scenarios").glob("*.scenario"))


def run(text: str, said: list[str] | None = None, watched: list[AnyEvent] | None = None) -> Report:
    """Run a script in the simulator."""
    scenario = validated(text)
    world = SimWorld(config_of(scenario))
    if watched is not None:
        world.watch(watched.append)
    tell = said.append if said is not None else lambda text: None

    async def main() -> Report:
        async with world:
            return await run_scenario(scenario, world, say=tell)

    return world.run(main())


def steps(text: str) -> list[Step]:
    report = run(text)
    assert report.holds, report.failure
    return list(report.steps)


@pytest.mark.parametrize("path", SCENARIOS, ids=lambda path: path.stem)
def test_example_scenarios_hold_in_the_simulator(path: Path) -> None:
    scenario = read_scenario(path)
    world = SimWorld(config_of(scenario))

    async def main() -> Report:
        async with world:
            return await run_scenario(scenario, world)

    report = world.run(main())
    assert report.failure is None


def test_failed_expectation_says_the_line_and_what_was_expected_and_found() -> None:
    report = run("cluster stage=4\nput k milk\nexpect get k = bread\nput k never\n")
    assert report.failure is not None
    assert report.failure.line == 3
    assert report.failure.expected == "get k = bread"
    assert report.failure.found.startswith("milk")
    assert [operation.kind for operation in report.last] == ["put", "get"]
    assert len(report.steps) == 2  # the run ended there


def test_command_that_makes_no_sense_now_points_at_its_line() -> None:
    with pytest.raises(ScriptError, match="cannot kill n1: it is dead") as caught:
        run("cluster stage=4\nkill n1\nkill n1\n")
    assert caught.value.problems[0].number == 3


def test_restored_backup_has_what_the_disk_had_then() -> None:
    steps(
        "cluster stage=1 durable=on\nput k milk\nbackup n1\nput k bread\nkill n1\nrestart n1\n"
        "expect get k = bread\nkill n1\nrestart n1 backup\nexpect get k = milk\nput k eggs\n"
        "kill n1\nrestart n1 backup\nexpect get k = milk\n"
    )


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("cluster stage=4\nbackup n1\n", "durable=on"),
        ("cluster stage=4 durable=on\nkill n1\nrestart n1 backup\n", "Make one first: backup n1"),
        ("cluster stage=4 durable=on\nbackup n1\nrestart n1 backup\n", "cannot restore n1: it is up"),
        ("cluster stage=4 durable=on\nrestart n1 empty backup\n", "an empty disk has no backup"),
    ],
)
def test_backup_that_cannot_be_made_or_restored_says_why(text: str, why: str) -> None:
    with pytest.raises(ScriptError, match=why):
        run(text)


def test_delete_after_a_failed_one_still_deletes_only_what_its_client_saw() -> None:
    lines = "put k milk via n1, partition n1 | n2 n3, del k via n1, expect result = unknown, heal"
    more = "put k eggs via n2 blind, del k via n1, expect get k via n2 = eggs"
    steps("\n".join(["cluster stage=6 nodes=3", *lines.split(", "), *more.split(", ")]))


def test_wait_until_fails_after_its_limit() -> None:
    report = run("cluster stage=4\nwait until get k = v within 200ms\n")
    assert report.failure is not None
    assert "within 200ms" in report.failure.expected
    assert 200 <= report.took_ms < 300


def test_wait_until_keeps_waiting_while_no_node_is_up() -> None:
    report = run("cluster stage=1\nkill n1\nwait until get k = missing within 100ms\n")
    assert report.failure is not None
    assert report.failure.found == "no node is up"


def test_places_are_found_when_a_command_uses_them() -> None:
    put, where, killed = steps(
        "cluster stage=4\nput k v via k#out\nexpect replicas k = k#1 k#2 k#3\nkill k#2\n"
    )
    places = dict(where.nodes)
    assert dict(put.nodes)["k#out"] not in places.values()
    assert dict(killed.nodes) == {"k#2": places["k#2"]}


@pytest.mark.parametrize("value", ['""', '"missing"', '"tea and honey"', r'"\xff"'])
def test_value_is_printed_as_you_would_type_it(value: str) -> None:
    _, read = steps(f"cluster stage=4\nput k {value}\nget k\n")
    assert read.text.startswith(f"{value}  ok")


def test_place_of_a_key_means_the_same_node_whether_it_is_up_or_not() -> None:
    """With five nodes, two store no copy of k: `k#out` is always the first of them."""
    away = steps("cluster stage=4\nkill k#out\nrestart k#out\npause k#out\nresume k#out\n")
    assert len({dict(step.nodes)["k#out"] for step in away}) == 1


def test_killed_replica_can_be_named_when_no_node_is_up() -> None:
    steps("cluster stage=1\nkill k#1\nrestart k#1\nexpect get k = missing\n")


def test_no_condition_about_a_dead_node_holds() -> None:
    for condition in (
        "k at n1 = missing",
        "k at n1 != v",
        "keys at n1 >= 0",
        "hints n1 = 0",
        "repairs n1 = 0",
        "n1 sees n2 = alive",
    ):
        report = run(f"cluster stage=8\nkill n1\nexpect {condition}\n")
        assert report.failure is not None
        assert report.failure.found == "n1 is dead, so we can't look into it"


def test_result_is_an_outcome_or_the_name_of_an_error() -> None:
    steps(
        "cluster stage=4\nkill k#1\nput k v via k#2\n"
        "expect result = unknown\nexpect result = ReplicasMissing\n"
        "expect result != ok\nadd n6\nexpect result != ok\n"
        "restart k#1\nput k v\nexpect result = ok\n"
    )


def test_result_without_an_operation_before_it_is_a_mistake() -> None:
    with pytest.raises(ScriptError, match="there was none yet"):
        run("cluster stage=4\nexpect result = ok\n")


def test_say_and_predict_reach_the_audience_and_the_events() -> None:
    said: list[str] = []
    watched: list[AnyEvent] = []
    run('cluster stage=4\nsay "Look."\npredict "How many?" = "Three."\n', said, watched)
    assert said == ["Look.", "Predict: How many?", "Answer: Three."]
    assert [event.text for event in watched if isinstance(event, events.Said)] == said
    assert [event.line for event in watched if isinstance(event, events.ScriptLine)] == [
        'say "Look."',
        'predict "How many?" = "Three."',
    ]


def test_load_starts_its_operations_on_time_without_waiting_for_answers() -> None:
    """In stage 4 with a dead replica, a write takes 500 ms. The load still starts 100 per second."""
    report = run("cluster stage=4 nodes=3\nkill n3\nload 100/s for 1s reads=0%\n")
    load = report.steps[-1]
    assert (load.load.offered, load.load.failed) == (100, 100)
    assert load.took_ms < 2000


def test_stopped_load_still_gets_its_answers() -> None:
    done = steps("cluster stage=4\nat 0ms load 100/s for 1m reads=0%\nat 505ms load stop\n")
    load = next(step for step in done if isinstance(step.command, Load))
    assert (load.load.offered, load.load.served) == (51, 51)
    assert load.took_ms < 600
    assert steps("cluster stage=4\nload stop\n")[-1].text == "there was no load to stop"


@pytest.mark.long
def test_load_limits_the_operations_in_flight() -> None:
    report = run("cluster stage=4 nodes=3\nkill n3\nload 5000/s for 400ms reads=0%\n")
    assert (report.steps[-1].load.failed, report.steps[-1].load.held_back) == (512, 1488)


@pytest.mark.long
def test_a_fill_waits_for_a_slow_cluster_and_leaves_no_key_out() -> None:
    lines = "slow n2 50ms\nload 6000/s for 100ms fill=cart: value=milk\nexpect keys at n2 = 600\n"
    done = steps(
        f"cluster stage=4 nodes=3\n{lines}expect cart:1 at n2 = milk\nexpect cart:600 at n2 = milk\n"
    )
    assert (done[1].load.ended, done[1].load.failed, done[1].load.held_back) == (600, 0, 0)


def test_a_write_after_a_fill_replaces_its_value() -> None:
    fills = "load 100/s for 30ms fill=cart: value=milk\nload 100/s for 20ms fill=cart: value=eggs\n"
    carts = "expect get cart:1 = bread\nexpect get cart:2 = eggs\nexpect get cart:3 = milk\n"
    assert run(f"cluster stage=6\n{fills}put cart:1 bread\n{carts}").holds


@pytest.mark.parametrize("option", ["reads=50%", "keys=5", "zipf"])
def test_a_fill_refuses_what_would_choose_other_keys(option: str) -> None:
    with pytest.raises(ScriptError, match="writes each key once"):
        validated(f"cluster stage=4\nload 10/s for 1s fill=cart: {option}\n")


@pytest.mark.long
def test_load_frees_the_memory_of_finished_operations() -> None:
    """Otherwise, a load of 500 per second would fill the memory within an hour."""
    tasks: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()
    most = 0

    async def perform(request: Request) -> Result:
        nonlocal most
        tasks.add(cast("asyncio.Task[Any]", asyncio.current_task()))
        most = max(most, len(tasks))
        return Result(OpId("n1.0.1"), request.kind, request.key, NodeId("n1"), Outcome.OK, took_ms=0.26)

    world = SimWorld(ClusterConfig(stage=1, nodes=1))

    async def main() -> LoadFigures:
        async with world:
            generator = LoadGenerator(Load(500, 10_000), world, LoadMeter(world), perform, "load1")
            return await generator.run()

    assert world.run(main()).served == 5000
    assert most < 50


@pytest.mark.long
@given(st.lists(st.floats(0, 2000), min_size=1), st.sampled_from([0.01, 0.5, 0.99, 1.0]))
def test_percentiles_of_a_load_are_right_to_three_digits(times: list[float], share: float) -> None:
    latencies = Latencies()
    for took_ms in times:
        latencies.add(took_ms)
    true_ms = sorted(times)[math.ceil(share * len(times)) - 1]
    assert latencies.percentile_ms(share) == pytest.approx(true_ms, rel=0.006, abs=0.0011)


@pytest.mark.long
def test_load_writes_different_values_and_the_same_ones_with_the_same_seed() -> None:
    text = "cluster stage=4 seed={}\nload 200/s for 500ms keys=5 zipf\ncheck linearizable\n"
    first, again, other = (run(text.format(seed), watched=[]) for seed in (1, 1, 2))
    assert first.steps[0].load.served == 100
    assert [step.took_ms for step in first.steps] == [step.took_ms for step in again.steps]
    assert [step.took_ms for step in first.steps] != [step.took_ms for step in other.steps]


@pytest.mark.long
@pytest.mark.parametrize("stage", [6, 9])
def test_load_does_not_pile_up_siblings(stage: int) -> None:
    text = f"cluster stage={stage}\nload 100/s for 8s keys=2\nexpect siblings key:1 < 8\n"
    report = run(text + "check no-lost-writes\n")
    assert report.failure is None, report.failure


def test_check_finds_a_write_that_was_lost_with_its_only_copy() -> None:
    report = run("cluster stage=3\nput k v\nkill k#1\nrestart k#1\ncheck no-lost-writes\n")
    assert report.failure is not None
    assert report.failure.expected == "no-lost-writes"
    assert [operation.kind for operation in report.failure.witness] == ["put", "get"]


@pytest.mark.long
@pytest.mark.parametrize("claim", ["no-lost-writes", "all-siblings"])
def test_a_check_during_a_load_ignores_writes_after_the_last_read_of_their_key(claim: str) -> None:
    report = run(f"cluster stage=6\nat 0s load 100/s for 3s\nat 1s check {claim}\nat 2s check {claim}\n")
    assert report.failure is None, report.failure


def test_check_finds_replicas_that_differ() -> None:
    report = run("cluster stage=4\nput k v\nkill k#2\nrestart k#2\ncheck convergence\n")
    assert report.failure is not None
    assert "has nothing" in report.failure.found


def test_typed_command_that_makes_no_sense_leaves_no_event() -> None:
    world = SimWorld(config_of(validated("cluster stage=4")))
    watched: list[AnyEvent] = []

    async def main() -> None:
        async with world:
            world.watch(watched.append)
            session = ScriptSession(world)
            for line in ("kill n9", "expect hints total = 0", "cluster stage=4"):
                with pytest.raises(UserError):
                    await session.do(parse_line(line))

    world.run(main())
    assert not watched


def test_commands_at_the_same_time_each_name_their_own_nodes() -> None:
    world = SimWorld(config_of(validated("cluster stage=4")))

    async def main() -> tuple[Step, Step]:
        async with world:
            session = ScriptSession(world)
            slow = asyncio.create_task(session.do(parse_line("wait until get a via a#1 = v within 200ms")))
            await world.sleep(0.01)
            quick = await session.do(parse_line("get b via b#2"))
            return await slow, quick

    slow, quick = world.run(main())
    assert [place for place, _ in slow.nodes] == ["a#1"]
    assert [place for place, _ in quick.nodes] == ["b#2"]


@pytest.mark.parametrize(
    ("lines", "how"),
    [
        ("kill n1", []),
        ("kill n1\nkill n1", [("kill n1", "not done")]),
        ("kill n1\nput k v via n1", [("put k v via n1", "failed")]),
        ("kill k#1\nput k v via k#2", [("put k v via k#2", "unknown")]),
        ("kill n1\nadd n6", [("add n6", "failed")]),
        ("expect get k = v", [("expect get k = v", "not as expected")]),
    ],
)
def test_failed_line_is_reported_as_an_event(lines: str, how: list[tuple[str, str]]) -> None:
    watched: list[AnyEvent] = []
    with contextlib.suppress(ScriptError):
        run(f"cluster stage=4\n{lines}\n", watched=watched)
    failed = [event for event in watched if isinstance(event, events.LineFailed)]
    assert [(event.line, event.how) for event in failed] == how
    begun = [(event.at_ms, event.line) for event in watched if isinstance(event, events.ScriptLine)]
    assert all((event.told_ms, event.line) in begun for event in failed)


@pytest.mark.parametrize(
    ("lines", "error"),
    [
        ("kill n1\nput k v via n1", "NodeDown"),
        ("kill k#1\nput k v via k#2", "ReplicasMissing"),
        ("kill n1\nadd n6", "RingChangeFailed"),
        ("kill n1\nexpect get k via n1 = v", ""),
    ],
)
def test_error_has_words_for_people_and_a_name_for_programs(lines: str, error: str) -> None:
    report = run(f"cluster stage=4\n{lines}\n")
    step = report.steps[-1]
    assert step.error == error
    said = step.text + (report.failure.found if report.failure else "")
    assert not re.search("[a-z][A-Z]", said), said
    assert "failed" in said or "unknown" in said


def test_expected_error_name_is_compared_with_the_real_one() -> None:
    report = run("cluster stage=4\nkill n1\nput k v via n1\nexpect result = ReplicasMissing\n")
    assert report.failure is not None
    assert report.failure.found.startswith("NodeDown, failed: n1")


def test_percentile_is_the_nearest_rank() -> None:
    latencies = Latencies({1000 * ms: 1 for ms in range(1, 101)})
    assert [latencies.percentile_ms(share) for share in (0.0, 0.5, 0.99, 1.0)] == [1, 50, 99, 100]
    assert Latencies().percentile_ms(0.5) is None


# -- timelines -----------------------------------------------------------------------------------


def test_timeline_starts_its_lines_together_and_the_next_line_waits_for_all() -> None:
    timeline = "at 50ms put k b via n2\nat 10ms put k a via n1\nat 52ms get k via n1\nwait 5ms\n"
    done = steps(f"cluster stage=4\nwait 1s\n{timeline}")[1:]
    assert [(str(step.command), step.at_ms) for step in done[:1]] == [("put k a via n1", 1010)]
    assert {str(step.command): step.at_ms for step in done[1:3]} == {
        "put k b via n2": 1050,
        "get k via n1": 1052,
    }
    assert done[3].at_ms > 1052
    assert done[1].at_ms + done[1].took_ms > 1050  # the two overlapped


def test_timeline_skips_a_command_that_makes_no_sense_at_its_time() -> None:
    report = run("cluster stage=4\nat 1ms resume n2\nat 2ms kill n3\nat 3ms kill n3\n")
    assert report.holds
    assert [step.text for step in report.steps] == [
        "skipped: cannot resume n2: it is up, not paused",
        "",
        "skipped: cannot kill n3: it is dead, not up or paused",
    ]


NAMED = "cluster stage=4 nodes=4 chance=named timeout=100ms seed={seed}\n"


def test_one_message_can_be_lost_by_its_name() -> None:
    seen: list[AnyEvent] = []
    text = (
        NAMED.format(seed=3) + "lose Keep of w1 from n1 to k#3\nput k a via n1 as w1\nput k b via n1 as w2\n"
    )
    report = run(text, watched=seen)
    lost = [(event.op, event.kind) for event in seen if isinstance(event, events.MessageDropped)]
    assert lost == [("w1", "Keep")]
    assert [step.outcome for step in report.steps[1:]] == ["unknown", "ok"]


def messages_of(op: str, seen: list[AnyEvent]) -> list[tuple[float, str, str, str]]:
    """Return when each message of an operation arrived or was lost, without its number."""
    kinds = events.Delivered | events.MessageDropped
    return [
        (event.at_ms, type(event).__name__, event.node, event.kind)
        for event in seen
        if isinstance(event, kinds) and event.op == op
    ]


@pytest.mark.parametrize("seed", range(5))
def test_leaving_out_an_operation_does_not_change_the_others_messages(seed: int) -> None:
    """With `chance=stream`, it would."""
    first = "at 1ms put a x via n2 as w1\n"
    rest = "at 0ms lose n1 30%\nat 3ms put k a via n1 as w2\nat 4ms put k b via n3 as w3\n"
    whole: list[AnyEvent] = []
    part: list[AnyEvent] = []
    run(NAMED.format(seed=seed) + first + rest, watched=whole)
    run(NAMED.format(seed=seed) + rest, watched=part)
    for op in ("w2", "w3"):
        assert messages_of(op, whole) == messages_of(op, part) != []


def test_repairs_count_at_the_node_that_makes_them() -> None:
    steps(
        "cluster stage=5 nodes=4\n"
        "put k old w=3\n"
        "partition k#3 | k#1 k#2 k#out\n"
        "put k new via k#out\n"
        "heal\n"
        "expect repairs total = 0\n"
        "get k via k#out r=3\n"
        "wait until k at k#3 = new\n"
        "expect repairs k#out = 1\n"
        "expect repairs k#1 = 0\n"
        "expect repairs total = 1\n"
        "expect repairs total < 2\n"
    )


def test_rot_damages_only_one_replica() -> None:
    steps(
        "cluster stage=4 nodes=3\n"
        "put k milk\n"
        "rot k at k#2\n"
        "expect k at k#2 != milk\n"
        "expect k at k#1 = milk\n"
        "expect k at k#3 = milk\n"
    )


# -- long sessions ----------------------------------------------------------------------------------


def test_history_stays_within_its_limit_and_a_check_says_so() -> None:
    async def main(session: ScriptSession) -> list[Step]:
        await session.do(parse_line("put k x via n1"))
        for i in range(30):
            await session.do(parse_line(f"put other{i % 3} {i} via n1"))
        assert len(session.history) <= 12
        assert session.forgotten.total() + len(session.history) == 31
        return [await session.do(parse_line(f"check {claim}")) for claim in ("linearizable", "convergence")]

    linear, copies = forgetful(main)
    assert linear.failure is None
    assert "oldest operations were removed from the history, so they don't count" in linear.text
    assert "oldest" not in copies.text, "convergence doesn't need the history"


def test_failure_is_not_proven_if_a_removed_operation_may_explain_it() -> None:
    async def main(session: ScriptSession) -> list[Step]:
        results = []
        for key in ("k", "fresh"):
            await session.do(parse_line(f"put {key} x via n1"))
            if key == "k":
                for i in range(30):
                    await session.do(parse_line(f"put other {i} via n1"))
            else:  # now the history lacks a write, but doesn't know it
                del session.history[-1]
            cut = ("partition n1 | n2 n3", "wait 3s", f"put {key} x via n1", "expect result = failed")
            for line in (*cut, "heal", "wait 3s", f"get {key} via n2", "expect result = ok"):
                assert (await session.do(parse_line(line))).failure is None
            results.append(await session.do(parse_line("check failed-is-failed")))
        return results

    lost, proven = forgetful(main)
    assert lost.text.startswith("undecided: put k x failed, but a read found it. The ")
    assert proven.text.startswith("illegal: put fresh x failed")


@pytest.mark.long
def test_the_reads_of_a_check_push_no_write_out_before_it_is_judged() -> None:
    async def main(session: ScriptSession) -> list[Step]:
        lines = ("load 400/s for 2s keys=200", "check no-lost-writes")
        return [await session.do(parse_line(line)) for line in lines]

    assert forgetful(main, history_max=650)[-1].text.startswith("yes: ")


def forgetful(main: Callable[[ScriptSession], Awaitable[list[Step]]], history_max: int = 10) -> list[Step]:
    """Run this in a session that remembers so many operations."""
    world = SimWorld(config_of(validated("cluster stage=2 nodes=3 choice=cp timeout=300ms")))

    async def do() -> list[Step]:
        async with world:
            return await main(ScriptSession(world, history_max=history_max))

    return world.run(do())


def test_lines_are_never_concurrent_even_if_virtual_time_stands_still() -> None:
    """So a read of the old value after a read of the new one is a proof."""
    text = """
        cluster stage=5 nodes=4 repair=off chance=named
        put  k old via k#out w=3
        lose Keep of late from k#out to k#2
        lose Keep of late from k#out to k#3
        put  k new via k#out as late
        get  k via k#1
        lose Fetch of last from k#3 to k#1
        get  k via k#3 as last
        check linearizable
    """
    report = run(dedent(text))
    assert report.failure is not None
    assert report.failure.expected == "linearizable"
    reads = [op.found for op in report.failure.witness if op.kind == "get"]
    assert reads == [(b"new",), (b"old",)]
    for one, next_one in pairwise(report.history):
        assert one.start_ms <= one.end_ms < next_one.start_ms


def test_two_equal_writes_at_one_moment_count_as_two() -> None:
    text = """
        cluster stage=6
        partition n1 | n2 n3 n4 n5
        at 1s put k a via n1
        at 1s put k a via n1
        heal
        check all-siblings
    """
    assert "two writes have the same value" in run(text).steps[-1].text


@pytest.mark.parametrize("stage", [1, 4, 5, 6, 10])
def test_existed_is_the_answer_of_the_last_delete(stage: int) -> None:
    lines = "put k v\ndel k\nexpect existed = true\ndel k\nexpect existed != true\nexpect existed = true"
    failure = run(f"cluster stage={stage}\n{lines}\n").failure
    assert (failure.line, failure.found) == (7, "false")


def test_existed_needs_a_delete_that_was_ok() -> None:
    failure = run("cluster stage=4\nkill n1\ndel k via n1\nexpect existed = false\n").failure
    assert failure.found.startswith("the delete via n1 ended as failed")
    with pytest.raises(ScriptError, match="the answer of a `del`"):
        run("cluster stage=4\nput k v\nexpect existed = false\n")


def test_the_time_of_a_request_includes_its_wait_at_a_paused_node():
    done = steps("cluster stage=1\npause n1\nat 0ms put k milk via n1\nat 300ms resume n1\n")
    assert "ok 300 ms" in [step.text for step in done]
