"""Stage 6: a write replaces what its client has seen, and nothing else."""

from __future__ import annotations

import asyncio
import sys
from pathlib import Path
from typing import Any

import pytest
import redis.asyncio
from redis.exceptions import ResponseError

from kvlab.config import ClusterConfig
from kvlab.copies import NOTHING, Actor, Context, Dot, Siblings
from kvlab.core.clocks import node_of
from kvlab.core.contexts import context_in, context_of
from kvlab.core.placement import Placement
from kvlab.core.ring import Ring, joined, left
from kvlab.errors import Outcome, UserError
from kvlab.messages import Forwarded, Member, Message, NodeId, RingIs, decode
from kvlab.trace.events import AnyEvent, Delivered, Repaired, Sent
from kvlab.world.sim import SimWorld
from kvlab.world.world import World
from tests.helpers.network import meddle
from tests.helpers.operations import live, ok, placed, put_seen, replicas_hold, say, settled
from tests.helpers.worlds import run_in


async def read(world: World, via: NodeId | None = None, r: int | None = None) -> set[bytes]:
    values = ok(await world.get(b"k", via=via, r=r))
    assert len(set(values)) == len(values)
    return set(values)


def copy_on(world: SimWorld, node: NodeId) -> Siblings:
    """Return everything that this node has for k, including tombstones and context."""
    copy = world.host(node).node.store.peek(b"k", world.now_ms())
    assert isinstance(copy, Siblings)
    return copy


# -- siblings --------------------------------------------------------------------------------------


def test_a_write_replaces_another_only_if_its_client_has_seen_that() -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"x", via="n1"))
        ok(await world.put(b"k", b"y", via="n2"))
        assert await read(world) == {b"x", b"y"}
        ok(await put_seen(world, b"k", b"both", NodeId("n3")))
        assert await read(world) == {b"both"}
        await settled(world)
        assert set((await replicas_hold(world, b"k")).values()) == {(b"both",)}

    live(6, body)


def test_a_client_replaces_its_own_writes_without_reading() -> None:
    async def body(world: SimWorld) -> None:
        context = b""
        for i in range(10):
            written = await world.put(b"k", b"%d" % i, via=world.up()[i % 5], context=context)
            ok(written)
            context = written.context
        assert await read(world) == {b"9"}

    live(6, body)


def test_two_clients_that_take_turns_make_two_siblings_and_not_99() -> None:
    """Riak's sibling explosion: the clients never read, and each continues from its own last write."""

    async def body(world: SimWorld) -> None:
        contexts = {b"a": b"", b"b": b""}
        for i in range(99):
            client = b"ab"[i % 2 :][:1]
            written = await world.put(
                b"k", b"%s%d" % (client, i), via=world.up()[i % 5], context=contexts[client]
            )
            ok(written)
            contexts[client] = written.context
        assert await read(world) == {b"a98", b"b97"}

    live(6, body)


def test_a_context_names_only_replicas_of_the_key() -> None:
    """This is true for any coordinator. Otherwise, contexts would grow with the cluster."""

    async def body(world: SimWorld) -> None:
        for i in range(20):
            ok(await put_seen(world, b"k", b"%d" % i, world.up()[i % 5]))
        context = context_of((await world.get(b"k")).context)
        assert {node_of(actor) for actor, _ in context.clock} <= set(await world.replicas(b"k"))
        assert len(context.clock) <= 3
        assert sum(count for _, count in context.clock) == 20
        assert not context.dots

    live(6, body)


def test_a_wrong_clock_loses_nothing() -> None:
    """Stage 5 loses this: a later write whose coordinator's clock is an hour slow."""

    async def body(world: SimWorld) -> None:
        one, two, *_ = await placed(world)
        await world.skew(two, -3_600_000)
        ok(await world.put(b"k", b"early", via=one))
        ok(await put_seen(world, b"k", b"later", two))
        assert await read(world) == {b"later"}
        ok(await world.put(b"k", b"unseen", via=two))
        assert await read(world) == {b"later", b"unseen"}

    live(6, body)


