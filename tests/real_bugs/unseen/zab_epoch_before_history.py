# Wrong: a follower saves the new epoch before the history of that epoch. Reported in ZOOKEEPER-4643, apache/zookeeper#2028.
"""Zab, as in ZooKeeper: elect the best history, synchronize a majority with it, then broadcast.

Source: Junqueira, Reed and Serafini, "Zab: high-performance broadcast for primary-backup systems", 2011.
Deviation: the election and the new epoch are one round. Each read begins with a sync, so it's linearizable.
A zxid is (epoch, counter), and an entry is (zxid, ticket, operation).
"""

from bisect import bisect_right

import kvlab

BEAT_MS = 60
ELECTION_MS = 300  # a follower waits between this and twice this
WRITE_MS = 10  # the time to write a diff to the disk
PATIENCE_MS = 1000
ZERO = (0, 0)


class NotNow(Exception):
    pass


class Zab(kvlab.Node):
    def __init__(self):
        self.disk.setdefault("accepted", 0)  # the newest epoch that this node has heard of
        self.disk.setdefault("vote", None)
        self.disk.setdefault("current", 0)  # the newest epoch whose history it has
        self.disk.setdefault("committed", ZERO)
        self.leader, self.syncing, self.acked = None, False, {}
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
        zxid = await self.ask(self.sync)
        if not await self.until(lambda: self.disk["committed"] >= zxid, timeout_ms=PATIENCE_MS):
            raise kvlab.Unknown("this node is behind")
        return self.store.get(key)

    async def ask(self, method, *args):
        end = self.uptime() + PATIENCE_MS
        while self.uptime() < end:
            if self.leader is not None:
                try:
                    return await self.call(self.leader, method, *args)
                except (NotNow, kvlab.Unknown):
                    pass
            await self.sleep(BEAT_MS)
        raise kvlab.Unknown("no leader has answered")

    async def write(self, ticket, op):
        if not self.established():
            raise NotNow
        epoch, counter = self.last()
        zxid = (epoch, counter + 1) if epoch == self.disk["current"] else (self.disk["current"], 1)
        self.disk.log.append((zxid, ticket, op))
        self.broadcast()
        if not await self.until(lambda: ("answer", ticket) in self.disk, timeout_ms=PATIENCE_MS):
            raise NotNow
        return self.disk["answer", ticket]

    async def sync(self):
        if not self.established():
            raise NotNow
        zxid = self.disk["committed"]
        await self.majority(self.confirm, self.disk["current"])
        return zxid

    async def confirm(self, epoch):
        if epoch < self.disk["accepted"]:
            raise NotNow

    # Election

    async def run(self):
        while True:
            if self.leader == self.me:
                self.broadcast()
            elif self.uptime() >= self.deadline:
                self.postpone()
                self.spawn(self.campaign)
            await self.sleep(BEAT_MS)

    def postpone(self):
        self.deadline = self.uptime() + self.random.uniform(ELECTION_MS, 2 * ELECTION_MS)

    def notice(self, epoch):
        if epoch > self.disk["accepted"]:
            if self.leader == self.me:
                self.postpone()
                self.show("")
            self.disk["accepted"], self.disk["vote"], self.leader = epoch, None, None

    async def campaign(self):
        epoch = self.disk["accepted"] + 1
        self.notice(epoch)
        self.disk["vote"] = self.me
        try:
            await self.each(self.peers, self.new_epoch, epoch, self.history(), need=self.quorum - 1)
        except kvlab.Unknown:
            return
        if self.disk["accepted"] == epoch:
            self.disk["current"], self.leader, self.acked = epoch, self.me, {}
            self.show(f"leader {epoch}")
            self.broadcast()

    async def new_epoch(self, epoch, history):
        self.notice(epoch)
        free = epoch == self.disk["accepted"] and self.disk["vote"] in (None, self.caller)
        if not free or history < self.history():
            raise NotNow
        self.disk["vote"] = self.caller
        self.postpone()

    def history(self):
        return self.disk["current"], self.last()

    # Synchronization

    def leads(self, epoch):
        return self.leader == self.me and self.disk["accepted"] == epoch

    def established(self):
        """Does a majority have this leader's history?"""
        return self.leader == self.me and len(self.acked) + 1 >= self.quorum

    async def synchronize(self, epoch):
        leader, self.syncing = self.leader, True
        try:
            common, entries = await self.call(leader, self.diff, epoch, self.last())
            if self.disk["accepted"] == epoch:
                self.disk["current"] = epoch
            await self.sleep(WRITE_MS)
            if self.disk["accepted"] == epoch:
                del self.disk.log[self.after(common) :]
                self.disk.log.extend(entries)
                self.send(leader, self.ack, epoch, self.last())
        except (NotNow, kvlab.Unknown):
            pass  # the next proposal begins it again
        finally:
            self.syncing = False

    async def diff(self, epoch, last):
        """Returns the last zxid that both logs have, and the leader's entries after it."""
        if not self.leads(epoch):
            raise NotNow
        start = self.after(last)
        common = self.disk.log[start - 1][0] if start else ZERO
        return common, list(self.disk.log[start:])

    # Broadcast

    def last(self):
        return self.disk.log[-1][0] if self.disk.log else ZERO

    def after(self, zxid):
        """The position of the first entry with a higher zxid."""
        return bisect_right(self.disk.log, zxid, key=lambda entry: entry[0])

    def broadcast(self):
        for peer in self.peers:
            known = self.acked.get(peer, self.last())
            entries = list(self.disk.log[self.after(known) :])
            self.send(peer, self.propose, self.disk["current"], known, entries, self.disk["committed"])

    async def propose(self, epoch, known, entries, committed):
        self.notice(epoch)
        if epoch < self.disk["accepted"]:
            self.send(self.caller, self.outdated, self.disk["accepted"])
            return
        self.leader = self.caller
        self.postpone()
        if self.syncing:
            return
        if self.disk["current"] < epoch:
            await self.synchronize(epoch)
            return
        if known <= self.last():
            self.disk.log.extend([entry for entry in entries if entry[0] > self.last()])
        self.commit(committed)
        self.send(self.caller, self.ack, epoch, self.last())

    async def outdated(self, epoch):
        self.notice(epoch)

    async def ack(self, epoch, zxid):
        if not self.leads(epoch):
            return
        self.acked[self.caller] = max(self.acked.get(self.caller, ZERO), zxid)
        if self.established():
            before = self.disk["committed"]
            self.commit(sorted([self.last(), *self.acked.values()], reverse=True)[self.quorum - 1])
            if self.disk["committed"] > before:
                self.broadcast()

    def commit(self, upto):
        for zxid, ticket, op in self.disk.log[self.after(self.disk["committed"]) : self.after(upto)]:
            self.disk["committed"] = zxid
            if ("answer", ticket) not in self.disk:
                self.disk["answer", ticket] = self.execute(*op)

    def execute(self, kind, key, *args):
        if kind == "delete":
            return self.store.pop(key, None) is not None
        if kind == "cas" and self.store.get(key) != args[0]:
            return False
        self.store[key] = args[-1]
        return True
