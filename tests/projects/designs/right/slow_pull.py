"""Each server pulls from all peers every 4 s. The letter allows 5 s."""

from contextlib import suppress

import kvlab


class Carts(kvlab.Node):
    async def put(self, key, value):
        self.disk[key] = (self.disk.get(key, (0, ""))[0] + 1, self.me)
        self.store[key] = value

    async def get(self, key):
        return self.store.get(key)

    def absorb(self, copies):
        for key, (version, value) in copies.items():
            if version > self.disk.get(key, (0, "")):
                self.disk[key] = version
                self.store[key] = value

    async def newer_than(self, known):
        return {k: (v, self.store[k]) for k, v in self.disk.items() if v > known.get(k, (0, ""))}

    async def pull(self, peer):
        with suppress(kvlab.Unknown):
            self.absorb(await self.call(peer, self.newer_than, dict(self.disk)))

    async def run(self):
        while True:
            await self.sleep(4000)
            for peer in self.peers:
                self.spawn(self.pull, peer)
