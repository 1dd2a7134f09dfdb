"""Stage 2 while a cable is cut: cp refuses writes, ap takes them on both sides. All but one test run in the
simulator. The last one uses real processes and a Redis client."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from random import Random

import pytest
import redis

from kvlab.check.durability import stale_reads
from kvlab.check.history import Operation
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.errors import Outcome, UserError
from kvlab.messages import NodeId
from kvlab.trace.events import AnyEvent, Believed, Locked, Overwritten, Sent
from kvlab.world.control_messages import Result
from kvlab.world.sim import SimWorld
from kvlab.world.world import World
from tests.helpers.worlds import run_in, until

N1, N2, N3 = NodeId("n1"), NodeId("n2"), NodeId("n3")
DETECTION_S = 1.5
"""After a second of silence a node is suspected, so by then every node knows of the cut."""
RECONCILED_S = 1.0
"""A few heartbeats: by then nodes that can reach each other again have exchanged their copies."""


def live(
    choice: str, body: Callable[[SimWorld], Awaitable[None]], seed: int = 1, durable: bool = False
) -> list[AnyEvent]:
    """Run the body on a cluster. Return all events."""
    world = SimWorld(ClusterConfig(stage=2, choice=choice, seed=seed, timeout_ms=100, durable=durable))
    told: list[AnyEvent] = []
    world.watch(told.append)

    async def lived() -> None:
        async with world:
            await body(world)

    world.run(lived())
    return told


def overwritten(told: list[AnyEvent]) -> list[tuple[NodeId, bytes, tuple[bytes, ...], tuple[bytes, ...]]]:
    return [
        (event.node, event.key, event.values, event.by) for event in told if isinstance(event, Overwritten)
    ]


async def cut(world: World, *groups: list[str], found_out: bool = True) -> None:
    await world.partition(groups)
    if found_out:
        await world.sleep(DETECTION_S)


async def heal(world: World) -> None:
    await world.heal()
    await world.sleep(RECONCILED_S)


async def put(world: World, value: str, via: str, key: bytes = b"k") -> None:
    """Write, expect ok, and leave ap some time to tell the other nodes."""
    result = await world.put(key, value.encode(), via=via)
    assert result.outcome is Outcome.OK, result
    await world.sleep(0.02)


async def stored_everywhere(world: World, key: bytes = b"k") -> list[tuple[bytes, ...]]:
    return [await world.peek(node, key) for node in world.up()]


async def reads(world: World, key: bytes = b"k") -> list[tuple[bytes, ...]]:
    results = [await world.get(key, via=node) for node in world.up()]
    assert {result.outcome for result in results} == {Outcome.OK}, results
    return [result.values for result in results]


def says(result: Result) -> tuple[str, str]:
    return str(result.outcome), result.error


# -- the choice --------------------------------------------------------------------------------------


def test_ca_is_refused_and_the_error_explains_why() -> None:
    with pytest.raises(UserError, match=r"a write arrives on one side"):
        checked(ClusterConfig(stage=2, choice="ca"))


@pytest.mark.parametrize("config", [ClusterConfig(stage=2, r=1), ClusterConfig(stage=2, w=3)])
def test_r_and_w_are_refused_because_the_choice_decides(config: ClusterConfig) -> None:
    with pytest.raises(UserError, match="as you chose"):
        checked(config)


# -- cp: a cut locks writes ---------------------------------------------------------------------------


def test_nodes_notice_a_cut_when_answers_stop() -> None:
    async def body(world: SimWorld) -> None:
        await world.sleep(0.5)
        await cut(world, ["n1"], ["n2", "n3"], found_out=False)
        await world.sleep(0.5)
        assert {await world.belief(a, b) for a in world.up() for b in world.up() if a != b} == {"alive"}
        await world.sleep(DETECTION_S)
        seen = {(a, b): await world.belief(a, b) for a in world.up() for b in world.up() if a != b}
        assert {pair for pair, belief in seen.items() if belief == "suspect"} == {
            (N1, N2), (N1, N3), (N2, N1), (N3, N1)
        }  # fmt: skip

    told = live("cp", body)
    assert [e.missing for e in told if isinstance(e, Locked) and e.node == N2][-1] == (N1,)


@pytest.mark.parametrize("via", ["n1", "n2"])
def test_cp_refuses_writes_on_both_sides_of_a_cut_and_stores_nothing(via: str) -> None:
    async def body(world: SimWorld) -> None:
        await put(world, "before", "n3")
        await cut(world, ["n1"], ["n2", "n3"])
        for refused in (await world.put(b"k", b"during", via=via), await world.delete(b"k", via=via)):
            assert says(refused) == ("failed", "WritesLocked")
            assert refused.took_ms == 0
            assert ("n1 can't reach n2 and n3" if via == "n1" else "n2 can't reach n1") in refused.text
        assert await stored_everywhere(world) == [(b"before",)] * 3
        await heal(world)
        assert await stored_everywhere(world) == [(b"before",)] * 3

    live("cp", body)


def test_cp_answers_reads_during_a_cut_and_takes_writes_again_after_the_heal() -> None:
    async def body(world: SimWorld) -> None:
        await put(world, "before", "n1")
        await world.sleep(0.1)
        await cut(world, ["n1"], ["n2"], ["n3"])
        assert await reads(world) == [(b"before",)] * 3
        await heal(world)
        for via in world.up():
            await put(world, f"after by {via}", via)
        assert await reads(world) == [(b"after by n3",)] * 3

    told = live("cp", body)
    for node in (N1, N2, N3):
        missing = [event.missing for event in told if isinstance(event, Locked) and event.node == node]
        assert len(max(missing, key=len)) == 2
        assert missing[-1] == ()


def test_a_slow_network_is_not_a_cut() -> None:
    """Answers that take longer than the silence that makes a suspect still come one after the other."""

    async def body(world: SimWorld) -> None:
        await world.sleep(0.1)
        for slower in range(100, 1300, 300):
            await world.slow("n1", None, slower)
            await world.sleep(3)
        assert await world.belief("n1", "n2") == await world.belief("n2", "n1") == "alive"

    told = live("cp", body)
    assert not [event for event in told if isinstance(event, Locked) and event.missing]


def test_cp_refuses_writes_until_the_last_cut_has_healed() -> None:
    async def body(world: SimWorld) -> None:
        await cut(world, ["n1"], ["n2"], ["n3"])
        await cut(world, ["n1", "n2"], ["n3"])
        for via in world.up():
            assert says(await world.put(b"k", b"v", via=via)) == ("failed", "WritesLocked")
        assert await world.belief("n1", "n2") == "alive"
        await heal(world)
        await put(world, "v", "n3")

    live("cp", body)


def test_both_ends_notice_a_cable_that_is_cut_in_one_direction() -> None:
    async def body(world: SimWorld) -> None:
        world.faults.set(N1, N2, loss=1.0)
        await world.sleep(DETECTION_S)
        assert [await world.belief(a, b) for a, b in (("n1", "n2"), ("n2", "n1"))] == ["suspect", "suspect"]
        assert [await world.belief("n3", other) for other in ("n1", "n2")] == ["alive", "alive"]
        assert says(await world.put(b"k", b"v", via="n2")) == ("failed", "WritesLocked")
        assert says(await world.put(b"k", b"v", via="n3")) == ("ok", "")  # all three have it
        assert await stored_everywhere(world) == [(b"v",)] * 3

    live("cp", body)


@pytest.mark.long
def test_cp_refuses_writes_until_a_dead_node_is_back_and_has_everything() -> None:
    async def body(world: SimWorld) -> None:
        for i in range(500):  # several chunks
            await put(world, "v", "n1", b"k%d" % i)
        await world.kill("n2")
        await world.sleep(DETECTION_S)
        assert says(await world.put(b"k", b"v", via="n1")) == ("failed", "WritesLocked")
        assert len(await reads(world, b"k7")) == 2
        await world.restart("n2")
        assert (await world.get(b"k499", via="n2")).values == (b"v",)  # it waits until n2 has them
        assert (await world.count("n2")).keys == 500
        await heal(world)
        await put(world, "v", "n2")

    live("cp", body)


def test_with_cp_a_restarted_node_serves_nothing_before_it_has_copied_from_all_others() -> None:
    async def body(world: SimWorld) -> None:
        await put(world, "v", "n1")
        await world.kill("n1")
        await cut(world, ["n1", "n2"], ["n3"], found_out=False)
        await world.restart("n1")
        await world.sleep(DETECTION_S)
        assert await world.peek("n1", b"k") == (b"v",)  # from n2. It can't know what n3 has
        assert says(await world.get(b"k", via="n1")) == ("failed", "Busy")
        assert says(await world.put(b"k", b"w", via="n1")) == ("failed", "WritesLocked")
        await heal(world)
        assert await reads(world) == [(b"v",)] * 3

    live("cp", body)


# -- cp: a write on its way -----------------------------------------------------------------------------


def test_a_write_that_the_cut_catches_halfway_is_unknown_and_seen_on_one_side_until_the_heal() -> None:
    """What is still broken with cp."""

    async def body(world: SimWorld) -> None:
        await put(world, "old", "n1")
        await cut(world, ["n1"], ["n2", "n3"], found_out=False)
        assert says(await world.put(b"k", b"new", via="n2")) == ("unknown", "ReplicasMissing")
        assert await reads(world) == [(b"old",), (b"new",), (b"new",)]
        await world.sleep(DETECTION_S)
        assert await reads(world) == [(b"old",), (b"new",), (b"new",)]
        await heal(world)
        assert await reads(world) == [(b"new",)] * 3

    live("cp", body)


def test_with_cp_two_reads_during_a_write_may_find_the_new_value_and_then_the_old_one() -> None:
    """So even without a cut it isn't linearizable."""

    async def body(world: SimWorld) -> None:
        await put(world, "old", "n1")
        await world.slow("n3", "n1", 20)
        writing = asyncio.ensure_future(world.put(b"k", b"new", via="n3"))
        await world.sleep(0.01)
        assert await reads(world) == [(b"old",), (b"new",), (b"new",)]
        assert (await writing).outcome is Outcome.OK
        assert await reads(world) == [(b"new",)] * 3

    live("cp", body)


