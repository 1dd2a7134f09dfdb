"""A durable node gets back what it had confirmed with `restart`, but not with `restart empty`. In both
worlds."""

from __future__ import annotations

import asyncio
import copy
import os
import shutil
import signal
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import msgspec
import pytest
import redis
import redis.asyncio
from redis.asyncio.retry import Retry
from redis.backoff import NoBackoff

from kvlab.config import ClusterConfig
from kvlab.errors import NotKept, Outcome, RingChangeFailed
from kvlab.messages import NodeId, RingSpec
from kvlab.stages import STAGES
from kvlab.trace import events
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import AnyEvent
from kvlab.world.control_messages import Result
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import MemoryDisk, SimWorld
from kvlab.world.world import NodeState, World
from tests.helpers.data_folder import opened
from tests.helpers.operations import put_seen
from tests.helpers.worlds import WORLDS, next_ports, run_in, until

N1 = NodeId("n1")

both_worlds = pytest.mark.parametrize("kind", WORLDS)


def durable(stage: int, **config: Any) -> ClusterConfig:
    return ClusterConfig(**{"stage": stage, "nodes": 3, "durable": True, "timeout_ms": 1000, **config})


async def every_copy(world: World, node: str) -> dict[bytes, tuple[bytes, ...]]:
    return {key: await world.peek(node, key) for key in await world.keys(node)}


@pytest.mark.parametrize(
    ("kind", "stage"), [*(("sim", stage.number) for stage in STAGES), ("process", 1), ("process", 5)]
)
def test_a_restarted_node_has_its_data_and_an_emptied_one_has_none(kind: str, stage: int) -> None:
    async def body(world: World) -> None:
        for i in range(20):
            assert (await world.put(b"k%d" % i, b"v%d" % i)).outcome is Outcome.OK
        await world.delete(b"k3")
        await put_seen(world, b"k4", b"again", NodeId("n1"))
        written = {b"k%d" % i: (b"v%d" % i,) for i in range(20) if i != 3} | {b"k4": (b"again",)}
        before = {key: values for key, values in written.items() if N1 in await world.replicas(key)}
        assert before

        async def has_its_data() -> bool:
            return await every_copy(world, "n1") == before

        await until(world, has_its_data)
        await world.kill("n1")
        await world.restart("n1")
        if world.stage.leader:  # its log has the last write, and it waits to hear that this is committed
            await world.sleep(3)
        assert await every_copy(world, "n1") == before
        await world.kill("n1")
        await world.restart("n1", empty=True)
        assert await every_copy(world, "n1") == {}
        await world.kill("n1")
        await world.restart("n1")  # it stays empty after another restart
        assert await every_copy(world, "n1") == {}

    run_in(kind, durable(stage), body)


@both_worlds
@pytest.mark.parametrize("stage", [4, 5, 6])
def test_events_list_what_a_restarted_node_found_on_its_disk(kind: str, stage: int) -> None:
    async def body(world: World) -> None:
        model = Model(world.config)
        world.watch(model.apply)
        for i in range(3):
            await world.put(b"k%d" % i, b"v%d" % i)

        async def all_reported() -> bool:
            return len(model.items.get(N1, ())) == 3

        await until(world, all_reported)
        before = dict(model.items[N1]), dict(model.copies.get(N1, {}))
        await world.kill("n1")
        assert N1 not in model.items
        await world.restart("n1")
        await until(world, all_reported)
        assert (model.items[N1], model.copies.get(N1, {})) == before
        assert model.nodes[N1].keys == 3

    run_in(kind, durable(stage), body)


@both_worlds
def test_without_a_disk_a_restart_is_always_empty(kind: str) -> None:
    async def body(world: World) -> None:
        await world.put(b"k", b"v")
        await world.kill("n1")
        await world.restart("n1")
        assert await world.keys("n1") == ()

    run_in(kind, ClusterConfig(stage=1), body)


@both_worlds
def test_keys_still_expire_after_a_restart(kind: str) -> None:
    async def body(world: World) -> None:
        expires_ms = world.now_ms() + 1500
        await world.put(b"k", b"v", expires_ms=expires_ms)
        await world.kill("n1")
        await world.restart("n1")
        held = await world.keys("n1")
        assert (
            held == (b"k",) or world.now_ms() > expires_ms
        )  # on a busy machine, a process can take this long to start

        async def gone() -> bool:
            return await world.keys("n1") == ()

        await until(world, gone)
        await world.kill("n1")
        await world.restart("n1")
        assert await world.keys("n1") == ()

    run_in(kind, durable(1), body)


