"""Chapter 1's store in a node: by itself, or below the versions of later stages."""

from __future__ import annotations

from collections.abc import Iterator, MutableMapping
from typing import Any, cast

import msgspec

from kvlab.copies import Copy, Item, Key
from kvlab.core.store import Observer, Store
from kvlab.course.pieces.adapters.delegation import Given, Whole


def _tell(observer: Observer[Item] | None) -> Observer[Item]:
    """Return the reader's `self.tell`. If a call is wrong, Python's error has the name that they know."""

    def tell(key: Key, item: Item | None, why: str) -> None:
        if observer is not None:
            observer(key, item, why)

    tell.__qualname__ = "tell"
    return tell


class _Store(Whole, yours="bytes get put peek remove collect keys", living="keys"):
    """What a node asks of chapter 1's store."""

    tombstones = 0

    def __len__(self) -> int:
        return len(self.yours)

    def watch(self, observer: Observer[Item]) -> None:
        """Call this observer too after every change. Earlier observers are called first."""
        earlier = self.yours.tell

        def both(key: Key, item: Item | None, why: str) -> None:
            earlier(key, item, why)
            observer(key, item, why)

        self.yours.tell = _tell(both)

    def restore(self, key: Key, item: Item) -> None:
        """Store what was there before a restart, without telling the observer."""
        tell, self.yours.tell = self.yours.tell, _tell(None)
        try:
            self.yours.put(key, item, 0)
        finally:
            self.yours.tell = tell

    def next_expiry(self) -> int | None:
        """Return when to collect next, in ms since 1970, or None if nothing expires. O(n)."""
        expiries = [item.expires_ms for _, item in self.items(0) if item.expires_ms is not None]
        return min(expiries, default=None)

    def items(self, now_ms: int) -> Iterator[tuple[Key, Item]]:
        """Yield every (key, item)."""
        for key in self.yours.keys(now_ms):
            item = self.yours.peek(key, now_ms)
            if item is not None:
                yield key, item


class _Packed(MutableMapping[Key, Copy]):
    """Chapter 1's store as a dict of any copies. It only knows items, so each copy is packed into one."""

    _unpack = msgspec.msgpack.Decoder[Any](Copy).decode

    def __init__(self, yours: Any) -> None:
        self.yours = yours

    def __getitem__(self, key: Key) -> Copy:
        if (item := self.yours.get(key, 0)) is None:
            raise KeyError(key)
        return cast(Copy, self._unpack(item.value))

    def __setitem__(self, key: Key, copy: Copy) -> None:
        self.yours.put(key, Item(msgspec.msgpack.encode(copy)), 0)

    def __delitem__(self, key: Key) -> None:
        self.yours.remove(key)

    def __iter__(self) -> Iterator[Key]:
        keys: Iterator[Key] = iter(self.yours.keys(0))
        return keys

    def __len__(self) -> int:
        return len(self.yours)


class VersionStore(Whole, Store[Any]):
    """kvlab's store of versions, which keeps them in chapter 1's store."""

    def __init__(self, yours: Any, observer: Observer[Any]) -> None:
        super().__init__(yours, None, observer)
        self._copies = cast("dict[Key, Any]", _Packed(yours))


class GivenStore(Given):
    """Chapter 1's store."""

    _Given__kind = _Store

    def __init__(self, budget_bytes: int | None = None, observer: Observer[Item] | None = None) -> None:
        super().__init__(_Store(self))
        self.budget_bytes = budget_bytes
        self.bytes = 0
        self.tell = _tell(observer)
