"""Dynamo on one page: it takes writes while servers die and cables break.

After "Dynamo: Amazon's Highly Available Key-value Store" (DeCandia and others,
2007). During a fault, a read may miss a write. Run it on three servers or more.
"""

from bisect import bisect
from collections import Counter
from contextlib import suppress
from itertools import cycle

import kvlab

N, R, W = 3, 2, 2  # of a key's N replicas, a read needs R and a write W
TOKENS = 16  # places of each server on the ring
NOTHING: tuple = ({}, [])  # a context: a vector clock, and the dots after a gap
EMPTY: tuple = ({}, NOTHING)  # a copy: the siblings by dot, and a context
ROUND_MS = 200  # how often a server gossips
DEAD_MS = 1500  # with no new heartbeat for this long, a server counts as dead
DEPTH = 3  # levels of a Merkle tree below its root. A branch has 16 children
CACHE_MS = 1000  # how old an offer may be
BUSY_MAX = 4  # requests that a server works on at once
HEDGE_MS = 30  # how long a read waits before it asks a third server
BUDGET, BURST = 0.3, 10  # hedges for each read, and the most to save up


def has_seen(context, dot):
    """A dot is the name of one write: ("n1", 2) is the second one at n1."""
    (clock, dots), (node, count) = context, dot
    return count <= clock.get(node, 0) or dot in dots


def joined(a, b):
    """Return the context that has seen all that these two have seen."""
    (clock_a, dots_a), (clock_b, dots_b) = a, b
    clock, dots = dict(clock_a), []
    for node, count in clock_b.items():
        clock[node] = max(count, clock.get(node, 0))
    for node, count in sorted({*dots_a, *dots_b}):
        if count == clock.get(node, 0) + 1:  # no gap, so the clock can say it
            clock[node] = count
        elif count > clock.get(node, 0):
            dots.append((node, count))
    return clock, dots


def merged(*copies):
    """Keep each sibling, unless a copy has seen it and no longer has it."""
    kept, context = {}, NOTHING
    for siblings, seen in copies:
        kept.update(siblings)
        context = joined(context, seen)
    for siblings, seen in copies:
        for dot in kept.keys() - siblings.keys():
            if has_seen(seen, dot):
                del kept[dot]
    return dict(sorted(kept.items())), context


