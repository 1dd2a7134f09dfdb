"""Test the behaviors of all stages in the simulator.

`LACKING` says what a stage can't do, and which stage fixes it. Where that is the lesson, a test shows it.
"""

from __future__ import annotations

import asyncio

import pytest

from kvlab.errors import Outcome
from kvlab.messages import NodeId
from kvlab.stages import STAGES, Stage
from kvlab.world.sim import SimWorld
from tests.helpers.operations import live, ok, replicas_hold
from tests.helpers.worlds import Body
from tests.stages.behaviors import (
    LACKING,
    behaviors_of,
    loses,
    replicas_agree_after_concurrent_writes,
    stage_id,
    stages_where,
)

every_stage = pytest.mark.parametrize("stage", STAGES, ids=stage_id)


def every_stage_where(claim: str) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("stage", stages_where(claim), ids=stage_id)


# -- what every stage does -----------------------------------------------------------------------


@pytest.mark.parametrize(
    ("stage", "behavior"),
    [
        pytest.param(stage, one, id=f"{stage_id(stage)}-{one.__name__}")
        for stage in STAGES
        for one in behaviors_of(stage)
    ],
)
def test_a_stage_has_this_behavior_in_the_simulator(stage: Stage, behavior: Body[None]) -> None:
    for seed in range(10 if behavior is replicas_agree_after_concurrent_writes else 1):
        live(stage, behavior, seed=seed)


@every_stage_where("a key can expire")
def test_a_key_with_a_time_to_live_is_gone_after_it(stage: Stage) -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"v", expires_ms=world.now_ms() + 1000))
        ok(await world.put(b"kept", b"v", expires_ms=world.now_ms() + 1000))
        ok(await world.put(b"kept", b"v"))  # a plain write takes the time to live away
        await world.sleep(0.9)
        assert ok(await world.get(b"k")) == (b"v",)
        await world.sleep(0.2)
        assert ok(await world.get(b"k")) == ()
        assert ok(await world.get(b"kept")) == (b"v",)
        for node in world.up():  # the expired keys are collected without any request
            assert b"k" not in await world.keys(node)

    live(stage, body)


@every_stage_where("a byte budget evicts")
def test_a_node_keeps_its_byte_budget_and_evicts_the_least_recently_used_keys(stage: Stage) -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"hot", b"v" * 100))
        for i in range(300):
            ok(await world.put(b"k%d" % i, b"v" * 100))
            assert ok(await world.get(b"hot")) == (b"v" * 100,)
        for node in world.up():
            assert 0 < (await world.count(node)).held_bytes <= 4096
        assert ok(await world.get(b"k0")) == ()
        assert ok(await world.get(b"k299")) == (b"v" * 100,)

    live(stage, body, memory_bytes=4096)


@every_stage_where("a byte budget evicts")
def test_a_value_larger_than_the_budget_is_refused_and_changes_nothing(stage: Stage) -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"small"))
        for via in [node for node in world.up() if node not in await world.replicas(b"k")] or world.up():
            result = await world.put(b"k", b"v" * 5000, via=via)
            assert result.outcome is Outcome.FAILED, result
        assert set((await replicas_hold(world, b"k")).values()) == {(b"small",)}

    live(stage, body, memory_bytes=4096)


@pytest.mark.parametrize("stage", [3, 4])
def test_a_coordinating_replica_refuses_a_value_larger_than_its_budget_too(stage: int) -> None:
    async def body(world: SimWorld) -> None:
        for via in await world.replicas(b"k"):
            assert (await world.put(b"k", b"v" * 5000, via=via)).outcome is Outcome.FAILED

    live(stage, body, memory_bytes=4096)


# -- what is lost with a node, and with a zone ---------------------------------------------------


@every_stage_where("the loss of a zone loses no key")
def test_losing_a_zone_loses_no_key(stage: Stage) -> None:
    async def body(world: SimWorld) -> None:
        assert await loses(world, [node for node in world.up() if world.info(node).member.zone == "z2"]) == []

    live(stage, body, nodes=6, zones=2, n=2)


@pytest.mark.parametrize("stage", [1, 3])
def test_with_one_copy_a_dead_node_loses_its_keys_and_no_others(stage: int) -> None:
    async def body(world: SimWorld) -> None:
        owned = [b"k%d" % i for i in range(40)]
        owned = [key for key in owned if (await world.replicas(key))[0] == "n1"]
        assert owned
        assert await loses(world, [NodeId("n1")]) == owned

    live(stage, body)


@pytest.mark.parametrize(
    ("stage", "dead"),
    [(stage, 1) for claim, stage in LACKING if claim == "a write goes on while a replica is away"]
    + [(stage, 2) for stage in (5, 6, 7)]
    + [(10, 3)],
)
def test_a_stage_takes_no_write_with_this_many_dead_replicas(stage: int, dead: int) -> None:
    async def body(world: SimWorld) -> None:
        for replica in (await world.replicas(b"k"))[-dead:]:
            await world.kill(replica)
        via = next(iter(world.up()), NodeId("n1"))
        assert (await world.put(b"k", b"v", via=via)).outcome is not Outcome.OK

    live(stage, body)


