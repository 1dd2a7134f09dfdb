"""The simulator: one seed gives one run. Steps, rewinding, and nodes that die."""

from __future__ import annotations

import asyncio
import gc
import os
import subprocess
import sys
from collections.abc import Coroutine
from functools import partial
from typing import cast

import pytest

from kvlab.config import ClusterConfig
from kvlab.copies import Item, Siblings
from kvlab.core import clocks
from kvlab.errors import NodeDown, OperationError, Outcome, PeerRefused, UserError
from kvlab.messages import Kept, NodeId, Ping
from kvlab.trace import events
from kvlab.trace.events import AnyEvent
from kvlab.world import node_calls
from kvlab.world.control_messages import Result
from kvlab.world.host import Host
from kvlab.world.sim import SimWorld
from kvlab.world.sim.loop import SimLoop, StuckError
from kvlab.world.world import NodeState
from tests.helpers.worlds import rewound
from tests.world.workload import digest, traced


@pytest.mark.processes
def test_a_seed_gives_the_same_run_with_any_hash_seed_and_heap() -> None:
    printed = set()
    for hash_seed, perturb in (("0", []), ("1", ["perturb"]), ("random", ["perturb"])):
        done = subprocess.run(
            [sys.executable, "-m", "tests.world.workload", "1", "2", *perturb],
            env={**os.environ, "PYTHONHASHSEED": hash_seed},
            capture_output=True,
            text=True,
            check=True,
        )
        printed.add(done.stdout)
    assert len(printed) == 1
    assert len(set(printed.pop().split())) == 4  # two seeds give two different runs


@pytest.mark.long
def test_a_second_run_in_the_same_process_is_the_same() -> None:
    assert digest(traced(5)[1]) == digest(traced(5)[1])


@pytest.mark.long
def test_a_simulator_runs_the_same_inside_another_event_loop() -> None:
    async def simulate(outer: asyncio.AbstractEventLoop) -> None:
        assert asyncio.current_task(outer) is None  # Python 3.14 has one current task, whatever its loop
        await asyncio.sleep(1)

    async def main() -> None:
        task = asyncio.current_task()
        loop = SimLoop()  # type: ignore[abstract]
        loop.run_until_complete(simulate(asyncio.get_running_loop()))
        assert digest(traced(5)[1]) == outside
        assert asyncio.current_task() is task

    outside = digest(traced(5)[1])
    asyncio.run(main())


@pytest.mark.long
def test_cluster_that_ends_while_a_node_waits_leaves_no_error(monkeypatch: pytest.MonkeyPatch) -> None:
    """Of three coroutines that wait for each other, Python may close the middle one first."""
    errors: list[object] = []
    monkeypatch.setattr(sys, "unraisablehook", lambda error: errors.append(error.exc_value))

    async def ask(host: Host) -> None:
        await host.ask(NodeId("n2"), Ping(b"k"))

    async def wait(work: Coroutine[object, object, None]) -> None:
        await work

    async def main(world: SimWorld) -> None:
        async with world:
            host = world.host("n1")
            host.later(wait(ask(host)))

    world = SimWorld(ClusterConfig(stage=6))
    world.run(main(world))
    del world
    gc.collect()
    assert errors == []


def test_rewinding_makes_the_same_world_at_an_earlier_step() -> None:
    async def put(i: int, world: SimWorld) -> Result:
        return await world.put(b"k%d" % i, b"v", via=f"n{i % 5 + 1}")

    told: list[AnyEvent] = []
    world = SimWorld(ClusterConfig(stage=4, seed=3))
    world.watch(told.append)
    world.submit(lambda w: w.start())
    for i in range(20):
        world.submit(partial(put, i))
        for _ in range(5):
            world.step()
        if i == 10:
            world.submit(lambda w: w.kill("n3"))
    at_step = 60
    again_told: list[AnyEvent] = []
    again = rewound(world, at_step, again_told.append)
    assert again.steps == at_step
    assert again_told
    assert again_told == told[: len(again_told)]
    while again.step():  # from here on, it can go another way
        pass
    assert again.steps > at_step
    with pytest.raises(ValueError, match="no step 100000"):
        rewound(world, 100_000, again_told.append)


