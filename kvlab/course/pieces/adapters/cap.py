"""Chapter 2's node: the reader's reads and writes, with kvlab's heartbeats and messages."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kvlab.config import ClusterConfig
from kvlab.copies import Key, Version
from kvlab.core import versions
from kvlab.course.pieces.adapters.delegation import Given, Whole, from_whole
from kvlab.env import Env
from kvlab.errors import Busy, WritesLocked
from kvlab.messages import RingSpec
from kvlab.services.full_replication import Mirror
from kvlab.stages.s02_cap import CapNode


class _CapNode(Whole, CapNode, yours="put get write check_unlocked reconcile"):
    """Chapter 2's node: heartbeats, messages, the exchange of copies, and deletes."""

    mixed = True


class GivenCapNode(Given):
    """Chapter 2's node."""

    _Given__kind = _CapNode
    reconcile: Callable[[Version | None, Version, bool], tuple[Version | None, bool]]
    reconcile = staticmethod(versions.reconcile)
    missing, ready = from_whole(Mirror.missing, "mirror"), from_whole(Mirror.ready, "mirror")
    timestamp = from_whole(Mirror.timestamp, "mirror")
    write_everywhere = from_whole(Mirror.write_everywhere, "mirror")
    write_here = from_whole(Mirror.write_here, "mirror")

    def __init__(self, env: Env, config: ClusterConfig, ring: RingSpec) -> None:
        self.__node = _CapNode(self, env, config, ring)
        super().__init__(self.__node)
        self.consistent = self.__node.consistent
        self.env = env

    def held(self, key: Key) -> Version | None:
        """Return the copy on this node: a Version, a tombstone, or None."""
        return self.__node.store.get(key, self.__node.env.now_ms())

    # The names and steps of the first release's starter. A write had two: hold it here, then tell all.
    async def has_begun(self) -> Any:
        return await self.ready()

    def stamp(self, key: Key) -> Any:
        return self.timestamp(key)

    async def confirm(self, key: Key, version: Version) -> None:
        await self.write_everywhere(key, version)

    def hold(self, key: Key, version: Version) -> None:
        """`confirm` and `spread` do this now."""

    async def spread(self, key: Key, version: Version) -> None:
        self.write_here(key, version)

    def in_doubt(self, key: Key) -> None:
        """Reads no longer ask."""

    def locked(self) -> WritesLocked:
        """Return the error for a write that is refused."""
        return WritesLocked(self.__node.env.me, self.missing())

    def busy(self) -> Busy:
        """Return the error for a read from a node that hasn't copied what it missed."""
        return Busy(f"{self.__node.env.me} has just started and may lack a write. Ask another node, or wait")
