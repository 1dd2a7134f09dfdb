"""What a ProcessWorld tells its nodes, and when: ports, cut cables, and whether something watches."""

from __future__ import annotations

import asyncio

import msgspec
import psutil
import pytest

from kvlab.config import ClusterConfig
from kvlab.errors import OperationError, UserError
from kvlab.messages import NodeId
from kvlab.trace import events
from kvlab.trace.events import AnyEvent
from kvlab.world.control_messages import Begin, Command, Response, SetLinks, SetPeers, ToSupervisor
from kvlab.world.process import ports, supervisor
from kvlab.world.process.child_handle import Child
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.process.wire import decoded
from tests.helpers.worlds import next_ports

pytestmark = pytest.mark.processes

CONFIG = ClusterConfig(stage=4, nodes=3, w=1, timeout_ms=500)


def test_a_new_node_never_gets_the_port_of_a_member_even_if_that_is_down(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    first = next_ports()
    monkeypatch.setattr(ports, "FIRST_PORT", first)

    async def main() -> None:
        async with ProcessWorld(msgspec.structs.replace(CONFIG, stage=3)) as world:
            assert [world.info(node).port for node in world.members()] == [first, first + 1, first + 2]
            await world.remove("n3")
            await world.kill("n2")
            with pytest.raises(OperationError):  # all members have to agree to a change, and n2 is down
                await world.add("n4")
            assert world.nodes[NodeId("n4")].port == first + 2  # n3's, which has left
            await world.restart("n2")
            assert world.info("n2").port == first + 1

    asyncio.run(main())


def test_port_belongs_to_its_node_while_the_node_is_down(monkeypatch: pytest.MonkeyPatch) -> None:
    """Another cluster gets other ports. If it asks for this one, it gets an error."""
    monkeypatch.setattr(ports, "FIRST_PORT", next_ports())

    async def main() -> None:
        async with ProcessWorld(CONFIG) as world:
            port = world.info("n2").port
            await world.kill("n2")
            async with ProcessWorld(ClusterConfig(stage=1)) as other:
                assert other.info("n1").port > world.info("n3").port
                await world.restart("n2")
                assert world.info("n2").port == port
            await world.kill("n2")
            with pytest.raises(UserError, match=f"port {port}.* is taken by a node of another kvlab cluster"):
                await ProcessWorld(ClusterConfig(stage=1), port=port).start()

    asyncio.run(main())


def test_killing_a_node_while_all_links_are_being_slowed_is_fine(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def main() -> None:
        async with ProcessWorld(CONFIG, port=next_ports()) as world:
            call = world.call
            killed: list[asyncio.Future[None]] = []

            async def killing(node: NodeId, command: Command, timeout_ms: float | None = None) -> Response:
                """Kill both other nodes while n1 gets the new settings."""
                if isinstance(command, SetLinks) and not killed:
                    killed.append(asyncio.ensure_future(world.kill("n3")))
                    await world.kill("n2")
                return await call(node, command, timeout_ms)

            monkeypatch.setattr(world, "call", killing)
            await world.slow("n1", None, 20)
            await asyncio.gather(*killed)
            assert world.up() == ["n1"]

    asyncio.run(main())


def test_killing_a_node_while_it_gets_the_port_of_another_is_fine(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main() -> None:
        async with ProcessWorld(CONFIG, port=next_ports()) as world:
            call = world.call

            async def killing(node: NodeId, command: Command, timeout_ms: float | None = None) -> Response:
                if isinstance(command, SetPeers) and node == "n2":
                    await world.kill("n2")
                return await call(node, command, timeout_ms)

            await world.kill("n1")
            monkeypatch.setattr(world, "call", killing)
            await world.restart("n1")
            assert world.up() == ["n1", "n3"]

    asyncio.run(main())


def test_a_node_that_does_not_answer_does_not_delay_faults_of_others() -> None:
    told: list[AnyEvent] = []

    async def main() -> None:
        async with ProcessWorld(CONFIG, port=next_ports()) as world:
            world.watch(told.append)
            process = psutil.Process(world.info("n1").pid)
            process.suspend()  # without `pause`, so the world thinks that it runs
            with pytest.raises(OperationError, match="n1 didn't answer"):
                await world.partition([["n1", "n3"], ["n2"]])
            process.resume()
            await world.put(b"k", b"v", via="n3")

    asyncio.run(main())
    assert "partition" in {event.why for event in told if isinstance(event, events.MessageDropped)}


def test_a_node_that_starts_during_a_partition_is_cut_off_too(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main() -> None:
        async with ProcessWorld(CONFIG, port=next_ports()) as world:
            call = world.call
            told: dict[NodeId, SetLinks] = {}

            async def noting(node: NodeId, command: Command, timeout_ms: float | None = None) -> Response:
                if isinstance(command, SetLinks):
                    told[node] = command
                return await call(node, command, timeout_ms)

            monkeypatch.setattr(world, "call", noting)
            await world.partition([["n1", "n2"], ["n3"]])
            await world.kill("n3")
            await world.slow("n1", "n2", 20)
            assert all(told[NodeId(node)].links[NodeId("n3")].cut for node in ("n1", "n2"))

    asyncio.run(main())


def test_nodes_report_nothing_unless_something_watches(monkeypatch: pytest.MonkeyPatch) -> None:
    frames: list[str] = []

    def noted(decoder: msgspec.msgpack.Decoder[ToSupervisor], data: memoryview) -> ToSupervisor:
        message = decoded(decoder, data)
        frames.append(type(message).__name__)
        return message

    monkeypatch.setattr(supervisor, "decoded", noted)

    async def main() -> None:
        world = ProcessWorld(CONFIG, port=next_ports())
        nodes_only: list[AnyEvent] = []
        world.watch(nodes_only.append, traffic=False)
        async with world:
            await world.put(b"k", b"v", via="n1")
            assert "Responded" in frames
            assert "Told" not in frames
            assert {type(event) for event in nodes_only} == {events.NodeStarting, events.NodeReady}
            all_of_it: list[AnyEvent] = []
            leave = world.watch(all_of_it.append)
            await world.put(b"k", b"v", via="n1")
            assert "Told" in frames
            assert any(isinstance(event, events.Sent) for event in all_of_it)
            leave()
            for node in world.members():
                await world.count(node)  # its answer proves that it knows it isn't watched
            frames.clear()
            await world.put(b"k", b"v", via="n1")
            assert "Told" not in frames

    asyncio.run(main())


def test_a_starting_node_learns_the_port_of_a_node_that_came_in_the_meantime(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    told, may_be_ready, begin = asyncio.Event(), asyncio.Event(), Child.begin

    async def held(child: Child, settings: Begin) -> Response:
        """n5 has its settings, but is only ready when n6 is a member already."""
        response = await begin(child, settings)
        if child.info.node == "n5":
            told.set()
            await may_be_ready.wait()
        return response

    monkeypatch.setattr(Child, "begin", held)

    async def main() -> None:
        async with ProcessWorld(ClusterConfig(stage=4, nodes=4, timeout_ms=1000), port=next_ports()) as world:
            joining = asyncio.ensure_future(world.add("n5"))
            await asyncio.wait_for(told.wait(), 20)
            await world.add("n6")
            may_be_ready.set()
            await joining
            assert world.members() == [f"n{i}" for i in range(1, 7)]

    asyncio.run(main())