def test_rewinding_repeats_actions_between_two_steps_at_the_same_time() -> None:
    told: list[AnyEvent] = []
    world = SimWorld(ClusterConfig(stage=4, seed=3))
    world.watch(told.append)
    world.submit(lambda w: w.start())
    for i in range(5):
        world.run_to(world.at_ms() + 0.7)  # mostly between two timers
        world.submit(partial(_put_x, i))
    world.run_to(world.at_ms() + 500)
    again_told: list[AnyEvent] = []
    rewound(world, world.steps, again_told.append)
    assert again_told == told


async def _put_x(i: int, world: SimWorld) -> Result:
    return await world.put(b"x", b"%d" % i, via=f"n{i + 1}")


def test_a_step_is_one_delivery_or_one_timer() -> None:
    told: list[AnyEvent] = []
    world = SimWorld(ClusterConfig(stage=4, seed=1))
    world.watch(told.append)
    world.submit(lambda w: w.start())
    putting = world.submit(lambda w: w.put(b"k", b"v"))
    while not putting.done():
        before = sum(isinstance(event, events.Delivered) for event in told)
        assert world.step()
        assert sum(isinstance(event, events.Delivered) for event in told) - before <= 1
    assert putting.result().outcome is Outcome.OK


def test_events_show_each_copy_that_a_node_stores_with_its_clock() -> None:
    told: list[AnyEvent] = []
    world = SimWorld(ClusterConfig(stage=6, nodes=3, n=3, w=3, seed=1))
    world.watch(told.append)

    async def main() -> None:
        async with world:
            first = await world.put(b"k", b"v" * 1000)
            await world.put(b"k", b"w", context=first.context)
            await world.delete(b"k")

    world.run(main())
    stored = [event for event in told if isinstance(event, events.Stored) and event.node == "n1"]
    one, two = (event.copy for event in stored)
    assert isinstance(one, Siblings)
    assert isinstance(two, Siblings)
    assert one.values == (b"v" * events.PREVIEW,)
    assert clocks.merged(one, two).siblings == two.siblings  # the second has seen the first
    removed = [event for event in told if isinstance(event, events.Removed) and event.node == "n1"]
    assert [(event.why, event.tombstones) for event in removed] == [("deleted", 1)]
    assert isinstance(removed[0].copy, Siblings)
    assert not removed[0].copy.alive


def test_time_passes_only_as_far_as_you_let_it() -> None:
    world = SimWorld(ClusterConfig(stage=4, seed=1))
    world.submit(lambda w: w.start())
    putting = world.submit(lambda w: w.put(b"k", b"v"))
    world.run_to(0.1)
    assert world.at_ms() == 0.1
    assert not putting.done()
    world.run_to(50)
    assert putting.done()


@pytest.mark.long
def test_an_endless_loop_is_found() -> None:
    async def circle() -> None:
        while True:  # noqa: ASYNC110
            await asyncio.sleep(0)

    with pytest.raises(StuckError, match="endless loop"):
        SimLoop().run_until_complete(circle())  # type: ignore[abstract]


def test_waiting_for_something_that_cannot_come_is_found() -> None:
    loop = SimLoop()  # type: ignore[abstract]
    with pytest.raises(StuckError, match="nothing is left to happen"):
        loop.run_until_complete(loop.create_future())


def test_timers_of_the_same_moment_fire_in_the_order_they_were_set() -> None:
    loop = SimLoop()  # type: ignore[abstract]
    fired: list[int] = []
    for i in range(50):
        loop.call_at(1.0, fired.append, i) if i % 2 else loop.call_later(1.0, fired.append, i)
    loop.run_to(1.0)
    assert fired == list(range(50))
    assert loop.time() == 1.0