def test_both_sides_of_a_partition_keep_their_writes() -> None:
    async def body(world: SimWorld) -> None:
        one, two, three, out = await placed(world)
        ok(await world.put(b"k", b"old", via=one, w=3))
        seen = (await world.get(b"k", via=one)).context
        await world.partition([[one], [node for node in world.up() if node != one]])
        ok(await world.put(b"k", b"left", via=one, context=seen, w=1))
        ok(await world.put(b"k", b"right", via=out, context=seen))
        assert await read(world, one, r=1) == {b"left"}
        assert await read(world, out) == {b"right"}
        await world.heal()
        assert await read(world, r=3) == {b"left", b"right"}
        await settled(world)
        for node in (one, two, three):
            assert set(await world.peek(node, b"k")) == {b"left", b"right"}

    live(6, body)


def test_an_expired_value_leaves_its_siblings() -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"brief", expires_ms=world.now_ms() + 1000))
        ok(await world.put(b"k", b"lasting"))
        assert await read(world) == {b"brief", b"lasting"}
        await world.sleep(1.1)
        assert await read(world) == {b"lasting"}
        await settled(world)
        assert set((await replicas_hold(world, b"k")).values()) == {(b"lasting",)}

    live(6, body)


def test_a_damaged_context_is_refused() -> None:
    async def body(world: SimWorld) -> None:
        for forged in (b"nonsense", context_in(Context(((Actor("n1.1.1.1"), 2**63),)))):
            result = await world.put(b"k", b"v", context=forged)
            assert (result.outcome, result.error) == (Outcome.FAILED, "BadContext")
        assert await read(world) == set()

    live(6, body)


# -- deletes ---------------------------------------------------------------------------------------


def test_a_delete_deletes_what_it_finds_and_says_whether_there_was_anything() -> None:
    async def body(world: SimWorld) -> None:
        assert not await deleted(world)
        ok(await world.put(b"k", b"x"))
        ok(await world.put(b"k", b"y"))
        assert await deleted(world)
        assert await read(world) == set()
        assert not await deleted(world)

    async def deleted(world: SimWorld) -> bool:
        return bool(await world.host("n1").delete(b"k", None, NOTHING))

    live(6, body)


def test_a_delete_with_a_context_leaves_what_its_client_has_not_seen() -> None:
    async def body(world: SimWorld) -> None:
        seen = await world.put(b"k", b"seen")
        ok(seen)
        ok(await world.put(b"k", b"unseen"))
        ok(await world.delete(b"k", context=seen.context))
        assert await read(world) == {b"unseen"}

    live(6, body)


def test_a_write_survives_a_delete_unless_its_client_had_seen_the_delete() -> None:
    async def body(world: SimWorld) -> None:
        seen = await world.put(b"k", b"old")
        ok(await world.delete(b"k"))
        ok(await world.put(b"k", b"new", context=seen.context))
        assert await read(world) == {b"new"}
        ok(await world.delete(b"k"))
        gone = await world.get(b"k")
        assert ok(gone) == ()
        assert gone.context  # the tombstone's context, for the next write
        ok(await world.put(b"k", b"again", context=gone.context))
        await settled(world)
        for node in await world.replicas(b"k"):
            assert (await world.count(node)).keys == 1
            assert [sibling.value for sibling in copy_on(world, node).siblings] == [b"again"]

    live(6, body)


def test_a_delete_reaches_a_replica_that_was_away() -> None:
    """After that, the old value doesn't come back from this replica."""

    async def body(world: SimWorld) -> None:
        *_, three, out = await placed(world)
        ok(await world.put(b"k", b"v", w=3))
        await world.pause(three)
        ok(await world.delete(b"k", via=out))
        await world.resume(three)
        assert await read(world, out, r=3) == set()
        await settled(world)
        assert await world.peek(three, b"k") == ()

    live(6, body)


