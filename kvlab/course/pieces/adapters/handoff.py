"""Chapter 8's stand-ins, and its box of hints."""

from __future__ import annotations

from collections.abc import Callable
from typing import Generic

from kvlab.copies import C, Key
from kvlab.core.hints import Hint, HintBox
from kvlab.core.placement import Placement
from kvlab.core.ring import Ring
from kvlab.course.pieces.adapters.delegation import Given, Whole, from_whole, whole_of
from kvlab.messages import NodeId


class _Placement(Whole, Placement, yours="stand_ins stand_in"):
    pass


class GivenPlacement(Given):
    """Chapter 8's placement: the ring, and the key's replicas."""

    _Given__kind = _Placement
    replicas = from_whole(Placement.replicas)

    def __init__(self, ring: Ring, n: int) -> None:
        super().__init__(_Placement(self, ring, n))
        self.__ring = ring

    def clockwise(self, key: Key) -> list[NodeId]:
        """Return every node of the ring once, in the order in which they come clockwise from the key."""
        return list(dict.fromkeys(self.__ring.clockwise(self.__ring.slot(key))))

    def zone(self, node: NodeId) -> str:
        """Return the zone of a node, or "" if it has left the ring."""
        member = self.__ring.members.get(node)
        return "" if member is None else member.zone


class _HintBox(Whole, HintBox[C], yours="add get due delivered overdue", _hints="hints"):
    pass


class GivenHintBox(Given, Generic[C]):
    """Chapter 8's hint box: where the hints are."""

    _Given__kind = _HintBox
    hints: dict[NodeId, dict[Key, Hint[C]]]
    find: Callable[[NodeId, Key], Hint[C] | None] = from_whole(HintBox.find)
    restore: Callable[[NodeId, Key, Hint[C]], Hint[C]] = from_whole(HintBox.restore)
    __len__ = from_whole(HintBox.__len__)

    def __init__(self, merge: Callable[[C, C], C], hints_max: int, ttl_ms: int) -> None:
        super().__init__(_HintBox(self, merge, hints_max, ttl_ms))
        self.merge, self.hints_max, self.ttl_ms = merge, hints_max, ttl_ms

    def remove(self, owner: NodeId, key: Key) -> None:
        """Remove a hint that is there."""
        whole_of(self)._remove(owner, key)