@both_worlds
def test_a_node_that_left_leaves_nothing_to_a_later_one_with_its_name(kind: str) -> None:
    async def body(world: World) -> None:
        await world.add("n4")
        for i in range(20):
            await world.put(b"k%d" % i, b"v")
        await world.remove("n4")
        await world.add("n4")
        await world.kill("n4")
        await world.restart("n4")
        for i in range(20):
            assert await read(world, b"k%d" % i) == (b"v",)

    run_in(kind, durable(3), body)


@pytest.mark.processes
@pytest.mark.parametrize("stage", [1, 5, 9])
def test_kill_9_under_load_loses_no_acknowledged_write(stage: int) -> None:
    """It kills all nodes at once, so no replica can replace what another one has lost."""
    acknowledged: dict[bytes, bytes] = {}

    async def body(world: World) -> None:
        async def write(client: int) -> None:
            port = world.info(world.up()[client % len(world.up())]).port
            connection = redis.asyncio.Redis(port=port, retry=Retry(NoBackoff(), 0))
            for i in range(100_000):
                key, value = b"%d.%d" % (client, i % 50), b"%d" % i
                try:
                    await connection.set(key, value)
                except redis.RedisError, OSError:
                    break
                acknowledged[key] = value
            await connection.aclose()

        writers = [asyncio.create_task(write(client)) for client in range(4)]

        async def enough() -> bool:
            return len(acknowledged) == 200

        await until(world, enough, limit_s=30)
        nodes = list(world.up())
        await asyncio.gather(*map(world.kill, nodes))
        await asyncio.gather(*writers)
        for node in nodes:
            await world.restart(node)
        for key, value in acknowledged.items():
            found = await read(world, key)
            # The last one may have been written and not acknowledged.
            assert [one for one in found if int(one) >= int(value)], (key, value, found)

    run_in("process", durable(stage), body)


def epoch_of(ring: RingSpec) -> int:
    return ring.epoch


async def read(world: World, key: bytes) -> tuple[bytes, ...]:
    """Return what is there. Ask again if a node has just started and hasn't heard of the others yet."""
    results: list[Result] = []

    async def is_answered() -> bool:
        results.append(await world.get(key))
        return results[-1].outcome is Outcome.OK

    try:
        await until(world, is_answered)
    except AssertionError:
        raise AssertionError(results[-1].text) from None
    return results[-1].values


@pytest.mark.parametrize("stage", [6, 9])
def test_a_write_is_not_lost_when_its_node_has_an_older_disk(stage: int) -> None:
    """The node has forgotten its last write. If it gave the next one the same name, the others would drop
    it."""
    world = SimWorld(durable(stage))

    async def body() -> None:
        async with world:
            await world.put(b"k", b"milk", via="n1")
            older = copy.deepcopy(world.disks[N1])
            for value in (b"bread", b"eggs"):
                await world.kill("n1")
                await world.restart("n1")
                await world.put(b"k", value, via="n1")
                await world.kill("n1")
                world.disks[N1] = copy.deepcopy(older)
                await world.restart("n1")
            await world.put(b"k", b"butter", via="n1")
            assert set(await read(world, b"k")) == {b"milk", b"bread", b"eggs", b"butter"}

    world.run(body())


