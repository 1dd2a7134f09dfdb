"""Ask psutil which process is at the other end of a connection, where socket_owner.py can't be used.

Windows lists all connections, each with its process. macOS shows you only the sockets of your own processes,
so there we search those. Either can take a tenth of a second.
"""

import os
import socket
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from ipaddress import ip_address
from typing import NamedTuple

import psutil

from kvlab.system.socket_owner import Address, has_clients_from_outside


class Endpoint(NamedTuple):
    """One end of a TCP connection. `pid` is None if its process is hidden from us, or has closed it."""

    local: Address
    remote: Address
    status: str
    pid: int | None

    def connects(self, local: Address, remote: Address) -> bool:
        return _is_same(self.local, local) and _is_same(self.remote, remote)


@cache
def psutil_tells() -> bool:
    """Return whether psutil finds the process of a connection on this machine."""
    if has_clients_from_outside():
        return False
    try:
        with (
            socket.create_server(("127.0.0.1", 0)) as server,
            socket.create_connection(server.getsockname()) as client,
        ):
            ends = client.getsockname(), server.getsockname()
            return any(end.pid == os.getpid() for end in _endpoints() if end.connects(*ends))
    except OSError, psutil.Error:
        return False


def may_be_own_user(theirs: Address, ours: Address) -> bool:
    """Return whether this user has opened the connection, or the system can't name its caller."""
    if not psutil_tells():
        return True
    is_open = False
    for end in _endpoints():
        if end.connects(theirs, ours):
            return _is_own_process(end.pid)
        if end.connects(ours, theirs):
            is_open = end.status == psutil.CONN_ESTABLISHED
    # If a complete list has only our end, the other one is in a virtual machine, such as WSL.
    return is_open and lists_all_connections()


def _endpoints() -> Iterator[Endpoint]:
    """Yield the ends of all TCP connections that we may see."""
    if lists_all_connections():
        for one in psutil.net_connections("tcp"):
            if one.laddr and one.raddr:
                yield Endpoint(one.laddr, one.raddr, one.status, one.pid)
        return
    for pid in reversed(psutil.pids()):  # a client is usually one of the newest processes
        with suppress(psutil.AccessDenied, psutil.NoSuchProcess):
            for own in psutil.Process(pid).net_connections("tcp"):
                if own.laddr and own.raddr:
                    yield Endpoint(own.laddr, own.raddr, own.status, pid)


@cache
def lists_all_connections() -> bool:
    """Return whether we may list the connections of all users. On macOS, only root may."""
    try:
        psutil.net_connections("tcp")
    except psutil.AccessDenied:
        return False
    return True


def _is_own_process(pid: int | None) -> bool:
    if not pid:
        return False
    try:
        return psutil.Process(pid).username() == psutil.Process().username()
    except psutil.AccessDenied, psutil.NoSuchProcess:
        return False


def _is_same(one: Address, other: Address) -> bool:
    """Compare two addresses. An IPv6 socket, as Java opens, has an IPv4 address in its last four bytes."""
    return one[1] == other[1] and ip_address(one[0]).packed[-4:] == ip_address(other[0]).packed[-4:]
