"""Mistakes that make data, messages or tasks multiply, as edits of our files. They are model-written.

`# grows` marks each line that makes the value larger. It was set before kvlab saw the file.
"""

from pathlib import Path
from typing import NamedTuple

from tests.mydb.edits import edited


class Slip(NamedTuple):
    step: int
    edits: dict[str, str]

    def file_in(self, folder: Path) -> Path:
        return edited(self.step, self.edits, folder)


def growing_lines(file: Path) -> list[int]:
    lines = file.read_text(encoding="utf-8").splitlines()
    return [number for number, line in enumerate(lines, 1) if line.endswith("# grows")]


HISTORIES = """
    async def put(self, key, value):
        await self.keep(key, [(self.now(), value)])
        await self.each(self.peers, self.keep, key, self.disk[key])

    async def keep(self, key, versions):
        self.disk[key] = self.disk.get(key, []) + versions  # grows
        _, self.store[key] = max(self.disk[key])
"""
LOG = """
    async def put(self, key, value):
        self.disk.log.append((key, (self.now(), value)))
        await self.keep(*self.disk.log[-1])
        await self.each(self.peers, self.keep, key, self.disk[key])

    async def run(self):
        while True:
            await self.sleep(1000)
            await self.each(self.peers, self.keep_all, list(self.disk.log))

    async def keep_all(self, entries):
        self.disk.log.extend(entries)  # grows
        for key, version in set(entries):
            await self.keep(key, version)
"""
ROUTE = """
    route = ""

    async def gossip(self):
        while True:
            self.beats[self.me] += 1
            for peer in self.random.sample(self.peers, 2):
                self.send(peer, self.hear_route, self.beats, self.route)
            await self.sleep(ROUND_MS)

    async def hear_route(self, beats, route):
        self.route = f"{self.route} {self.caller}({route})"  # grows
        await self.hear(beats)
"""
RUMORS = """
    async def gossip(self):
        self.rumors = []
        while True:
            self.beats[self.me] += 1
            self.rumors.append((self.me, self.beats[self.me]))
            for peer in self.random.sample(self.peers, 2):
                self.send(peer, self.hear_rumors, self.rumors)
            await self.sleep(ROUND_MS)

    async def hear_rumors(self, rumors):
        for node, beat in rumors:
            self.rumors.append((node, beat))  # grows
            if beat > self.beats[node]:
                self.beats[node], self.heard[node] = beat, self.uptime()
"""
NESTED = """
    async def hear(self, beats):
        self.disk["told"] = (self.disk.get("told"), beats.pop("told", None), self.caller)  # grows
        for node, beat in beats.items():
            if beat > self.beats[node]:
                self.beats[node], self.heard[node] = beat, self.uptime()
"""
QUEUE = """
    async def run(self):
        self.spawn(self.gossip)
        self.queue = []
        while True:
            await self.sleep(ROUND_MS)
            self.queue += [(peer, key) for key, owed in self.hints.items() for peer in sorted(owed)]
            waiting = [(peer, key) for peer, key in self.queue if not self.alive(peer)]
            for peer in sorted({peer for peer, _ in self.queue if self.alive(peer)}):
                with suppress(kvlab.Unknown):
                    await self.hand_back(peer)
            self.queue += waiting  # grows
"""
RESENDS = """
    async def run(self):
        self.outbox = []
        while True:
            await self.sleep(1000)
            self.outbox += list(self.disk)
            for key in list(self.outbox):
                for peer in self.peers:
                    self.send(peer, self.keep, key, self.disk[key])
                self.outbox.append(key)  # grows
"""
DOTS_TWICE = {"in sorted({*dots_a, *dots_b}):": "in sorted(dots_a + dots_b):  # grows"}

TUNED_ON = {
    "two histories are joined": Slip(2, {"": HISTORIES}),
    "a log takes each peer's log": Slip(2, {"": LOG}),
    "an outbox keeps what it has sent": Slip(2, {"": RESENDS}),
    "a text has each route": Slip(7, {"": ROUTE}),
    "each rumor is passed on": Slip(7, {"": RUMORS}),
    "a saved value nests": Slip(
        7, {"": NESTED, "self.hear, self.beats)": 'self.hear, self.beats | {"told": self.disk.get("told")})'}
    ),
    "a queue takes its own entries": Slip(8, {"": QUEUE}),
    "dots never join the clock": Slip(
        9, DOTS_TWICE | {"count == clock.get(node, 0) + 1": "count == clock.get(node, 0) - 1"}
    ),
}
"""The limits were chosen with these."""

