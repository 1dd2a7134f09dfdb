"""Multi-Paxos, but a promise is only in memory."""

import kvlab

class Shop(kvlab.Node):
    def __init__(self):
        self.ballot = self.leader = None
        self.promised = (0, "")  # the mistake: a restart forgets the promise
        self.wake()
    def wake(self):
        self.deadline = self.uptime() + self.random.uniform(400, 800)
    def follow(self, ballot):
        if ballot < self.promised:
            return False
        self.promised, self.leader = ballot, ballot[1]
        if ballot != self.ballot:
            self.ballot = None
        self.wake()
        return True
    async def put(self, key, value):
        await self.submit("put", key, None, value)
    async def get(self, key):
        return await self.submit("get", key, None, None)
    async def cas(self, key, old, new):
        return await self.submit("cas", key, old, new) == old
    async def submit(self, *command):
        if not await self.until(lambda: self.leader, timeout_ms=1000):
            raise kvlab.Failed("no leader")
        return await self.call(self.leader, self.lead, (self.random.getrandbits(60), *command))
    async def lead(self, command):
        if self.ballot:
            self.spawn(self.propose, self.ballot, self.slot, command)
            self.slot += 1
            if await self.until(lambda: ("found", command[0]) in self.disk, timeout_ms=200):
                return self.disk["found", command[0]]
        raise kvlab.Unknown("not decided")
    async def run(self):
        while True:
            if self.ballot:
                for peer in self.peers:
                    self.send(peer, self.beat, self.ballot, len(self.disk.log))
            elif self.uptime() > self.deadline:
                try:
                    await self.campaign()
                except kvlab.Unknown:
                    pass
                self.wake()
            await self.sleep(100)
    async def campaign(self):
        self.leader = None
        await self.majority(self.fetch, len(self.disk.log))
        ballot, first = (self.promised[0] + 1, self.me), len(self.disk.log)
        answers = await self.majority(self.prepare, ballot, first)
        self.follow(max(promised for promised, _ in answers))
        if self.promised == ballot:
            best = {slot: command for _, slot, command in sorted(a for _, some in answers for a in some)}
            self.ballot, self.slot = ballot, max([first - 1, *best]) + 1
            for slot in range(first, self.slot):
                self.spawn(self.propose, ballot, slot, best.get(slot, (0, "get", "", None, None)))
    async def prepare(self, ballot, first):
        self.follow(ballot)
        return self.promised, [self.disk[s] for s in range(first, self.disk.get("top", 0) + 1) if s in self.disk]
    async def accept(self, ballot, slot, command):
        if ok := self.follow(ballot):
            self.disk[slot], self.disk["top"] = (ballot, slot, command), max(slot, self.disk.get("top", 0))
        return ok
    async def propose(self, ballot, slot, command):
        while self.ballot == ballot:
            try:
                if all(await self.majority(self.accept, ballot, slot, command)):
                    return self.learn({slot: command})
                self.ballot = None
            except kvlab.Unknown:
                pass
    def learn(self, chosen):
        self.disk.update({("chosen", slot): command for slot, command in chosen.items()})
        while command := self.disk.get(("chosen", len(self.disk.log))):
            self.disk.log.append(command)
            ticket, kind, key, old, new = command
            if ("found", ticket) not in self.disk:
                found = self.disk["found", ticket] = self.store.get(key)
                if kind == "put" or kind == "cas" and found == old:
                    self.store[key] = new
    async def beat(self, ballot, length):
        if self.follow(ballot):
            while len(self.disk.log) < length and (a := self.disk.get(len(self.disk.log))) and a[0] == ballot:
                self.learn({a[1]: a[2]})
            if len(self.disk.log) < length:
                self.learn(await self.call(ballot[1], self.fetch, len(self.disk.log)))
    async def fetch(self, first):
        return dict(enumerate(self.disk.log[first:], first))
