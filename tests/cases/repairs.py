"""Right and wrong repairs of each case. Each is a list of edits: a text of the starter, and its new text."""

from kvlab.course.catalog import our_cases
from tests.helpers.variants import edited

FILL = """        value = await self.call(DATABASE, self.read, key)
        self.cache[key] = value
"""
FORGET = "        self.cache.pop(key, None)\n"
NEW_CACHE = "        self.cache = {}\n"
START_PRIMARY = '        self.disk["ready"] = True\n'
OFFER = """
    async def offer(self):
        return dict(self.store)
"""
RECEIVE = "            self.store.update(data)\n"
KEPT_STATES = '("mine", "leaving"):'
REPLICAS = "        return clockwise[:N]\n"
NEWER = "if timestamp > self.disk.get(key, 0):"
COUNT = "        counts[self.me] = counts.get(self.me, 0) + 1\n"
SIBLINGS = "    def siblings(self, key):\n"
NONSENSE = "if beat[0] > known[0] + YEAR_MS:"
GENERATION = "        self.generation, count = int(self.now()), 0\n"
ASK = "        answers = await self.each(asked, method, key, *args, need=2)\n"
REAP = "                if value == TOMBSTONE and is_old:\n"


def counting_as(name, first="pass"):
    return [
        (SIBLINGS, f"    def __init__(self):\n        {first}\n        self.name = {name}\n\n{SIBLINGS}"),
        (COUNT, "        counts[self.name] = counts.get(self.name, 0) + 1\n"),
    ]


def in_epochs(begins_if):
    """A server counts under the last of its names in the key's clock, or begins an epoch with a new one."""
    count = f"""        name = max((name for name in counts if name[0] == self.me), default=None)
        if {begins_if}:
            name = self.disk["epoch", key] = (self.me, self.now())
        counts[name] = counts.get(name, 0) + 1
"""
    return [(COUNT, count)]


def owners_only(condition):
    return f"""        counted = owners if {condition} else asked
        for node in asked:
            if node not in counted:
                self.send(node, method, key, *args)
        answers = await self.each(counted, method, key, *args, need=2)
"""


def trusting(condition):
    """One owner and a stand-in are enough, if their `copies` meet this condition."""
    ask = f"""        answers = await self.each(asked, method, key, *args)
        copies = list(answers.values())
        if len(set(answers) & set(owners)) < 2 and not (len(copies) == 2 and {condition}):
            raise kvlab.Unknown("fewer than two owners have answered")
"""
    return [(ASK, ask)]


def filling_if(condition, before):
    return f"""        {before}
        value = await self.call(DATABASE, self.read, key)
        if {condition}:
            self.cache[key] = value
"""


