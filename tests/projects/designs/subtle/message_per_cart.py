"""Each server sends each cart to each peer, once a second and in a message of its own."""

import kvlab


class Shop(kvlab.Node):
    async def put(self, key, value):
        version = (self.disk.get(key, (0, ""))[0] + 1, self.me)
        await self.keep(key, version, value)
        for peer in self.peers:
            self.send(peer, self.keep, key, version, value)

    async def get(self, key):
        return self.store.get(key)

    async def keep(self, key, version, value):
        if version > self.disk.get(key, (0, "")):
            self.disk[key] = version
            self.store[key] = value

    async def run(self):
        while True:
            await self.sleep(1000)
            for key, value in self.store.items():
                for peer in self.peers:
                    self.send(peer, self.keep, key, self.disk[key], value)
