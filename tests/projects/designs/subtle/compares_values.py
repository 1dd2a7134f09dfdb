"""Majorities of three. A read writes back only if the values differ, whatever their versions are."""
import kvlab


class Shop(kvlab.Node):
    def homes(self, key):
        first = self.hash(key) % len(self.nodes)
        return (self.nodes * 2)[first : first + 3]

    async def look(self, key):
        return self.disk.get(key, (0, 0)), self.store.get(key)

    async def keep(self, key, version, value):
        if version > self.disk.get(key, (0, 0)):
            self.disk[key], self.store[key] = version, value

    async def ask(self, key):
        return list((await self.each(self.homes(key), self.look, key, need=2)).values())

    async def tell(self, key, version, value):
        await self.each(self.homes(key), self.keep, key, version, value, need=2)

    async def put(self, key, value):
        newest = max(version for version, _ in await self.ask(key))
        await self.tell(key, (newest[0] + 1, self.random.getrandbits(60)), value)

    async def get(self, key):
        answers = await self.ask(key)
        version, value = max(answers, key=lambda answer: answer[0])
        if answers[0][1] != answers[1][1]:
            await self.tell(key, version, value)
        return value
