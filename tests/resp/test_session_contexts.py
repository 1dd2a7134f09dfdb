"""From stage 6 on, a client's write replaces what the client was shown, and nothing else."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count, islice

import pytest

from kvlab.errors import PeerSilent
from tests.resp.port import Port, Raw, request, serving

NUMBERS = count()


@pytest.fixture(scope="module")
def port() -> Iterator[Port]:
    with serving(6, nodes=3, n=1) as port:
        yield port


@pytest.fixture
def raw(port: Port) -> Iterator[Raw]:
    with port.connect() as raw:
        yield raw


def ask(raw: Raw, *words: bytes) -> bytes:
    return raw.ask(request(*words))


def written(port: Port, *values: bytes) -> bytes:
    """Return a new key that this node stores alone. Each value is from a client that had seen no other."""
    with port.connect() as raw:
        key = next(key for i in islice(NUMBERS, 99) if b"n1" in ask(raw, b"KV.WHERE", key := b"cart:%d" % i))
    for value in values:
        with port.connect() as raw:
            assert ask(raw, b"SET", key, value) == b"+OK\r\n"
    return key


def values(port: Port, key: bytes) -> set[bytes]:
    with port.connect() as raw:
        return {b"milk", b"bread", b"eggs"} & set(ask(raw, b"KV.GET", key).split(b"\r\n"))


@pytest.mark.parametrize("command", [b"GET", b"MGET", b"STRLEN", b"EXISTS", b"TTL", b"PTTL", b"TYPE"])
def test_a_client_replaces_no_siblings_that_it_was_not_shown(port: Port, raw: Raw, command: bytes) -> None:
    key = written(port, b"milk", b"bread")
    ask(raw, command, key)
    ask(raw, b"SET", key, b"eggs")
    assert values(port, key) == {b"milk", b"bread", b"eggs"}


def test_a_client_replaces_no_value_from_a_reply_that_was_refused(port: Port, raw: Raw) -> None:
    key = written(port, b"milk")
    assert ask(raw, b"MGET", key, written(port, b"milk", b"bread")).startswith(b"-SIBLINGS")
    ask(raw, b"SET", key, b"eggs")
    assert values(port, key) == {b"milk", b"eggs"}


@pytest.mark.parametrize("command", [b"GET", b"MGET", b"KV.GET"])
def test_a_client_replaces_what_it_was_shown(port: Port, raw: Raw, command: bytes) -> None:
    key = written(port, b"milk", *[b"bread"] * (command == b"KV.GET"))
    ask(raw, command, key)
    ask(raw, b"SET", key, b"eggs")
    assert values(port, key) == {b"eggs"}


def test_a_delete_that_is_tried_again_deletes_no_more_than_the_first_time(
    port: Port, raw: Raw, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def fail(*_: object) -> None:
        raise PeerSilent("n2", 500)

    key = written(port, b"milk")
    ask(raw, b"GET", key)
    with port.connect() as other:
        ask(other, b"SET", key, b"bread")
    with monkeypatch.context() as patch:
        patch.setattr(port.host.node, "delete", fail)
        assert ask(raw, b"DEL", key).startswith(b"-UNKNOWN")
    assert ask(raw, b"DEL", key) == b":1\r\n"
    assert values(port, key) == {b"bread"}


def test_a_client_that_says_it_has_seen_nothing_deletes_nothing(port: Port, raw: Raw) -> None:
    key = written(port, b"milk")
    assert ask(raw, b"KV.DEL", key, b"CONTEXT", b"") == b":0\r\n"
    assert values(port, key) == {b"milk"}
    assert ask(raw, b"DEL", key) == b":1\r\n"
    assert values(port, key) == set()