USES = """
    def use(self, key):
        order = self.disk.setdefault("order", [])
        order += [one for one in order if one != key] + [key]  # grows
        if len(self.store) > LIMIT:
            recent = [*dict.fromkeys(reversed(order))]
            del self.store[[one for one in recent if one in self.store][-1]]
"""
HEARD_BY = """
    async def keep(self, key, version, heard_by=()):
        self.disk[key] = max(self.disk.get(key, NEVER), version)
        _, self.store[key] = self.disk[key]
        self.heard_by[key] = (*self.heard_by.get(key, ()), *heard_by, self.me)  # grows

    async def keep_all(self, versions):
        for key, version in versions.items():
            await self.keep(key, *version)

    async def run(self):
        self.heard_by = {}
        while True:
            await self.sleep(500)
            versions = {key: (self.disk[key], self.heard_by.get(key, ())) for key in self.disk}
            await self.each(self.peers, self.keep_all, versions)
"""
RING_AGAIN = """
    def walk(self, key):
        self.ring.extend(self.ring)  # grows
        start = bisect(self.ring, (self.hash(key),), hi=TOKENS * len(self.nodes))
        return list(dict.fromkeys(node for _, node in self.ring[start : start + TOKENS * len(self.nodes)]))
"""
ALL_VERSIONS = """
    async def put(self, key, value):
        await self.ask(W, self.keep, key, [(self.now(), value)])

    async def get(self, key):
        answers = await self.ask(R, self.fetch, key)
        versions = sum(answers.values(), [])  # grows
        for node in self.replicas(key):
            self.send(node, self.keep, key, versions)
        return max(versions, default=NEVER)[1]

    async def fetch(self, key):
        return self.disk.get(key, [])

    async def keep(self, key, versions):
        mine = self.disk.get(key, [])
        mine.extend(versions)  # grows
        if mine:
            self.disk[key], self.store[key] = mine, max(mine)[1]
"""
DEATHS = """
    async def gossip(self):
        while True:
            self.beats[self.me] += 1
            deaths = self.disk.get("deaths", []) + [one for one in self.peers if not self.alive(one)]
            for peer in self.random.sample(self.peers, 2):
                self.send(peer, self.hear, self.beats)
                self.send(peer, self.hear_of_deaths, deaths)
            await self.sleep(ROUND_MS)

    async def hear_of_deaths(self, deaths):
        self.disk["deaths"] = self.disk.get("deaths", []) + deaths  # grows
"""
TABLES = """
    tables = None

    async def hear_tables(self, beats, tables):
        self.tables = {"mine": self.tables, self.caller: tables}  # grows
        await self.hear(beats)
"""
HINT_ROWS = """
    async def run(self):
        self.spawn(self.gossip)
        for peer in cycle(self.peers):
            await self.sleep(ROUND_MS)
            for key in [key for key in self.hints if peer in self.hints[key]]:
                self.disk.log.append((peer, key))
            for owner, key in self.disk.log[:]:
                if owner == peer and not self.alive(peer):
                    self.disk.log.append((owner, key))  # grows
            if self.alive(peer):
                with suppress(kvlab.Unknown):
                    await self.hand_back(peer)
                    self.disk.log[:] = [one for one in self.disk.log if one[0] != peer]
"""
NO_HASH = """
    def rehash(self, tree, path, child, content):
        children = tree.setdefault(path, {})
        children[child] = children.get(child, "") + repr(content)  # grows
        if path:
            self.rehash(tree, path[:-1], path, sorted(children.items()))
"""
FIRST_TRIAL = {
    "the order takes itself": Slip(1, {"": USES}),
    "a cart lists each server that had it": Slip(2, {"": HEARD_BY}),
    "the ring wraps around again": Slip(3, {"": RING_AGAIN}),
    "a read repairs with all versions": Slip(5, {"": ALL_VERSIONS}),
    "each dot goes back in the list": Slip(
        6,
        {
            "sorted({*dots_a, *dots_b}):": "sorted([*dots_a, *dots_b]):  # grows",
            "elif count > clock.get(node, 0):": "if count >= 1:",
            "dots.append((node, count))": "dots.append((node, count))  # grows",
        },
    ),
    "news of deaths is passed on": Slip(7, {"": DEATHS}),
    "gossip nests the peer's tables": Slip(
        7, {"": TABLES, "self.hear, self.beats)": "self.hear_tables, self.beats, self.tables)"}
    ),
    "a hint is logged again while it waits": Slip(8, {"": HINT_ROWS}),
    "a tree joins texts, and hashes none": Slip(9, {"": NO_HASH}),
    "a new name starts at a large count": Slip(
        10, DOTS_TWICE | {"self.counts[key] += 1": "self.counts[key] += 1000"}
    ),
}
"""These were written when the limits were fixed. kvlab has changed since it first saw them."""

