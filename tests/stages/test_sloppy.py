"""Stage 8: writes go on during failures, missing replicas catch up, and what that costs."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any, cast

import pytest
import redis.asyncio

from kvlab import Cluster
from kvlab.config import ClusterConfig
from kvlab.copies import Siblings
from kvlab.core.clocks import highest
from kvlab.errors import Outcome, RingChangeFailed
from kvlab.messages import HandBack, NodeId, TookBack
from kvlab.script.run import Report, config_of, run_scenario
from kvlab.script.validate import read_scenario, validated
from kvlab.stages.s08_sloppy import SloppyNode
from kvlab.trace.events import AnyEvent, Hinted
from kvlab.world.sim import SimWorld
from kvlab.world.world import World
from tests.helpers.network import intercept
from tests.helpers.operations import ok, put_seen
from tests.helpers.worlds import run_in, until

CHAPTER = Path(__file__).parents[2] / "chapters" / "08_sloppy"
SCENARIOS = sorted(CHAPTER.glob("*.scenario"))
KEY = b"cart:42"


def live(
    body: Callable[[SimWorld], Awaitable[None]], told: list[AnyEvent] | None = None, **config: Any
) -> None:
    """Run this in the simulator, with gossip that notices failures quickly."""
    quick = {"stage": 8, "timeout_ms": 100, "gossip_ms": 50, "suspect_ms": 200, "fail_ms": 400}
    world = SimWorld(ClusterConfig(**{**quick, **config}))
    if told is not None:
        world.watch(told.append)

    async def lived() -> None:
        async with world:
            await body(world)

    world.run(lived())


async def placed(world: World) -> tuple[list[NodeId], list[NodeId]]:
    """Return the key's replicas, and the other nodes."""
    replicas = await world.replicas(KEY)
    return list(replicas), [node for node in world.up() if node not in replicas]


async def noticed(world: World, *away: NodeId) -> None:
    """Wait until all nodes that are up believe that exactly these have failed."""

    async def all_believe() -> bool:
        return all(
            [
                (await world.belief(node, other) == "failed") == (other in away)
                and (other in away or await world.belief(node, other) == "alive")
                for node in world.up()
                for other in world.nodes
            ]
        )

    await until(world, all_believe, 5)


async def kill(world: World, *nodes: NodeId) -> None:
    for node in nodes:
        await world.kill(node)
    await noticed(world, *[node for node in world.nodes if node not in world.up()])


async def hints(world: World) -> dict[NodeId, dict[NodeId, int]]:
    """Return how many hints each node keeps, by owner."""
    kept = {node: await world.hints(node) for node in world.up()}
    return {node: counts for node, counts in kept.items() if counts}


async def handed_back(world: World) -> None:
    async def none() -> bool:
        return not await hints(world)

    await until(world, none, 5)


# -- the chapter's scenarios -----------------------------------------------------------------------


@pytest.mark.parametrize("path", SCENARIOS, ids=lambda path: path.stem)
def test_the_chapters_scenarios_pass_in_the_simulator(path: Path) -> None:
    """`stale_read` is pitfall 4. With hints=off, its second put is refused."""
    scenario = read_scenario(path)

    async def body(world: World) -> Report:
        return await run_scenario(scenario, world)

    report = run_in("sim", config_of(scenario), body)
    assert report.failure is None


@pytest.mark.processes
def test_on_real_processes_a_redis_client_sees_a_hint_until_it_is_delivered() -> None:
    scenario = read_scenario(CHAPTER / "handoff.scenario")

    async def body(world: World) -> Report:
        report = await run_scenario(scenario, world)
        replicas, others = await placed(world)
        await kill(world, replicas[2])
        ok(await world.put(KEY, b"cheese", via=replicas[0], w=3))
        keeper = next(iter(await hints(world)))
        async with redis.asyncio.Redis(port=world.info(keeper).port, protocol=3) as client:
            assert keeper in others
            shown = await client.execute_command("KV.HINTS")  # type: ignore[no-untyped-call]
            assert shown == {replicas[2].encode(): 1}
        return report

    report = run_in("process", config_of(scenario), body)
    assert report.failure is None


# -- writes go on ----------------------------------------------------------------------------------


def test_writes_and_reads_go_on_with_one_replica_left() -> None:
    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        await kill(world, *replicas[1:])
        for via in (replicas[0], others[0]):
            ok(await put_seen(world, KEY, b"bread", via))
            assert ok(await world.get(KEY, via=via)) == (b"bread",)

    live(body)


