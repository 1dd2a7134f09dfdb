"""ABD, but a counter in memory breaks ties: after a restart, two values get one version."""

import kvlab

NEVER = (0, "", 0)


class Shop(kvlab.Node):
    def __init__(self):
        self.serial = 0

    def replicas(self, key):
        first = self.hash(key) % len(self.nodes)
        return [self.nodes[(first + i) % len(self.nodes)] for i in range(3)]

    async def put(self, key, value):
        answers = await self.each(self.replicas(key), self.read, key, need=2)
        (count, _, _), _ = max(answers.values())
        self.serial += 1
        await self.each(self.replicas(key), self.keep, key, (count + 1, self.me, self.serial), value, need=2)

    async def get(self, key):
        answers = await self.each(self.replicas(key), self.read, key, need=2)
        version, value = max(answers.values())
        await self.each(self.replicas(key), self.keep, key, version, value, need=2)
        return value

    async def keep(self, key, version, value):
        if version > self.disk.get(key, NEVER):
            self.disk[key], self.store[key] = version, value

    async def read(self, key):
        return self.disk.get(key, NEVER), self.store.get(key)