OUTBOX = """for i in range(TOKENS))
        self.outbox = []

    async def run(self):
        while True:
            await self.sleep(100)
            for key, version in list(self.outbox):
                self.post(key, version)

    def post(self, key, version):
        self.outbox.append((key, version))  # grows
        for node in self.replicas(key):
            self.send(node, self.keep, key, version)
"""
POSTS = """version = (self.now(), value)
        self.post(key, version)
        await self.ask(W, self.keep, key, version)"""
BACKS_UP = 'self.disk["backup", len(self.disk)] = dict(self.disk)  # grows'
HEARD = "self.heard[node] = self.uptime()\n"
SECOND_TRIAL = {
    "`run` starts itself": Slip(
        2, {"sleep(1000)\n": "sleep(1000)\n            self.spawn(self.run)  # grows\n"}
    ),
    "all versions are sent and appended": Slip(
        2,
        {
            "(self.now(), value))": "[(self.now(), value)])",
            "def keep(self, key, version)": "def keep(self, key, versions)",
            "max(self.disk.get(key, NEVER), version)": "self.disk.get(key, []) + versions  # grows",
            "self.store[key] = self.disk[key]": "self.store[key] = max(self.disk[key])",
        },
    ),
    "a retry goes into the outbox again": Slip(
        5,
        {
            "for i in range(TOKENS))\n": OUTBOX,
            "await self.ask(W, self.keep, key, (self.now(), value))": POSTS,
        },
    ),
    "each backup has the earlier ones": Slip(
        5, {"self.disk[key] = max(": f"{BACKS_UP}\n        self.disk[key] = max("}
    ),
    "a context keeps its path": Slip(
        6,
        {
            "NOTHING: tuple = ({}, [])": 'NOTHING: tuple = ({}, [], "")',
            "(clock, dots), (node": "(clock, dots, _), (node",
            "dots_a), (clock_b, dots_b)": "dots_a, path_a), (clock_b, dots_b, path_b)",
            "return clock, dots\n": "return clock, dots, path_a + path_b  # grows\n",
            "({}, [dot]))": "({}, [dot], self.me))",
        },
    ),
    "rumors pile up": Slip(
        7,
        {
            "last went up\n": "last went up\n        self.rumors = []\n",
            "] += 1\n": "] += 1\n            self.rumors.append((self.me, self.beats[self.me]))\n",
            "self.hear, self.beats)": "self.hear, self.rumors)",
            "hear(self, beats)": "hear(self, rumors)",
            "for node, beat in beats.items()": "self.rumors.extend(rumors)  # grows\n"
            "        for node, beat in rumors",
        },
    ),
    "news starts more gossip": Slip(7, {HEARD: f"{HEARD}                self.spawn(self.gossip)  # grows\n"}),
    "a list of debts takes itself": Slip(
        8,
        {
            "= set(replicas)": "= list(replicas)",
            "if peer in owed:": "owed += [node for node in owed if not self.alive(node)]  # grows\n"
            "            if peer in owed:",
        },
    ),
    "gossip answers each answer": Slip(
        8, {HEARD: f"{HEARD}        self.send(self.caller, self.hear, self.beats)  # grows\n"}
    ),
    "a repair quotes what it was told": Slip(
        9,
        {
            "keys we share\n": "keys we share\n        self.told = {}\n",
            "hashes(self, path):": "hashes(self, path, told):\n"
            "        self.told[self.caller] = repr(told)  # grows",
            "self.hashes, path)": "self.hashes, path, self.told)",
        },
    ),
}
"""These were written without a look at kvlab's code or the files above. kvlab was then fixed with them."""
