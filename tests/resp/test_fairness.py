"""No client can keep the node busy for long. And the node remembers nothing about a SCAN."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator

import pytest
import redis

from kvlab.world.process.resp.parser import Parser, Request
from kvlab.world.process.resp.server import TURN_BYTES
from kvlab.world.process.resp.session import RedisSession
from tests.resp.port import Port, request, serving

KEYS = [b"k%d" % i for i in range(300)]


@pytest.fixture
def port() -> Iterator[Port]:
    with serving(1) as port:
        yield port


@pytest.fixture
def turns(port: Port, monkeypatch: pytest.MonkeyPatch) -> Iterator[list[int]]:
    """Note the turn of the event loop each time a command could let others go first."""
    turns: list[int] = []
    turn = 0

    async def count() -> None:
        nonlocal turn
        while running:
            await asyncio.sleep(0)
            turn += 1

    async def start() -> None:
        tasks.append(asyncio.create_task(count()))

    def turn_is_over(_: RedisSession) -> bool:
        turns.append(turn)
        return True

    with port.connect() as raw:
        raw.ask(request(b"MSET", *[word for key in KEYS for word in (key, b"v")]))
    monkeypatch.setattr(RedisSession, "turn_is_over", turn_is_over)
    running, tasks = True, list[asyncio.Task[None]]()
    port.run(start)
    yield turns
    running = False


PAIRS = [word for key in KEYS for word in (key, b"v")]
LONG = {
    "MGET": request(b"MGET", *KEYS),
    "EXISTS": request(b"EXISTS", *KEYS),
    "MSET": request(b"MSET", *PAIRS),
    "DEL": request(b"DEL", *KEYS),
    "KEYS": request(b"KEYS", b"*"),
    "SCAN": request(b"SCAN", b"0", b"COUNT", b"1000"),
    "FLUSHALL": request(b"FLUSHALL"),
    "a pipeline": request(b"GET", b"k1") * 300,
}


@pytest.mark.parametrize("command", LONG.values(), ids=LONG)
def test_other_clients_get_a_turn_after_each_key(port: Port, turns: list[int], command: bytes) -> None:
    with port.connect() as raw:
        raw.ask(command)
    assert len(turns) >= len(KEYS)
    assert len(set(turns)) == len(turns)


def test_no_other_client_gets_a_turn_during_a_transaction(port: Port, turns: list[int]) -> None:
    with port.connect() as raw:
        queued = request(b"MSET", *PAIRS) + request(b"MGET", *KEYS) + request(b"DEL", *KEYS)
        raw.ask(request(b"MULTI") + queued + request(b"EXEC"))
    most = max(set(turns), key=turns.count)
    assert turns.count(most) >= 3 * len(KEYS)


@pytest.mark.long
def test_a_hundred_clients_scan_at_once(port: Port) -> None:
    with port.connect() as raw:
        raw.ask(request(b"MSET", *PAIRS))
        cursors = {client: b"0" for client in range(100)}
        found: dict[int, set[bytes]] = {client: set() for client in cursors}
        while cursors:
            for client, cursor in list(cursors.items()):
                reply = raw.ask(request(b"SCAN", cursor)).split(b"\r\n")
                found[client].update(reply[5::2])
                cursors[client] = reply[2]
                if reply[2] == b"0":
                    del cursors[client]
        assert all(keys - {b""} == set(KEYS) for keys in found.values())


@pytest.mark.long
def test_a_scan_finds_every_key_that_is_there_all_the_time(port: Port) -> None:
    with redis.Redis(port=port.port) as client:
        stay = {f"stay{i}".encode() for i in range(500)}
        client.mset(dict.fromkeys(stay, "v"))
        client.mset({f"go{i}": "v" for i in range(500)})
        found: set[bytes] = set()
        cursor, calls = 0, 0
        while cursor or not calls:
            cursor, keys = client.scan(cursor, count=7)
            found.update(keys)
            client.delete(f"go{calls}")
            client.mset({f"new{calls}": "v", f"another{calls}": "v"})
            calls += 1
        assert stay <= found
        assert calls > 10


@pytest.mark.long
def test_other_clients_get_a_turn_while_a_long_request_arrives(
    port: Port, monkeypatch: pytest.MonkeyPatch
) -> None:
    read: list[str] = []
    feed = Parser.feed

    def note_chunk(parser: Parser, data: bytes) -> list[Request]:
        if len(data) > TURN_BYTES:
            read.append("chunk")
            asyncio.get_running_loop().call_soon(read.append, "turn")
        return feed(parser, data)

    monkeypatch.setattr(Parser, "feed", note_chunk)
    with port.connect() as raw:
        raw.ask(request(b"MGET", *[b"missing"] * 200_000))
    assert len(read) > 10
    assert read == ["chunk", "turn"] * (len(read) // 2)
