"""Frames between processes: noise is refused, large values arrive, and a paused node costs little memory."""

from __future__ import annotations

import asyncio
import secrets
import socket
import struct
from collections.abc import Awaitable, Callable, Iterator
from random import Random
from typing import Any, TypeVar, cast

import msgspec
import pytest
import redis.asyncio

from kvlab import messages
from kvlab.config import ClusterConfig
from kvlab.errors import BadFrame, FrameTooLong, Outcome
from kvlab.messages import FRAME_BYTES_MAX, NodeId
from kvlab.world.process import wire
from kvlab.world.process.peers import Hello, Peers
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.process.wire import FrameConnection
from kvlab.world.world import World
from tests.helpers.worlds import next_ports, run_in, until
from tests.process.up import listening

T = TypeVar("T")
Run = Callable[[Callable[[ProcessWorld], Awaitable[T]]], T]
MB = 1024 * 1024
LIMIT_S = 20.0
TOKEN = "what the nodes of this cluster know each other by"


@pytest.fixture(scope="module")
def run() -> Iterator[Run[Any]]:
    """Run each test in the same cluster. After each one, check that the cluster is still fine."""
    with pytest.MonkeyPatch.context() as known:
        known.setattr(secrets, "token_hex", lambda size: TOKEN)
        world = ProcessWorld(ClusterConfig(stage=4, nodes=3, timeout_ms=5000), port=next_ports())

    def in_world(body: Callable[[ProcessWorld], Awaitable[T]]) -> T:
        async def main() -> T:
            done = await body(world)
            for node in world.members():
                assert (await world.put(b"well", b"yes", via=node)).outcome is Outcome.OK
            return done

        return runner.run(main())

    with asyncio.Runner() as runner:
        runner.run(world.start())
        try:
            yield in_world
        finally:
            runner.run(world.close())


