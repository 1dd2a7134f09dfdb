"""Durable nodes with a full disk, or killed at a bad moment. They lose nothing, and go on."""

from __future__ import annotations

from contextlib import contextmanager, suppress

import pytest

from kvlab.config import ClusterConfig
from kvlab.errors import NotKept, Outcome, RingChangeFailed
from kvlab.trace.events import Exchanged, Hinted
from kvlab.world.sim import SimWorld
from tests.helpers.worlds import until

KEYS = [b"k%d" % i for i in range(40)]


def cluster(stage, told=None, **config):
    world = SimWorld(ClusterConfig(stage=stage, nodes=5, durable=True, timeout_ms=100, **config))
    if told is not None:
        world.watch(told.append)
    return world


@contextmanager
def full(world, *nodes):
    """Refuse all writes to these nodes' disks."""

    def no_room(*_):
        raise NotKept("can't write: the disk is full")

    with pytest.MonkeyPatch.context() as patch:
        for node in nodes:
            patch.setattr(world.disks[node], "keep", no_room)
        yield


@pytest.mark.long
@pytest.mark.parametrize("stage", [3, 5, 9])
def test_the_ring_can_change_after_a_change_that_a_full_disk_missed(stage):
    world = cluster(stage)

    async def body():
        async with world:
            for key in KEYS:
                assert (await world.put(key, b"milk")).outcome is Outcome.OK
            with full(world, "n2"), suppress(RingChangeFailed):  # the others may go on without it
                await world.add("n6")
            await world.sleep(10)
            await world.add("n7")
            for key in KEYS:
                assert (await world.get(key, via="n2")).values == (b"milk",)

    world.run(body())


def test_an_expired_key_is_missing_although_the_disk_is_full():
    world = cluster(5)

    async def body():
        async with world:
            await world.put(b"k", b"milk", expires_ms=world.now_ms() + 500)
            with full(world, "n1", "n2", "n3", "n4", "n5"):
                await world.sleep(1)
                found = await world.get(b"k")
            assert (found.outcome, found.values) == (Outcome.OK, ())
            assert [await world.keys(node) for node in world.disks] == [()] * 5

    world.run(body())


@pytest.mark.long
def test_a_node_compares_trees_again_after_its_disk_was_full():
    told = []
    world = cluster(9, told, antientropy_ms=100, rebuild_ms=1000)

    async def body():
        async with world:
            await world.put(b"k", b"milk")
            await world.sleep(0.5)
            replicas = await world.replicas(b"k")
            await world.rot(replicas[0], b"k")
            with full(world, *replicas):
                await world.sleep(3)
            told.clear()
            await world.sleep(3)
            assert {event.node for event in told if isinstance(event, Exchanged)} == set(world.disks)

    world.run(body())


async def write_without_n3(world):
    """Write all keys while n3 is dead, so the other nodes keep hints for it."""
    await world.sleep(1)
    await world.kill("n3")
    await world.sleep(3)
    for key in KEYS:
        assert (await world.put(key, b"milk")).outcome is Outcome.OK


@pytest.mark.long
def test_hints_still_reach_their_owners_if_a_disk_was_full_when_the_ring_changed():
    told = []
    world = cluster(8, told)

    async def body():
        async with world:
            await write_without_n3(world)
            with pytest.MonkeyPatch.context() as patch:
                for disk in world.disks.values():
                    patch.setattr(disk, "keep", refuse_hints(disk.keep))
                await world.restart("n3")
                await world.add("n6")
                await world.sleep(1)

            async def delivered():
                return not any([await world.hints(node) for node in ("n1", "n2", "n3", "n4", "n5", "n6")])

            await until(world, delivered)
            assert [event for event in told if isinstance(event, Hinted) and event.what == "moved"]

    world.run(body())


def refuse_hints(keep):
    """Return the `keep` of a disk that has no more room for hints."""

    def refusing(table, key, data):
        if table == "hints":
            raise NotKept("can't write: the disk is full")
        keep(table, key, data)

    return refusing


@pytest.mark.long
def test_hints_reach_the_new_owners_if_their_keepers_were_killed_right_after_the_ring_changed():
    world = cluster(8, hint_ttl_ms=5000)

    async def body():
        async with world:
            await write_without_n3(world)
            keepers = [node for node in ("n1", "n2", "n4", "n5") if await world.hints(node)]
            await world.restart("n3")
            await world.add("n6")
            for node in keepers:
                await world.kill(node)
            for node in keepers:
                await world.restart(node)
            await world.sleep(5)
            for key in KEYS:
                held = {node: await world.peek(node, key) for node in await world.replicas(key)}
                assert set(held.values()) == {(b"milk",)}, (key, held)

    world.run(body())