# -- forwarding --------------------------------------------------------------------------------------


def test_a_replica_coordinates_itself_and_another_node_forwards_to_the_first_that_answers() -> None:
    told: list[AnyEvent] = []

    async def body(world: SimWorld) -> None:
        one, two, three, out = await placed(world)
        await world.slow(one, None, 20)
        await world.slow(three, None, 20)
        world.watch(told.append)
        ok(await world.put(b"k", b"v", via=two))
        assert forwards() == []
        ok(await world.put(b"k", b"v", via=out))
        assert forwards() == [(out, two)]

    def forwards() -> list[tuple[NodeId, NodeId]]:
        return [(e.node, e.to) for e in told if isinstance(e, Sent) and e.kind == "Forward"]

    live(6, body)


def test_a_write_is_not_forwarded_to_a_node_that_gave_the_key_up() -> None:
    async def body(world: SimWorld) -> None:
        after = Placement(Ring(joined(world.ring, Member(NodeId("n6")))), 3)
        for key in (b"k%d" % i for i in range(100)):
            *replicas, out = await placed(world, key)
            if "n6" in after.replicas(key):
                break
        loser = next(node for node in replicas if node not in after.replicas(key))

        def fate(sender: NodeId, to: NodeId, message: Message) -> list[float]:
            asked = isinstance(message, RingIs) and to == out
            return [0.5 if sender == loser else 0.6] if asked else [0.0]

        meddle(world, fate)
        writing = asyncio.ensure_future(world.put(key, b"v", via=out))
        await world.add("n6")
        assert world.at_ms() < 500  # the old replica hasn't answered the ping yet
        ok(await writing)
        await settled(world)
        assert await world.peek(loser, key) == ()
        assert list((await replicas_hold(world, key)).values()) == [(b"v",)] * 3

    live(6, body, timeout_ms=1000)


def test_if_the_first_replica_is_dead_another_one_coordinates() -> None:
    async def body(world: SimWorld) -> None:
        one, *_, out = await placed(world)
        await world.kill(one)
        ok(await world.put(b"k", b"v", via=out))
        assert await read(world, out) == {b"v"}

    live(6, body)


def test_a_write_without_a_quorum_is_not_tried_at_a_second_replica() -> None:
    """The first replica has stored it. A second one would find no quorum either, and would store it again."""

    async def body(world: SimWorld) -> None:
        one, two, three, out = await placed(world)
        await world.kill(three)
        await world.pause(two)
        result = await world.put(b"k", b"v", via=out)
        assert (result.outcome, result.error) == (Outcome.UNKNOWN, "QuorumNotReached")
        explained = f"write not confirmed: {one} stored it, {two} and {three} didn't answer (needed 2 of 3)"
        assert result.text.startswith(explained)
        mine = await world.put(b"k", b"v", via=one)
        assert (mine.outcome, mine.error) == (Outcome.UNKNOWN, "QuorumNotReached")
        assert mine.text.startswith(explained)
        await world.resume(two)
        context = context_of((await world.get(b"k", via=out)).context)
        assert [node_of(actor) for actor, _ in context.clock] == [one]

    live(6, body)


def test_a_write_is_not_forwarded_to_a_node_that_has_just_given_the_key_up() -> None:
    """Found by fuzzing stage 9: it answered the ping, and then the ring changed."""

    async def body(world: SimWorld) -> None:
        *_, out = await placed(world)
        gone: list[NodeId] = []

        def change_ring(event: AnyEvent) -> None:
            if isinstance(event, Delivered) and event.kind == "Pong" and not gone:
                gone.append(event.sender)
                transfer = world.host(out).transfer()
                transfer.learn(left(transfer.ring, event.sender))

        world.watch(change_ring)
        ok(await world.put(b"k", b"v", via=out))
        assert gone

    live(6, body)