def frame(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def packed(*parts: object) -> bytes:
    return frame(msgspec.msgpack.encode(parts))


async def closed_after(port: int, data: bytes) -> bytes:
    """Send this, and wait until the other side closes the connection. Return what it sent before."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(data)
    try:
        async with asyncio.timeout(LIMIT_S):
            return await reader.read()
    except ConnectionResetError:  # closed before it had read all of it
        return b""
    finally:
        writer.close()


def hello(token: str, node: str = "n9", to: str = "n1") -> bytes:
    return frame(msgspec.msgpack.encode(Hello(token, NodeId(node), 0, NodeId(to), 1)))


NOISE: dict[str, tuple[Callable[[str], bytes], str]] = {
    "text": (lambda _: b"GET / HTTP/1.1\r\n\r\n", "an unknown program: expected a frame of at most"),
    "an oversize length": (lambda _: b"\xff\xff\xff\xff", "doesn't speak kvlab's protocol"),
    "no message": (lambda _: frame(b"\xc1 what?"), "an unknown program: expected the hello of a kvlab node"),
    "an empty frame": (lambda _: frame(b""), "an unknown program: expected the hello of a kvlab node"),
    "a hello not in UTF-8": (
        lambda _: frame(b"\x84\xa4type\xa5Hello\xa5token\xa2\xff\xff\xa4node\xa2n1\xaageneration\x00"),
        "an unknown program: expected the hello of a kvlab node",
    ),
    "a wrong token": (lambda _: hello("of another cluster"), "n9 belongs to another cluster"),
    "a call for the node that had the port before": (
        lambda token: hello(token, to="n3"),
        "n9 is calling n3, which used this port before n1",
    ),
    "a hello, then noise": (lambda token: hello(token) + frame(b"\xc1 what?"), "from n9, but got something"),
    "a hello, then an oversize length": (
        lambda token: hello(token) + b"\xff" * 4,
        "from n9: expected a frame",
    ),
    "a message of wrong types": (
        lambda token: hello(token) + packed(1, 0, "", ["Keep", b"key", ["Item", 17, None], 0]),
        "from n9, but got something else: Expected `bytes`, got `int`",
    ),
    "a message that there is not": (
        lambda token: hello(token) + packed(1, 0, "", ["Explode", b"key"]),
        "from n9, but got something else: Invalid value 'Explode'",
    ),
    "a message not in UTF-8": (
        lambda token: hello(token) + frame(b"\x94\x01\x00\xa2\xff\xff\x92\xa5Fetch\xc4\x01k"),
        "from n9, but got something else: ",
    ),
    "a hello twice": (lambda token: hello(token) + hello(token), "from n9, but got something else"),
}


@pytest.mark.processes
@pytest.mark.parametrize("noise", NOISE)
def test_noise_on_a_peer_port_closes_that_connection_and_the_log_says_so(run: Run[None], noise: str) -> None:
    say, expected = NOISE[noise]

    async def body(world: ProcessWorld) -> None:
        log = world.log_folder / "n1.log"
        before = log.stat().st_size
        n1 = world.info("n1")
        (port,) = listening(n1.pid) - {n1.port}
        assert await closed_after(port, say(TOKEN)) == b""

        async def logged() -> bool:
            return log.read_text()[before:].endswith("\n")

        await until(world, logged)
        (line,) = log.read_text()[before:].splitlines()
        assert line.startswith("n1: closed a connection from ")
        assert expected in line

    run(body)


@pytest.mark.processes
def test_values_of_megabytes_reach_other_nodes(run: Run[None]) -> None:
    async def body(world: ProcessWorld) -> None:
        value = bytes(range(256)) * (8 * MB // 256)
        assert (await world.put(b"film", value, via="n1")).outcome is Outcome.OK
        for node in world.members():
            assert await world.peek(node, b"film") == (value,)
        async with redis.asyncio.Redis(port=world.info("n3").port) as client:
            assert await client.get("film") == value

    run(body)


@pytest.mark.processes
def test_a_value_above_the_limit_is_refused_and_the_connection_goes_on(run: Run[None]) -> None:
    async def body(world: ProcessWorld) -> None:
        result = await world.put(b"film", bytes(FRAME_BYTES_MAX), via="n1")
        assert (result.outcome, result.error) == (Outcome.FAILED, "FrameTooLong")
        assert "and the limit is" in result.text
        assert world.up() == ["n1", "n2", "n3"]  # a node ends when its control connection does

    run(body)


@pytest.mark.parametrize("stage", [3, 4])
def test_a_message_above_the_limit_fails_only_its_own_operation(
    stage: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def body(world: World) -> None:
        key = b"film"
        replica = (await world.replicas(key))[0]
        other = next(node for node in world.members() if node != replica)
        assert (await world.put(key, bytes(50_000), via=replica)).outcome is Outcome.OK
        monkeypatch.setattr(messages, "FRAME_BYTES_MAX", 40_000)
        result = await world.put(key, bytes(50_000), via=other)
        assert result.outcome is not Outcome.OK
        assert result.took_ms < 500  # the request didn't wait for a timeout
        if stage == 3:  # with one replica, the client gets that replica's error
            assert (result.outcome, result.error) == (Outcome.FAILED, "FrameTooLong")
            read = await world.get(key, via=other)
            assert (read.outcome, read.error) == (Outcome.UNKNOWN, "PeerRefused")
            assert "the limit is 40000" in read.text
        assert (await world.put(key, b"small", via=other)).outcome is Outcome.OK
        assert (await world.get(key, via=replica)).values == (b"small",)

    run_in("sim", ClusterConfig(stage=stage, nodes=3, timeout_ms=500), body)


# -- one connection, without a network ----------------------------------------------------------


class Sleeping:
    """A transport whose receiver doesn't read."""

    def __init__(self) -> None:
        self.written: list[bytes] = []
        self.closed = False

    def write(self, data: bytes) -> None:
        self.written.append(data)

    def get_write_buffer_size(self) -> int:
        return sum(map(len, self.written))

    def close(self) -> None:
        self.closed = True


def connected(on_frame: Callable[[FrameConnection, memoryview], None]) -> tuple[FrameConnection, Sleeping]:
    connection, transport = FrameConnection(on_frame, lambda *_: None), Sleeping()
    connection.connection_made(cast(asyncio.Transport, transport))
    return connection, transport


async def until_flushed() -> None:
    """A frame leaves two turns of the event loop after it was sent."""
    await asyncio.sleep(0)
    await asyncio.sleep(0)


@pytest.mark.parametrize("turns", [True, False], ids=["turn by turn", "all in one turn of the loop"])
def test_the_bytes_kept_for_a_receiver_that_does_not_read_are_bounded(
    monkeypatch: pytest.MonkeyPatch, turns: bool
) -> None:
    monkeypatch.setattr(wire, "UNSENT_BYTES_MAX", 10_000)

    async def body() -> None:
        connection, transport = connected(lambda *_: None)
        taken = 0
        for _ in range(100):
            taken += connection.send(bytes(1000))
            if turns:
                await asyncio.sleep(0)
        await until_flushed()
        assert 10 <= taken <= 11
        assert transport.get_write_buffer_size() == taken * 1004
        transport.written.clear()  # the receiver reads again
        assert connection.send(b"more")

    asyncio.run(body())


def peers_of(node: str) -> Peers:
    with socket.create_server(("127.0.0.1", 0)) as opened:
        return Peers("token", NodeId(node), Random(1), opened)


def test_the_bytes_that_wait_for_a_connection_are_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("kvlab.world.process.wire.UNSENT_BYTES_MAX", 10_000)

    async def body() -> None:
        peers, dropped = peers_of("n1"), list[str]()
        all_dropped = asyncio.Event()

        def note(why: str) -> None:
            dropped.append(why)
            if len(dropped) == 100:
                all_dropped.set()

        peers.set_ports({NodeId("n2"): next_ports()})  # no program listens there
        for _ in range(100):
            peers.send(NodeId("n2"), bytes(1000), note)
        assert 89 <= dropped.count("buffer full") <= 90
        await asyncio.wait_for(all_dropped.wait(), LIMIT_S)
        assert dropped.count("no connection") == 100 - dropped.count("buffer full")

    asyncio.run(body())


def test_frames_that_wait_for_a_failed_connection_are_reported_as_dropped() -> None:
    async def main() -> list[str]:
        peers, there, dropped = peers_of("n1"), peers_of("n2"), list[str]()
        peers.set_ports({NodeId("n2"): there.address})
        peers.send(NodeId("n2"), b"frame", dropped.append)
        await asyncio.sleep(0)  # the connection is being opened
        peers.reach(NodeId("n2"), there.address + 1)
        return dropped

    assert asyncio.run(main()) == ["no connection"]


def test_a_peer_is_down_until_its_port_is_known() -> None:
    async def main() -> list[str]:
        peers, dropped = peers_of("n1"), list[str]()
        peers.send(NodeId("n2"), b"too early", dropped.append)
        peers.reach(NodeId("n2"), next_ports())
        peers.send(NodeId("n2"), b"waits for the connection", dropped.append)
        peers.set_ports({})
        peers.send(NodeId("n2"), b"too late", dropped.append)
        return dropped

    assert asyncio.run(main()) == ["receiver down", "no connection", "receiver down"]


def test_a_frame_above_the_limit_is_not_sent_but_the_next_one_is() -> None:
    async def body() -> None:
        connection, transport = connected(lambda *_: None)
        with pytest.raises(FrameTooLong, match=f"the limit is {FRAME_BYTES_MAX}"):
            connection.send(bytes(FRAME_BYTES_MAX + 1))
        assert connection.send(b"next")
        await until_flushed()
        assert transport.written == [frame(b"next")]

    asyncio.run(body())


@pytest.mark.parametrize("size", [1, 3, 4, 5, 7, 100])
def test_frames_are_the_same_however_the_stream_is_split(size: int) -> None:
    sent = [b"", b"a", b"bc" * 50, b"", b"d" * 3]
    received: list[bytes] = []

    async def body() -> None:
        connection, _ = connected(lambda _, data: received.append(bytes(data)))
        stream = b"".join(map(frame, sent))
        for start in range(0, len(stream), size):
            connection.data_received(stream[start : start + size])

    asyncio.run(body())
    assert received == sent


def test_after_a_bad_frame_a_connection_is_ignored() -> None:
    received: list[bytes] = []

    def refuse(connection: FrameConnection, data: memoryview) -> None:
        received.append(bytes(data))
        raise BadFrame("no")

    async def body() -> None:
        connection, transport = connected(refuse)
        connection.data_received(frame(b"one") + frame(b"two"))
        connection.data_received(frame(b"three"))
        assert transport.closed

    asyncio.run(body())
    assert received == [b"one"]
