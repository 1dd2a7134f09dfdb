"""Listen on a loopback port, and serve only the user who runs this process. On Linux, also root.

Where the system can't name the caller, every user of the machine is served: a plain `redis-cli` has no
secret to show. `kvlab doctor` says so, and `--password` helps.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable
from functools import partial
from typing import cast

from kvlab.system.socket_owner import Address, caller, kernel_tells, own_users
from kvlab.world.process.loopback import open_port

GOODBYE_S = 1.0
"""How long a refused client has to read why. If we closed while it sends, it might only see a reset."""
GOODBYES_MAX = 16
"""How many refused clients get that time at once. Each takes one of the files that the process may open."""


async def listen(
    make: Callable[[], asyncio.Protocol],
    at: int | socket.socket,
    refusal: bytes = b"",
    *,
    has_own_auth: bool = False,
) -> asyncio.Server:
    """Serve on this socket or port (0: any free one). Other users get `refusal`, and nothing else.

    `has_own_auth`: the protocol itself keeps other users out, so it needs no slow search for the caller.
    """
    serves = make
    if kernel_tells():
        serves = partial(Entrance, make, refusal, set())
    elif not has_own_auth:
        serves = partial(ProcessLookupEntrance, make, refusal, set())
    opened = at if isinstance(at, socket.socket) else open_port(at)
    return await asyncio.get_running_loop().create_server(serves, sock=opened)


class Entrance(asyncio.Protocol):
    """Look at a new connection once, and hand it on to the protocol that serves it."""

    def __init__(
        self, make: Callable[[], asyncio.Protocol], refusal: bytes, refused: set[asyncio.Transport]
    ) -> None:
        self._make, self._refusal, self._refused = make, refusal, refused

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)  # uvloop's has another base class
        if caller(transport) in own_users():
            self._admit()
        else:
            self._refuse()

    def _admit(self) -> None:
        protocol = self._make()
        self._transport.set_protocol(protocol)
        protocol.connection_made(self._transport)

    def _refuse(self) -> None:
        self._transport.write(self._refusal)
        if not self._refusal or len(self._refused) >= GOODBYES_MAX:
            self._transport.close()
            return
        self._refused.add(self._transport)
        self._transport.write_eof()
        asyncio.get_running_loop().call_later(GOODBYE_S, self._transport.abort)

    def connection_lost(self, _: Exception | None) -> None:
        self._refused.discard(self._transport)


class ProcessLookupEntrance(Entrance):
    """Search for the caller's process in a thread, so the node goes on meanwhile. The connection waits."""

    _received = b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        ends = transport.get_extra_info("peername"), transport.get_extra_info("sockname")
        asyncio.get_running_loop().run_in_executor(None, _may_enter, *ends).add_done_callback(self._decide)

    def data_received(self, data: bytes) -> None:
        """Keep the first data. uvloop reads it even if `connection_made` has paused the transport."""
        self._received += data
        self._transport.pause_reading()

    def _decide(self, may_enter: asyncio.Future[bool]) -> None:
        if self._transport.is_closing():
            return
        if may_enter.exception() or not may_enter.result():
            self._refuse()
            may_enter.result()  # an error of the search goes to the log
            return
        self._transport.resume_reading()
        self._admit()
        if self._received and not self._transport.is_closing():
            cast(asyncio.Protocol, self._transport.get_protocol()).data_received(self._received)


def _may_enter(theirs: Address | None, ours: Address) -> bool:
    from kvlab.system.socket_process import may_be_own_user  # a node starts faster without psutil

    return theirs is not None and may_be_own_user(theirs, ours)