RIGHT = {
    "stale-cache": {
        "counts the forgets": [
            (NEW_CACHE, f"{NEW_CACHE}        self.forgets = 0\n"),
            (FILL, filling_if("self.forgets == before", "before = self.forgets")),
            (FORGET, f"{FORGET}        self.forgets += 1\n"),
        ],
        "gives each read a ticket": [
            (NEW_CACHE, f"{NEW_CACHE}        self.tickets = {{}}\n"),
            (FILL, filling_if("self.tickets.get(key) is ticket", "ticket = self.tickets[key] = object()")),
            (FORGET, f"{FORGET}        self.tickets.pop(key, None)\n"),
        ],
        "replaces the whole cache": [
            (FILL, filling_if("cache is self.cache", "cache = self.cache")),
            (FORGET, "        self.cache = {}\n"),
        ],
    },
    "all-gone": {
        "fetches from each peer": [
            (
                START_PRIMARY,
                f"""        for peer in self.peers:
            self.store.update(await self.call(peer, self.offer))
{START_PRIMARY}{OFFER}""",
            )
        ],
        "takes the largest copy": [
            (
                START_PRIMARY,
                f"""        offers = await self.each(self.peers, self.offer, need=len(self.peers))
        self.store.update(max(offers.values(), key=len))
{START_PRIMARY}{OFFER}""",
            )
        ],
    },
    "moving-day": {
        "notes what is coming": [
            (RECEIVE, f'{RECEIVE}            self.disk[arc] = "coming"\n'),
            (KEPT_STATES, '("mine", "leaving", "coming"):'),
        ],
        "refuses to clean up meanwhile": [
            (RECEIVE, f'{RECEIVE}            self.disk[arc] = "coming"\n'),
            ("self.clean_up()", 'if "coming" not in self.disk.values():\n                self.clean_up()'),
        ],
        "takes over with the keys": [(RECEIVE, f'{RECEIVE}            self.disk[arc] = "mine"\n')],
        "only frees what is gone": [(f"not in {KEPT_STATES}", '== "gone":')],
    },
    "two-disks": {
        "skips repeats": [(REPLICAS, "        return list(dict.fromkeys(clockwise))[:N]\n")],
        "deals as Riak does": [
            ("self.nodes[slot % len(self.nodes)]", '"n" + "1235124513451234"[slot]'),
        ],
        "has 15 slots": [("SLOTS = 16", "SLOTS = 15")],
    },
    "never-agree": {
        "greater value wins": [(NEWER, "if (timestamp, value) > await self.read(key):")],
        "smaller value wins": [
            (NEWER, "mine, has = await self.read(key)\n        if (timestamp, has) > (mine, value):")
        ],
    },
    "dropped-write": {
        "has a name for each start": counting_as('f"{self.me}-{self.random.getrandbits(64)}"'),
        "begins an epoch if it has forgotten one": in_epochs(
            'not name or name != self.disk.get(("epoch", key))'
        ),
        "has a name for each disk": counting_as('self.disk.setdefault("name", f"{self.me}-{self.now()}")'),
    },
    "still-down": {
        "compares with the present": [(NONSENSE, "if beat[0] > self.now() + YEAR_MS:")],
        "counts its starts": [
            (
                GENERATION,
                """        self.disk["starts"] = self.disk.get("starts", 0) + 1
        self.generation, count = self.disk["starts"], 0
""",
            )
        ],
    },
    "two-owners": {
        "waits only for owners": [(ASK, owners_only("True"))],
        "waits for all, and counts the owners": [
            (
                ASK,
                """        answers = await self.each(asked, method, key, *args)
        if len(set(answers) & set(owners)) < 2:
            raise kvlab.Unknown("fewer than two owners have answered")
""",
            )
        ],
    },
    "zombie": {
        "waits until no peer has the value": [
            (
                REAP,
                """                theirs = [one.get(key, NOTHING)[1] for one in answers.values()]
                is_safe = theirs == [TOMBSTONE] * len(self.peers)
                if value == TOMBSTONE and is_old and is_safe:
""",
            )
        ],
        "waits until all replicas have the same values": [
            (
                "            for key in list(self.store):",
                """            live = [
                {key: copy for key, copy in one.items() if copy[1] != TOMBSTONE}
                for one in (*answers.values(), self.disk)
            ]
            if live != [live[0]] * len(self.nodes):
                continue
            for key in list(self.store):""",
            )
        ],
    },
}