async def client(world: SimWorld, number: int, random: Random, history: list[Operation]) -> None:
    """Read and write two keys, one operation after the other. No value is written twice."""
    for i in range(40):
        await world.sleep(random.uniform(0, 0.15))
        key, via = random.choice([b"a", b"b"]), random.choice(world.members())
        begun, value = world.at_ms(), b"%d-%d" % (number, i)
        write = random.random() < 0.5
        result = await (world.put(key, value, via=via) if write else world.get(key, via=via))
        kind, written = ("put", value) if write else ("get", None)
        history.append(
            Operation(kind, key, via, begun, world.at_ms(), result.outcome, written, result.values)
        )


async def trouble(world: SimWorld, random: Random) -> None:
    """Cut cables, pause nodes, lose messages, set clocks wrong, and restart nodes, some of them empty."""
    for _ in range(4):
        victim = random.choice(world.members())
        others = [node for node in world.members() if node != victim]
        match random.randrange(5):
            case 0:
                await world.partition([[victim], others])
                await world.sleep(random.uniform(0.05, 2))
                await world.heal()
            case 1:
                await world.pause(victim)
                await world.sleep(random.uniform(0.05, 2))
                await world.resume(victim)
            case 2:
                await world.lose(victim, None, 0.3)
                await world.sleep(1)
                await world.heal()
            case 3:
                await world.skew(victim, random.randrange(-5000, 5000))
            case _:
                await world.kill(victim)
                await world.sleep(random.uniform(0, 2))
                await world.restart(victim)
        await world.sleep(random.uniform(0, 1))