class Dynamo(kvlab.Node):
    promises = ["all-siblings", "no-lost-writes", "convergence"]
    survives = ["delay", "loss", "duplication", "partition", "pause", "skew",
                "restart", "death", "power", "amnesia", "backup"]

    def __init__(self):
        self.ring = sorted((self.hash(f"{node}#{i}"), node)
                           for node in self.nodes for i in range(TOKENS))
        self.owners = [node for _, node in self.ring]  # one for each token
        self.beats = dict.fromkeys(self.nodes, 0)  # the highest heartbeats
        self.heard = dict.fromkeys(self.nodes, 0.0)  # when each last went up
        self.hints = {}  # by key: the replicas that I still owe it to
        self.trees = {node: {} for node in self.nodes}  # of the keys we share
        # A new disk doesn't know how far I had counted. So I count from 0 at
        # each start, under a new name. The clock alone can be set back.
        self.name = f"{self.me}.{self.now():.0f}.{self.random.getrandbits(32)}"
        self.counts = Counter()  # by key: the writes under that name
        self.cache = {}  # by offer: until when it's good, and the answer
        self.busy, self.hedges = 0, BURST  # requests now, and hedges saved up
        for key in self.store:  # a restart has kept only `store` and `disk`
            self.index(key)

    async def run(self):
        self.spawn(self.gossip)
        for peer in cycle(self.peers):
            await self.sleep(ROUND_MS)
            if self.alive(peer):
                with suppress(kvlab.Unknown):  # we try again in its next turn
                    await self.hand_back(peer)
                    await self.repair(peer, "")

    # -- Quorum: any server takes a request, and waits for the first answers

    async def put(self, key, value, context):
        """Replace what the customer has seen. Return their new context."""
        self.living(key, W)  # refuse before counting, or the count has a gap
        self.counts[key] += 1
        dot = (self.name, self.counts[key])
        context = joined(context or NOTHING, ({}, [dot]))
        await self.ask(W, self.keep, key, ({dot: value}, context))
        return context

    async def get(self, key):
        until, cached = self.cache.get(key, (0, None))
        if (began := self.uptime()) < until:
            return cached
        answers = await self.ask(R, self.fetch, key)
        replicas = [node for node in self.replicas(key) if self.alive(node)]
        if answers.keys().isdisjoint(replicas):  # stand-ins may have nothing
            answers |= await self.each(replicas, self.fetch, key)
        newest = merged(*answers.values())
        for node, answer in answers.items():
            if answer != newest:  # read repair
                self.send(node, self.keep, key, newest)
        siblings, context = newest
        if key.startswith("offer:"):  # it may be old, and a cart never
            self.cache[key] = began + CACHE_MS, ([*siblings.values()], context)
        return list(siblings.values()), context

    async def delete(self, key, context):
        """Write a tombstone: a copy that has seen siblings, and has none."""
        self.cache.pop(key, None)  # its context may be too old
        values, found = await self.get(key)
        context = context or found  # without one, delete all that we find
        await self.ask(W, self.keep, key, ({}, context))
        return bool(values)

    async def ask(self, need, method, key, *more):
        servers = self.living(key, need)
        self.busy += 1
        try:
            if method == self.fetch:
                return await self.ask_two(servers, key)
            return await self.each(servers[:N], method, key, *more, need=need)
        except kvlab.Unknown:  # maybe a cut cable, so ask the next ones too
            return await self.each(servers, method, key, *more, need=need)
        finally:
            self.busy -= 1

    async def ask_two(self, servers, key):
        answers = {}
        for node in servers[:R]:
            self.spawn(self.collect, node, key, answers)
        self.hedges = min(self.hedges + BUDGET, BURST)
        is_quick = await self.until(lambda: len(answers) >= R, HEDGE_MS)
        if not is_quick and self.hedges >= 1:
            self.hedges -= 1
            self.spawn(self.collect, servers[:N][-1], key, answers)
        if not await self.until(lambda: len(answers) >= R, 200):
            raise kvlab.Unknown(f"only {len(answers)} of {R} have answered")
        return dict(answers)

    async def collect(self, node, key, answers):
        answers.update(await self.each([node], self.fetch, key))

    def living(self, key, need):
        if self.busy >= BUSY_MAX:
            raise kvlab.Failed("too busy. Try again soon")
        servers = [node for node in self.walk(key) if self.alive(node)]
        if len(servers) < need:
            raise kvlab.Failed(f"needs {need} servers, knows of {len(servers)}")
        return servers

    # -- The ring: a key belongs to the next servers clockwise

    def walk(self, key):
        """Return each server once, clockwise from the key."""
        start = bisect(self.ring, (self.hash(key),))
        clockwise = self.owners[start:] + self.owners[:start]
        return list(dict.fromkeys(clockwise))

    @kvlab.replicas
    def replicas(self, key):
        return self.walk(key)[:N]

    # -- A replica: it does what the other servers ask

    async def fetch(self, key):
        return self.disk.get(key, EMPTY)

    async def keep(self, key, copy):
        """Merge this copy with mine. So a message may come late, or twice."""
        self.disk[key] = merged(self.disk.get(key, EMPTY), copy)
        siblings, _ = self.disk[key]
        self.store[key] = tuple(siblings.values())  # a tombstone stays, as ()
        self.index(key)

    def index(self, key):
        """Put a key into my trees. If I'm not its replica, it's a hint."""
        replicas = self.replicas(key)
        if self.me not in replicas:
            self.hints[key] = set(replicas)  # a new write is owed to all again
            return
        siblings, (clock, dots) = self.disk[key]
        content = siblings, sorted(clock.items()), dots  # tombstones differ too
        leaf = "/" + f"{self.hash(key):08x}"[-DEPTH:]  # a path, such as /a07
        for peer in replicas:
            if peer != self.me:
                self.rehash(self.trees[peer], leaf, key, content)

    # -- Gossip: a server is alive while its heartbeat goes up

    async def gossip(self):
        while True:
            self.beats[self.me] += 1
            for peer in self.random.sample(self.peers, 2):
                self.send(peer, self.hear, self.beats)
            await self.sleep(ROUND_MS)

    async def hear(self, beats):
        """Take each higher heartbeat. After a restart, I get my own back."""
        for node, beat in beats.items():
            if beat > self.beats[node]:
                self.beats[node] = beat
                self.heard[node] = self.uptime()

    @kvlab.alive
    def alive(self, node):
        return node == self.me or self.uptime() - self.heard[node] < DEAD_MS

    # -- Hints: a stand-in takes a dead replica's write, and hands it back
    # When a server joins or leaves, all restart with a new ring. A copy that
    # now belongs elsewhere is a hint too, so the same code moves it.

    async def hand_back(self, peer):
        """Forget a hint only when all its replicas have confirmed it."""
        for key, owed in list(self.hints.items()):
            if peer in owed:
                await self.call(peer, self.keep, key, self.disk[key])
                owed.remove(peer)
            if not self.hints[key]:  # not `owed`: a new write makes a new set
                del self.hints[key], self.store[key], self.disk[key]

    # -- Merkle trees: two replicas go down only where their hashes differ

    def rehash(self, tree, path, child, content):
        """Give a child a new hash, and then each parent. "" has the root."""
        children = tree.setdefault(path, {})
        children[child] = self.hash(repr(content))
        if path:
            self.rehash(tree, path[:-1], path, sorted(children.items()))

    async def hashes(self, path):
        return self.trees[self.caller].get(path, {})

    async def repair(self, peer, path):
        """Send a peer my keys that differ. It does the same for me."""
        theirs = await self.call(peer, self.hashes, path)
        for child, digest in list(self.trees[peer].get(path, {}).items()):
            if theirs.get(child) == digest:
                continue
            if len(path) < len("/") + DEPTH:
                await self.repair(peer, child)
            else:  # the children of a leaf are keys
                self.send(peer, self.keep, child, self.disk[child])
