"""Report a checksum of the keys that a node shares with each peer. So any number of keys can be compared."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial

from kvlab.copies import Key
from kvlab.core.hashing import token
from kvlab.design.probes.placement import KEYS_AT_ONCE
from kvlab.design.probes.side_effects import unnoticed
from kvlab.messages import NodeId
from kvlab.trace.events import Summed
from kvlab.world.host import Host

DELAY_MS = 100
"""Changes within this time get one event."""


class ChecksumProbe:
    """A checksum is the XOR of its keys' hashes, so a change takes constant time."""

    def __init__(
        self, host: Host, values: Mapping[Key, list[bytes]], replicas: Callable[[Key], tuple[NodeId, ...]]
    ) -> None:
        self._host, self._values, self._replicas = host, values, replicas
        self._sums: dict[NodeId, int] = {}
        self._counted: dict[Key, tuple[int, tuple[NodeId, ...]]] = {}  # its hash, and in whose sums that is
        self._is_due = True  # until `begin` has seen all keys, no event may leave

    async def begin(self) -> None:
        for number, key in enumerate([*self._values], start=1):
            self.count(key)
            if number % KEYS_AT_ONCE == 0 and not self._host.simulated:
                await self._host.sleep(1)
        self._report()

    def count(self, key: Key) -> None:
        """Take the key's present values into the sums."""
        if key in self._counted:
            self._toggle(*self._counted.pop(key))
        replicas = unnoticed(self._host, partial(self._replicas, key)) if key in self._values else ()
        if self._host.me in replicas:
            self._counted[key] = token(repr((key, self._values[key])).encode()), replicas
            self._toggle(*self._counted[key])
        if not self._is_due:
            self._is_due = True
            self._host.later(self._report_soon())

    def _toggle(self, digest: int, replicas: tuple[NodeId, ...]) -> None:
        for node in replicas:
            self._sums[node] = self._sums.get(node, 0) ^ digest

    async def _report_soon(self) -> None:
        await self._host.sleep(DELAY_MS)
        self._report()

    def _report(self) -> None:
        self._is_due = False
        self._host.note(Summed, tuple((node, f"{total:x}") for node, total in self._sums.items() if total))
