"""A dictionary that grows into Dynamo, one idea at a time."""

from bisect import bisect

import kvlab

N = 3  # replicas of each key
TOKENS = 16  # places of each server on the ring


class Dynamo(kvlab.Node):
    promises = ["no-lost-writes", "read-your-writes"]
    survives = ["delay", "loss", "partition", "pause", "restart", "skew"]

    def __init__(self):
        tokens = [(self.hash(f"{node}#{i}"), node) for node in self.nodes for i in range(TOKENS)]
        self.ring = sorted(tokens)

    async def put(self, key, value):
        await self.each(self.replicas(key), self.keep, key, value, need=N)

    async def get(self, key):
        answers = await self.each(self.replicas(key), self.fetch, key, need=1)
        (value,) = answers.values()
        return value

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
        return self.store.get(key)

    async def keep(self, key, value):
        self.store[key] = value