def test_only_the_keys_of_an_owner_that_does_not_answer_are_unavailable() -> None:
    """Stage 3: the outcome is unknown, because the owner may have done the write. When it goes on, it has."""

    async def body(world: SimWorld) -> None:
        for i in range(20):
            key = b"k%d" % i
            owner = (await world.replicas(key))[0]
            await world.pause(owner)
            via = next(node for node in world.up())
            assert (await world.put(key, b"v", via=via)).outcome is Outcome.UNKNOWN
            await world.resume(owner)
            await world.sleep(0.01)
            assert await world.peek(owner, key) == (b"v",)

    live(3, body)


# -- stage 4: all or one -------------------------------------------------------------------------


def test_stage_4_with_w_n_answers_unknown_if_one_replica_is_dead() -> None:
    async def body(world: SimWorld) -> None:
        replicas = await world.replicas(b"k")
        await world.kill(replicas[-1])
        via = next(node for node in world.up())
        result = await world.put(b"k", b"v", via=via)
        assert (result.outcome, result.error) == (Outcome.UNKNOWN, "ReplicasMissing")
        assert f"{replicas[-1]} didn't answer (needed 3 of 3)" in result.text
        assert set((await replicas_hold(world, b"k")).values()) == {(b"v",)}  # the others have it
        assert ok(await world.get(b"k", via=via)) == (b"v",)

    live(4, body)


def test_stage_4_with_w_1_loses_an_acknowledged_write_with_its_only_node() -> None:
    """This is the weakness that the header of stage 4 states: w=1 is the promise of one machine."""

    async def body(world: SimWorld) -> None:
        replicas = await world.replicas(b"k")
        one, rest = replicas[0], [node for node in world.up() if node != replicas[0]]
        await world.partition([[one], rest])
        assert (await world.put(b"k", b"v", via=one, w=1)).outcome is Outcome.OK
        await world.sleep(0.1)  # what it sent to the others is lost in the cut
        await world.kill(one)
        await world.heal()
        assert ok(await world.get(b"k", via=rest[0])) == ()

    live(4, body)


def test_two_concurrent_writes_may_leave_the_replicas_different() -> None:
    """Stage 4, on a healthy network. Some seed shows it, and then it's luck which copy a read finds."""
    different = []
    for seed in range(20):

        async def body(world: SimWorld, seed: int = seed) -> None:
            both = await asyncio.gather(*(world.put(b"k", via.encode(), via=via) for via in ("n1", "n2")))
            assert [result.outcome for result in both] == [Outcome.OK, Outcome.OK]
            if len(set((await replicas_hold(world, b"k")).values())) > 1:
                different.append(seed)

        live(4, body, seed=seed)
    assert different
    assert len(different) < 20


# -- outcomes say no more than is true -----------------------------------------------------------


@pytest.mark.long
@pytest.mark.corpus
@every_stage
@pytest.mark.parametrize("seed", range(6))
def test_an_outcome_matches_what_the_replicas_have(stage: Stage, seed: int) -> None:
    """ok: enough replicas have the write. failed: none has it or ever will. unknown: both are possible."""
    budget = not (stage.versioned or stage.leader)

    async def body(world: SimWorld) -> None:
        seen: set[Outcome] = set()
        replicas = await world.replicas(b"k")
        for i in range(60):
            key = b"k%d" % i
            replicas = await world.replicas(key)
            large = i % 10 == 9 and budget  # too large to be stored
            stranger = next((node for node in world.up() if node not in replicas), "n1")
            via = NodeId(stranger) if large else world.up()[i % len(world.up())]
            others = [node for node in world.up() if node != via]
            if others and i % 3 == 0:
                await world.partition([[via], others])
            elif others and i % 3 == 1:
                await world.lose(via, None, 0.4)
            value = b"v" * (5000 if large else 5)
            result = await world.put(key, value, via=via)
            if others:
                await world.heal()
                await world.sleep(0.5)
            held = list((await replicas_hold(world, key)).values())
            seen.add(result.outcome)
            if result.outcome is Outcome.OK:
                assert held.count((value,)) >= (world.config.w or len(replicas)), result
            elif result.outcome is Outcome.FAILED:
                assert held == [()] * len(replicas), result
        assert Outcome.OK in seen
        assert (Outcome.FAILED in seen) or not budget
        assert (Outcome.UNKNOWN in seen) == (len(world.up()) > 1)

    live(stage, body, seed=seed, memory_bytes=4096 if budget else None)


def test_when_a_coordinator_dies_new_requests_fail_and_running_ones_are_unknown() -> None:
    async def body(world: SimWorld) -> None:
        await world.pause("n1")
        putting = asyncio.ensure_future(world.put(b"k", b"v", via="n1"))
        await world.sleep(0.01)
        await world.kill("n1")
        assert (await putting).outcome is Outcome.UNKNOWN
        assert (await world.put(b"k", b"v", via="n1")).outcome is Outcome.FAILED

    for stage in STAGES:
        live(stage, body)


def test_every_entry_of_lacking_names_a_stage_and_a_claim() -> None:
    """So no stage is left out of a test for a reason that is gone."""
    claims = {
        "any node coordinates",
        "the loss of a node loses no key",
        "the loss of a zone loses no key",
        "a write goes on while a replica is away",
        "a write goes on with one replica left",
        "replicas agree after concurrent writes",
        "a byte budget evicts",
        "a key can expire",
    }
    assert {name for name, _ in LACKING} == claims
    assert {number for _, number in LACKING} <= {stage.number for stage in STAGES}
