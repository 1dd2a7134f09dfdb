"""Group commit: make a node wait until the disk itself has what the node has written.

A write reaches the operating system at once, so it survives a kill. It survives a power failure only after a
sync. One sync takes as long as many writes, so all writes that wait together share one (group commit).

Invariant: a sync counts only for the writes that were made before it began.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import TypeAlias

Then: TypeAlias = Callable[[], None]

BeginSync: TypeAlias = Callable[[Then], None]
"""Begins one sync of a node's disk. The node goes on meanwhile. Its argument is called at the end."""


class Syncs:
    """The syncs of one node: one at a time, and only if something waits for it."""

    def __init__(self, begin: BeginSync) -> None:
        self._begin_sync, self._loop = begin, asyncio.get_running_loop()
        self.written = True
        """The node has written since the last sync began. An earlier start may have left such writes, too."""
        self._running: list[Then] | None = None  # what waits for the sync that runs now, if one does
        self._next: list[Then] = []

    @property
    def behind(self) -> bool:
        """Return whether a power failure would lose a write now."""
        return self.written or self._running is not None

    def after(self, then: Then) -> None:
        """Call this when all writes so far are synced."""
        if self.written:
            if not self._next and self._running is None:
                self._loop.call_soon(self._begin)  # not at once: the requests of this turn can still join
            self._next.append(then)
        elif self._running is not None:
            self._running.append(then)
        else:
            then()

    def _begin(self) -> None:
        self._running, self._next, self.written = self._next, [], False
        self._begin_sync(self._end)

    def _end(self) -> None:
        done, self._running = self._running, None
        assert done is not None
        if self._next:
            self._begin()
        for then in done:
            then()
