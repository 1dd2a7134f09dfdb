"""A dictionary that grows into Dynamo, one idea at a time."""

from bisect import bisect
from itertools import count

import kvlab

N, R, W = 3, 2, 2  # of a key's N replicas, a read needs R and a write W
TOKENS = 16  # places of each server on the ring


def descends(a, b):
    """Return whether the vector clock `a` has seen every write that `b` has seen."""
    return all(a.get(name, 0) >= writes for name, writes in b.items())


def joined(versions):
    """Return the clock that has seen all these versions. A version is a clock and a value."""
    seen = {}
    for clock, _ in versions:
        for name, writes in clock.items():
            seen[name] = max(writes, seen.get(name, 0))
    return seen


def siblings(versions):
    """Return the versions that no other one has seen, in the same order on every server."""
    kept = []
    for clock, value in versions:
        if not any(descends(other, clock) for other, _ in kept):
            kept = [(other, its) for other, its in kept if not descends(clock, other)]
            kept.append((clock, value))
    return sorted(kept, key=repr)


class Dynamo(kvlab.Node):
    promises = ["all-siblings", "no-lost-writes", "read-your-writes"]
    survives = ["delay", "loss", "duplication", "partition", "pause", "restart", "skew", "death"]

    def __init__(self):
        tokens = [(self.hash(f"{node}#{i}"), node) for node in self.nodes for i in range(TOKENS)]
        self.ring = sorted(tokens)

    # -- Quorum: any server takes a request, and waits only for the first answers -------------

    async def put(self, key, value, context):
        """Replace what the customer has seen. Return the context for the next write."""
        clock = self.next_clock(key, context or {})
        await self.each(self.replicas(key), self.keep, key, [(clock, value)], need=W)
        return clock

    async def get(self, key):
        """Return all values that no write has replaced, and a context that has seen them."""
        answers = await self.each(self.replicas(key), self.fetch, key, need=R)
        newest = siblings(version for answer in answers.values() for version in answer)
        for node, answer in answers.items():
            if answer != newest:  # read repair
                self.send(node, self.keep, key, newest)
        return [value for _, value in newest], joined(newest)

    # -- The ring: a key belongs to the next servers clockwise --------------------------------

    def walk(self, key):
        """Return each server once, clockwise from the key."""
        start = bisect(self.ring, (self.hash(key),))
        clockwise = self.ring[start:] + self.ring[:start]
        return list(dict.fromkeys(node for _, node in clockwise))

    @kvlab.replicas
    def replicas(self, key):
        return self.walk(key)[:N]

    # -- A replica: it does what the other servers ask ----------------------------------------

    async def fetch(self, key):
        return self.disk.get(key, [])

    async def keep(self, key, versions):
        """Merge these versions with mine. So a message may come late, or twice."""
        self.disk[key] = siblings(self.disk.get(key, []) + versions)
        self.store[key] = tuple(value for _, value in self.disk[key])

    # -- Vector clocks: a write says what its writer has seen ---------------------------------

    def next_clock(self, key, seen):
        """Return the clock of a new write: all that its writer has seen, and one write more.

        {"n1.1": 3} has seen all three writes of that name. If this writer has missed one, a
        fourth would replace it unseen. So I count the write under another name, such as n1.2.
        """
        for number in count(1):
            name = f"{self.me}.{number}"
            writes = self.disk.get((key, name), 0)  # saved, so no restart gives out a count twice
            if seen.get(name, 0) == writes:
                self.disk[key, name] = writes + 1
                return seen | {name: writes + 1}
