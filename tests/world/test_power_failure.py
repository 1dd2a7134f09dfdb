"""A power failure in the simulator, and the sync that protects against it."""

from __future__ import annotations

import asyncio
import re

import pytest

from kvlab.config import ClusterConfig
from kvlab.core.log import Log
from kvlab.errors import NoAnswer, UserError
from kvlab.messages import Ballot, Entry, Order, Place, Write
from kvlab.script.validate import validated
from kvlab.services import raft_storage_rows
from kvlab.trace import events
from kvlab.world.sim import SimWorld
from tests.helpers.operations import live, ok


async def power_fails(world: SimWorld) -> None:
    await world.blackout()
    for node in world.members():
        await world.restart(node)
    await world.sleep(3)


def told_of(world: SimWorld, kind: type) -> list:
    told = []
    world.watch(lambda event: told.append(event) if isinstance(event, kind) else None, traffic=False)
    return told


@pytest.mark.parametrize("stage", range(1, 11))
@pytest.mark.parametrize("sync", [None, True, False])
def test_an_ok_survives_a_power_failure_only_with_the_sync(stage, sync) -> None:
    syncs = stage == 10 if sync is None else sync

    async def body(world):
        await world.sleep(1)
        ok(await world.put(b"k", b"v", via="n1"))
        await power_fails(world)
        assert ok(await world.get(b"k")) == ((b"v",) if syncs else ())

    live(stage, body, nodes=3, durable=True, sync=sync, disk_ms=20 if syncs else 0)


def test_a_disk_forgets_the_last_half_minute_even_after_a_kill() -> None:
    async def body(world):
        killed = told_of(world, events.NodeKilled)
        for key, value in ((b"a", b"old"), (b"b", b"old")):
            ok(await world.put(key, value))
        await world.sleep(1)
        for value in (b"new", b"newer"):
            ok(await world.put(b"a", value))
        ok(await world.delete(b"b"))
        await world.kill("n1")
        await world.sleep(29.5)
        await world.blackout("n1")
        await power_fails(world)
        assert [ok(await world.get(key)) for key in (b"a", b"b")] == [(b"old",), (b"old",)]
        assert [(event.power, event.unsynced) for event in killed] == [(False, 0), (True, 3)]

    live(1, body, durable=True)


def test_a_reader_hears_of_no_value_that_the_disk_can_still_lose() -> None:
    async def body(world):
        writing = asyncio.ensure_future(world.put(b"k", b"v"))
        await world.sleep(0.005)
        assert ok(await world.get(b"k")) == (b"v",)
        await power_fails(world)
        assert ok(await world.get(b"k")) == (b"v",)
        await writing

    live(1, body, sync=True, disk_ms=20)


def test_a_write_during_a_sync_waits_for_the_next_one() -> None:
    async def body(world):
        first = [asyncio.ensure_future(world.put(b"k%d" % i, b"v")) for i in range(5)]
        await world.sleep(0.005)
        later = [asyncio.ensure_future(world.put(b"l%d" % i, b"v")) for i in range(5)]
        assert [result.took_ms for result in await asyncio.gather(*first, *later)] == [20] * 5 + [35] * 5
        assert (await world.get(b"k1")).took_ms == 0

    live(1, body, sync=True, disk_ms=20)


def test_a_restarted_node_syncs_what_its_last_start_has_left() -> None:
    async def body(world):
        writing = asyncio.ensure_future(world.put(b"k", b"v"))
        await world.sleep(0.005)
        await world.kill("n1")
        await world.restart("n1")
        assert world.caches["n1"].lose_power() == 0
        await writing

    live(1, body, sync=True, disk_ms=20)


@pytest.mark.parametrize(
    ("line", "reason"),
    [("durable=off sync=on", "no disk to sync"), ("disk=5ms", "Add sync=on"), ("sync=on disk=1m", "10000")],
)
def test_settings_that_cannot_work_are_refused(line, reason) -> None:
    with pytest.raises(UserError, match=reason):
        validated(f"cluster stage=4 {line}")


# -- stage 10 --------------------------------------------------------------------------------------


@pytest.mark.long
def test_writes_share_the_syncs_of_a_slow_disk_and_it_costs_no_election() -> None:
    async def client(world, number):
        for _ in range(5):
            ok(await world.put(b"k%d" % number, b"v", via=f"n{number % 3 + 1}"))

    async def body(world):
        ok(await world.put(b"k", b"v"))
        roles = told_of(world, events.RoleChanged)
        await asyncio.gather(*[client(world, number) for number in range(60)])
        await world.sleep(3)
        assert roles == []
        assert 5 <= max(cache.syncs for cache in world.caches.values()) < 30  # for 300 writes

    live(10, body, nodes=3, disk_ms=20, log_bytes=4096, timeout_ms=500)


def test_the_leader_syncs_while_its_followers_do() -> None:
    async def body(world):
        await world.elect("n1")
        ok(await world.put(b"k", b"v"))
        await world.sleep(1)
        assert 20 < (await world.put(b"k", b"v", via="n1")).took_ms < 27

    live(10, body, nodes=3, disk_ms=20)


def test_the_leader_counts_its_own_copy_only_after_its_sync() -> None:
    async def body(world):
        await world.elect("n1")
        ok(await world.put(b"k", b"v"))
        await world.sleep(1)
        world.caches["n1"].sync_ms = 100
        assert (await world.put(b"k", b"v", via="n1")).took_ms == pytest.approx(100)

    live(10, body, nodes=3, disk_ms=1)


