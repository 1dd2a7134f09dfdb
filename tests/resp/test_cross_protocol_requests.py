"""A web page can make a browser send requests to any port of its machine. None may reach the data."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator

import pytest

from tests.resp.port import LIMIT_S, Port, request, serving

EVIL = b"SET evil owned\r\n"


@pytest.fixture(scope="module")
def port() -> Iterator[Port]:
    with serving(1) as port:
        yield port


def http(line: str, body: bytes = EVIL) -> bytes:
    head = f"{line}\r\nHost: 127.0.0.1:7001\r\nContent-Length: {len(body)}\r\n\r\n"
    return head.encode() + body


ATTACKS = {
    "post": http("POST / HTTP/1.1"),
    "post in small letters": http("post / http/1.1"),
    "post without a version": b"POST /\r\n" + EVIL,
    "post with an array": http("POST / HTTP/1.1", request(b"SET", b"evil", b"owned")),
    "get": http("GET /?a=1 HTTP/1.1"),
    "put": http("PUT /evil HTTP/1.1"),
    "options": http("OPTIONS * HTTP/1.1"),
    "a method of one's own": http("FLUSHALL / HTTP/1.1"),
    "a method that is a command": http("DEL /kept HTTP/1.0"),
    "a host alone": b"Host: 127.0.0.1\r\n" + EVIL,
    "http 2": b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + EVIL,
    "websocket": http("GET /chat HTTP/1.1", b"Upgrade: websocket\r\n\r\n" + EVIL),
    "tls with a chosen session": b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\n" + EVIL,
    "stun with a chosen name": b"\x00\x01\x00\x58!\x12\xa4B\r\n" + EVIL,
}


@pytest.mark.parametrize("attack", ATTACKS.values(), ids=ATTACKS)
def test_a_request_of_another_protocol_gets_no_answer_and_does_nothing(port: Port, attack: bytes) -> None:
    with port.connect() as raw, port.connect() as other:
        other.ask(request(b"SET", b"/kept", b"1"))
        raw.send(attack)
        assert raw.rest() == b""
        assert other.ask(b"KEYS *\r\n") == b"*1\r\n$5\r\n/kept\r\n"


def test_each_part_of_an_attack_can_arrive_by_itself(port: Port) -> None:
    with port.connect() as raw:
        raw.send(b"POST / HT")
        raw.send(b"TP/1.1\r")
        raw.send(b"\nHost: x\r\n\r\n")
        assert raw.rest() == b""


@pytest.mark.processes
@pytest.mark.skipif(shutil.which("curl") is None, reason="curl is not installed")
def test_curl_cannot_write(port: Port) -> None:
    url = f"http://127.0.0.1:{port.port}/"
    sent = subprocess.run(
        ["curl", "--silent", "--http0.9", "--data-binary", EVIL.decode(), url], timeout=LIMIT_S, check=False
    )
    assert sent.returncode == 52  # an empty reply
    with port.connect() as raw:
        assert raw.ask(b"GET evil\r\n") == b"$-1\r\n"
