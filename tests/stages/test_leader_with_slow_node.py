"""Stage 10: a slow node makes the bank slow, and doesn't stop it."""

from __future__ import annotations

import pytest

from kvlab.errors import Busy, Outcome
from kvlab.messages import Submit, Write
from kvlab.trace.events import Sent
from tests.helpers.operations import live, ok


def bank(body, nodes=3) -> None:
    """Run this when n1 leads, and the card has $100."""

    async def opened(world):
        await world.elect("n1")
        ok(await world.put(b"card", b"100", via="n1"))
        await world.sleep(0.5)
        await body(world)

    live(10, opened, nodes=nodes, timeout_ms=500)


@pytest.mark.parametrize(
    ("slow", "delay_ms", "hops"), [("n1", 130, 4), ("n1", 400, 4), ("n1", 740, 4), ("n2", 300, 2)]
)
def test_a_payment_takes_as_long_as_its_messages_and_is_in_the_log_once(slow, delay_ms, hops) -> None:
    async def body(world):
        await world.slow(slow, None, delay_ms)
        paid = await world.put_if(b"card", b"40", (b"100",), via="n2")
        assert paid.outcome is Outcome.OK
        assert paid.took_ms == pytest.approx(hops * delay_ms, abs=15)
        assert ok(await world.get(b"card", via="n2")) == (b"40",)
        standing = await world.standing("n1")
        assert (standing.term, standing.entries) == (1, 3)

    bank(body)


def test_a_lost_request_is_sent_again_after_one_timeout() -> None:
    async def body(world):
        await world.lose("n2", "n1", 1)
        adding = world.loop.create_task(world.host("n2").write(Write(b"card", None, add=-1)))
        await world.sleep(0.1)
        await world.heal()
        await world.sleep(0.39)
        assert not adding.done()
        await world.sleep(0.03)
        assert adding.result().value == b"99"

    bank(body)


def test_a_coordinator_whose_time_is_up_says_which_node_it_has_waited_for() -> None:
    async def body(world):
        await world.slow("n1", None, 780)
        paid, read = await world.put(b"card", b"40", via="n2"), await world.get(b"card", via="n2")
        assert (paid.outcome, read.outcome) == (Outcome.UNKNOWN, Outcome.FAILED)
        assert paid.text.startswith("n2 has sent this write to n1, and got no ok in time.")
        assert read.text.startswith("n2 has asked n1, and got no value in time.")

    bank(body)


@pytest.mark.parametrize("delay_ms", [300, 5000])
def test_an_empty_node_recovers_however_slow_a_peer_is(delay_ms) -> None:
    async def body(world):
        await world.slow("n5", None, delay_ms)
        await world.kill("n2")
        await world.restart("n2", empty=True)
        await world.sleep(2 * delay_ms / 1000)
        assert (await world.standing("n2")).role == "recovering"
        await world.sleep(0.5)
        assert await world.peek("n2", b"card") == (b"100",)

    bank(body, nodes=5)


def test_a_very_slow_follower_gets_all_entries() -> None:
    async def body(world):
        await world.slow("n3", None, 4000)
        for left in (b"40", b"10"):
            ok(await world.put(b"card", left, via="n1"))
        await world.sleep(25)
        assert await world.peek("n3", b"card") == (b"10",)

    bank(body)


def test_a_slow_node_that_the_majority_needs_can_take_all_of_the_clients_time() -> None:
    async def body(world):
        await world.kill("n3")
        await world.slow("n2", None, 1400)
        await world.sleep(30)
        ok(await world.put(b"card", b"40", via=await world.leader() or "n1"))

    bank(body)


def test_very_slow_disks_still_elect_a_leader() -> None:
    async def body(world):
        await world.sleep(10)
        ok(await world.put(b"card", b"40"))

    live(10, body, nodes=3, timeout_ms=500, disk_ms=900)


@pytest.mark.parametrize("seed", [2, 3])
def test_two_candidates_with_a_slow_cable_stop_splitting_the_vote(seed) -> None:
    async def body(world):
        await world.elect("n1")
        await world.sleep(0.5)
        await world.slow("n2", None, 950)
        await world.sleep(1)
        await world.kill("n1")
        await world.sleep(25)  # with timers of one to two seconds, it takes 50
        assert await world.leader()

    live(10, body, nodes=3, timeout_ms=500, seed=seed)


def test_a_request_without_an_answer_is_sent_once_in_each_timeout() -> None:
    async def body(world):
        told = []
        world.watch(told.append)
        await world.slow("n1", None, 400)
        ok(await world.put(b"card", b"40", via="n2"))
        times = [event.at_ms for event in told if isinstance(event, Sent) and event.kind == "Submit"]
        assert [at_ms - times[0] for at_ms in times] == pytest.approx([0, 500, 1000, 1500], abs=5)

    bank(body)


def test_a_refused_request_is_sent_again_soon() -> None:
    async def body(world):
        handlers = world.host("n1").node.handlers
        usual = handlers[Submit]

        async def refuse_once(sender, request):
            handlers[Submit] = usual
            raise Busy("not now")

        handlers[Submit] = refuse_once
        assert 20 < (await world.put(b"card", b"40", via="n2")).took_ms < 50

    bank(body)