def test_writes_and_reads_go_on_with_no_replica_left_and_all_of_them_catch_up() -> None:
    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        await kill(world, *replicas)
        written = await world.put(KEY, b"milk", via=others[0])
        assert (ok(written), written.took_ms < 20) == (
            (),
            True,
        )  # no request waits for nodes that are known to be down
        for value in (b"bread", b"cheese"):
            ok(await put_seen(world, KEY, value, others[1]))
        assert ok(await world.get(KEY, via=others[2])) == (b"cheese",)
        for other in others:
            assert await world.peek(other, KEY) == ()
        for replica in replicas:
            await world.restart(replica)
        await handed_back(world)
        for replica in replicas:
            assert await world.peek(replica, KEY) == (b"cheese",)

    live(body, nodes=6)


def test_a_stand_in_that_numbers_writes_never_uses_a_dot_twice() -> None:
    """Pitfall 9. Two blind writes through one stand-in are two siblings. This fails if a node uses one actor
    for all its writes: the second gets the dot of the first, and the replicas drop it."""

    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        await kill(world, *replicas)
        ok(await world.put(KEY, b"milk", via=others[0]))
        ok(await world.put(KEY, b"bread", via=others[0]))
        assert set(ok(await world.get(KEY, via=others[1]))) == {b"milk", b"bread"}
        for replica in replicas:
            await world.restart(replica)
        await handed_back(world)
        for replica in replicas:
            assert set(await world.peek(replica, KEY)) == {b"milk", b"bread"}

    live(body, nodes=6)


def test_a_stand_in_remembers_nothing_about_the_writes_it_numbered() -> None:
    """Otherwise, the stand-in would need memory forever for each key that was written while its replicas were
    away. This fails with one entry per key."""

    async def body(world: SimWorld) -> None:
        keys = [b"k%d" % i for i in range(40)]
        strange = [key for key in keys if "n6" not in await world.replicas(key)]
        assert strange
        await kill(world, NodeId("n1"), NodeId("n2"), NodeId("n3"))
        for key in strange:
            await world.put(key, b"v", via="n6")
        numbered = cast(SloppyNode, world.host("n6").node).actors
        assert numbered.begun > 0  # it did number some
        assert not numbered.last

    live(body, nodes=6)


def test_a_replica_numbers_all_its_writes_under_one_name_while_the_others_are_away() -> None:
    """Pitfall 10: the number of actors must not grow with every write."""

    async def body(world: SimWorld) -> None:
        replicas, _ = await placed(world)
        await kill(world, *replicas[1:])
        for i in range(10):
            ok(await put_seen(world, KEY, b"%d" % i, replicas[0]))
        copy = world.host(replicas[0]).node.store.peek(KEY, world.now_ms())
        assert isinstance(copy, Siblings)
        [(actor, _)] = copy.context.clock
        assert highest(copy.context, actor) == 10

    live(body)


def test_a_delete_that_a_replica_missed_is_delivered_too() -> None:
    async def body(world: SimWorld) -> None:
        replicas, _ = await placed(world)
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        await world.pause(replicas[2])
        await noticed_by(world, replicas[0], replicas[2], "failed")
        ok(await world.delete(KEY, via=replicas[0]))
        await world.resume(replicas[2])
        assert await world.peek(replicas[2], KEY) == (b"milk",)
        await handed_back(world)
        assert await world.peek(replicas[2], KEY) == ()
        assert ok(await world.get(KEY, via=replicas[2], r=1)) == ()

    live(body)


async def noticed_by(world: World, node: NodeId, other: NodeId, belief: str) -> None:
    async def all_believe() -> bool:
        return await world.belief(node, other) == belief

    await until(world, all_believe, 5)


def test_concurrent_writes_on_both_sides_of_a_partition_are_siblings_everywhere_after_it() -> None:
    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        left, right = [replicas[0], *others], replicas[1:]
        await world.partition([left, right])
        await noticed_by(world, replicas[0], replicas[1], "failed")
        await noticed_by(world, replicas[1], replicas[0], "failed")
        for via, value in ((replicas[0], b"milk"), (replicas[1], b"bread")):
            ok(await world.put(KEY, value, via=via))
        await world.heal()
        await handed_back(world)
        await world.sleep(1)
        for replica in replicas[1:]:
            assert set(await world.peek(replica, KEY)) == {b"milk", b"bread"}
        assert set(ok(await world.get(KEY))) == {b"milk", b"bread"}

    live(body)