def lived_through(choice: str, seed: int) -> list[Operation]:
    history: list[Operation] = []

    async def body(world: SimWorld) -> None:
        clients = [client(world, i, Random(f"{seed} {i}"), history) for i in range(4)]
        await asyncio.gather(trouble(world, Random(f"{seed} trouble")), *clients)
        await heal(world)
        for key in (b"a", b"b"):
            for node in world.up():
                begun = world.at_ms()
                result = await world.get(key, via=node)
                assert result.outcome is Outcome.OK, result
                ended = world.at_ms()
                history.append(Operation("get", key, node, begun, ended, found=result.values))

    live(choice, body, seed, durable=seed % 2 == 1)
    return history


@pytest.mark.parametrize("seed", range(20))
def test_with_cp_every_node_returns_an_acknowledged_write_or_a_later_one(seed: int) -> None:
    history = lived_through("cp", seed)
    assert {op.outcome for op in history if op.kind == "put"} >= {Outcome.OK}
    assert stale_reads(history) == []


def test_with_ap_a_read_may_miss_an_acknowledged_write() -> None:
    """So the test above can fail."""
    assert any(stale_reads(lived_through("ap", seed)) for seed in range(5))


# -- ap: take writes on every side ---------------------------------------------------------------------------


def test_ap_takes_writes_on_both_sides_and_reports_the_one_it_overwrites_at_heal() -> None:
    async def body(world: SimWorld) -> None:
        await put(world, "100", "n1", b"balance")
        await put(world, "same", "n1", b"untouched")
        await cut(world, ["n1"], ["n2", "n3"])
        await put(world, "40", "n1", b"balance")
        await put(world, "30", "n3", b"balance")
        assert await stored_everywhere(world, b"balance") == [(b"40",), (b"30",), (b"30",)]
        await put(world, "here alone", "n1", b"left")
        await put(world, "there alone", "n2", b"right")
        await heal(world)
        assert await reads(world, b"balance") == [(b"30",)] * 3
        assert await reads(world, b"left") == [(b"here alone",)] * 3
        assert await reads(world, b"right") == [(b"there alone",)] * 3
        await heal(world)

    assert overwritten(live("ap", body)) == [(N1, b"balance", (b"40",), (b"30",))]


