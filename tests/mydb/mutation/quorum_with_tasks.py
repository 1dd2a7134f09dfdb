"""A right file of chapter 5 in another style: with tasks, a dataclass and constants in its class."""

TEXT = """\
import asyncio
from dataclasses import dataclass

import kvlab


@dataclass(frozen=True, order=True)
class Version:
    ts: float
    value: str


class Shop(kvlab.Node):
    COPIES = 3
    READ_QUORUM = 2
    WRITE_QUORUM = 2

    def __init__(self):
        self.points = []
        for n in self.nodes:
            for i in range(20):
                self.points.append((self.hash(n + "-" + str(i)), n))
        self.points.sort()

    @kvlab.replicas
    def owners(self, key):
        h = self.hash(key)
        start = 0
        while start < len(self.points) and self.points[start][0] < h:
            start += 1
        out = []
        i = start
        while len(out) < self.COPIES:
            n = self.points[i % len(self.points)][1]
            if n not in out:
                out.append(n)
            i += 1
        return out

    async def quorum(self, calls, needed):
        tasks = [asyncio.create_task(c) for c in calls]
        good = []
        for fut in asyncio.as_completed(tasks):
            try:
                good.append(await fut)
            except kvlab.Unknown:
                continue
            if len(good) >= needed:
                return good
        raise kvlab.Unknown("no quorum")

    async def put(self, key, value):
        v = Version(self.now(), value)
        calls = [self.call(n, self.write, key, v) for n in self.owners(key)]
        await self.quorum(calls, self.WRITE_QUORUM)

    async def get(self, key):
        calls = [self.call(n, self.read, key) for n in self.owners(key)]
        replies = await self.quorum(calls, self.READ_QUORUM)
        best = None
        for _, v in replies:
            if v is not None and (best is None or v > best):
                best = v
        if best is None:
            return None
        for n, v in replies:
            if v != best:
                self.send(n, self.write, key, best)
        return best.value

    async def read(self, key):
        return self.me, self.disk.get(key)

    async def write(self, key, v):
        old = self.disk.get(key)
        if old is not None and old >= v:
            return
        self.disk[key] = v
        self.store[key] = v.value
"""
