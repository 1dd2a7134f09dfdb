"""Whom a node serves: its own user, or every client that knows the password."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from tests.helpers.other_user import connect, needs_stranger, stranger
from tests.resp.port import Port, request, serving

NOAUTH = b"-NOAUTH Authentication required."


@pytest.fixture(params=["asyncio", "uvloop"])
def port(request: pytest.FixtureRequest) -> Iterator[Port]:
    with serving(loop=request.param) as port:
        yield port


@pytest.fixture
def locked() -> Iterator[Port]:
    with serving(password="plum") as port:
        yield port


@needs_stranger
def test_another_user_gets_one_error_and_changes_nothing(port: Port) -> None:
    reply = stranger(port.port, request(b"SET", b"cart:42", b"stolen") + request(b"PING"))
    assert reply.startswith(b"-DENIED This node serves only the user who started it: ")
    assert reply.count(b"\r\n") == 1
    with port.connect() as own:
        assert own.ask(b"GET cart:42\r\n") == b"$-1\r\n"


@needs_stranger
def test_another_user_who_leaves_at_once_changes_nothing(port: Port) -> None:
    """The kernel forgets who owned a socket, and then says 0, which is root."""
    for _ in range(50):
        with connect(port.port) as client:
            client.sendall(request(b"SET", b"cart:42", b"stolen"))
    with port.connect() as own:
        assert own.ask(b"GET cart:42\r\n") == b"$-1\r\n"


@needs_stranger
def test_another_user_who_knows_the_password_is_served(locked: Port) -> None:
    said = stranger(locked.port, b"GET a\r\nAUTH plum\r\nSET a 1\r\nGET a\r\nQUIT\r\n")
    assert said.startswith(NOAUTH)
    assert said.endswith(b"\r\n+OK\r\n+OK\r\n$1\r\n1\r\n+OK\r\n")


def test_without_the_password_no_command_is_carried_out(locked: Port) -> None:
    with locked.connect() as raw:
        for command in (b"SET a 1", b"GET a", b"FLUSHALL", b"MULTI", b"KV.HELP", b"NONSENSE", b"HELLO 3"):
            raw.send(command + b"\r\n")
            assert raw.until(b"\r\n").startswith(NOAUTH), command
        raw.send(request(b"SET", b"a", b"1"))  # in one chunk, which has a quicker way
        assert raw.until(b"\r\n").startswith(NOAUTH)
        for wrong in (b"AUTH pear", b"AUTH ann plum", b"HELLO 3 AUTH default pear"):
            raw.send(wrong + b"\r\n")
            assert raw.until(b"\r\n").startswith(b"-WRONGPASS "), wrong
        raw.send(b"AUTH plum\r\n")
        assert raw.until(b"\r\n") == b"+OK\r\n"
        assert raw.ask(b"GET a\r\n") == b"$-1\r\n"


@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize("user", [None, "default"])
def test_client_library_logs_in(locked: Port, protocol: int, user: str | None) -> None:
    once = Retry(NoBackoff(), 0)
    with redis.Redis(port=locked.port, username=user, password="plum", protocol=protocol) as client:
        assert client.set("a", "1")
    with (
        redis.Redis(
            port=locked.port, username=user, password="pear", protocol=protocol, retry=once
        ) as client,
        pytest.raises(redis.AuthenticationError),
    ):
        client.get("a")


@pytest.mark.parametrize("protocol", [2, 3])
def test_a_node_without_a_password_accepts_the_default_user_with_any(port: Port, protocol: int) -> None:
    with redis.Redis(port=port.port, username="default", password="plum", protocol=protocol) as client:
        assert client.set("a", "1")
