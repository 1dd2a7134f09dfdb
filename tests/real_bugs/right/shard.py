"""A primary and its backups, with a master that names the primary, like one shard of Elasticsearch.

The primary writes one value at a time, to all members. Only a member can become the next primary.
Deviation: the first node is always the master, and has a copy too. So this design doesn't survive a death.
"""

import asyncio

import kvlab

BEAT_MS = 100
DEAD_MS = 500
REVIEW_MS = 300
PATIENCE_MS = 1000


class NotNow(Exception):
    pass


class Shard(kvlab.Node):
    survives = ["delay", "loss", "duplication", "partition", "pause", "restart", "skew"]

    def __init__(self):
        self.master = self.nodes[0]
        self.disk.setdefault("term", 0)
        self.disk.setdefault("version", (0, 0))  # term and number of the last change to this copy
        self.primary = None
        self.members = None  # on a primary: the nodes that have all its writes, if the master agrees
        self.turn = asyncio.Lock()
        if self.me == self.master:
            self.disk.setdefault("view", (1, self.nodes[-1], list(self.nodes)))
            self.disk.setdefault("reported", (0, 0))
            self.heard = {node: self.uptime() for node in self.nodes}

    # Clients

    async def put(self, key, value):
        await self.ask(self.write, self.random.getrandbits(40), key, value)

    async def get(self, key):
        return await self.ask(self.read, key)

    async def ask(self, method, *args):
        end = self.uptime() + PATIENCE_MS
        while self.uptime() < end:
            if self.primary is not None:
                try:
                    return await self.call(self.primary, method, *args)
                except (NotNow, kvlab.Unknown):
                    pass
            await self.sleep(BEAT_MS)
        raise kvlab.Unknown("no primary has answered")

    # The primary

    async def write(self, ticket, key, value):
        async with self.turn:
            self.require_members()
            if ticket in self.disk.log:
                return
            version, members = self.next_version(), self.members
            self.disk.log.append(ticket)
            self.store[key] = value
            stored = await self.each(self.others(members), self.replicate, version, ticket, key, value)
            if len(stored) + 1 < len(members):
                await self.report(version, [self.me, *stored])

    async def read(self, key):
        async with self.turn:
            self.require_members()
            term, backups, value = self.disk["term"], self.others(self.members), self.store.get(key)
        if len(await self.each(backups, self.confirm, term)) < len(backups):
            raise NotNow
        return value

    def require_members(self):
        if self.primary != self.me or self.members is None:
            raise NotNow

    def others(self, nodes):
        return [node for node in nodes if node != self.me]

    def next_version(self):
        self.disk["version"] = (self.disk["term"], self.disk["version"][1] + 1)
        return self.disk["version"]

    async def report(self, version, members):
        """Serves no client until the master knows the new members."""
        self.members = None
        await self.call(self.master, self.set_members, version, members)
        if self.disk["term"] == version[0]:
            self.members = sorted(members)

    async def review(self):
        """Makes members of the nodes that answer, and of no others."""
        while True:
            await self.until(lambda: self.primary == self.me)
            term = self.disk["term"]
            alive = sorted([self.me, *await self.each(self.peers, self.confirm, term)])
            if alive != self.members:
                try:
                    await self.copy_to(term, alive)
                except (NotNow, kvlab.Unknown):
                    pass  # the next review tries again
            await self.sleep(REVIEW_MS)

    async def copy_to(self, term, nodes):
        async with self.turn:
            if self.primary != self.me or self.disk["term"] != term:
                return
            version = self.next_version()
            copied = await self.each(self.others(nodes), self.install, version, dict(self.store), list(self.disk.log))
            await self.report(version, [self.me, *copied])

    # A backup

    def notice(self, term):
        if term < self.disk["term"]:
            raise NotNow
        if term > self.disk["term"]:
            self.disk["term"], self.primary, self.members = term, None, None

    async def confirm(self, term):
        self.notice(term)

    async def replicate(self, version, ticket, key, value):
        self.notice(version[0])
        if version > self.disk["version"]:
            self.disk["version"] = version
            self.disk.log.append(ticket)
            self.store[key] = value

    async def install(self, version, data, tickets):
        self.notice(version[0])
        if version > self.disk["version"]:
            self.disk["version"] = version
            del self.disk.log[:]
            self.disk.log.extend(tickets)
            self.store.clear()
            self.store.update(data)

    async def run(self):
        self.spawn(self.review)
        while True:
            try:
                term, primary, members = await self.call(self.master, self.heartbeat)
                self.notice(term)
                self.primary = primary
                self.show("primary" if primary == self.me else "")
            except (NotNow, kvlab.Unknown):
                pass
            await self.sleep(BEAT_MS)

    # The master

    async def heartbeat(self):
        self.heard[self.caller] = self.uptime()
        term, primary, members = self.disk["view"]
        if self.caller in members and self.uptime() - self.heard[primary] > DEAD_MS:
            self.disk["view"] = (term + 1, self.caller, [node for node in members if node != primary])
        return self.disk["view"]

    async def set_members(self, version, members):
        term, primary, _ = self.disk["view"]
        if version[0] != term or version < self.disk["reported"]:
            raise NotNow
        self.disk["view"], self.disk["reported"] = (term, primary, sorted(members)), version
