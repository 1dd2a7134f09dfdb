"""Stage 9: trees find what no read and no hint has repaired. See also services/test_anti_entropy.py."""

from __future__ import annotations

from typing import Any

import pytest

from kvlab.check.stage_guarantees import IN_FLIGHT_MS_MAX, Fault, held_to
from kvlab.config import ClusterConfig
from kvlab.messages import NodeId
from kvlab.trace.events import AnyEvent, Repaired
from kvlab.world.sim import SimWorld
from kvlab.world.world import World
from tests.helpers.operations import live, ok, replicas_hold
from tests.helpers.worlds import WORLDS, run_in, until

QUICK: dict[str, Any] = {"antientropy_ms": 100, "gossip_ms": 50, "suspect_ms": 200, "fail_ms": 400}


async def agree(world: World, key: bytes, *values: bytes) -> bool:
    """Return whether every replica has exactly this."""
    held = await replicas_hold(world, key)
    return len(held) == world.config.n and all(set(found) == set(values) for found in held.values())


@pytest.mark.parametrize("kind", WORLDS)
def test_a_node_restarted_empty_gets_everything_back_without_any_reads(kind: str) -> None:
    keys = [b"k%d" % i for i in range(60)]

    async def body(world: World) -> None:
        for key in keys:
            ok(await world.put(key, b"v-" + key))
        await world.delete(keys[0])
        before = await settled_keys(world, "n3")
        await world.kill("n3")
        await world.restart("n3", empty=True)

        async def whole() -> bool:
            return set(await world.keys("n3")) == before

        await until(world, whole, 30)
        for key in before:
            assert await world.peek("n3", key) == (b"v-" + key,)

    async def settled_keys(world: World, node: str) -> set[bytes]:
        """Return the keys that the node is a replica of, once it has them."""
        own = {key for key in keys[1:] if node in await world.replicas(key)}
        await until(world, lambda: holds(world, node, own))
        return own

    async def holds(world: World, node: str, wanted: set[bytes]) -> bool:
        return set(await world.keys(node)) == wanted

    run_in(kind, ClusterConfig(**{"stage": 9, "timeout_ms": 400, **QUICK}), body)


def test_without_hints_and_reads_a_replica_that_was_cut_off_catches_up() -> None:
    """Pitfall: when the hint window is exceeded, only anti-entropy repairs."""

    async def body(world: SimWorld) -> None:
        away = (await world.replicas(b"k"))[2]
        others = [node for node in world.up() if node != away]
        await world.partition([[away], others])
        ok(await world.put(b"k", b"v", via=others[0]))
        await world.heal()
        await until(world, lambda: agree(world, b"k", b"v"))

    live(9, body, hints=False, **QUICK)


def test_concurrent_writes_on_two_sides_of_a_partition_are_siblings_everywhere_after_it() -> None:
    async def body(world: SimWorld) -> None:
        replicas = await world.replicas(b"k")
        one_side = [replicas[0], next(node for node in world.up() if node not in replicas)]
        other_side = [node for node in world.up() if node not in one_side]
        await world.partition([one_side, other_side])
        await world.sleep(2)  # so each side knows which nodes are left
        ok(await world.put(b"k", b"left", via=replicas[0]))
        ok(await world.put(b"k", b"right", via=replicas[1]))
        await world.heal()
        await until(world, lambda: agree(world, b"k", b"left", b"right"), 30)
        assert set(ok(await world.get(b"k"))) == {b"left", b"right"}

    live(9, body, **QUICK)


@pytest.mark.parametrize("w", [1, 2])
def test_a_write_that_only_one_replica_confirmed_is_lost_with_it(w: int) -> None:
    async def body(world: World) -> None:
        one, *others = await world.replicas(b"k")
        if w == 1:
            await world.partition([[one], [node for node in world.up() if node != one]])
        ok(await world.put(b"k", b"v", via=one))
        await world.sleep(0.05)  # all that it sent is lost
        await world.kill(one)
        await world.restart(one, empty=True)
        await world.heal()
        await world.sleep(5)
        assert ok(await world.get(b"k", via=others[0])) == (() if w == 1 else (b"v",))

    live(9, body, r=1, w=w, **QUICK)
    claims = held_to(ClusterConfig(stage=9, r=1, w=w), [Fault.PARTITION, Fault.AMNESIA])
    assert [claim.guarantee for claim in claims] == [
        *(["no-lost-writes", "no-resurrection", "all-siblings"] if w == 2 else []),
        *("convergence", "exact-trees", "failed-is-failed", "expired-is-gone"),
    ]


@pytest.mark.parametrize(("r", "w", "claimed"), [(1, 2, True), (2, 3, True), (1, 3, False)])
def test_a_read_that_one_hint_can_answer_is_not_promised_everything(r: int, w: int, claimed: bool) -> None:
    """With w=n, a hint for a dead replica stays, and may lack what other stand-ins keep."""
    claims = held_to(ClusterConfig(stage=9, r=r, w=w), [Fault.DEATH])
    assert ("all-siblings" in {claim.guarantee for claim in claims}) == claimed


