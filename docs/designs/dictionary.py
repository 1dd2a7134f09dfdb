"""A dictionary that grows into Dynamo, one idea at a time."""

import kvlab


class Dynamo(kvlab.Node):
    promises = ["read-your-writes"]
    survives = ["delay", "loss", "duplication", "partition", "pause", "restart", "skew", "death"]

    async def put(self, key, value):
        self.store[key] = value

    async def get(self, key):
        return self.store.get(key)