def test_a_crash_does_not_cancel_work() -> None:
    """The work of a dead node stops. While it is cleaned up, it can neither send nor report anything."""
    told: list[AnyEvent] = []
    world = SimWorld(ClusterConfig(stage=4, seed=1))

    async def main() -> None:
        async with world:
            world.watch(told.append)
            host = world.host("n1")

            async def clean_up() -> None:
                try:
                    await host.sleep(100)
                    went_on.append(True)
                finally:
                    host.changed(b"k", None, "deleted")
                    host.later(host.node.put(b"k", Item(b"v")))

            host.later(clean_up())
            await world.kill("n1")
            await world.sleep(1)
            assert went_on == []

    went_on: list[bool] = []
    world.run(main())
    after = told[[type(e) for e in told].index(events.NodeKilled) + 1 :]
    assert [event for event in after if event.node == "n1"] == []


def test_messages_of_a_dead_node_still_arrive() -> None:
    """A real network doesn't take back messages in flight either."""
    told: list[AnyEvent] = []
    world = SimWorld(ClusterConfig(stage=4, seed=1))

    async def main() -> None:
        async with world:
            world.watch(told.append)
            putting = asyncio.ensure_future(world.put(b"k", b"v", via="n1"))
            while not any(isinstance(event, events.Sent) for event in told):
                await world.sleep(0.0001)
            await world.kill("n1")
            assert (await putting).outcome is Outcome.UNKNOWN
            await world.sleep(0.1)
            others = [node for node in await world.replicas(b"k") if node != "n1"]
            assert [await world.peek(node, b"k") for node in others] == [(b"v",)] * len(others)

    world.run(main())


def test_a_paused_node_does_not_notice_that_time_passes() -> None:
    told: list[AnyEvent] = []

    async def main() -> None:
        async with world:
            await world.put(b"k", b"v", expires_ms=world.now_ms() + 100)
            await world.pause("n1")
            await world.sleep(1)
            await world.resume("n1")
            await world.sleep(0.001)

    world = SimWorld(ClusterConfig(stage=4, nodes=3, seed=1))
    world.watch(told.append)
    world.run(main())
    expired = {str(event.node): event.at_ms for event in told if isinstance(event, events.Removed)}
    assert 100 <= expired["n2"] < 110
    assert expired["n1"] > 1000  # its timer was due during the pause, and fired after it


def test_an_error_in_a_stage_ends_the_run() -> None:
    """A simulation doesn't go on after a bug. `run` raises it."""

    async def main() -> None:
        async with world:
            host = world.host("n1")

            async def bug() -> None:
                raise ZeroDivisionError("a bug")

            host.later(bug())
            await world.sleep(1)

    world = SimWorld(ClusterConfig(stage=4, seed=1))
    with pytest.raises(ZeroDivisionError):
        world.run(main())


