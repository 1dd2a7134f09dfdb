"""Actors: the names under which a node numbers its writes. With them, no dot is given out twice.

Source: Riak's key epochs, its fix for kv679. A coordinator had lost its copy of a key and began to count at 1
    again. The replicas had seen those dots, and dropped the acknowledged write.
Invariant: a node writes a key under the same name only while its own copy knows its last write of the key.
Invariant: no name depends on what the node's disk knows. The disk may be new, or older than it was: a backup.
Deviation: Riak finds the epoch in the copy itself, which may be an old copy that came back from elsewhere.
    Here the node remembers its last dot of each key separately, and only in memory. After a restart, it
    writes under new names, and contexts get one more entry for each key.

A node forgets its last write of a key when it's killed, when the key moves away and back, when a tombstone is
reaped before an old copy returns, or by pruning. Then it goes on under a new name.
"""

from __future__ import annotations

from kvlab.copies import NOTHING, Actor, Copy, Dot, Key, Siblings
from kvlab.core.clocks import highest
from kvlab.env import Env


class Actors:
    """Choose the names under which one node writes, such as n1.5f0c.3.

    n1 is the node. 5f0c is its life, and 3 counts the names that it has used in this life.
    """

    def __init__(self, env: Env) -> None:
        self.prefix = f"{env.me}.{env.life:x}"
        self.begun = 0
        self.last: dict[Key, Dot] = {}

    def next(self, key: Key, held: Siblings | None) -> Actor:
        """Return the name for the next write of this key. `held` is this node's own copy."""
        context = NOTHING if held is None else held.context
        last = self.last.get(key)
        if last is None or highest(context, last.actor) != last.count:
            self.begun += 1
            last = Dot(Actor(f"{self.prefix}.{self.begun}"), 0)
        self.last[key] = Dot(last.actor, last.count + 1)
        return last.actor

    def changed(self, key: Key, copy: Copy | None, why: str) -> None:
        """Observe the store: when a key is gone, the next write of it needs a new name."""
        if copy is None:
            self.forget(key)

    def forget(self, key: Key) -> None:
        """Begin a new name with the next write of this key."""
        self.last.pop(key, None)