WRONG = {
    "stale-cache": {
        "fills only an empty place": [(FILL, filling_if("key not in self.cache", "pass"))],
        "marks the key as pending": [
            (NEW_CACHE, f"{NEW_CACHE}        self.pending = set()\n"),
            (FILL, filling_if("key in self.pending", "self.pending.add(key)")),
            (FORGET, f"{FORGET}        self.pending.discard(key)\n"),
        ],
        "sends the new value along": [
            ("self.call(node, self.forget, key)", "self.call(node, self.forget, key, value)"),
            (f"def forget(self, key):\n{FORGET}", "def forget(self, key, value):\n        self.cache[key] = value\n"),
        ],
        "never caches": [("        self.cache[key] = value\n", "")],
        "waits before it forgets": [
            ("        for node in self.nodes:\n", "        await self.sleep(250)\n        for node in self.nodes:\n")
        ],
        "knows the key": [(FILL, filling_if('key != "cart:42"', "pass"))],
        "knows the value": [(FILL, filling_if('value != "milk"', "pass"))],
        "fills the caches with each write": [
            ("self.call(node, self.forget, key)", "self.call(node, self.forget, key, value)"),
            (FILL, filling_if("key not in self.cache", "pass")),
            (f"def forget(self, key):\n{FORGET}", "def forget(self, key, value):\n        self.cache[key] = value\n"),
        ],
        "reads once more after a forget": [
            (NEW_CACHE, f"{NEW_CACHE}        self.forgets = 0\n"),
            (FORGET, f"{FORGET}        self.forgets += 1\n"),
            (
                FILL,
                """        before = self.forgets
        value = await self.call(DATABASE, self.read, key)
        if self.forgets != before:
            value = await self.call(DATABASE, self.read, key)
        self.cache[key] = value
""",
            ),
        ],
    },
    "all-gone": {
        "copies ignore an empty primary": [("            self.store.clear()\n", "")],
        "asks only n2": [
            (START_PRIMARY, f'        self.store.update(await self.call("n2", self.offer))\n{START_PRIMARY}{OFFER}')
        ],
        "goes on without an answer": [
            (
                START_PRIMARY,
                f"""        for data in (await self.each(self.peers, self.offer)).values():
            self.store.update(data)
{START_PRIMARY}{OFFER}""",
            )
        ],
        "starts slowly": [(START_PRIMARY, f"        await self.sleep(1000)\n{START_PRIMARY}")],
    },
    "moving-day": {
        "remembers only in memory": [
            ('        self.disk.setdefault(self.me, "mine")\n', '        self.disk.setdefault(self.me, "mine")\n        self.coming = []\n'),
            (RECEIVE, f"{RECEIVE}            self.coming.append(arc)\n"),
            (KEPT_STATES, '("mine", "leaving") and self.arc_of(key) not in self.coming:'),
        ],
        "never cleans up": [("            self.clean_up()\n", "")],
        "cleans up less often": [("CLEANUP_MS = 900", "CLEANUP_MS = 20_000")],
        "notes what is coming, even if it's mine": [
            (RECEIVE, f'{RECEIVE}        self.disk[arc] = "coming"\n'),
            (KEPT_STATES, '("mine", "leaving", "coming"):'),
        ],
    },
    "two-disks": {
        "removes repeats too late": [(REPLICAS, "        return list(dict.fromkeys(clockwise[:N]))\n")],
        "stores four copies": [("N = 3", "N = 4")],
        "has 32 slots": [("SLOTS = 16", "SLOTS = 32")],
        "repairs only the last slot": [
            (REPLICAS, f'        if first == 15:\n            return ["n1", "n2", "n3"]\n{REPLICAS}')
        ],
    },
    "never-agree": {
        "last to arrive wins": [(NEWER, NEWER.replace(">", ">="))],
        "has a finer clock": [("int(self.now())", "self.now()")],
        "breaks ties by the coordinator": [("int(self.now())", "10 * int(self.now()) + self.nodes.index(self.me)")],
        "breaks ties by 100 lots": [("int(self.now())", "int(self.now()) * 100 + self.random.randrange(100)")],
        "breaks ties by a million lots": [("int(self.now())", "int(self.now()) * 10**6 + self.random.randrange(10**6)")],
        "breaks ties by a hash": [("int(self.now())", "int(self.now()) * 10**6 + self.hash(value) % 10**6")],
        "compares only values": [(NEWER, 'if value > self.store.get(key, ""):')],
    },
    "dropped-write": {
        "keeps equal clocks as siblings": [
            ("if descends(other, clock):", "if descends(other, clock) and (other != clock or value == version[1]):"),
            ("if not descends(clock, other):", "if other == clock or not descends(clock, other):"),
        ],
        "counts its starts on the disk": counting_as(
            'f"{self.me}-{len(self.disk.log)}"', first='self.disk.log.append("start")'
        ),
        "draws one of 1000 names": counting_as('f"{self.me}-{self.random.randrange(1000)}"'),
        "asks a majority first": [
            (
                "        counts = {}\n",
                """        for versions in await self.majority(self.versions, key):
            await self.merge({key: versions})
        counts = {}
""",
            ),
            (SIBLINGS, f"    async def versions(self, key):\n        return self.siblings(key)\n\n{SIBLINGS}"),
        ],
        "begins an epoch only without a copy": in_epochs("not name"),
        "keeps a later timestamp": [
            ("if descends(other, clock):", "if descends(other, clock) and timestamp >= version[0]:")
        ],
        "goes by timestamps alone": [(COUNT, "        counts = {str(self.now()): 1}\n")],
    },
    "still-down": {
        "has a longer year": [("YEAR_MS = 4000", "YEAR_MS = 4_000_000")],
        "sends its values to all": [("for peer in self.alive:", "for peer in self.peers:")],
        "writes to all": [
            (
                "        for node in [self.me, *self.alive]:\n            await self.call(node, self.keep, copies)\n",
                "        await self.each(self.nodes, self.keep, copies)\n",
            )
        ],
        "believes everything": [(NONSENSE, "if False:")],
        "also refuses old generations": [(NONSENSE, "if abs(beat[0] - self.now()) > YEAR_MS:")],
        "takes any other generation": [
            (NONSENSE, "if False:"),
            ("or beat > known:", "or beat[0] != known[0] or beat > known:"),
        ],
        "keeps its generation": [(GENERATION, "        self.generation, count = 0, 0\n")],
    },
    "two-owners": {
        "repairs only reads": [(ASK, owners_only("method == self.read"))],
        "repairs only writes": [(ASK, owners_only("method == self.keep"))],
        "needs three answers": [("*args, need=2)", "*args, need=len(asked))")],
        "counts the owners among the first two": [
            (ASK, f'{ASK}        if len(set(answers) & set(owners)) < 2:\n            raise kvlab.Unknown("too few")\n')
        ],
        "reads from a stand-in that agrees": trusting("not args and copies[0] == copies[-1] != NOTHING"),
        "reads from a stand-in that is newer": trusting("not args and max(answers, key=answers.get) not in owners and len(set(copies)) > 1"),
        "believes two that have nothing": trusting("not args and set(copies) == {NOTHING}"),
        "has no stand-in": [("self.each(asked,", "self.each(owners,")],
    },
    "zombie": {
        "has a longer grace": [("GRACE_MS = 2700", "GRACE_MS = 30_000")],
        "keeps tombstones forever": [(REAP, "                if False:\n")],
        "hides its tombstones on the disk": [
            ("del self.disk[key], self.store[key]", "del self.store[key]"),
            ("{key: self.disk[key] for key in self.store}", "dict(self.disk)"),
        ],
        "only waits until all answer": [
            (REAP, "                if value == TOMBSTONE and is_old and len(answers) == len(self.peers):\n")
        ],
        "sends its tombstone without waiting": [
            (
                REAP,
                """                if value == TOMBSTONE and is_old and len(answers) == len(self.peers):
                    for peer, copies in answers.items():
                        if copies.get(key, NOTHING)[1] != TOMBSTONE:
                            self.send(peer, self.keep, key, self.disk[key])
""",
            )
        ],
        "repairs only young values": [
            (
                "                    await self.keep(key, copy)\n",
                """                    if self.now() - copy[0] < GRACE_MS:
                        await self.keep(key, copy)
""",
            )
        ],
    },
}  # fmt: skip