def test_if_one_of_several_requests_raises_an_error_the_caller_gets_it_at_once(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """This failed once: a request that raised anything but an OperationError was never answered."""
    answers: dict[str, object] = {}
    faults: list[Exception] = []

    async def main() -> None:
        async with world:
            host = world.host("n1")
            monkeypatch.setattr(host, "fault", faults.append)

            async def ask(peer: NodeId) -> Kept:
                await host.sleep(1)
                return Kept() if peer != "n2" else cast(Kept, 1 / 0)

            async for peer, answer in host.each([NodeId(f"n{i}") for i in (1, 2, 3)], ask):
                answers[peer] = answer

    world = SimWorld(ClusterConfig(stage=4, seed=1))
    world.run(main())
    refused = answers.pop("n2")
    assert isinstance(refused, PeerRefused)
    assert (refused.outcome, str(refused)) == (
        Outcome.UNKNOWN,
        "n1 refused: n1 has a bug: ZeroDivisionError('division by zero')",
    )
    assert list(map(type, faults)) == [ZeroDivisionError]
    assert answers == {"n1": Kept(), "n3": Kept()}


@pytest.mark.parametrize("seed", range(8))
def test_a_late_answer_from_before_a_restart_matches_no_new_question(seed: int) -> None:
    """Found by fuzzing: both lives called their first message 1. With `_frames = 0`, it fails."""
    world = SimWorld(ClusterConfig(stage=3, nodes=3, seed=seed, timeout_ms=400))

    async def main() -> None:
        async with world:
            keys = [key for key in (b"k%d" % i for i in range(20)) if await world.replicas(key) == ("n2",)]
            for key in keys[:2]:
                await world.put(key, b"value of " + key, via="n2")
            await world.pause("n2")
            asking = asyncio.ensure_future(world.get(keys[0], via="n1"))
            await world.sleep(0.01)
            await world.kill("n1")
            await world.restart("n1")
            asking_again = asyncio.ensure_future(world.get(keys[1], via="n1"))
            await world.sleep(0.01)
            await world.resume("n2")
            assert (await asking_again).values == (b"value of " + keys[1],)
            await asking

    world.run(main())


def test_a_node_that_is_still_starting_cannot_be_removed() -> None:
    world = SimWorld(ClusterConfig(stage=7))

    async def main() -> None:
        async with world:
            await world.partition([["n1", "n2"], ["n3", "n4", "n5"]])
            joining = asyncio.ensure_future(world.add("n6"))
            await world.sleep(0.1)
            with pytest.raises(UserError, match="still joining"):
                await world.remove("n6")
            await world.close()
            with pytest.raises(OperationError, match="died before"):
                await joining

    world.run(main())


def test_node_whose_restart_was_canceled_is_down_and_can_be_restarted() -> None:
    world = SimWorld(ClusterConfig(stage=7, nodes=3, durable=True))

    async def body() -> None:
        async with world:
            for i in range(20):
                await world.put(b"k%d" % i, b"v")
            await world.sleep(0.1)
            await world.kill("n1")
            restarting = asyncio.create_task(world.restart("n1"))

            def cancel(event: AnyEvent) -> None:
                if isinstance(event, events.Stored) and event.node == "n1":  # it reads its disk
                    restarting.cancel()

            leave = world.watch(cancel)
            with pytest.raises(asyncio.CancelledError):
                await restarting
            leave()
            assert world.info("n1").state is NodeState.DOWN
            with pytest.raises(NodeDown):
                await world.at(NodeId("n1"), node_calls.count)
            await world.restart("n1")
            assert (await world.count("n1")).keys > 0

    world.run(body())


def test_canceled_add_stays_canceled_even_if_the_node_is_already_a_member() -> None:
    world = SimWorld(ClusterConfig(stage=3, nodes=3))

    async def body() -> None:
        async with world:
            adding = asyncio.create_task(world.add("n4"))

            def cancel(event: AnyEvent) -> None:
                if isinstance(event, events.RingChanged) and event.phase == "installed":
                    adding.cancel()

            world.watch(cancel)
            with pytest.raises(asyncio.CancelledError):
                await adding
            assert world.info("n4").state is NodeState.DOWN

    world.run(body())


def test_a_node_that_is_up_but_not_yet_a_member_cannot_be_removed() -> None:
    world = SimWorld(ClusterConfig(stage=3))

    async def main() -> None:
        async with world:
            joining = asyncio.ensure_future(world.add("n6"))
            while "n6" not in world.up():
                await world.sleep(0.0001)
            with pytest.raises(UserError, match="still joining"):
                await world.remove("n6")
            await joining
            await world.remove("n6")
            assert world.ring.epoch == 2

    world.run(main())


@pytest.mark.long
@pytest.mark.parametrize("killed", [False, True], ids=["the run ends", "it is killed"])
def test_a_paused_node_ends_without_a_traceback(killed: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    """Python prints one if it collects a sleeping coroutine before the one that awaits it."""
    printed = []
    monkeypatch.setattr(sys, "unraisablehook", lambda failure: printed.append(repr(failure.exc_value)))

    async def main(world: SimWorld) -> None:
        async with world:
            gc.collect(0)  # now the outer coroutines are older, and the collector comes to them last
            await world.sleep(2)
            await world.pause("n3")
            await world.sleep(2)
            if killed:
                await world.kill("n3")
                gc.collect()

    world = SimWorld(ClusterConfig(stage=7))
    gc.disable()
    try:
        world.run(main(world))
    finally:
        gc.enable()
    gc.collect()
    del world
    gc.collect()
    assert printed == []
