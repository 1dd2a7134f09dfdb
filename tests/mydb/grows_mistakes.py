"""Wrong files for mydb-grows, as edits of ours. The key "" adds methods that replace earlier ones."""

NAME = 'f"{self.me}.{self.now():.0f}.{self.random.getrandbits(32)}"'
COUNT = "self.counts[key] += 1"
COUNTS_ON_DISK = {NAME: "self.me", "Counter()": 'self.disk.setdefault(("counts",), Counter())'}
COUNTS_ON = "self.counts[key] = 1 + max(self.counts[key], {}.get(self.me, 0))"
STARTS_ON_DISK = 'self.me + str(len(self.disk.log))\n        self.disk.log.append("start")'
OLD_NAME_FROM_A_COPY = """_, (clock, _) = self.disk.get(key, EMPTY)
        for name in clock:
            if name.startswith(self.me) and not self.counts[key]:
                self.name, self.counts[key] = name, clock[name]
        """
REMEMBERS_WHAT_A_PEER_HAS = """
    async def repair(self, peer, path):
        confirmed = vars(self).setdefault("confirmed", {})
        for key in list(self.store):
            if confirmed.get((peer, key)) != (values := self.store[key]):
                if peer in self.replicas(key):
                    await self.call(peer, self.keep, key, self.disk[key])
                confirmed[peer, key] = values
"""
AT_THE_START = "and `disk`\n            self.index(key)"
OWED_FROM_DISK = """
        for key in self.hints:
            self.hints[key] |= self.disk.setdefault(("owed", key), set())"""
SAVES_WHOM_IT_OWES = {
    AT_THE_START: AT_THE_START + OWED_FROM_DISK,
    "as ()\n        self.index(key)": 'as ()\n        self.index(key)\n        self.disk["owed", key] = '
    "set(self.hints.get(key, ()))",
}
SAVES_HEARTBEATS = {
    "self.beats = dict.fromkeys(self.nodes, 0)": "self.beats = dict.fromkeys(self.nodes, 0) | "
    'self.disk.get(("beats",), {})',
    "self.beats[self.me] += 1": 'self.beats[self.me] += 1; self.disk["beats",] = dict(self.beats)',
    "self.uptime()\n\n": "self.uptime()\n            self.heard[node] += 0\n\n",
}
TOMBSTONE = "await self.ask(W, self.keep, key, ({}, context))"
ERASE = """
    async def erase(self, key):
        self.disk[key], self.store[key] = EMPTY, ()
        self.index(key)
"""
INDEX = "        leaf = "
EXPIRES = """
    async def expire(self, key):
        await self.sleep(15_000)
        if self.store.get(key) == ():
            self.disk[key] = EMPTY
            self.index(key)
"""
DISK_NUMBER_FROM_A_PEER = """
    async def name_myself(self):
        if ("disks", self.me) not in self.disk:
            known = await self.each(self.peers, self.disks_of_caller, need=1)
            self.disk["disks", self.me] = max(known.values()) + 1
            for peer in self.peers:
                self.send(peer, self.note_disks, self.disk["disks", self.me])
        self.name = f"{self.me}.{self.disk['disks', self.me]}"

    async def disks_of_caller(self):
        return self.disk.get(("disks", self.caller), 0)

    async def note_disks(self, number):
        self.disk["disks", self.caller] = number
"""
MOVES_APART_FROM_HINTS = {
    AT_THE_START: f"{AT_THE_START}\n        self.moving = set(self.hints) if 'n6' in self.nodes else set()",
    "await self.call(peer, self.keep": "await self.call(peer, self.take if key in self.moving else self.keep",
}
TAKES_IF = """
    async def take(self, key, copy):
        if {}:
            await self.keep(key, copy)
"""
HAD_A_VALUE = "return bool(values)"

BY_CHECK = {
    "writes_through_a_new_disk": {
        "the counter is only on the disk": COUNTS_ON_DISK,
        "the name counts the starts on the disk": {NAME: STARTS_ON_DISK},
        "it counts on from the customer's context": COUNTS_ON_DISK
        | {COUNT: COUNTS_ON.format("(context or NOTHING)[0]")},
        "it asks a quorum how far it had counted": COUNTS_ON_DISK
        | {COUNT: "_, (clock, _) = await self.get(key)\n        " + COUNTS_ON.format("clock")},
        "a new name only while it has no copy": {COUNT: OLD_NAME_FROM_A_COPY + COUNT},
        "it asks a peer how many disks it has had": COUNTS_ON_DISK
        | {COUNT: f"await self.name_myself()\n        {COUNT}", "": DISK_NUMBER_FROM_A_PEER},
    },
    "fills_a_new_disk": {"it remembers what each peer has confirmed": {"": REMEMBERS_WHAT_A_PEER_HAS}},
    "moves_carts_to_a_new_server": {
        "a moved copy is dropped at the start": {
            AT_THE_START: f"{AT_THE_START}\n        for key in self.hints:\n"
            "            del self.store[key], self.disk[key]\n        self.hints = {}"
        },
        "a moved copy is sent once, and dropped": {
            "await self.call(peer, self.keep": "self.send(peer, self.keep"
        },
        "a moved copy is never dropped": {AT_THE_START: f"{AT_THE_START}\n        self.hints = {{}}"},
        "a replica that has the cart ignores a moved copy": MOVES_APART_FROM_HINTS
        | {"": TAKES_IF.format("key not in self.store")},
    },
    "retires_a_dead_server": {
        "a saved hint waits for the retired server": SAVES_WHOM_IT_OWES,
        "it crashes on the retired name in its saved heartbeats": SAVES_HEARTBEATS,
    },
    "deletes_what_was_seen": {
        "a delete removes unseen writes": {"context or found": "found"},
        "a delete without a context removes nothing": {"context or found": "context or NOTHING"},
        "an empty context counts as none": {
            "context or found": "context if context and context[0] else found"
        },
        "no tombstone if a read finds nothing": {TOMBSTONE: f"if values:\n            {TOMBSTONE}"},
        "a delete waits for one server": {
            TOMBSTONE: TOMBSTONE.replace("(W,", "(1,") + "\n        await self.sleep(10)"
        },
        "it returns whether the coordinator had a value": {
            "values, found =": "had = bool(self.store.get(key))\n        values, found =",
            HAD_A_VALUE: "return had",
        },
        "it returns whether the customer has seen a value": {HAD_A_VALUE: "return context != NOTHING"},
        "it returns False for an empty string": {HAD_A_VALUE: "return any(values)"},
    },
    "keeps_a_cart_deleted": {
        "no tombstone": {TOMBSTONE: "await self.ask(W, self.erase, key)", "": ERASE},
        "the trees leave out tombstones": {INDEX: f"        if not siblings:\n            return\n{INDEX}"},
        "all tombstones have the same hash": {"leaf, key, content)": "leaf, key, siblings)"},
        "a restart forgets the tombstones": {
            "key in self.store:": "key in filter(self.store.get, self.store):"
        },
        "tombstones expire too soon": {
            "as ()\n": "as ()\n        self.spawn(self.expire, key)\n",
            "": EXPIRES,
        },
        "tombstones don't move to a new server": MOVES_APART_FROM_HINTS | {"": TAKES_IF.format("copy[0]")},
    },
}
