"""Which ports count as taken. The rules of macOS are mocked, so these tests run everywhere."""

from __future__ import annotations

import errno
import os
import socket
from contextlib import closing

import psutil
import pytest

from kvlab.cli import doctor
from kvlab.errors import UserError
from kvlab.messages import NodeId
from kvlab.world.process import loopback, ports
from tests.helpers.worlds import is_free

N1, PORT = NodeId("n1"), 7001


@pytest.fixture
def mac(monkeypatch: pytest.MonkeyPatch) -> set[tuple[int, str, int]]:
    """Replace all sockets by a table of what is bound. Only the very same address is in use, as on macOS."""
    bound = set()

    class Socket:
        def __init__(self, family=socket.AF_INET, kind=socket.SOCK_STREAM):
            self.kind, self.entry = kind, None

        def bind(self, address):
            if (self.kind, *address) in bound:
                raise OSError(errno.EADDRINUSE, "Address already in use")
            self.entry = (self.kind, *address)
            bound.add(self.entry)

        def close(self, *_):
            bound.discard(self.entry)

        def __enter__(self):
            return self

        __exit__ = close
        listen = setsockopt = lambda *_: None

    monkeypatch.setattr(socket, "socket", Socket)
    monkeypatch.setattr(loopback, "LINUX", False)
    monkeypatch.setattr(ports, "owner", lambda _: "a program")
    return bound


def test_the_mark_of_a_port_stalls_no_client_on_macos(mac) -> None:
    """A TCP port that is bound and doesn't listen would leave them without an answer."""
    with closing(ports.Ports(PORT)) as chosen:
        chosen.assign(N1)
        chosen.inherited(N1).close()  # the node is down
        assert {kind for kind, _, _ in mac} == {socket.SOCK_DGRAM}
        assert not is_free(PORT)
        assert ports.can_listen(PORT)
    assert is_free(PORT)


@pytest.mark.parametrize("address", ["0.0.0.0", "::", "::1", "127.0.0.1"])
def test_a_port_is_taken_at_any_address_that_gets_its_clients_on_macos(mac, address: str) -> None:
    mac.add((socket.SOCK_STREAM, address, PORT))
    assert not is_free(PORT)
    assert not doctor.port_is_free(PORT)
    with closing(ports.Ports(None)) as chosen:
        assert chosen.assign(N1) == PORT + 1


def test_a_port_is_taken_if_another_program_has_it_at_the_other_localhost() -> None:
    try:
        other = socket.create_server(("::1", 0), family=socket.AF_INET6)
    except OSError:
        pytest.skip("this machine has no IPv6")
    with other, pytest.raises(UserError, match=f"process {os.getpid()}"):
        ports.Ports(other.getsockname()[1]).assign(N1)


def test_the_owner_of_a_port_is_named_if_only_root_may_list_all_sockets(monkeypatch) -> None:
    def denied(_):
        raise psutil.AccessDenied

    monkeypatch.setattr(psutil, "net_connections", denied)
    monkeypatch.setattr(psutil, "process_iter", lambda: [psutil.Process()])
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert ports.owner(server.getsockname()[1]).endswith(f"(process {os.getpid()})")