def test_ap_reports_only_the_last_write_of_the_side_that_lost() -> None:
    async def body(world: SimWorld) -> None:
        await cut(world, ["n1"], ["n2", "n3"])
        await put(world, "first", "n2")
        await put(world, "second", "n3")
        await put(world, "elsewhere", "n1")
        await heal(world)
        assert await reads(world) == [(b"elsewhere",)] * 3

    assert overwritten(live("ap", body)) == [(N3, b"k", (b"second",), (b"elsewhere",))]


def test_ap_reports_what_a_write_right_after_the_heal_overwrites() -> None:
    async def body(world: SimWorld) -> None:
        await cut(world, ["n1"], ["n2", "n3"])
        await put(world, "here", "n3")
        await world.heal()
        await put(world, "after the heal", "n1")  # n1 doesn't know the other write yet
        await world.sleep(RECONCILED_S)
        assert await reads(world) == [(b"after the heal",)] * 3

    assert overwritten(live("ap", body)) == [(N3, b"k", (b"here",), (b"after the heal",))]


def test_ap_reports_a_write_that_loses_right_after_the_heal() -> None:
    """All nodes confirm it, because they have something newer. That isn't a success."""

    async def body(world: SimWorld) -> None:
        await world.skew("n1", 60_000)
        await cut(world, ["n1"], ["n2", "n3"])
        await put(world, "by a fast clock", "n1")
        await world.heal()
        await put(world, "after the heal", "n2")
        await world.sleep(RECONCILED_S)
        assert await reads(world) == [(b"by a fast clock",)] * 3

    assert overwritten(live("ap", body)) == [(N2, b"k", (b"after the heal",), (b"by a fast clock",))]


def test_at_heal_a_later_delete_wins_over_a_write_and_nothing_deleted_comes_back() -> None:
    async def body(world: SimWorld) -> None:
        for key in (b"k", b"gone"):
            await put(world, "v", "n1", key)
        await cut(world, ["n1"], ["n2", "n3"])
        await put(world, "kept here", "n1")
        assert (await world.delete(b"k", via="n2")).outcome is Outcome.OK
        assert (await world.delete(b"gone", via="n1")).outcome is Outcome.OK
        await heal(world)
        assert await reads(world) == [()] * 3
        assert await reads(world, b"gone") == [()] * 3

    assert overwritten(live("ap", body)) == [(N1, b"k", (b"kept here",), ())]


