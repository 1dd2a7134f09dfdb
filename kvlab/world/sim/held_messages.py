"""Holds: what the commands `hold` and `release` do to messages that are about to arrive."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable
from typing import Generic, TypeVar

import msgspec

from kvlab.errors import UserError

M = TypeVar("M")

ALL = "all"
"""Stands for every type of message."""


class Catch(msgspec.Struct, frozen=True, eq=False):
    """Which messages one hold takes before `ends_s`, and what it does. The command `hold` explains it."""

    kind: str
    sender: str | None
    to: str | None
    ends_s: float
    share: float
    late_ms: int | None
    copies: bool
    lost: bool
    name: str | None


class Holds(Generic[M]):
    """The holds of one network. `again` lets a message arrive after some seconds, past all holds. `hits`
    counts what each hold takes."""

    def __init__(self, again: Callable[[float, M], object], hits: Counter[Hashable]) -> None:
        self.open: list[Catch] = []
        self._again, self._hits = again, hits
        self._kept: dict[str, list[M]] = {}

    def begin(self, catch: Catch) -> None:
        self.open.insert(0, catch)
        if catch.name:
            self._kept.setdefault(catch.name, [])

    def release(self, name: str) -> None:
        """End the holds of this name. What they have kept arrives now, in its order. Raises UserError."""
        if name not in self._kept:
            raise UserError(f"nothing is held as {name}. Begin with: hold all as {name}")
        self.open = [catch for catch in self.open if catch.name != name]
        for message in self._kept.pop(name):
            self._again(0, message)

    def caught(self, now_s: float, sender: str, to: str, kind: str, message: M) -> Catch | None:
        """Return the hold that keeps this message from arriving now. The newest hold comes first.

        Chance comes from the last digits of the time. So it stays the same if you leave out other messages.
        """
        for catch in self.open:
            if now_s >= catch.ends_s:
                self.open = [other for other in self.open if other is not catch]
            elif catch.kind in (ALL, kind) and catch.sender in (None, sender) and catch.to in (None, to):
                chance = now_s * (1e7 + (catch.late_ms or 0)) % 1
                if chance >= catch.share:
                    continue
                self._hits[catch] += 1
                if catch.late_ms:
                    self._again(catch.late_ms * chance / catch.share / 1000, message)
                elif catch.name and not catch.lost:
                    self._kept[catch.name].append(message)
                if not catch.copies:
                    return catch
        return None
