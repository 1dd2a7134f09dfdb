"""One client's session: what its commands can use and what they remember."""

from __future__ import annotations

import asyncio
import os
from collections import OrderedDict
from collections.abc import Mapping
from dataclasses import dataclass, field
from time import monotonic
from typing import TypeVar

from kvlab.copies import NOTHING, Context, Copy, Item, Key
from kvlab.core.contexts import seen_in
from kvlab.env import Work
from kvlab.errors import OperationError
from kvlab.messages import Decided, Write
from kvlab.world.host import Host
from kvlab.world.process.resp.parser import Request
from kvlab.world.process.resp.replies import ErrorReply, array, bulk, error
from kvlab.world.process.wire import LOOPBACK

T = TypeVar("T")

CLIENT = "Redis client"
"""The client's name in events."""
TURN_S = 0.01
"""How long one client can keep the node busy before others get a turn."""
CONTEXTS_MAX = 10_000
"""For this many keys, a session remembers what its client has seen."""


class Serving:
    """What all sessions of one port share."""

    def __init__(self, host: Host, password: str = "") -> None:
        self.host = host
        self.password = os.fsencode(password)
        self.port = 0
        self.started = monotonic()
        self.clients: dict[asyncio.Transport, RedisSession] = {}
        self.accepted = 0
        self.commands = 0


@dataclass
class Transaction:
    """The commands of a client from MULTI to EXEC."""

    requests: list[Request] = field(default_factory=list)
    size_bytes: int = 0
    broken: bool = False
    """A command couldn't be queued, so none will be carried out."""


class RedisSession:
    """One connection, as commands see it."""

    def __init__(self, serving: Serving) -> None:
        serving.accepted += 1
        self.id = serving.accepted
        self.serving, self.host = serving, serving.host
        self.address = ""
        self.began = monotonic()
        self.name = b""
        self.library = {"lib-name": b"", "lib-ver": b""}
        self.locked = bool(serving.password)
        """The client hasn't said the password yet."""
        self.leaving = False
        """The client said QUIT, or its pipeline was too long."""
        self.transaction: Transaction | None = None
        self.turn_began = 0.0
        self.contexts = self.host.stage.contexts
        self._seen: OrderedDict[Key, Context] = OrderedDict()  # the latest last
        self.speak(2)

    def speak(self, version: int) -> None:
        """Use this version of the protocol. Version 3 has its own replies for maps and missing values."""
        self.version = version
        self.nil = b"_\r\n" if version == 3 else b"$-1\r\n"

    def map(self, fields: Mapping[str, bytes]) -> bytes:
        """Reply with names and their values. Version 2 has no maps, so it gets an array: name, value, ..."""
        if self.version == 3:
            return b"%%%d\r\n" % len(fields) + b"".join([bulk(name) + fields[name] for name in fields])
        return array([reply for name in fields for reply in (bulk(name), fields[name])])

    def text(self, text: str) -> bytes:
        """Reply with a text for people."""
        return bulk(f"txt:{text}").replace(b"$", b"=", 1) if self.version == 3 else bulk(text)

    def describe(self) -> str:
        """Return this client's line in CLIENT LIST."""
        fields = {
            "id": self.id,
            "addr": self.address,
            "laddr": f"{LOOPBACK}:{self.serving.port}",
            "name": self.name.decode(),
            "age": int(monotonic() - self.began),
            "flags": "N",
            "db": 0,
            "user": "default",
            "resp": self.version,
            **{name: value.decode() for name, value in self.library.items()},
        }
        return " ".join([f"{name}={value}" for name, value in fields.items()]) + "\n"

    def refusal(self, failure: BaseException) -> bytes:
        """Return the error reply: what went wrong, and what became of the write."""
        if isinstance(failure, ErrorReply):
            return error(str(failure))
        if not isinstance(failure, OperationError):
            return error(f"ERR {self.host.refusal(failure).text}")
        # Stage 2 locks writes, here or at the peer that refused.
        locked = getattr(failure, "error", type(failure).__name__) == "WritesLocked"
        return error(f"{'LOCKED' if locked else failure.outcome.upper()} {failure}")

    def turn_is_over(self) -> bool:
        """Whether this client has kept the node busy for TURN_S."""
        self.turn_began = self.turn_began or monotonic()
        return monotonic() - self.turn_began > TURN_S

    async def give_way(self) -> None:
        """Let other clients have a turn if this one's is over."""
        if self.turn_is_over():
            await asyncio.sleep(0)

    # -- the operations --------------------------------------------------------------------------

    def get(self, key: Key, r: int | None = None) -> Work[Copy | None]:
        """Read a key. A command that shows the client what is there also calls `shown`."""
        work = self.host.get(key, r)
        return self.host.operation("get", key, None, work, client=CLIENT) if self.host.watched else work

    def shown(self, key: Key, found: object) -> None:
        """Remember what the client has seen of a key. Its next write replaces that, and nothing else."""
        if self.contexts and (context := seen_in(found)) is not None:
            self._seen[key] = context
            self._seen.move_to_end(key)
            if len(self._seen) > CONTEXTS_MAX:
                self._seen.popitem(last=False)

    def put(
        self, key: Key, item: Item, w: int | None = None, context: Context | None = None
    ) -> Work[Context | None]:
        """Replace what this client has seen of the key, or what `context` names."""
        seen = self._seen.get(key, NOTHING) if context is None else context
        work = self.host.put(key, item, w, seen)
        if self.host.watched:
            clock = seen if self.host.stage.has_clocks else None
            work = self.host.operation("put", key, item.value, work, client=CLIENT, seen=clock)
        return self._remembered(key, work) if self.contexts else work

    def write(self, write: Write) -> Work[Decided]:
        """In stage 10: write depending on the key's value. Raises ValueDiffers."""
        work = self.host.write(write)
        if not self.host.watched:
            return work
        kind = "delete" if write.value is None and write.add is None else "put"
        return self.host.operation(kind, write.key, write.value, work, client=CLIENT, write=write)

    async def _remembered(self, key: Key, work: Work[T]) -> T:
        written = await work
        self.shown(key, written)
        return written

    async def delete(self, key: Key, w: int | None = None, context: Context | None = None) -> object:
        """Delete what this client has seen, or what `context` names. Otherwise delete all."""
        seen = self._seen.get(key, NOTHING) if context is None else context
        work = self.host.delete(key, w, seen)
        if self.host.watched:
            work = self.host.operation("delete", key, None, work, client=CLIENT)
        deleted = await work
        self._seen.pop(key, None)  # not earlier: another try after an error must delete the same
        return deleted