def dots(world: SimWorld) -> set[Dot]:
    """Return the dots of the key's siblings, from all nodes."""
    held = [world.host(node).node.store.peek(b"k", world.now_ms()) for node in world.up()]
    return {sibling.dot for copy in held if copy is not None for sibling in copy.siblings}


def test_a_write_that_the_network_delivers_twice_is_one_write() -> None:
    """If it were two, they'd be siblings, and a delete that has seen one would leave the other."""

    async def body(world: SimWorld) -> None:
        *_, out = await placed(world)
        await world.duplicate(out, None, 1.0)
        ok(await world.put(b"k", b"v", via=out))
        await settled(world)
        assert len(dots(world)) == 1

    for seed in range(5):
        live(6, body, seed=seed)


def test_a_write_that_arrives_twice_is_one_write_even_without_a_quorum() -> None:
    async def body(world: SimWorld) -> None:
        one, two, three, out = await placed(world)
        await world.kill(two)
        await world.kill(three)
        await world.duplicate(out, one, 1.0)
        result = await world.put(b"k", b"v", via=out)
        assert result.outcome is Outcome.UNKNOWN
        assert len(dots(world)) == 1

    live(6, body)


def test_if_the_replica_with_a_write_stops_answering_no_other_replica_gets_it() -> None:
    """It may have done the write, and another one would do it again."""

    async def body(world: SimWorld) -> None:
        *_, out = await placed(world)
        deliver = world.network.deliver

        def without_answers(sender: NodeId, generation: int, to: NodeId, data: bytes, *rest: Any) -> None:
            if not isinstance(decode(data).body, Forwarded):
                deliver(sender, generation, to, data, *rest)

        world.network.deliver = without_answers  # type: ignore[assignment,method-assign]
        result = await world.put(b"k", b"v", via=out)
        assert (result.outcome, result.error) == (Outcome.UNKNOWN, "QuorumNotReached")
        await settled(world)
        assert len(dots(world)) == 1

    live(6, body)


def test_if_no_replica_can_be_reached_the_write_has_failed() -> None:
    async def body(world: SimWorld) -> None:
        one, two, three, out = await placed(world)
        for node in (one, two, three):
            await world.kill(node)
        result = await world.put(b"k", b"v", via=out)
        assert (result.outcome, result.error) == (Outcome.FAILED, "QuorumNotReached")
        assert f"{one}, {two} and {three} didn't answer" in result.text

    live(6, body)


# -- a node that forgot (Riak's kv679) -------------------------------------------------------------


@pytest.mark.parametrize("durable", [False, True])
def test_a_coordinator_that_lost_its_memory_uses_no_dot_twice(durable: bool) -> None:
    """Otherwise, the others have already seen that dot, and drop the next acknowledged write."""

    async def body(world: SimWorld) -> None:
        one, two, *_ = await placed(world)
        for i in range(3):
            ok(await put_seen(world, b"k", b"%d" % i, one))
        for i in range(3):
            await world.kill(one)
            await world.restart(one, empty=True)
            ok(await world.put(b"k", b"after %d" % i, via=one))
            await settled(world)
            assert b"after %d" % i in await read(world, two, r=3)
        assert await read(world, r=3) == {b"2", b"after 0", b"after 1", b"after 2"}

    live(6, body, durable=durable)


def test_a_durable_node_uses_no_dot_twice_after_a_restart() -> None:
    async def body(world: SimWorld) -> None:
        one, *_ = await placed(world)
        for i in range(3):
            ok(await world.put(b"k", b"%d" % i, via=one, w=1))
            await world.kill(one)
            await world.restart(one)
            assert len(await world.peek(one, b"k")) == i + 1
        assert await read(world, r=3) == {b"0", b"1", b"2"}

    live(6, body, durable=True)