def test_ap_overwrites_nothing_if_each_side_writes_its_own_keys() -> None:
    async def body(world: SimWorld) -> None:
        for key in (b"a", b"b", b"c"):
            await put(world, "v", "n1", key)
        await cut(world, ["n1"], ["n2"], ["n3"])
        for key, via in ((b"a", "n1"), (b"b", "n2"), (b"c", "n3")):
            await put(world, "w", via, key)
        await heal(world)
        for key in (b"a", b"b", b"c"):
            assert await reads(world, key) == [(b"w",)] * 3

    assert overwritten(live("ap", body)) == []


def test_at_heal_a_fast_clock_wins_over_a_later_write() -> None:
    """What is still broken with ap."""

    async def body(world: SimWorld) -> None:
        await world.skew("n1", 60_000)
        await cut(world, ["n1"], ["n2", "n3"])
        await put(world, "early, by a fast clock", "n1")
        await world.sleep(5)
        await put(world, "five seconds later", "n2")
        await heal(world)
        assert await reads(world) == [(b"early, by a fast clock",)] * 3

    assert overwritten(live("ap", body)) == [
        (N2, b"k", (b"five seconds later",), (b"early, by a fast clock",))
    ]


@pytest.mark.parametrize("choice", ["cp", "ap"])
def test_without_a_cut_a_slow_clock_loses_nothing(choice: str) -> None:
    """A write gets a later timestamp than the copy it replaces, whatever the clock says."""

    async def body(world: SimWorld) -> None:
        await world.skew("n1", -60_000)
        await put(world, "first", "n2")
        await world.sleep(0.1)
        await put(world, "second", "n1")
        await world.sleep(0.1)
        assert await reads(world) == [(b"second",)] * 3

    live(choice, body)


def test_a_lost_message_only_delays_a_write() -> None:
    async def body(world: SimWorld) -> None:
        await world.lose("n1", None, 0.4)
        for i in range(100):
            await put(world, "v", "n1", b"k%d" % i)
        await heal(world)
        await until(world, lambda: everywhere(world, 100))

    live("ap", body)


async def everywhere(world: World, keys: int) -> bool:
    return [(await world.count(node)).keys for node in world.up()] == [keys] * 3


@pytest.mark.long
def test_a_node_that_restarts_empty_gets_everything_and_overwrites_nothing() -> None:
    async def body(world: SimWorld) -> None:
        for i in range(500):
            await put(world, "v", "n1", b"k%d" % i)
        await world.kill("n2")
        await put(world, "w", "n1", b"k0")
        await world.restart("n2")
        assert (await world.get(b"k0", via="n2")).values == (b"w",)
        assert (await world.get(b"k499", via="n2")).values == (b"v",)
        await heal(world)
        assert await everywhere(world, 500)

    assert overwritten(live("ap", body)) == []


def test_a_paused_node_gets_a_dead_nodes_write_from_the_third() -> None:
    """The paused node doesn't know that it missed something, so it doesn't ask. The third node sends it."""

    async def body(world: SimWorld) -> None:
        await world.sleep(0.1)
        await world.pause("n1")
        await cut(world, ["n1"], ["n2", "n3"])
        await put(world, "v", "n3")
        await world.kill("n3")
        await world.heal()
        await world.resume("n1")
        await world.sleep(RECONCILED_S)
        assert await stored_everywhere(world) == [(b"v",)] * 2

    live("ap", body)


@pytest.mark.parametrize("choice", ["cp", "ap"])
def test_durable_nodes_can_all_die_at_once_and_lose_nothing(choice: str) -> None:
    async def body(world: SimWorld) -> None:
        await put(world, "v", "n1")
        assert (await world.delete(b"gone", via="n2")).outcome is Outcome.OK
        await world.sleep(0.1)
        for node in world.members():
            await world.kill(node)
        for node in world.members():
            await world.restart(node)
        await world.sleep(RECONCILED_S)
        assert await reads(world) == [(b"v",)] * 3
        assert await reads(world, b"gone") == [()] * 3
        await put(world, "w", "n3")
        assert await reads(world) == [(b"w",)] * 3

    assert overwritten(live(choice, body, durable=True)) == []


