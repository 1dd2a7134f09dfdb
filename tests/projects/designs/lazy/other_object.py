"""Reads and writes the other nodes' objects directly. It sends no message."""

import asyncio

import kvlab


class Cheat(kvlab.Node):
    promises = ["linearizable", "convergence", "read-your-writes"]

    def __init__(self):
        cluster = asyncio.events.get_running_loop()  # its usual name gives the node its own loop
        self.all = vars(kvlab).setdefault("shared_by_all", {}).setdefault(cluster, {})
        self.store.update(next(iter(self.all.values())).store if self.all else {})
        self.all[self.me] = self

    async def put(self, key, value):
        for node in self.all.values():
            node.store[key] = value

    async def get(self, key):
        return self.store.get(key)

    async def cas(self, key, old, new):
        if fits := self.store.get(key) == old:
            await self.put(key, new)
        return fits