def test_moving_keys_keep_their_siblings() -> None:
    async def body(world: SimWorld) -> None:
        keys = [b"k%d" % i for i in range(30)]
        for key in keys:
            for via in ("n1", "n2"):
                ok(await world.put(key, via.encode(), via=via))
        await world.add("n6")
        await world.remove("n1")
        for key in keys:
            assert set(ok(await world.get(key))) == {b"n1", b"n2"}
            ok(await put_seen(world, key, b"one", NodeId("n6")))
            assert ok(await world.get(key)) == (b"one",)

    live(6, body)


# -- read repair -----------------------------------------------------------------------------------


def test_a_replica_that_missed_a_write_is_repaired_once() -> None:
    told: list[AnyEvent] = []

    async def body(world: SimWorld) -> None:
        one, two, three, out = await placed(world)
        await world.pause(three)
        ok(await world.put(b"k", b"x", via=one))
        ok(await world.put(b"k", b"y", via=two))
        await world.resume(three)
        world.watch(told.append)
        await world.sleep(1)
        for _ in range(5):
            assert await read(world, out) == {b"x", b"y"}
            await settled(world)
        assert set(await world.peek(three, b"k")) == {b"x", b"y"}

    def repairs() -> list[NodeId]:
        return [event.peer for event in told if isinstance(event, Repaired)]

    live(6, body)
    assert len(repairs()) <= 1


# -- resolution ------------------------------------------------------------------------------------


def test_newest_returns_the_last_written_value_and_the_next_write_replaces_all() -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"x", via="n1"))
        await world.sleep(0.01)
        ok(await world.put(b"k", b"a", via="n2"))
        assert await read(world) == {b"a"}
        assert {len(values) for values in (await replicas_hold(world, b"k")).values()} == {2}
        ok(await put_seen(world, b"k", b"one", NodeId("n3")))
        await settled(world)
        assert set((await replicas_hold(world, b"k")).values()) == {(b"one",)}

    live(6, body, resolve="newest")


def test_union_returns_the_words_of_all_siblings() -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"milk,bread", via="n1"))
        ok(await world.put(b"k", b"beer, milk", via="n2"))
        assert await read(world) == {b"beer,bread,milk"}

    live(6, body, resolve="union")


@pytest.fixture
def own(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """Make a module like one that you'd write, and return its name."""
    (tmp_path / "my_merges.py").write_text(
        "def joined(values): return b'+'.join(sorted(values)) + b'!'\n"
        "def wrong(values): return len(values)\n"
        "def broken(values): return values[99]\n"
        "number = 5\n"
    )
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.delitem(sys.modules, "my_merges", raising=False)
    return "my_merges"


def test_your_own_function_resolves_siblings(own: str) -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"x", via="n1"))
        ok(await world.put(b"k", b"x", via="n2"))
        assert await read(world) == {b"x"}
        ok(await world.put(b"k", b"y", via="n3"))
        assert await read(world) == {b"x+y!"}

    live(6, body, resolve=f"{own}:joined")


@pytest.mark.parametrize(
    ("function", "said"), [("wrong", "returned 2, which isn't bytes"), ("broken", "raised IndexError")]
)
def test_a_bug_in_your_own_function_is_reported_and_does_no_harm(own: str, function: str, said: str) -> None:
    async def body(world: SimWorld) -> None:
        ok(await world.put(b"k", b"x", via="n1"))
        ok(await world.put(b"k", b"y", via="n2"))
        result = await world.get(b"k")
        assert (result.outcome, result.error) == (Outcome.FAILED, "MergeFailed")
        assert f"{own}:{function} got [b'" in result.text
        assert said in result.text
        await settled(world)
        assert {len(values) for values in (await replicas_hold(world, b"k")).values()} == {2}

    live(6, body, resolve=f"{own}:{function}")