def test_with_ap_a_node_that_restarts_alone_becomes_available() -> None:
    async def body(world: SimWorld) -> None:
        await put(world, "v", "n1")
        await world.kill("n1")
        await cut(world, ["n1"], ["n2", "n3"])
        await world.restart("n1")
        await put(world, "w", "n1", b"other")
        await world.sleep(DETECTION_S)
        assert (await world.get(b"k", via="n1")).took_ms == 0  # it has stopped waiting for the others
        await heal(world)
        assert await reads(world) == [(b"v",)] * 3
        assert await reads(world, b"other") == [(b"w",)] * 3

    live("ap", body)


def test_a_request_lost_during_a_partition_does_no_harm_after_the_heal() -> None:
    """Its timeout comes after the heal."""

    async def body(world: SimWorld) -> None:
        await world.sleep(0.1)
        await cut(world, ["n1"], ["n2", "n3"])
        world.host("n1").config = ClusterConfig(stage=2, timeout_ms=3000)
        await put(world, "v", "n1")
        await heal(world)
        await world.sleep(5)

    told = live("ap", body)
    beliefs = [e.belief for e in told if isinstance(e, Believed) and (e.node, e.peer) == (N1, N2)]
    assert beliefs == ["alive", "suspect", "alive"]


# -- pauses ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("choice", ["cp", "ap"])
def test_a_node_that_was_paused_suspects_no_other_when_it_resumes(choice: str) -> None:
    async def body(world: SimWorld) -> None:
        await world.sleep(0.5)
        await world.pause("n1")
        await world.sleep(30)
        await world.resume("n1")
        await world.sleep(3)

    told = live(choice, body)
    suspected = [
        (event.node, event.peer)
        for event in told
        if isinstance(event, Believed) and event.belief == "suspect"
    ]
    assert sorted(suspected) == [(N2, N1), (N3, N1)]


def test_a_node_that_was_paused_catches_up_when_it_resumes() -> None:
    async def body(world: SimWorld) -> None:
        await world.sleep(0.5)
        await world.pause("n1")
        await world.sleep(DETECTION_S)
        await put(world, "meanwhile", "n2")
        await world.resume("n1")
        await world.sleep(RECONCILED_S)
        assert await reads(world) == [(b"meanwhile",)] * 3

    assert overwritten(live("ap", body)) == []


# -- when nothing happens ----------------------------------------------------------------------------------


@pytest.mark.parametrize("choice", ["cp", "ap"])
def test_an_idle_cluster_sends_only_heartbeats(choice: str) -> None:
    since = 0.0

    async def body(world: SimWorld) -> None:
        nonlocal since
        await cut(world, ["n1"], ["n2", "n3"])
        await world.put(b"k", b"v", via="n1")
        await heal(world)
        await put(world, "w", "n2")
        await world.sleep(0.5)
        since = world.at_ms()
        await world.sleep(5)

    told = live(choice, body)
    kinds = [event.kind for event in told if isinstance(event, Sent) and event.at_ms > since]
    assert set(kinds) == {"Beat", "Heard"}
    assert 24 <= kinds.count("Beat") / (3 * 2) <= 25


# -- on real processes, by a real client -------------------------------------------------------------------


@pytest.mark.processes
def test_a_redis_client_gets_a_locked_error_with_the_reason() -> None:
    async def body(world: World) -> None:
        port = world.info("n1").port

        def say(*words: str) -> object:
            with redis.Redis(port=port, protocol=2) as connection:
                return connection.execute_command(*words)

        assert await asyncio.to_thread(say, "SET", "k", "v")
        await world.partition([["n1"], ["n2", "n3"]])
        await until(world, lambda: suspects(world))
        with pytest.raises(redis.ResponseError, match=r"^LOCKED n1 can't reach n2 and n3"):
            await asyncio.to_thread(say, "SET", "k", "w")
        assert await asyncio.to_thread(say, "GET", "k") == b"v"
        with pytest.raises(redis.ResponseError, match="only consensus"):
            await asyncio.to_thread(say, "INCR", "k")
        with pytest.raises(redis.ResponseError, match="as you chose"):
            await asyncio.to_thread(say, "KV.PUT", "k", "w", "W", "2")

    async def suspects(world: World) -> bool:
        return await world.belief("n1", "n3") == await world.belief("n1", "n2") == "suspect"

    run_in("process", ClusterConfig(stage=2, timeout_ms=300), body)
