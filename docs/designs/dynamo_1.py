"""A dictionary that grows into Dynamo, one idea at a time."""

from bisect import bisect

import kvlab

TOKENS = 16  # places of each server on the ring


class Dynamo(kvlab.Node):
    promises = ["linearizable"]
    survives = ["delay", "loss", "partition", "pause", "restart", "skew"]

    def __init__(self):
        tokens = [(self.hash(f"{node}#{i}"), node) for node in self.nodes for i in range(TOKENS)]
        self.ring = sorted(tokens)

    async def put(self, key, value):
        await self.call(self.replicas(key)[0], self.keep, key, value)

    async def get(self, key):
        return await self.call(self.replicas(key)[0], self.fetch, key)

    # -- The ring: a key belongs to the next servers clockwise --------------------------------

    def walk(self, key):
        """Return the server of each token, clockwise from the key."""
        start = bisect(self.ring, (self.hash(key),))
        clockwise = self.ring[start:] + self.ring[:start]
        return [node for _, node in clockwise]

    @kvlab.replicas
    def replicas(self, key):
        return self.walk(key)[:1]

    # -- A replica: it does what the other servers ask ----------------------------------------

    async def fetch(self, key):
        return self.store.get(key)

    async def keep(self, key, value):
        self.store[key] = value