@pytest.mark.long
def test_when_all_replicas_agree_repairs_stop() -> None:
    """Pitfall: with a serialization that isn't canonical, replicas would differ forever."""

    async def body(world: SimWorld) -> None:
        for i in range(40):
            ok(await world.put(b"k%d" % (i % 20), b"%d" % i, via=world.up()[i % 5]))  # siblings too
        await world.sleep(5)
        told: list[AnyEvent] = []
        world.watch(told.append)
        await world.sleep(20)
        assert [event for event in told if isinstance(event, Repaired)] == []

    live(9, body, **QUICK)


GRACE_MS = 3000


def test_a_tombstone_is_deleted_when_all_replicas_have_it_and_the_value_stays_away() -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"v"))
        ok(await world.delete(b"k"))
        assert tombstones(world) > 0
        await until(world, lambda: reaped(world), 30)
        assert ok(await world.get(b"k")) == ()
        ok(await world.put(b"k", b"again"))
        await until(world, lambda: agree(world, b"k", b"again"))

    live(9, body, hint_ttl_ms=1000, grace_ms=GRACE_MS, **QUICK)


@pytest.mark.long
def test_a_replica_that_was_away_longer_than_the_grace_does_not_bring_the_value_back() -> None:
    """Pitfall: resurrection. No tombstone is deleted while a replica is away."""

    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"v"))
        away = (await world.replicas(b"k"))[2]
        await until(world, lambda: agree(world, b"k", b"v"))
        await world.kill(away)
        ok(await world.delete(b"k", via=(await world.replicas(b"k"))[0]))
        await world.sleep(5 * GRACE_MS / 1000)
        assert tombstones(world) > 0
        await world.restart(away)  # with its old data
        assert await world.peek(away, b"k") == (b"v",)
        await until(world, lambda: agree(world, b"k"))
        await until(world, lambda: reaped(world), 30)
        assert ok(await world.get(b"k")) == ()

    live(9, body, durable=True, hint_ttl_ms=1000, grace_ms=GRACE_MS, **QUICK)


@pytest.mark.long
@pytest.mark.parametrize("grace_ms", [GRACE_MS, 11_001])
def test_only_a_message_in_flight_for_longer_than_the_grace_can_bring_a_value_back(
    grace_ms: int,
) -> None:
    """No store can do without such a limit: to forget a tombstone, it must know what can still arrive."""
    config: dict[str, Any] = {"hint_ttl_ms": 1000, "grace_ms": grace_ms, **QUICK}
    claims = held_to(ClusterConfig(stage=9, **config), [Fault.DELAY])
    claimed = "no-resurrection" in {claim.guarantee for claim in claims}

    async def body(world: SimWorld) -> None:
        first, _, late = await world.replicas(b"k")
        await world.slow(first, late, IN_FLIGHT_MS_MAX)
        ok(await world.put(b"k", b"v", via=first))
        await world.slow(first, late, 0)  # while the value is in flight
        ok(await world.delete(b"k", via=first))
        await world.sleep(IN_FLIGHT_MS_MAX / 1000 - 0.5)
        assert (
            await reaped(world)
        ) is not claimed  # a grace of 3 s is over, and all replicas have had the tombstone
        await world.sleep(1)
        assert ok(await world.get(b"k")) == (() if claimed else (b"v",))
        await until(world, lambda: reaped(world), 30)
        assert (await agree(world, b"k")) is claimed

    assert claimed is (grace_ms > GRACE_MS)
    live(9, body, **config)


def tombstones(world: SimWorld) -> int:
    return sum(world.host(node).node.store.tombstones for node in world.up())


async def reaped(world: SimWorld) -> bool:
    return tombstones(world) == 0


@pytest.mark.parametrize("seed", range(5))
def test_after_a_join_the_old_owners_trees_no_longer_have_the_moved_keys(seed: int) -> None:
    async def body(world: SimWorld) -> None:
        keys = [b"k%d" % i for i in range(40)]
        for key in keys:
            ok(await world.put(key, b"v"))
        await world.add("n6")
        await world.remove("n2")
        for key in keys:
            await until(world, lambda key=key: agree(world, key, b"v"))  # type: ignore[misc]
            assert NodeId("n2") not in await world.replicas(key)

    live(9, body, seed=seed, **QUICK)


def test_tombstones_are_reaped_without_a_pause_between_exchanges_too() -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"v"))
        ok(await world.delete(b"k"))
        await until(world, lambda: reaped(world), 10)

    live(9, body, nodes=3, antientropy_ms=0, timeout_ms=50, grace_ms=200)
