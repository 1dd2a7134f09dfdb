"""A dictionary that grows into Dynamo, one idea at a time."""

from bisect import bisect
from contextlib import suppress
from itertools import count, cycle

import kvlab

N, R, W = 3, 2, 2  # of a key's N replicas, a read needs R and a write W
TOKENS = 16  # places of each server on the ring
ROUND_MS = 200  # how often a server gossips
DEAD_MS = 1500  # without a new heartbeat for this long, a server counts as dead


def descends(a, b):
    """Return whether the vector clock `a` has seen every write that `b` has seen."""
    return all(a.get(name, 0) >= writes for name, writes in b.items())


def joined(versions):
    """Return the clock that has seen all these versions. A version is a clock and a value."""
    seen = {}
    for clock, _ in versions:
        for name, writes in clock.items():
            seen[name] = max(writes, seen.get(name, 0))
    return seen


def siblings(versions):
    """Return the versions that no other one has seen, in the same order on every server."""
    kept = []
    for clock, value in versions:
        if not any(descends(other, clock) for other, _ in kept):
            kept = [(other, its) for other, its in kept if not descends(clock, other)]
            kept.append((clock, value))
    return sorted(kept, key=repr)


class Dynamo(kvlab.Node):
    promises = ["all-siblings", "no-lost-writes"]
    survives = ["delay", "loss", "duplication", "partition", "pause", "restart", "skew"]

    def __init__(self):
        tokens = [(self.hash(f"{node}#{i}"), node) for node in self.nodes for i in range(TOKENS)]
        self.ring = sorted(tokens)
        self.beats = dict.fromkeys(self.nodes, 0)  # the highest heartbeat of each server
        self.heard = dict.fromkeys(self.nodes, 0)  # when that last went up, by my clock
        self.hints = {}  # for each key that isn't mine: the replicas that I still owe it to
        for key in self.store:  # a restart has kept only `store` and `disk`
            self.index(key)

    async def run(self):
        self.spawn(self.gossip)
        for peer in cycle(self.peers):
            await self.sleep(ROUND_MS)
            if self.alive(peer):
                with suppress(kvlab.Unknown):  # no answer: we try again in this peer's next turn
                    await self.hand_back(peer)

    # -- Quorum: any server takes a request, and waits only for the first answers -------------

    async def put(self, key, value, context):
        """Replace what the customer has seen. Return the context for the next write."""
        servers = self.healthy(key, W)
        clock = self.next_clock(key, context or {})
        await self.each(servers, self.keep, key, [(clock, value)], need=W)
        return clock

    async def get(self, key):
        """Return all values that no write has replaced, and a context that has seen them."""
        answers = await self.each(self.healthy(key, R), self.fetch, key, need=R)
        newest = siblings(version for answer in answers.values() for version in answer)
        for node, answer in answers.items():
            if answer != newest:  # read repair
                self.send(node, self.keep, key, newest)
        return [value for _, value in newest], joined(newest)

    # -- The ring: a key belongs to the next servers clockwise --------------------------------

    def walk(self, key):
        """Return each server once, clockwise from the key."""
        start = bisect(self.ring, (self.hash(key),))
        clockwise = self.ring[start:] + self.ring[:start]
        return list(dict.fromkeys(node for _, node in clockwise))

    @kvlab.replicas
    def replicas(self, key):
        return self.walk(key)[:N]

    # -- A replica: it does what the other servers ask ----------------------------------------

    async def fetch(self, key):
        return self.disk.get(key, [])

    async def keep(self, key, versions):
        """Merge these versions with mine. So a message may come late, or twice."""
        self.disk[key] = siblings(self.disk.get(key, []) + versions)
        self.store[key] = tuple(value for _, value in self.disk[key])
        self.index(key)

    def index(self, key):
        """Note that I owe this key to its replicas, unless I'm one of them."""
        replicas = self.replicas(key)
        if self.me not in replicas:
            self.hints[key] = set(replicas)  # each new write is owed to all of them again

    # -- Vector clocks: a write says what its writer has seen ---------------------------------

    def next_clock(self, key, seen):
        """Return the clock of a new write: all that its writer has seen, and one write more.

        {"n1.1": 3} has seen all three writes of that name. If this writer has missed one, a
        fourth would replace it unseen. So I count the write under another name, such as n1.2.
        """
        for number in count(1):
            name = f"{self.me}.{number}"
            writes = self.disk.get((key, name), 0)  # saved, so no restart gives out a count twice
            if seen.get(name, 0) == writes:
                self.disk[key, name] = writes + 1
                return seen | {name: writes + 1}

    # -- Gossip: a server is alive while its heartbeat goes up --------------------------------

    async def gossip(self):
        while True:
            self.beats[self.me] += 1
            for peer in self.random.sample(self.peers, 2):
                self.send(peer, self.hear, self.beats)
            await self.sleep(ROUND_MS)

    async def hear(self, beats):
        """Take each higher heartbeat. After a restart, that's how I get my own back, too."""
        for node, beat in beats.items():
            if beat > self.beats[node]:
                self.beats[node] = beat
                self.heard[node] = self.uptime()

    def alive(self, node):
        return node == self.me or self.uptime() - self.heard[node] < DEAD_MS

    # -- Hints: a stand-in takes the place of a dead replica, and hands the write back --------

    def healthy(self, key, need):
        """Return the first N living servers clockwise. With too few, don't even try."""
        servers = [node for node in self.walk(key) if self.alive(node)][:N]
        if len(servers) < need:
            raise kvlab.Failed(f"this needs {need} servers, but {self.me} knows of {len(servers)}")
        return servers

    async def hand_back(self, peer):
        """Give a replica what I owe it. Forget a hint only when all its replicas have confirmed."""
        for key, owed in list(self.hints.items()):
            if peer in owed:
                await self.call(peer, self.keep, key, self.disk[key])
                owed.remove(peer)
            if not self.hints[key]:  # not `owed`: a write may have come meanwhile, with a new set
                del self.hints[key], self.store[key], self.disk[key]
