"""Ask the kernel which user is at the other end of a connection.

Every user of a machine can connect to its loopback ports. But both ends of such a connection are sockets of
this machine, and Linux knows the owner of each. It answers about one socket in some microseconds, however
many there are. Reading /proc/net/tcp would take longer with each one.

Source: sock_diag(7). The structures are inet_diag_req_v2 and inet_diag_msg in linux/inet_diag.h.
"""

from __future__ import annotations

import asyncio
import os
import socket
import struct
import sys
from functools import cache

NETLINK_SOCK_DIAG = 4
SOCK_DIAG_BY_FAMILY = 20
NLM_F_REQUEST = 1

CLOSED = 7
CONNECTED = {1, 4, 5, 8}
"""ESTABLISHED, FIN_WAIT1, FIN_WAIT2 and CLOSE_WAIT. In these states, a socket may have an owner."""

_REQUEST = struct.Struct("=IHHII BBBxI")
_ADDRESSES = struct.Struct("!HH 4s12x 4s12x")
_ANY_SOCKET = struct.pack("=Iii", 0, -1, -1)  # on any interface, with any cookie
_ANSWER = struct.Struct("=IHHII BBBB 48x 12x II")

Address = tuple[str, int]


def has_clients_from_outside() -> bool:
    """Return whether this is WSL or a codespace.

    There, clients connect through Windows or GitHub's proxy, so Linux doesn't know their user.
    """
    if sys.platform != "linux":
        return False
    return "microsoft" in os.uname().release.lower() or os.environ.get("CODESPACES") == "true"


@cache
def kernel_tells() -> bool:
    """Return whether this works here: on Linux, unless a sandbox forbids it, or clients come from outside."""
    if sys.platform != "linux" or has_clients_from_outside():
        return False
    try:
        with (
            socket.create_server(("127.0.0.1", 0)) as server,
            socket.create_connection(server.getsockname()) as client,
        ):
            return owner(client.getsockname(), server.getsockname()) == os.geteuid()
    except OSError:
        return False


def own_users() -> tuple[int, int]:
    """Return the user who runs this process, and root."""
    return os.geteuid(), 0


def caller(transport: asyncio.BaseTransport) -> int | None:
    """Return the user who opened this connection. None: it's closed already, and the kernel can't tell."""
    theirs, ours = transport.get_extra_info("peername"), transport.get_extra_info("sockname")
    if theirs is None:
        return None
    try:
        user = owner(theirs, ours)
        # While our end is open, no other connection can have the same two addresses. So it's their socket.
        state = transport.get_extra_info("socket").getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0]
    except OSError:
        return None
    return None if state == CLOSED else user


def owner(local: Address, remote: Address) -> int | None:
    """Return the user whose IPv4 socket has these addresses. None: there is none, or it's closed.

    Raises OSError if the kernel doesn't answer.

    After a program has closed its socket, the kernel goes on sending what is left. Such a socket has no owner
    (its inode is 0), but older kernels say 0, which isn't root: anyone can send a command and close.
    """
    header = _REQUEST.pack(
        72, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0, socket.AF_INET, socket.IPPROTO_TCP, 0, 0xFFFFFFFF
    )
    addresses = _ADDRESSES.pack(local[1], remote[1], socket.inet_aton(local[0]), socket.inet_aton(remote[0]))
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_SOCK_DIAG) as kernel:
        kernel.send(header + addresses + _ANY_SOCKET)
        answer = kernel.recv(4096)
    if len(answer) < _ANSWER.size:  # an error: there is no such socket
        return None
    *_, state, _, _, user, inode = _ANSWER.unpack_from(answer)
    return user if state in CONNECTED and (user or inode) else None