@pytest.mark.parametrize(("kind", "voter"), [("AskVote", "n1"), ("Voted", "n2")])
def test_a_vote_that_was_sent_survives_a_power_failure(kind, voter) -> None:
    world, sent = SimWorld(ClusterConfig(stage=10, nodes=3, disk_ms=20)), asyncio.Event()

    def watch(event):
        if (
            isinstance(event, events.Sent)
            and (event.node, event.kind) == (voter, kind)
            and not event.raft.trial
        ):
            sent.set()

    async def main():
        async with world:
            world.watch(watch)
            term = (await world.standing("n1")).term + 1
            await world.elect("n1")
            await sent.wait()
            await world.blackout(voter)
            assert raft_storage_rows.read(world.disks[voter].kept).promises.ballot == Ballot(term, "n1")

    world.run(main())


async def majority_goes_back(world: SimWorld) -> None:
    """n2 and n3 lose 20 committed writes. n1, which has them, is dead."""
    await world.elect("n1")
    ok(await world.put(b"card", b"100"))
    await world.sleep(31)
    for _ in range(20):
        ok(await world.put(b"cart", b"milk", via="n1"))
    await world.sleep(2)
    await world.kill("n1")
    for node in ("n2", "n3"):
        await world.blackout(node)
        await world.restart(node)


@pytest.mark.long
@pytest.mark.parametrize("snapshots", [True, False])
def test_a_node_whose_committed_entries_are_contradicted_stops_and_confirms_nothing(snapshots) -> None:
    async def body(world):
        died = told_of(world, events.NodeDied)
        await majority_goes_back(world)
        await world.elect("n2")
        await world.sleep(0.1)
        await world.kill("n3")
        await world.restart("n1")
        assert (await world.put(b"card", b"40", via="n2")).outcome != "ok"
        [stop] = died
        assert (stop.node, stop.on_purpose, world.up()) == ("n1", True, ["n2"])
        assert re.match("it has committed entry [34], and its leader n2 has another one there", stop.why)
        await world.restart("n3")
        await world.restart("n1", empty=True)  # as the message advises
        await world.sleep(5)
        ok(await world.put(b"card", b"30"))
        await world.sleep(1)
        assert await world.peek("n1", b"card") == (b"30",)

    live(10, body, nodes=3, sync=False, snapshots=snapshots, log_bytes=1024)


def test_a_node_that_stops_during_its_first_sync_is_reported_once_with_its_reason() -> None:
    async def body(world):
        await world.elect("n1")
        for _ in range(10):  # more than the next leader has, so its first heartbeat contradicts one
            ok(await world.put(b"card", b"100", via="n1"))
        for node in world.members():
            await world.kill(node)
        for node in ("n2", "n3"):
            await world.restart(node, empty=True)
        for _ in range(5):  # so its term is newer than any that n1 has seen
            await world.elect("n2")
        ok(await world.put(b"card", b"30", via="n2"))
        await world.elect("n3")  # a new leader's heartbeats name the end of its log
        await world.sleep(3)
        died = told_of(world, events.NodeDied)
        with pytest.raises(NoAnswer):
            await world.restart("n1")
        [stop] = died
        assert stop.on_purpose
        assert stop.why.startswith("it has committed entry")

    live(10, body, nodes=3, recovery=False, disk_ms=400, timeout_ms=5000)


def test_a_leader_stops_if_a_follower_has_committed_more_in_the_same_term() -> None:
    async def body(world):
        died = told_of(world, events.NodeDied)
        await world.sleep(31)  # term 1 is on the disks, and term 2 won't be
        await world.elect("n1")
        for _ in range(20):
            ok(await world.put(b"cart", b"milk", via="n1"))
        await world.sleep(2)
        await world.kill("n1")
        for node in ("n2", "n3"):
            await world.blackout(node)
            await world.restart(node)
        await world.elect("n2")
        await world.sleep(0.1)
        await world.restart("n1")
        await world.sleep(1)
        assert [stop.why.partition(".")[0] for stop in died] == [
            "it leads, and lacks entry 22, which n1 has committed"
        ]

    live(10, body, nodes=3, sync=False, log_bytes=1024)


PAYMENT = Entry(2, Order(Write(b"card", b"40")))


@pytest.mark.parametrize(
    ("after", "entries", "index"),
    [
        (Place(1, 1), [Entry(2), Entry(2), PAYMENT, Entry(3)], None),  # the last one isn't committed
        (Place(3, 5), [], None),
        (Place(3, 2), [], 2),
        (Place(1, 1), [Entry(3)], 2),
        (Place(1, 3), [], 3),
        (Place(3, 4), [], 4),
        (Place(2, 3), [Entry(2)], 4),  # the same term, and another order
    ],
)
def test_a_log_knows_where_a_leader_contradicts_it(after, entries, index) -> None:
    assert Log([PAYMENT, Entry(2)], Place(2, 3), committed=4).contradicted(after, entries) == index


def test_a_log_does_not_claim_a_forgotten_entry_of_a_newer_term() -> None:
    log = Log(base=Place(2, 300))
    assert [log.has(Place(term, 5)) for term in (1, 2, 3)] == [True, True, False]