# -- what a stand-in says to a read ----------------------------------------------------------------


def test_a_stand_in_without_the_key_does_not_make_it_missing() -> None:
    """Pitfall 5. This fails if `Answers.add` counts a stand-in like a replica, which answers later."""

    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        await kill(world, *replicas[1:])
        for other in others:
            await world.slow(replicas[0], other, 20)
        for via in others:
            assert ok(await world.get(KEY, via=via)) == (b"milk",)

    live(body)


def test_a_key_is_not_missing_just_because_all_its_replicas_are_away() -> None:
    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        await kill(world, *replicas)
        result = await world.get(KEY, via=others[0])
        assert (result.outcome is Outcome.OK, result.error) == (False, "QuorumNotReached")

    live(body, nodes=6)


def test_a_read_finds_a_write_that_only_hints_have() -> None:
    """It can still fail once the last replica is gone, because then other nodes stand in."""

    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        await kill(world, *replicas[1:])
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        await kill(world, replicas[0])
        assert ok(await world.get(KEY, via=others[0])) == (b"milk",)

    live(body)


def test_a_value_that_expired_while_all_replicas_are_away_does_not_come_back_from_a_hint() -> None:
    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        await kill(world, *replicas)
        ok(await world.put(KEY, b"milk", via=others[0], expires_ms=world.now_ms() + 1000))
        assert ok(await world.get(KEY, via=others[0])) == (b"milk",)
        await world.sleep(1)
        assert ok(await world.get(KEY, via=others[0])) == ()

    live(body)


@pytest.mark.parametrize("stage", [7, 8, 9])
@pytest.mark.parametrize("nodes", [3, 5])
def test_with_too_few_nodes_up_a_write_fails_at_once_and_leaves_nothing_behind(
    stage: int, nodes: int
) -> None:
    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        await kill(world, *others, *replicas[1:])
        written, read = await world.put(KEY, b"bread"), await world.get(KEY)
        for result in (written, read):
            assert (result.outcome, result.took_ms) == (Outcome.FAILED, 0)
        assert "Nothing was written" in written.text
        assert await world.peek(replicas[0], KEY) == (b"milk",)

    live(body, stage=stage, nodes=nodes)


# -- delivering hints ------------------------------------------------------------------------------


def test_a_hint_delivered_twice_and_late_changes_nothing() -> None:
    """Pitfall 17. This fails if `on_keep` stores whatever arrives: then milk is back."""

    async def body(world: SimWorld) -> None:
        replicas, _ = await placed(world)
        await kill(world, replicas[2])
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        seen = intercept(world, [HandBack], [[0.3, 0.9], [0.0]])
        await world.restart(replicas[2])
        await handed_back(world)
        ok(await put_seen(world, KEY, b"bread", replicas[0]))
        await world.sleep(2)
        assert len(seen) >= 2
        assert await world.peek(replicas[2], KEY) == (b"bread",)

    live(body)


@pytest.mark.long
def test_an_owner_that_dies_during_a_handoff_gets_all_hints_the_next_time() -> None:
    """Pitfall 17. This fails if hints are deleted when they are sent."""

    async def body(world: SimWorld) -> None:
        replicas, _ = await placed(world)
        await kill(world, replicas[2])
        keys = [b"%d" % i for i in range(900)]
        mine = [key for key in keys if replicas[2] in await world.replicas(key)]
        await asyncio.gather(*[world.put(key, b"milk", w=3) for key in mine])
        seen = intercept(world, [TookBack], [[0.0], []])
        await world.restart(replicas[2])

        async def second() -> bool:
            return len(seen) >= 2

        await until(world, second, 5)
        await kill(world, replicas[2])
        assert await hints(world)
        await world.restart(replicas[2], empty=False)
        await handed_back(world)
        assert (await world.count(replicas[2])).keys == len(mine)

    live(body, durable=True)


