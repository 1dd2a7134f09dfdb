"""Chapter 8: when a replica is down, let another node keep its copy, and bring the copy over later.

Three nodes store Ann's cart, and one of them is down. Another node takes its copy for now: a stand-in. It
keeps the copy as a hint, with a note that says which node it belongs to. That node is the hint's owner. When
the owner is back, the stand-in sends it the copy.

You write three pieces, about 50 lines:

1. Placement chooses the stand-ins.
2. HintBox stores the hints of one node.
3. hand_back sends hints to their owner. It's the only piece that waits for another node.

Start with `stand_in`. It helps to draw six nodes in a circle.

    kvlab check 8          what works, and what doesn't
    kvlab hint 8           a small hint, and a bigger one if you ask again
    kvlab lab 8 --mine     five real nodes, with your code in each

You work with these values:

  copy                     What a replica stores under a key. `copy.size` is its size in bytes. You don't have
                           to look inside.
  Hint(copy, overdue_ms)   A copy for its owner. From the time `overdue_ms` on, the owner has been away for
                           too long.

Times are milliseconds since 1970.

The usual mistake: to forget a hint too early. Wait until the owner has confirmed exactly this copy.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Sequence
from typing import Generic

from kvlab.copies import C, Key
from kvlab.core.hints import Hint
from kvlab.course.given import CHUNK_BYTES, CHUNK_KEYS, GivenHintBox, GivenPlacement
from kvlab.errors import HintsFull
from kvlab.messages import NodeId


class Placement(GivenPlacement):
    """Chooses the nodes that get the copies of a key.

    You have, from GivenPlacement:

      self.replicas(key)    the key's replicas, in order of preference
      self.clockwise(key)   all nodes of the ring, each once, clockwise from the key
      self.zone(node)       the zone (data center) of a node
    """

    def stand_ins(self, key: Key, healthy: Collection[NodeId]) -> list[tuple[NodeId, NodeId]]:
        """Return a pair (replica, node that gets its copy) for each replica, in order of preference.

        - A healthy replica gets its own copy.
        - If a replica is down, a stand-in gets its copy. Each replica needs a stand-in of its own: two copies
          on one node are lost together.
        - If no node is left to stand in, return the replica itself. It may hear the request after all.

        If n1 is down and n4 stands in for it, the result is [(n1, n4), (n2, n2), (n3, n3)].
        """
        raise NotImplementedError

    def stand_in(self, key: Key, healthy: Collection[NodeId], taken: Collection[NodeId]) -> NodeId | None:
        """Choose a stand-in: the first node clockwise that is healthy, no replica of this key, and not taken.

        `taken` are the nodes that get a copy already. Prefer a zone in which none of them is: if there are
        such nodes, choose the first of these. Return None if no node is left.
        """
        raise NotImplementedError


class HintBox(GivenHintBox[C], Generic[C]):
    """Stores the hints of one node, at most `hints_max`.

    You have, from GivenHintBox:

      self.hints                       {owner: {key: Hint}}, with the oldest key first
      self.find(owner, key)            the hint, or None
      self.restore(owner, key, hint)   store a hint, merged with the one that is there, and return it
      self.remove(owner, key)          forget a hint
      len(self)                        the number of hints
      self.merge(a, b)                 merge two copies into one
      self.hints_max                   the highest number of hints
      self.ttl_ms                      how long an owner may be away before it's overdue
    """

    def add(self, owner: NodeId, key: Key, copy: C, now_ms: int) -> Hint[C]:
        """Keep this copy for its owner. Return the hint as it's stored now.

        If there is a hint for this owner and key, merge the copy into it. If not, make a new hint. Its owner
        is overdue `ttl_ms` from now.

        If the box is full, a new hint doesn't fit. Change nothing, and say why:
          raise HintsFull(f"this node has {self.hints_max} hints already. They go when their owners are back")
        Merging into a hint needs no room, so it always works.
        """
        raise NotImplementedError

    def get(self, key: Key) -> C | None:
        """Merge the copies of this key for all owners. Return None if there are none."""
        raise NotImplementedError

    def due(self, owner: NodeId, keys_max: int, bytes_max: int) -> list[tuple[Key, C]]:
        """Return what to send to this owner next: a list of (key, copy), the oldest first.

        Return at most `keys_max` keys, and at most `bytes_max` bytes. Count the bytes of keys and copies. If
        the first copy alone is too large, return it anyway, or it would never be sent.

        Don't change the box. A hint stays until it's delivered.
        """
        raise NotImplementedError

    def delivered(self, owner: NodeId, key: Key, copy: C) -> bool:
        """Forget a hint, because the owner has confirmed this copy. Return True if the hint is gone.

        A newer write may have been merged into the hint since it was sent. The owner doesn't have that one
        yet. So if the hint's copy isn't equal to `copy`, change nothing and return False. Do the same if
        there is no hint.
        """
        raise NotImplementedError

    def overdue(self, now_ms: int) -> list[tuple[NodeId, Key]]:
        """Return (owner, key) for each hint whose owner is overdue: `overdue_ms` is now or in the past.

        Don't change the box. These may be the last copies. The node first gives them to other replicas, and
        then calls `delivered`.
        """
        raise NotImplementedError


async def hand_back(
    box: HintBox[C], owner: NodeId, send: Callable[[Sequence[tuple[Key, C]]], Awaitable[object]]
) -> list[Key]:
    """Send the owner its next hints, and forget those that it has confirmed. Return the forgotten keys.

    Take at most CHUNK_KEYS keys and CHUNK_BYTES bytes, and call `await send(copies)` once. It returns when
    the owner has confirmed all of them. If the owner doesn't answer or refuses, it raises an OperationError:
    keep all hints, and don't catch the error.

    While you wait for `send`, the node goes on working. The box may change in the meantime.
    """
    raise NotImplementedError
