"""Small designs, and a run for each kind of sentence in a story. Their lines begin at line 3."""

COPIES = """
    async def put(self, key, value):
        await self.majority(self.keep, key, value)
    async def delete(self, key):
        await self.majority(self.keep, key, None)
        return True
    async def get(self, key):
        return self.store.get(key)
    async def cas(self, key, old, new):
        if fits := self.store.get(key) == old:
            await self.put(key, new)
        return fits
    async def keep(self, key, value):
        if value is None:
            self.store.pop(key, None)
        else:
            self.store[key] = value
"""
AT_N1 = """
    async def put(self, key, value):
        await self.call("n1", self.keep, key, value)
    async def get(self, key):
        return await self.call("n1", self.read, key)
    async def read(self, key):
        return self.store.get(key)
    async def keep(self, key, value):
        self.store[key] = value
    def __init__(self):
        pass
"""
GOSSIP = """
    def __init__(self):
        self.heard = {}
    async def put(self, key, value): pass
    async def get(self, key): pass
    async def run(self):
        while True:
            for peer in self.peers: self.send(peer, self.hear, [self.me, *self.heard])
            await self.sleep(200)
    async def hear(self, nodes):
        for node in nodes:
            self.heard[node] = int(self.uptime())
    @kvlab.alive
    def alive(self, node):
        return self.uptime() - self.heard.get(node, 0) < 500
"""
CACHE = """
    def __init__(self):
        self.cache = {}
        self.dirty = False
    async def put(self, key, value):
        await self.call("n1", self.keep, key, value)
        await self.call("n2", self.forget, key)
    async def get(self, key):
        if key in self.cache: return self.cache[key]
        self.dirty = False
        value = await self.call("n1", self.read, key)
        if not self.dirty:
            self.cache[key] = value
        return value
    async def forget(self, key):
        self.dirty = True
        self.cache.pop(key, None)
    async def keep(self, key, value):
        self.store[key] = value
    async def read(self, key):
        return self.store.get(key)
"""
OVERTAKEN = (
    "inbox read_ok; begin get k via n2 as ben; begin put k bread via n1 as ann; begin get k via n2 as cleo; "
    "deliver read_ok from n1 to n2; begin get k via n2 as ben; check linearizable"
)
RETRIES = """
    async def put(self, key, value):
        for _ in range(2):
            try:
                return await self.call("n1", self.keep, key, value)
            except kvlab.Unknown:
                continue
            except kvlab.Failed:
                raise kvlab.Failed("no")
    async def keep(self, key, value):
        if key in self.store:
            raise kvlab.Failed("taken")
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
"""
MEMORY = """
    def __init__(self):
        self.count, self.due, self.carts, self.unused = 0, 0.5, {}, 0
        self.last, self.pages = None, {name: [] for name in "abcdefgh"}
        self.show("new")
    async def put(self, key, value):
        self.due, self.unused = 1.5, 1
        self.count += 1
        self.carts[key] = value
        self.show("used")
        if value == "eggs":
            self.pages["a"].append(value)
    async def get(self, key):
        return self.carts.get(key) if self.due and self.count >= 0 else None
"""
VERSIONS = """
    async def put(self, key, value):
        await self.majority(self.keep, key, (self.now(), 0), value)
    async def get(self, key):
        return max(await self.majority(self.read, key))[1]
    async def read(self, key):
        return self.disk.get(key, (0, 0)), self.store.get(key)
    async def keep(self, key, version, value):
        if version > self.disk.get(key, (0, 0)) and self.disk.get("limit", 9) > 0:
            self.disk[key], self.store[key] = version, value
"""
ROLES = """
    def __init__(self):
        self.boss = False
    async def run(self):
        await self.sleep(100 * int(self.me[1]))
        self.take_over()
        await self.sleep(150)
        self.show("")
    def take_over(self):
        self.noise = 1
        self.boss = True
        if self.boss:
            self.show("boss")
    async def put(self, key, value):
        print("put", value)
        if self.boss:
            self.store[key] = value
    async def get(self, key):
        print("get")
        return self.store.get(key) if self.boss else None
"""
SLOW = """
    async def put(self, key, value):
        await self.majority(self.keep, key, value)
        await self.sleep(100 if value == "eggs" else 0)
    async def get(self, key):
        await self.majority(self.ready)
        return self.store.get(key)
    async def ready(self):
        await self.until(lambda: self.me != "n2")
    async def keep(self, key, value):
        self.store[key] = value
"""
CHAIN = """
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
    async def run(self):
        for name in ("first", "second", "third", "fourth") if self.me == "n1" else ():
            await self.sleep(20)
            self.send("n2", getattr(self, name))
    async def first(self):
        self.disk["a"] = 1
    async def second(self):
        self.disk["b"] = self.disk["a"] + 1
    async def third(self):
        for _ in range(5):
            await self.sleep(1)
            self.disk["c"] = self.disk["b"] + self.disk.get("c", 0)
    async def fourth(self):
        if "c" in self.disk:
            self.spawn(self.wipe)
    async def wipe(self):
        self.store.pop("k")
"""
REFUSES = """
    async def put(self, key, value):
        await self.each(self.nodes, self.keep, key, value)
    async def get(self, key):
        return self.store.get(key)
    async def keep(self, key, value):
        if self.me == "n3":
            raise kvlab.Failed("full")
        self.store[key] = value
"""
GIVES_UP = """
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        try:
            return await self.call("n2", self.forward, key)
        except kvlab.Failed:
            return None
    async def forward(self, key):
        return await self.call("n1", self.read, key)
    async def read(self, key):
        raise kvlab.Failed("busy")
"""
TELLS_LATER = """
    async def put(self, key, value):
        self.store[key] = value
        self.spawn(self.tell, key, value)
    async def tell(self, key, value):
        await self.sleep(100)
        for peer in self.peers:
            self.send(peer, self.keep, key, value)
    async def keep(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
"""
GOSSIPS = """
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
    async def merge(self, values):
        self.store.update(values)
    async def run(self):
        while True:
            await self.sleep(5000)
            for peer in self.peers:
                self.send(peer, self.merge, dict(self.store))
"""
GOSSIPS_KEYS = (
    GOSSIPS.replace("5000", "50")
    .replace("dict(self.store)", "list(self.store)")
    .replace("self.store.update(values)", "pass")
)
APART = "wait 20ms; put k milk via n1; wait 2s; check convergence"
MISS = "put k milk via n1; get k via n3; check linearizable"
LATER = "put k milk via n1; wait 100ms; get k via n1; check linearizable"