def test_replica_that_returns_after_its_hint_was_released_is_behind() -> None:
    """Pitfall 18: until stage 9 compares the replicas, only a read of this key repairs it."""
    told: list[AnyEvent] = []

    async def body(world: SimWorld) -> None:
        replicas, _ = await placed(world)
        await kill(world, replicas[2])
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        await handed_back(world)  # to the other replicas
        await world.restart(replicas[2])
        await world.sleep(3)
        assert await world.peek(replicas[2], KEY) == ()
        ok(await world.get(KEY, via=replicas[2], r=3))
        await world.sleep(0.1)
        assert await world.peek(replicas[2], KEY) == (b"milk",)

    live(body, told, hint_ttl_ms=500)
    assert [event.what for event in told if isinstance(event, Hinted)] == ["kept", "released"]


def test_while_members_come_and_go_no_acknowledged_write_is_lost() -> None:
    async def body(world: SimWorld) -> None:
        replicas, _ = await placed(world)
        keys = [b"%d" % i for i in range(60)]
        await kill(world, replicas[2])
        for key in keys:
            ok(await world.put(key, b"milk", via=replicas[0], w=3))
        await world.remove(replicas[2])
        await world.add("n7")
        await handed_back(world)
        for key in keys:
            assert ok(await world.get(key)) == (b"milk",)

    live(body, nodes=6)


@pytest.mark.long
def test_a_node_that_leaves_delivers_its_hints_first() -> None:
    """This fails if the node just leaves: then 300 copies are only on two replicas."""

    async def body(world: SimWorld) -> None:
        replicas, others = await placed(world)
        await kill(world, replicas[2])
        keys = [b"%d" % i for i in range(900)]
        mine = [key for key in keys if replicas[2] in await world.replicas(key)]
        await asyncio.gather(*[world.put(key, b"milk", w=3) for key in mine])
        await world.restart(replicas[2])
        await noticed(world)
        await world.remove(others[0])
        await handed_back(world)
        for key in mine:
            assert await world.peek(replicas[2], key) == (b"milk",)

    live(body, nodes=5)


def test_a_node_that_cannot_deliver_its_hints_does_not_leave() -> None:
    async def body(world: SimWorld) -> None:
        replicas, _ = await placed(world)
        await kill(world, replicas[2])
        ok(await world.put(KEY, b"milk", via=replicas[0], w=3))
        [keeper] = await hints(world)
        with pytest.raises(RingChangeFailed, match=f"{replicas[2]} didn't answer"):
            await world.remove(keeper)
        seen = await world.get(KEY, via=replicas[0])
        ok(await world.put(KEY, b"bread", via=replicas[0], w=3, context=seen.context))
        await world.restart(replicas[2])
        await handed_back(world)
        assert await world.peek(replicas[2], KEY) == (b"bread",)

    live(body, nodes=5)


def test_without_hints_the_quorum_is_strict() -> None:
    async def body(world: SimWorld) -> None:
        replicas = await world.replicas(KEY)
        await kill(world, *replicas[1:])
        assert (await world.put(KEY, b"bread", via=replicas[0])).outcome is Outcome.FAILED
        assert not any([await world.hints(node) for node in world.up()])

    live(body, hints=False)


def test_refusal_does_not_hide_that_another_replica_may_have_numbered_the_write() -> None:
    """n1 refuses to number w48, and n4 numbers it too slowly. If n3 did it again, one write would be two."""
    scenario = validated("""
cluster stage=8 seed=1000926 timeout=200ms gossip=100ms fanout=1 suspect=400ms fail=800ms hint-ttl=2s \
    chance=named
lose KeepHint of w48 from n4 to n3
lose Fetch of d50 from n3 to n4
lose Ping of d50 from n3 to n4
at 1505ms partition n2 n3 n4 n5 | n1
at 2333ms partition n1 n3 n4 | n2 n5
at 2364ms put k1 v48 via n3 as w48
at 2827ms del k1 via n3 as d50
at 3505ms heal
at 3666ms heal
heal
wait 10s
check no-lost-writes
check no-resurrection
check all-siblings
""")
    world = SimWorld(config_of(scenario))

    async def main() -> Report:
        async with world:
            return await run_scenario(scenario, world)

    assert world.run(main()).holds


def test_error_does_not_say_that_a_dead_replica_has_answered() -> None:
    with Cluster(stage=8, nodes=5) as cluster:
        cluster.run("kill n1\npartition n2 | others")
        assert "a stand-in for n1 stored it" in str(cluster.put("cart:42", "bread", via="n2"))
        assert "a stand-in for n1 answered" in str(cluster.get("cart:42", via="n2"))
