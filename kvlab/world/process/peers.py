"""A node's connections to its peers. This is also where the network's faults happen.

A node opens a connection to each peer that it sends messages to. It receives messages on the connections that
others opened. A partition drops frames here, before they reach the socket. So the other side sees what it
would see with a cut cable: nothing, until its timeout.
"""

from __future__ import annotations

import asyncio
import socket
import sys
from collections import defaultdict
from collections.abc import Callable
from random import Random

import msgspec

from kvlab.errors import BadFrame
from kvlab.messages import NodeId
from kvlab.world.machine_interfaces import Dropped
from kvlab.world.message_faults import Link
from kvlab.world.process.access_control import listen
from kvlab.world.process.wire import LOOPBACK, FrameConnection, Payload, decoded

RETRY_MS = 50.0
"""After a refused connection, drop all frames to that peer for this long before the next attempt."""

Receive = Callable[[NodeId, int, Payload], None]


class Hello(msgspec.Struct, frozen=True, tag=True):
    """The first frame on a connection: which node is calling which, and where it takes answers.

    The token tells two clusters apart. `to` tells two nodes apart if one got the other's old port.
    """

    token: str
    node: NodeId
    generation: int
    to: NodeId
    port: int


_hello = msgspec.msgpack.Decoder(Hello)


class Peers:
    """The transport of a node's Host. Peers reach it at the socket `opened`."""

    _receive: Receive

    def __init__(
        self, token: str, node: NodeId, random: Random, opened: socket.socket, generation: int = 0
    ) -> None:
        self.token, self.node, self.random, self.generation = token, node, random, generation
        self.address = int(opened.getsockname()[1])
        self._opened = opened
        self.links: dict[NodeId, Link] = {}
        self._lines: defaultdict[NodeId, _Line] = defaultdict(_Line)
        self._callers: dict[FrameConnection, Hello] = {}

    async def listen(self, receive: Receive) -> None:
        """Accept peers, and pass on their messages."""
        self._receive = receive
        await listen(lambda: FrameConnection(self._on_frame, self._on_lost), self._opened, has_own_auth=True)

    def set_ports(self, ports: dict[NodeId, int]) -> None:
        """Set where the peers listen. Close connections to their old ports."""
        for node in [node for node in self._lines if node not in ports]:
            self._lines.pop(node).close()
        for node, port in ports.items():
            self.reach(node, port)

    def reach(self, peer: NodeId, address: int) -> None:
        """Set where this peer listens. Close a connection to its old port."""
        line = self._lines[peer]
        if line.port != address:
            line.close()
            hello = Hello(self.token, self.node, self.generation, peer, self.address)
            self._lines[peer] = _Line(address, msgspec.msgpack.encode(hello))

    # -- sending ---------------------------------------------------------------------------------

    def send(self, to: NodeId, data: bytes, dropped: Dropped) -> None:
        link = self.links.get(to)
        if link is None:
            self._lines[to].send(data, dropped)
            return
        delays = link.fate(self.random)
        if not delays:
            dropped("loss")
        for delay_ms in delays:
            asyncio.get_running_loop().call_later(delay_ms / 1000, self._put, to, data, dropped)

    def _put(self, to: NodeId, data: bytes, dropped: Dropped) -> None:
        link = self.links.get(to)
        if link is not None and link.cut:
            dropped("partition")
        else:
            self._lines[to].send(data, dropped)

    # -- receiving -------------------------------------------------------------------------------

    def _on_frame(self, connection: FrameConnection, data: Payload) -> None:
        caller = self._callers.get(connection)
        if caller is not None:
            self._receive(caller.node, caller.generation, data)
            return
        try:
            hello = decoded(_hello, data)
        except BadFrame as error:
            raise BadFrame(f"expected the hello of a kvlab node, but got something else: {error}") from error
        if hello.token != self.token:
            raise BadFrame(f"{hello.node} belongs to another cluster and has the wrong port")
        if hello.to != self.node:
            raise BadFrame(f"{hello.node} is calling {hello.to}, which used this port before {self.node}")
        self.reach(hello.node, hello.port)
        self._callers[connection] = hello

    def _on_lost(self, connection: FrameConnection, error: Exception | None) -> None:
        caller = self._callers.pop(connection, None)
        if isinstance(error, BadFrame):
            name = caller.node if caller else "an unknown program"
            print(f"{self.node}: closed a connection from {name}: {error}", file=sys.__stderr__, flush=True)


class _Line:
    """The connection to one peer. It opens when there is something to send. A peer without a port is down."""

    def __init__(self, port: int | None = None, hello: bytes = b"") -> None:
        self.port, self._hello = port, hello
        self._loop = asyncio.get_running_loop()
        self._connection: FrameConnection | None = None
        self._opening: asyncio.Task[None] | None = None
        self._waiting: list[Dropped] = []  # what to call for the frames sent so far if it doesn't open
        self._not_before = 0.0

    def send(self, data: bytes, dropped: Dropped) -> None:
        if self._connection is None:
            if self.port is None:
                dropped("receiver down")
                return
            if self._loop.time() < self._not_before:
                dropped("no connection")
                return
            self._connection = FrameConnection(self._on_frame, self._on_lost)
            self._connection.send(self._hello)
            self._opening = self._loop.create_task(self._open(self._connection, self.port))
        if not self._connection.send(data):
            dropped("buffer full")
        elif self._opening is not None:
            self._waiting.append(dropped)

    async def _open(self, connection: FrameConnection, port: int) -> None:
        try:
            await self._loop.create_connection(lambda: connection, LOOPBACK, port)
            self._waiting.clear()
        except OSError:
            self._not_before = self._loop.time() + RETRY_MS / 1000
            self._give_up()
        finally:
            self._opening = None

    def _give_up(self) -> None:
        self._connection = None
        for dropped in self._waiting:
            dropped("no connection")
        self._waiting.clear()

    @staticmethod
    def _on_frame(connection: FrameConnection, data: Payload) -> None:
        raise BadFrame("a peer sent a message on a connection that only we use for sending")

    def _on_lost(self, connection: FrameConnection, error: Exception | None) -> None:
        self._connection = None

    def close(self) -> None:
        if self._opening is not None:
            self._opening.cancel()
            self._give_up()
        if self._connection is not None:
            self._connection.close()