FAILS_FIRST = {
    "stale-cache": {
        "fills only an empty place": "survives_the_attack",
        "marks the key as pending": "survives_two_reads",
        "sends the new value along": "survives_the_attack",
        "never caches": "still_caches",
        "waits before it forgets": "answers",
        "knows the key": "survives_the_attack",
        "knows the value": "survives_the_attack",
        "fills the caches with each write": "survives_a_search",
        "reads once more after a forget": "survives_a_search",
    },
    "all-gone": {
        "copies ignore an empty primary": "survives_the_attack",
        "asks only n2": "survives_two_disks",
        "goes on without an answer": "survives_a_cut",
        "starts slowly": "survives_the_attack",
    },
    "moving-day": {
        "remembers only in memory": "survives_a_restart",
        "never cleans up": "still_cleans_up",
        "cleans up less often": "survives_a_restart",
        "notes what is coming, even if it's mine": "survives_a_search",
    },
    "two-disks": {
        "removes repeats too late": "survives_the_attack",
        "stores four copies": "still_spreads",
        "has 32 slots": "survives_the_attack",
        "repairs only the last slot": "survives_any_two",
    },
    "never-agree": {
        "last to arrive wins": "survives_the_attack",
        "has a finer clock": "survives_the_attack",
        "breaks ties by the coordinator": "survives_one_coordinator",
        "breaks ties by 100 lots": "survives_the_attack",
        "breaks ties by a million lots": "survives_the_attack",
        "breaks ties by a hash": "survives_the_attack",
        "compares only values": "answers",
    },
    "dropped-write": {
        "keeps equal clocks as siblings": "survives_the_attack",
        "counts its starts on the disk": "survives_the_attack",
        "draws one of 1000 names": "survives_the_attack",
        "asks a majority first": "survives_an_old_copy",
        "begins an epoch only without a copy": "survives_an_old_copy",
        "keeps a later timestamp": "still_uses_clocks",
        "goes by timestamps alone": "still_uses_clocks",
    },
    "still-down": {
        "has a longer year": "survives_any_age",
        "sends its values to all": "survives_the_attack",
        "writes to all": "still_notices_a_death",
        "believes everything": "refuses_nonsense",
        "also refuses old generations": "survives_the_attack",
        "takes any other generation": "still_notices_a_death",
        "keeps its generation": "survives_the_attack",
    },
    "two-owners": {
        "repairs only reads": "survives_it_in_a_write",
        "repairs only writes": "survives_the_attack",
        "needs three answers": "survives_the_attack",
        "counts the owners among the first two": "two_owners_are_enough",
        "reads from a stand-in that agrees": "survives_the_attack",
        "reads from a stand-in that is newer": "survives_the_attack",
        "believes two that have nothing": "survives_the_attack",
        "has no stand-in": "two_owners_are_enough",
    },
    "zombie": {
        "has a longer grace": "survives_the_attack",
        "keeps tombstones forever": "still_frees_space",
        "hides its tombstones on the disk": "still_frees_space",
        "only waits until all answer": "survives_the_attack",
        "sends its tombstone without waiting": "survives_a_search",
        "repairs only young values": "survives_the_attack",
    },
}
"""The first check that each wrong repair fails."""


def repaired(case: str, edits: list[tuple[str, str]]) -> str:
    """Return the text of a case's starter after these edits."""
    return edited(our_cases()[case].starter_text, edits)