CASES = {
    "a paused node serves a client that has given up": (
        COPIES,
        "pause n2; put k old via n2 as ann; put k new via n1 as ann; resume n2; "
        "wait 20ms; expect k at n1 = new",
    ),
    "a paused node answers in time": (
        COPIES,
        "pause n2; at 1ms put k milk via n2 as ann; at 90ms resume n2; wait 99ms; expect k at n1 = eggs",
    ),
    "a late message meets a dead node": (
        COPIES,
        "slow n1 n3 300ms; put k milk via n1; kill n3; wait 400ms; restart n3; expect k at n3 = milk",
    ),
    "a value has two spaces": (COPIES, 'put k "a  b" via n1; expect get k via n1 = "a b"'),
    "a read finds a deleted value": (
        COPIES,
        "put k milk via n1; wait 9ms; cut from n1 to n3; del k via n1; get k via n3; check linearizable",
    ),
    "two conditions fit at once": (
        COPIES,
        "put k 50 via n1; wait 9ms; cut from n1 to n3; put k 30 via n1 if 50; "
        "put k 20 via n3 if 50; check linearizable",
    ),
    "a condition finds an old value": (
        COPIES,
        "cut from n1 to n3; put k 50 via n1 if missing; put k 20 via n3 if 50; check linearizable",
    ),
    "a write gets no majority": (COPIES, "partition n1 | n2 | n3; put k milk via n1; expect result = ok"),
    "a dead node gives no answer": (COPIES, "kill n1; wait 9ms; expect get k via n1 = milk"),
    "a partition ends before the read": (
        COPIES,
        "partition n1 n2 | n3; put k milk via n1; wait 20ms; heal; wait 9ms; get k via n3; "
        "check linearizable",
    ),
    "a fault after the wrong read is left out": (
        COPIES,
        "cut from n1 to n3; put k milk via n1; wait 9ms; get k via n3; wait 9ms; kill n2; heal; "
        "check linearizable",
    ),
    "two cuts at one moment share a sentence": (
        COPIES,
        "cut from n1 to n2; cut from n1 to n3; put k milk via n1; expect result = ok",
    ),
    "all messages of a node are lost": (
        COPIES,
        f"lose n3 100%; put j eggs via n2; wait 9ms; {MISS}",
    ),
    "a loss hits only some messages": (
        COPIES,
        "lose n1 90%; put k milk via n1; expect result = ok",
    ),
    "a loss ends by itself": (
        COPIES,
        "hold keep to n3 lost for 30ms; put j eggs via n1; put k milk via n1; wait 50ms; get k via n3; "
        "check linearizable",
    ),
    "a hold ends with its own release": (
        COPIES,
        "hold keep to n3 as a; hold keep from n2 to n1 as b; put k milk via n1; wait 60ms; release b; "
        "wait 9ms; put k eggs via n2; wait 9ms; release a; wait 9ms; put j tea; expect get k via n3 = tea",
    ),
    "a slow cable gets fast again": (
        COPIES,
        "slow n1 n3 900ms; put k milk via n1; wait 20ms; slow n2 n3 9ms; wait 20ms; slow n1 n3 0ms; "
        "wait 9ms; get k via n3; check linearizable",
    ),
    "the whole cluster loses its power": (
        MEMORY,
        "put k milk via n1; blackout; wait 50ms; restart n1; get k via n1; check linearizable",
    ),
    "a node comes back from its backup": (
        AT_N1,
        "put k milk via n2; backup n1; put k eggs via n2; kill n1; wait 20ms; restart n1 backup; "
        "get k via n3; check linearizable",
    ),
    "a paused node answers late": (
        AT_N1,
        "put k milk via n2; pause n1; wait 20ms; resume n1; expect get k via n2 = eggs",
    ),
    "a clock is ahead": (
        VERSIONS,
        "skew n1 5s; skew n3 1s; wait 9ms; put k milk via n1; put k eggs via n2; get k via n2; "
        "check linearizable",
    ),
    "a crash comes after two answers": (COPIES.replace("return True", "return 1 / 0"), "del k via n2"),
    "two nodes take a role": (
        ROLES,
        "wait 110ms; put k milk via n1; wait 100ms; get k via n2; put j tea via n3; check linearizable",
    ),
    "the nodes never agree": (
        VERSIONS,
        "put j tea via n1; put k milk via n1; wait 9ms; partition n3 | n1 n2; put k eggs via n2; heal; "
        "check convergence",
    ),
    "a write ends after the wrong read": (
        SLOW,
        "hold keep to n3 lost; at 1ms put k eggs via n1; at 9ms get k via n1; at 30ms get k via n3; "
        "wait 200ms; check linearizable",
    ),
    "a clock is right again": (
        VERSIONS,
        "skew n1 5s; skew n2 1s; wait 9ms; skew n2 0s; put k milk via n1; put k eggs via n2; get k via n2; "
        "check linearizable",
    ),
    "a single operation loses its messages": (
        COPIES,
        "lose keep of w from n1 to n2; lose keep of w from n1 to n3; at 20ms put k milk via n1 as w; "
        "wait 300ms; get k via n1; get k via n3; check linearizable",
    ),
    "all messages can come twice": (
        COPIES,
        "hold all copies as h; duplicate n2 100%; cut from n1 to n3; put k milk via n1; wait 200ms; "
        "release h; wait 9ms; get k via n3; check linearizable",
    ),
    "a copy that hasn't come is left out": (
        COPIES,
        f"hold keep to n2 copies as h; cut from n1 to n3; {MISS}",
    ),
    "a delay ends by itself": (
        COPIES,
        "hold keep to n3 late=900ms for 30ms; put k milk via n1; wait 50ms; get k via n3; check linearizable",
    ),
    "a hold takes only early messages and only its kind": (
        VERSIONS,
        "hold keep to n3 for 9ms as a; hold read to n2 as b; put j tea via n1; wait 20ms; slow n1 90ms; "
        "put k milk via n1; release b; wait 9ms; expect get k via n3 = eggs",
    ),
    "a task depends on what has started it": (CHAIN, LATER.replace("n1", "n2")),
    "a restart ends a role": (
        ROLES,
        "wait 110ms; put k milk via n1; kill n1; restart n1; wait 9ms; get k via n1; check linearizable",
    ),
    "a write fails though all have answered": (
        AT_N1.replace("key, value)\n", "key, value)\n        raise kvlab.Failed('no')\n"),
        "put k milk via n2; get k via n3; check failed-is-failed",
    ),
    "a fault after the crash is left out": (
        AT_N1.replace("] = value", "] += value"),
        "pause n3; wait 9ms; put k milk via n2; wait 50ms; kill n2; wait 50ms",
    ),
    "only the line that fails names the key": (
        COPIES,
        "put j tea; expect get j = tea; cut from n1 to n3; put k milk via n1; get j; check convergence",
    ),
    "a write should have failed": (COPIES, "put k milk via n1; put k eggs via n2; expect result = failed"),
    "another key has the same value": (COPIES, f"put j milk via n1; wait 9ms; cut from n1 to n3; {MISS}"),
    "a value rots": (COPIES, "put k milk; wait 9ms; rot k at n2; put j tea; rot j at n1; check convergence"),
    "a value rots before it is read": (COPIES, "put k milk; rot k at n1; get k via n1; check linearizable"),
    "a call brings back an error that nobody sees": (REFUSES, MISS),
    "an error comes back through two calls": (GIVES_UP, MISS),
    "the other write is told": (
        TELLS_LATER,
        "put k bread via n3; wait 10ms; put k milk via n1; get k via n1; wait 500ms; get k via n1; "
        "check monotonic-reads",
    ),
    "the gossip lacks the value": (GOSSIPS_KEYS, APART),
    "clients keep their names": (
        COPIES,
        "cut from n1 to n3; put k tea via n2; put k milk via n1 as ben; get k via n3 as ann; "
        "check linearizable",
    ),
    "one client uses two nodes": (
        COPIES,
        "cut from n1 to n3; put k milk via n1 as zoe; get k via n3 as zoe; check linearizable",
    ),
    "a message takes effect twice": (
        AT_N1,
        "hold keep from n2 copies as h; put k milk via n2; put k eggs via n1; wait 100ms; release h; "
        "wait 1ms; get k via n1; check linearizable",
    ),
    "a second read clears the flag of a cache": (CACHE, f"put k milk via n1; {OVERTAKEN}"),
    "a retry comes back with an error": (
        RETRIES,
        "hold all from n1 to n2 for 10ms lost as h; put k milk via n2; get k via n1; check failed-is-failed",
    ),
    "a message stays in its inbox": (
        COPIES,
        "inbox keep; begin put k milk via n1 as ann; deliver keep from n1 to n2; "
        "begin get k via n3 as ben; check linearizable",
    ),
    "a message is lost by hand": (
        COPIES,
        "inbox keep; begin put k milk via n1 as ann; deliver keep from n1 to n2; lose keep from n1 to n3; "
        "begin get k via n3 as ben; check linearizable",
    ),
    "a node is dead for one move": (
        COPIES,
        "inbox none; kill n3; begin put k milk via n1 as ann; restart n3; begin get k via n3 as ben; "
        "check linearizable",
    ),
    "a client gives up while a call waits": (
        AT_N1,
        "kill n1; put k milk via n2 within 100ms; expect result = ok",
    ),
    "a late message replaces a newer value in a cache": (
        CACHE.replace("forget, key)", "forget, key, value)")
        .replace("forget(self, key)", "forget(self, key, value)")
        .replace("self.cache.pop(key, None)", "self.cache[key] = value"),
        "inbox forget; begin put k milk via n3 as zoe; begin put k bread via n1 as ann; "
        "deliver forget from n1 to n2; deliver forget from n3 to n2; expect get k via n2 = bread",
    ),
    "gossip keeps a dead node alive": (GOSSIP, "wait 100ms; kill n3; wait 800ms; expect n1 sees n3 = failed"),
    "a node gets no more gossip from a peer": (
        GOSSIP.replace(", *self.heard]", "]"),
        "slow n3 n1 50ms; wait 300ms; cut from n3 to n1; wait 900ms; expect n1 sees n3 = alive",
    ),
    "a node never gets gossip from a peer": (
        GOSSIP.replace("peer in self.peers", "peer in self.peers[1:]"),
        "wait 600ms; expect n1 sees n3 = alive",
    ),
    "a node ignores the answers of a peer": (
        GOSSIP.replace(
            "for peer in self.peers: self.send(peer,", "if self.me == 'n1': await self.call('n3',"
        ),
        "wait 700ms; expect n1 sees n3 = alive",
    ),
    "a day passes": (
        AT_N1,
        "put k milk via n2; hold keep from n2 as h; put k eggs via n2; pause n3; wait 1440m; resume n3; "
        "put k bread via n1; release h; wait 2s; expect get k via n1 = bread",
    ),
    "three nodes do the same": (
        AT_N1,
        "put k milk via n2; kill n1; kill n2; kill n3; restart n1; restart n2; restart n3; "
        "expect get k via n1 = eggs",
    ),
}
