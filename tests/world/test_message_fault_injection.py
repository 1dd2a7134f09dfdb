"""Control single messages in the simulator."""

from __future__ import annotations

import asyncio

import pytest

from kvlab.config import ClusterConfig
from kvlab.errors import UserError
from kvlab.script.commands import Put
from kvlab.script.parse import parse, parse_line
from kvlab.script.run import Report, run_scenario
from kvlab.script.session import ScriptSession
from kvlab.trace import events
from kvlab.trace.events import AnyEvent, Delivered, MessageDropped, Sent
from kvlab.world.message_faults import Fate
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld
from kvlab.world.sim.network import InFlight
from tests.helpers.worlds import rewound


def writing(told: list[AnyEvent], stage: int = 4) -> SimWorld:
    """Make a cluster in which n1 has just sent a write to the replicas."""
    world = SimWorld(ClusterConfig(stage=stage, nodes=5, seed=7))
    world.watch(told.append)
    world.submit(lambda w: w.start())
    world.run_to(50.0)
    world.submit(lambda w: w.put(b"cart:42", b"milk", via="n1"))
    return world


def decide(world: SimWorld, message: str, fate: Fate) -> None:
    world.submit(lambda w: w.decide(message, fate)).result()


def copies(world: SimWorld) -> list[InFlight]:
    return [message for message in world.in_flight() if message.kind == "Keep"]


def arrivals(told: list[AnyEvent], message: str) -> list[float]:
    return [event.at_ms for event in told if isinstance(event, Delivered) and event.msg == message]


def test_messages_in_flight_are_the_ones_sent_with_the_next_to_arrive_first() -> None:
    told: list[AnyEvent] = []
    world = writing(told)
    in_flight = world.in_flight()
    assert {message.msg for message in in_flight} == {event.msg for event in told if isinstance(event, Sent)}
    assert [message.due_ms for message in in_flight] == sorted(message.due_ms for message in in_flight)
    first = in_flight[0]
    assert (first.sender, first.kind, first.key) == ("n1", "Keep", b"cart:42")
    assert first.op
    world.step()
    assert arrivals(told, first.msg) == [first.due_ms]
    assert first.msg not in {message.msg for message in world.in_flight()}


def test_a_message_delivered_now_arrives_before_all_others_and_no_time_passes() -> None:
    told: list[AnyEvent] = []
    world = writing(told)
    last = copies(world)[-1]
    decide(world, last.msg, "now")
    assert arrivals(told, last.msg) == [50.0]
    assert last.msg not in {message.msg for message in world.in_flight()}
    world.run_to(5000.0)
    assert arrivals(told, last.msg) == [50.0]


def test_a_dropped_message_never_arrives_and_the_event_says_why() -> None:
    told: list[AnyEvent] = []
    world = writing(told)
    lost = copies(world)[0]
    decide(world, lost.msg, "lost")
    world.run_to(5000.0)
    assert not arrivals(told, lost.msg)
    dropped = [event for event in told if isinstance(event, MessageDropped)]
    assert [(event.msg, event.why) for event in dropped] == [(lost.msg, "by hand")]


def test_a_message_delivered_twice_arrives_twice_and_each_copy_can_be_controlled() -> None:
    told: list[AnyEvent] = []
    world = writing(told)
    doubled = copies(world)[0]
    decide(world, doubled.msg, "twice")
    assert [message.msg for message in copies(world)].count(doubled.msg) == 2
    decide(world, doubled.msg, "now")
    assert [message.msg for message in copies(world)].count(doubled.msg) == 1
    world.run_to(5000.0)
    assert arrivals(told, doubled.msg) == [50.0, doubled.due_ms]


def test_only_messages_in_flight_can_be_controlled() -> None:
    world = writing([])
    with pytest.raises(UserError, match=r"message n1\.0\.99 isn't in flight"):
        decide(world, "n1.0.99", "now")


def test_a_partition_also_stops_a_message_that_is_delivered_now() -> None:
    told: list[AnyEvent] = []
    world = writing(told)
    message = copies(world)[0]
    world.submit(lambda w: w.partition([["n1"], ["n2", "n3", "n4", "n5"]]))
    decide(world, message.msg, "now")
    assert not arrivals(told, message.msg)
    assert [event.why for event in told if isinstance(event, MessageDropped)] == ["partition"]


@pytest.mark.parametrize("stage", [4, 9])
def test_a_rewound_world_loses_and_doubles_the_same_messages(stage: int) -> None:
    """This includes actions between two steps, where no timer sets the time. Without `pass_to`, it fails."""
    told: list[AnyEvent] = []
    world = writing(told, stage)
    decide(world, copies(world)[-1].msg, "now")
    world.run_to(world.at_ms() + 0.3)
    for fate in ("lost", "twice"):
        decide(world, world.in_flight()[-1].msg, fate)
        world.step()
        world.run_to(world.at_ms() + 0.7)
        world.submit(lambda w: w.put(b"k", b"v", via="n2"))
    world.run_to(world.at_ms() + 20)
    again_told: list[AnyEvent] = []
    again = rewound(world, world.steps, again_told.append)
    assert len(again_told) > 20
    assert again_told == told
    assert again.in_flight() == world.in_flight()


def test_a_scenario_can_control_a_message() -> None:
    names = [message.msg for message in copies(writing([]))]
    assert _results([]) == ["ok"]
    assert _results([f"at 100ms message {name} lost" for name in names[:2]]) == ["unknown"]
    assert _results(["at 100ms message n1.0.99 lost"]) == ["ok"]  # skipped, because there is no such message


def _results(decisions: list[str]) -> list[str]:
    """Return how the put ended. Its messages are slow, so the scenario can control them."""
    put = ["cluster stage=4 nodes=5 seed=7", "slow n1 200ms", "at 0ms put cart:42 milk via n1"]
    scenario = parse("\n".join(put + decisions))
    world = SimWorld(scenario.cluster.config())

    async def main() -> Report:
        async with world:
            return await run_scenario(scenario, world)

    return [str(step.outcome) for step in world.run(main()).steps if isinstance(step.command, Put)]


def test_only_a_simulator_can_control_a_single_message() -> None:
    session = ScriptSession(ProcessWorld(ClusterConfig(stage=4)))
    with pytest.raises(UserError, match="--world sim"):
        asyncio.run(session.do(parse_line("message n1.0.1 now")))


def test_a_paused_node_gets_a_message_that_is_delivered_now_when_it_goes_on() -> None:
    told: list[AnyEvent] = []
    world = writing(told)
    message = copies(world)[0]
    world.submit(lambda w: w.pause(message.to))
    decide(world, message.msg, "now")
    assert not arrivals(told, message.msg)
    world.submit(lambda w: w.resume(message.to))
    assert len(arrivals(told, message.msg)) == 1
    assert any(isinstance(event, events.Stored) and event.node == message.to for event in told)
