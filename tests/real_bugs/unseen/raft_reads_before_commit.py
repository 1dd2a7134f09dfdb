# Wrong: a new leader reads before it has committed an entry of its own term. Reported in etcd-io/etcd#7331.
"""Raft with read-index reads, snapshots, and tickets so that a repeated write counts once.

Source: Ongaro, "Consensus: bridging theory and practice", 2014.
BATCH and KEEP are small, so that a short run has split batches and snapshots.
"""

import kvlab

TICK_MS = 10
BEAT_MS = 60
ELECTION_MS = 300  # a follower waits between this and twice this
PATIENCE_MS = 1000
BATCH = 4
KEEP = 8


class NotLeader(Exception):
    pass


class Raft(kvlab.Node):
    def __init__(self):
        self.disk.setdefault("term", 0)
        self.disk.setdefault("vote", None)
        self.disk.setdefault("base", (0, 0))  # index and term of the entry before the log
        self.disk.setdefault("applied", 0)
        self.role, self.leader = "follower", None
        self.quorum = len(self.nodes) // 2 + 1
        self.postpone()

    # Clients

    async def put(self, key, value):
        await self.ask(self.write, self.random.getrandbits(40), ("put", key, value))

    async def delete(self, key):
        return await self.ask(self.write, self.random.getrandbits(40), ("delete", key))

    async def cas(self, key, old, new):
        return await self.ask(self.write, self.random.getrandbits(40), ("cas", key, old, new))

    async def get(self, key):
        return await self.ask(self.read, key)

    async def ask(self, method, *args):
        end = self.uptime() + PATIENCE_MS
        while self.uptime() < end:
            if self.leader is not None:
                try:
                    return await self.call(self.leader, method, *args)
                except (NotLeader, kvlab.Unknown):
                    pass
            await self.sleep(BEAT_MS)
        raise kvlab.Unknown("no leader has answered")

    async def write(self, ticket, op):
        if self.role != "leader":
            raise NotLeader
        self.disk.log.append((self.disk["term"], ticket, op))
        index = self.last()
        self.broadcast()
        await self.until(lambda: self.disk["applied"] >= index, timeout_ms=PATIENCE_MS)
        if ("answer", ticket) not in self.disk:
            raise NotLeader
        return self.disk["answer", ticket]

    async def read(self, key):
        term = self.disk["term"]
        if not self.leads(term):
            raise NotLeader
        self.round += 1
        mine = self.round
        self.broadcast()
        await self.until(lambda: not self.leads(term) or self.agreed(self.echo, mine) >= mine, timeout_ms=PATIENCE_MS)
        if not self.leads(term) or self.agreed(self.echo, mine) < mine:
            raise NotLeader
        return self.store.get(key)

    def leads(self, term):
        return self.role == "leader" and self.disk["term"] == term

    def agreed(self, numbers, own):
        """The highest number that a majority has reached."""
        return sorted([own, *numbers.values()], reverse=True)[self.quorum - 1]

    # Elections

    async def run(self):
        while True:
            if self.role == "leader":
                self.broadcast()
                await self.sleep(BEAT_MS)
            elif self.uptime() >= self.deadline:
                self.campaign()
            else:
                wait = max(TICK_MS, self.deadline - self.uptime())
                await self.until(lambda: self.role == "leader", timeout_ms=wait)

    def postpone(self):
        self.deadline = self.uptime() + self.random.uniform(ELECTION_MS, 2 * ELECTION_MS)

    def notice(self, term):
        if term > self.disk["term"]:
            self.disk["term"], self.disk["vote"] = term, None
            if self.role == "leader":
                self.postpone()
                self.show("")
            self.role, self.leader = "follower", None

    def campaign(self):
        self.notice(self.disk["term"] + 1)
        self.role, self.disk["vote"], self.votes = "candidate", self.me, [self.me]
        self.postpone()
        for peer in self.peers:
            self.send(peer, self.canvass, self.disk["term"], self.term_at(self.last()), self.last())

    async def canvass(self, term, last_term, last):
        self.notice(term)
        fresh = (last_term, last) >= (self.term_at(self.last()), self.last())
        if term == self.disk["term"] and fresh and self.disk["vote"] in (None, self.caller):
            self.disk["vote"] = self.caller
            self.postpone()
            self.send(self.caller, self.voted, term)

    async def voted(self, term):
        if self.role != "candidate" or term != self.disk["term"]:
            return
        if self.caller not in self.votes:
            self.votes.append(self.caller)
        if len(self.votes) >= self.quorum:
            self.role, self.leader, self.round = "leader", self.me, 0
            self.show(f"leader {self.disk['term']}")
            self.sent = {peer: self.last() for peer in self.peers}
            self.match = {peer: 0 for peer in self.peers}
            self.echo = {peer: -1e9 for peer in self.peers}
            self.probing = {peer: True for peer in self.peers}
            self.disk.log.append((self.disk["term"], None, None))

    # The log

    def last(self):
        return self.disk["base"][0] + len(self.disk.log)

    def term_at(self, index):
        base, term = self.disk["base"]
        if index == base:
            return term
        return self.disk.log[index - base - 1][0] if base < index <= self.last() else None

    def broadcast(self):
        for peer in self.peers:
            self.feed(peer)

    def feed(self, peer):
        """Sends the next entries. Until it knows where the logs agree, it sends none."""
        term, base, applied = self.disk["term"], self.disk["base"][0], self.disk["applied"]
        prev = min(self.sent[peer], self.last())
        if prev < base:
            answers = {key: self.disk[key] for key in self.disk if isinstance(key, tuple)}
            self.send(peer, self.install, term, applied, self.term_at(applied), dict(self.store), answers, self.round)
            return
        entries = [] if self.probing[peer] else list(self.disk.log[prev - base : prev - base + BATCH])
        self.sent[peer] = prev + len(entries)
        self.send(peer, self.append, term, prev, self.term_at(prev), entries, applied, self.round)

    def follow(self, term):
        self.notice(term)
        if term < self.disk["term"]:
            self.send(self.caller, self.appended, self.disk["term"], None, 0, 0)
            return False
        self.role, self.leader = "follower", self.caller
        self.postpone()
        return True

    async def append(self, term, prev, prev_term, entries, commit, round):
        if not self.follow(term):
            return
        base = self.disk["base"][0]
        if prev < base:
            self.send(self.caller, self.appended, term, True, base, round)
            return
        if self.term_at(prev) != prev_term:
            self.send(self.caller, self.appended, term, False, min(prev - 1, self.last()), round)
            return
        for index, entry in enumerate(entries, prev + 1):
            if self.term_at(index) != entry[0]:
                del self.disk.log[index - base - 1 :]
                self.disk.log.append(entry)
        self.apply(min(commit, prev + len(entries)))
        self.send(self.caller, self.appended, term, True, prev + len(entries), round)

    async def install(self, term, index, index_term, data, answers, round):
        if not self.follow(term):
            return
        if index > self.disk["applied"]:
            same = self.term_at(index) == index_term
            del self.disk.log[: index - self.disk["base"][0] if same else len(self.disk.log)]
            self.disk["base"], self.disk["applied"] = (index, index_term), index
            self.store.clear()
            self.store.update(data)
            self.disk.update(answers)
        self.send(self.caller, self.appended, term, True, index, round)

    async def appended(self, term, ok, index, round):
        self.notice(term)
        if not self.leads(term) or ok is None:
            return
        peer = self.caller
        self.echo[peer] = max(self.echo[peer], round)
        if not ok:
            if index < self.sent[peer]:
                self.sent[peer], self.probing[peer] = index, True
                self.feed(peer)
            return
        self.match[peer] = max(self.match[peer], index)
        self.sent[peer], self.probing[peer] = max(self.sent[peer], index), False
        stored = self.agreed(self.match, self.last())
        if self.term_at(stored) == term:
            self.apply(stored)
        if self.sent[peer] < self.last():
            self.feed(peer)

    def apply(self, commit):
        while self.disk["applied"] < min(commit, self.last()):
            _, ticket, op = self.disk.log[self.disk["applied"] - self.disk["base"][0]]
            self.disk["applied"] += 1
            if op is not None and ("answer", ticket) not in self.disk:
                self.disk["answer", ticket] = self.execute(*op)
        done = self.disk["applied"] - self.disk["base"][0]
        if done >= 2 * KEEP:
            index = self.disk["applied"] - KEEP
            base = (index, self.term_at(index))
            del self.disk.log[: done - KEEP]
            self.disk["base"] = base

    def execute(self, kind, key, *args):
        if kind == "delete":
            return self.store.pop(key, None) is not None
        if kind == "cas" and self.store.get(key) != args[0]:
            return False
        self.store[key] = args[-1]
        return True
