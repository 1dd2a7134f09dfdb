"""Where the kernel names no user, as on Windows and macOS, a node looks for the caller's process."""

import asyncio
import os
import shutil
import socket
from subprocess import PIPE

import psutil
import pytest
import uvloop

from kvlab.system import socket_process
from kvlab.system.socket_process import Endpoint, may_be_own_user, psutil_tells
from kvlab.world.process import access_control
from tests.helpers.other_user import LIMIT_S, USER, needs_stranger

THEIRS, OURS = ("127.0.0.1", 50000), ("127.0.0.1", 7001)


def denied(*_):
    raise psutil.AccessDenied


def forget_answers():
    psutil_tells.cache_clear()
    socket_process.lists_all_connections.cache_clear()


@pytest.fixture(params=["a list of all connections", "only our own processes"])
def system(request, monkeypatch):
    """Take the kernel's answer away. Windows has the first kind of list, and macOS the second."""
    monkeypatch.setattr(access_control, "kernel_tells", lambda: False)
    monkeypatch.setattr(socket_process, "has_clients_from_outside", lambda: False)
    if request.param == "only our own processes":
        monkeypatch.setattr(psutil, "net_connections", denied)
    forget_answers()
    yield
    forget_answers()


class Echo(asyncio.Protocol):
    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.transport.write(data)


async def with_server(client):
    async with await access_control.listen(Echo, 0, b"-DENIED\r\n") as server, asyncio.timeout(LIMIT_S):
        return await client(server.sockets[0].getsockname()[1])


@pytest.mark.long
@pytest.mark.parametrize("run", [asyncio.run, uvloop.run], ids=["asyncio", "uvloop"])
@pytest.mark.parametrize("host", ["127.0.0.1", "::ffff:127.0.0.1"])
def test_owner_is_served_with_all_that_it_sent_during_the_search(system, run, host):
    sent = bytes(range(256)) * 2000

    async def client(port):
        reader, writer = await asyncio.open_connection(host, port)
        writer.write(sent)
        writer.write_eof()
        heard = await reader.read()
        writer.close()
        return heard

    assert run(with_server(client)) == sent
    assert psutil_tells()


@pytest.mark.long
def test_caller_is_refused_if_the_search_fails(system, monkeypatch, caplog):
    monkeypatch.setattr(socket_process, "may_be_own_user", lambda *_: os.close(-1))

    async def client(port):
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        heard = await reader.read()
        writer.close()
        return heard

    assert asyncio.run(with_server(client)) == b"-DENIED\r\n"
    assert "Bad file descriptor" in caplog.text


@pytest.mark.processes
@needs_stranger
@pytest.mark.skipif(not shutil.which("redis-cli"), reason="needs redis-cli")
def test_process_of_another_user_is_refused(system):
    async def client(port):
        command = "redis-cli", "-p", str(port), "SET", "cart", "milk"
        process = await asyncio.create_subprocess_exec(*command, user=USER, cwd="/", stdout=PIPE)
        return (await process.communicate())[0]

    assert asyncio.run(with_server(client)).strip() == b"DENIED"


@pytest.mark.long
def test_caller_that_has_closed_its_socket_is_refused(system):
    with socket.create_server(("127.0.0.1", 0)) as server:
        socket.create_connection(server.getsockname()).close()
        accepted, theirs = server.accept()
        with accepted:
            assert not may_be_own_user(theirs, accepted.getsockname())


@pytest.mark.parametrize(
    ("status", "is_complete", "is_served"),
    [("ESTABLISHED", True, True), ("CLOSE_WAIT", True, False), ("ESTABLISHED", False, False)],
)
def test_caller_without_a_socket_here_is_served_only_if_a_complete_list_shows_that(
    status, is_complete, is_served, monkeypatch
):
    elsewhere = Endpoint(("10.0.0.5", THEIRS[1]), ("10.0.0.9", OURS[1]), "ESTABLISHED", None)
    monkeypatch.setattr(socket_process, "psutil_tells", lambda: True)
    monkeypatch.setattr(socket_process, "lists_all_connections", lambda: is_complete)
    monkeypatch.setattr(socket_process, "_endpoints", lambda: [elsewhere, Endpoint(OURS, THEIRS, status, 1)])
    assert may_be_own_user(THEIRS, OURS) == is_served


def test_every_caller_is_served_where_psutil_sees_no_connection(system, monkeypatch):
    monkeypatch.setattr(socket_process, "_endpoints", list)
    assert may_be_own_user(THEIRS, OURS)