@pytest.mark.long
def test_nothing_is_lost_if_all_nodes_die_at_any_moment_of_a_ring_change(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The only copy of a key moves. Each write to a disk may be the last one."""
    keys = [b"k%d" % i for i in range(30)]
    world = SimWorld(durable(3))
    found_after: list[dict[NodeId, MemoryDisk]] = []
    keep = MemoryDisk.keep

    def noted(disk: MemoryDisk, *row: Any) -> None:
        keep(disk, *row)
        found_after.append(copy.deepcopy(world.disks))

    async def change() -> None:
        async with world:
            for key in keys:
                await world.put(key, b"v")
            monkeypatch.setattr(MemoryDisk, "keep", noted)
            await world.add("n4")
            monkeypatch.undo()

    async def look(again: SimWorld) -> None:
        async with again:
            for key in keys:
                assert (await again.get(key)).values == (b"v",)

    world.run(change())
    assert len(found_after) > 10
    for disks in found_after:
        again = SimWorld(durable(3))
        rings = [data for disk in disks.values() if (data := disk.row("node", b"ring")) is not None]
        again.disks = disks
        again.ring = max([msgspec.msgpack.decode(data, type=RingSpec) for data in rings], key=epoch_of)
        again.run(look(again))


def test_the_advice_for_two_dead_nodes_leads_to_a_ring_without_them() -> None:
    world = SimWorld(durable(4, nodes=5))

    async def body() -> None:
        async with world:
            await world.kill("n1")
            await world.kill("n2")
            with pytest.raises(RingChangeFailed, match="or remove n1 if it won't come back"):
                await world.add("n6")
            with pytest.raises(RingChangeFailed, match=r"restart it \(`restart n2 empty` if"):
                await world.remove("n1")
            await world.restart("n2", empty=True)
            await world.remove("n1")
            await world.remove("n2")
            assert world.members() == ["n3", "n4", "n5"]

    world.run(body())


# -- a folder that outlives the cluster ----------------------------------------------------------


def in_folder(folder: Path, body: Callable[[ProcessWorld], Awaitable[None]], **config: Any) -> list[str]:
    """Run a cluster with its data in this folder. Return what it said about its start."""
    told: list[AnyEvent] = []

    async def main() -> None:
        settings = ClusterConfig(**{"stage": 4, "nodes": 3, "timeout_ms": 1000, **config})
        world = ProcessWorld(settings, port=next_ports(), data_dir=folder, asked=config)
        world.watch(told.append)
        async with world:
            await body(world)

    asyncio.run(main())
    return [event.text for event in told if isinstance(event, events.Said)]


@pytest.mark.processes
def test_a_cluster_restarted_from_its_folder_has_the_same_keys_and_members(
    tmp_path: Path,
) -> None:
    folder = tmp_path / "made" / "if missing"

    async def first(world: ProcessWorld) -> None:
        await world.add("n4", zone="z9", weight=2)
        await world.remove("n2")
        for i in range(20):
            assert (await world.put(b"k%d" % i, b"v%d" % i)).outcome is Outcome.OK

    async def second(world: ProcessWorld) -> None:
        assert world.members() == ["n1", "n3", "n4"]
        assert world.info("n4").member.zone == "z9"
        for i in range(20):
            assert await read(world, b"k%d" % i) == (b"v%d" % i,)

    assert in_folder(folder, first) == []
    assert in_folder(folder, second, nodes=7) == [
        f"The cluster in {folder} has nodes=3, so --nodes 7 has no effect. To add or remove nodes, use "
        f"`kvlab lab 4 --data-dir '{folder}'`."
    ]


@pytest.mark.processes
def test_no_write_is_lost_after_one_node_lost_its_file_and_another_got_an_older_one(tmp_path: Path) -> None:
    folder, copies = tmp_path / "data", tmp_path / "copies"
    written: dict[str, list[bytes]] = {"n1": [], "n2": []}

    async def write(world: ProcessWorld) -> None:
        for node, values in written.items():
            values.append(b"%d" % len(values))
            assert (await world.put(node.encode(), values[-1], via=node)).outcome is Outcome.OK
        for node, values in written.items():
            assert set(await read(world, node.encode())) == set(values)

    in_folder(folder, write, stage=6, r=3, w=3)
    shutil.copytree(folder, copies)
    assert in_folder(folder, write, stage=6, r=3, w=3) == []
    (folder / "n1.sqlite").unlink()
    shutil.copy(copies / "n2.sqlite", folder)
    assert in_folder(folder, write, stage=6, r=3, w=3) == [
        f"{folder} has no data of n1. It got 2 copies of its keys from the data of the other nodes. Any "
        "write that no node but n1 had is lost, even if it got an OK."
    ]


@pytest.mark.long
@pytest.mark.parametrize("stage", [4, 5, 6])
def test_a_node_whose_file_is_gone_starts_with_the_newest_copies_of_its_keys(
    stage: int, tmp_path: Path
) -> None:
    keys = [b"k%d" % i for i in range(10)]

    async def write() -> None:
        async with first:
            for value in (b"old", b"new"):
                for key in keys:
                    await put_seen(first, key, value, N1)
            await first.delete(b"k0")
            await first.sleep(0.1)

    async def look() -> None:
        async with second:
            its_own = [key for key in keys[1:] if NodeId("n3") in await second.replicas(key)]
            assert await every_copy(second, "n3") == dict.fromkeys(its_own, (b"new",))

    first, _ = opened(tmp_path, stage)
    first.run(write())
    (tmp_path / "n3.sqlite").unlink()
    second, said = opened(tmp_path, stage)
    assert len(said) == 1
    assert said[0].startswith(f"{tmp_path} has no data of n3. It got ")
    second.run(look())


@pytest.mark.processes
def test_a_cluster_whose_supervisor_was_killed_can_be_started_again(tmp_path: Path) -> None:
    async def first(world: ProcessWorld) -> None:
        await world.put(b"k", b"v")
        for info in world.nodes.values():
            os.kill(info.pid, signal.SIGKILL)

        async def dead() -> bool:
            return all(info.state is NodeState.DOWN for info in world.nodes.values())

        await until(world, dead)

    async def second(world: ProcessWorld) -> None:
        assert await read(world, b"k") == (b"v",)

    in_folder(tmp_path, first)
    in_folder(tmp_path, second)


@pytest.mark.processes
def test_a_durable_cluster_without_a_folder_leaves_nothing_behind() -> None:
    folders: list[Path] = []

    async def body(world: World) -> None:
        assert isinstance(world, ProcessWorld)
        folders.append(world.log_folder)
        await world.put(b"k", b"v")
        assert (world.log_folder / f"{NodeId('n1')}.sqlite").exists()

    run_in("process", durable(1), body)
    assert not folders[0].exists()


@pytest.mark.processes
def test_a_write_to_a_full_disk_is_unknown_and_the_node_goes_on(
    tmp_path: Path,
) -> None:
    resource = pytest.importorskip("resource")
    if not hasattr(resource, "prlimit"):
        pytest.skip("only Linux lets one process limit another")
    told: list[AnyEvent] = []

    async def main() -> None:
        world = ProcessWorld(durable(1), port=next_ports(), data_dir=tmp_path)
        world.watch(told.append)
        async with world:
            pid = world.info("n1").pid
            resource.prlimit(pid, resource.RLIMIT_FSIZE, (100_000, resource.RLIM_INFINITY))
            assert (await world.put(b"small", b"v")).outcome is Outcome.OK
            result = await world.put(b"k", b"v" * 200_000)
            assert (result.outcome, result.error) == (Outcome.UNKNOWN, "NotKept")
            assert "Free some space there" in result.text
            assert (await world.get(b"k")).values == ()
            again = await world.put(b"small", b"v" * 200_000)
            assert again.outcome is Outcome.UNKNOWN
            assert (await world.get(b"small")).values == (b"v",)
            resource.prlimit(pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
            assert (await world.put(b"k", b"again")).outcome is Outcome.OK
            await world.kill("n1")
            await world.restart("n1")
            assert (await world.get(b"k")).values == (b"again",)

    asyncio.run(main())
    assert not [
        event for event in told if isinstance(event, events.NodeFault)
    ]  # the full disk is not a bug in the node


@pytest.mark.parametrize("stage", [5, 6, 9])
def test_a_write_that_the_disk_refused_is_written_before_it_is_confirmed(
    stage: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    world = SimWorld(durable(stage))

    async def body() -> None:
        async with world:
            await world.put(b"k", b"milk", via="n1")
            with monkeypatch.context() as full:
                full.setattr(world.disks[NodeId("n2")], "keep", no_room)
                assert (await put_seen(world, b"k", b"bread", N1)).outcome is Outcome.OK
                await world.sleep(0.1)
                assert await world.peek("n2", b"k") == (b"milk",)
            await world.get(b"k", via="n1")  # this read repairs n2

            async def is_repaired() -> bool:
                return await world.peek("n2", b"k") == (b"bread",)

            await until(world, is_repaired)
            await world.kill("n2")
            await world.restart("n2")
            assert await is_repaired()

    world.run(body())


def no_room(*_: object) -> None:
    raise NotKept("cannot write: the disk is full")