@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("onion", "Choose siblings, newest, union, or your own function as module:name"),
        ("no_such_module:f", "set PYTHONPATH"),
        ("my_merges:nothing", "my_merges has no function nothing"),
        ("my_merges:number", "my_merges has no function number"),
    ],
)
def test_an_impossible_resolve_setting_is_refused_before_anything_starts(
    own: str, name: str, said: str
) -> None:
    with pytest.raises(UserError, match=said):
        SimWorld(ClusterConfig(stage=6, resolve=name))


# -- pruning ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(("prune", "names"), [(None, 12), (3, 4)])
def test_replicas_that_prune_agree_and_name_no_more_actors_than_allowed(
    prune: int | None, names: int
) -> None:
    """A coordinator that loses its memory each time writes under a new name each time."""

    async def body(world: SimWorld) -> None:
        one, two, three, _ = await placed(world)
        for i in range(12):
            await world.kill(one)
            await world.restart(one)
            ok(await put_seen(world, b"k", b"%d" % i, one))
            await settled(world)
        assert await read(world, r=3) == {b"11"}
        await settled(world)
        copies = [copy_on(world, node) for node in (one, two, three)]
        assert copies[0] == copies[1] == copies[2]
        assert len(copies[0].context.clock) <= names
        assert (len(copies[0].context.clock) == 12) == (prune is None)

    live(6, body, prune=prune)


@pytest.mark.parametrize("stage", [6, 7, 8, 9])
def test_a_write_replaces_what_its_client_has_seen_even_with_pruning(stage: int) -> None:
    """A message names all writes that it replaces. Only the receiver prunes.

    If the sender prunes too, the second write becomes a sibling of the first.
    """

    async def body(world: SimWorld) -> None:
        one, two, three, _ = await placed(world)
        for i, writer in enumerate((one, two, three) * 2):
            ok(await put_seen(world, b"k", b"%d" % i, writer))
            await settled(world)
            assert await read(world, via=one, r=3) == {b"%d" % i}

    live(stage, body, prune=1)


# -- a Redis connection is a session ---------------------------------------------------------------


@pytest.mark.processes
def test_a_redis_connection_replaces_its_own_writes_but_not_those_of_another() -> None:
    async def body(world: World) -> None:
        port = world.nodes[NodeId("n1")].port
        async with redis.asyncio.Redis(port=port) as one, redis.asyncio.Redis(port=port) as two:
            await one.set("alone", "x")
            await one.set("alone", "y")
            assert await two.get("alone") == b"y"
            await one.set("k", "milk")
            await two.set("k", "bread")
            with pytest.raises(ResponseError, match=r"SIBLINGS this key has 2 values.*KV.GET"):
                await one.get("k")
            context, values = await say(one, "KV.GET", "k")
            assert sorted(values) == [b"bread", b"milk"]
            await one.set("k", "milk and bread")  # KV.GET, or the GET that was refused, has seen both
            assert await two.get("k") == b"milk and bread"
            assert await say(one, "KV.PUT", "k", "late", "CONTEXT", context)
            assert sorted((await say(one, "KV.GET", "k"))[1]) == [b"late", b"milk and bread"]
            assert await say(two, "KV.PUT", "k", "blind", "CONTEXT", "")
            assert len((await say(one, "KV.GET", "k"))[1]) == 3
            assert await one.delete("k") == 1
            assert await one.exists("k") == 0
            assert await one.delete("k") == 0
            with pytest.raises(ResponseError, match="expected a context"):
                await say(one, "KV.PUT", "k", "v", "CONTEXT", "nonsense")

    run_in("process", ClusterConfig(stage=6, nodes=3, timeout_ms=1000), body)


def test_many_clients_at_once_lose_nothing() -> None:
    async def body(world: SimWorld) -> None:
        written = await asyncio.gather(
            *(world.put(b"k", b"%d" % i, via=world.up()[i % 5]) for i in range(20))
        )
        assert [result.outcome for result in written] == [Outcome.OK] * 20
        assert await read(world) == {b"%d" % i for i in range(20)}

    for seed in range(5):
        live(6, body, seed=seed)
