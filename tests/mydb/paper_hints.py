"""The paper's hints, as edits of our files: each names its replica, and is in a table apart from `store`."""

from kvlab.course.mydb.solutions import solution_text
from tests.mydb.stuck import replaced

TABLE = 'self.disk.setdefault("hints", {})'
REPAIRS_ONLY_REPLICAS = " and node in self.replicas(key):"

_METHODS = f"""
    def table(self):
        return {TABLE}

    async def spread(self, key, copy):
        home = self.replicas(key)
        spare = [node for node in self.living(key, W) if node not in home]
        writes = [asyncio.create_task(self.write(node, spare, key, copy)) for node in home]
        copies = 0
        for write in asyncio.as_completed(writes):
            copies += await write
            if copies == W:
                return
        raise kvlab.Unknown("too few copies")

    async def write(self, target, spare, key, copy):
        if self.alive(target):
            with suppress(kvlab.Unknown):
                await self.call(target, self.keep, key, copy)
                return True
        while spare:
            with suppress(kvlab.Unknown):
                await self.call(spare.pop(0), self.hold, target, key, copy)
                return True
        return False

    async def hold(self, target, key, copy):
        self.note(target, key, copy)

    def note(self, target, key, copy):
        self.table()[target, key] = merged(self.table().get((target, key), EMPTY), copy)

    async def fetch(self, key):
        held = [copy for (_, cart), copy in self.table().items() if cart == key]
        return merged(self.disk.get(key, EMPTY), *held)

    async def hand_back(self, peer):
        for (target, key), copy in list(self.table().items()):
            if target == peer:
                await self.call(peer, self.keep, key, copy)
                if self.table()[target, key] == copy:
                    del self.table()[target, key]

    async def move(self):
        moving = [(key, self.disk.pop(key)) for key in self.store if self.me not in self.replicas(key)]
        for key, _ in moving:
            del self.store[key]
        for target, key in list(self.table()):
            if target not in self.replicas(key):
                moving.append((key, self.table().pop((target, key))))
        for key, copy in moving:
            for target in self.replicas(key):
                await (self.keep(key, copy) if target == self.me else self.hold(target, key, copy))
"""


def paper_text(step):
    edits = {
        "import kvlab": "import asyncio\nimport kvlab",
        "self.ask(W, self.keep, ": "self.spread(",
        "answer != newest:": f"answer != newest{REPAIRS_ONLY_REPLICAS}",
    }
    if step == 10:
        edits["self.spawn(self.gossip)"] = "self.spawn(self.gossip)\n        await self.move()"
    return replaced(solution_text(step), edits) + _METHODS
