"""Wrong and right files for each chapter, as edits of ours."""

from pathlib import Path

from kvlab.course.mydb.registry import STEPS
from kvlab.course.mydb.step import mydb

STEP_NUMBERS = range(1, len(STEPS) + 1)


def edited(chapter: int, edits: dict[str, str], folder: Path) -> Path:
    """Write our file with these replacements. The key "" adds methods that replace earlier ones."""
    text = mydb(chapter).solution_file.read_text(encoding="utf-8")
    for old, new in edits.items():
        assert old in text, old
        text = text.replace(old, new) if old else text + new
    (path := folder / mydb(chapter).piece).write_text(text, encoding="utf-8")
    return path


IN_MEMORY = {"self.disk": "MEMORY", "import kvlab": "import kvlab\nMEMORY = {}"}
TIE_KEEPS_MINE = {"NEVER), version)": "NEVER), version, key=lambda one: one[0])"}
FRESH_TIMESTAMP = {"key, newest)": "key, (self.now(), newest[1]))"}
SKIPS_THE_SAME_VALUE = "if self.store.get(key) == value: return\n        self.store[key] = value"
PUT_WAITS_FOR_NOTHING = {"await self.each(self.peers, self.keep,": "#"}
BANK = """
    promises = ["linearizable"]

    async def run(self):
        pass

    async def put(self, key, value):
        await self.call("n1", self.write, key, value)

    async def write(self, key, value):
        self.store[key] = value
        await self.each(self.peers, self.keep, key, value, need=1)

    async def keep(self, key, value):
        self.store[key] = value

    async def get(self, key):
        return await self.call("n1", self.read, key)

    async def read(self, key):
        return self.store.get(key)
"""
MODULO = """
    def walk(self, key):
        start = self.hash(key) % len(self.nodes)
        return self.nodes[start:] + self.nodes[:start]
"""
RENDEZVOUS = """
    def walk(self, key):
        return sorted(self.nodes, key=lambda node: self.hash(f"{node}/{key}"))
"""
NEXT_BY_NAME = """
    @kvlab.replicas
    def replicas(self, key):
        start = self.nodes.index(self.walk(key)[0])
        return (self.nodes * 2)[start : start + 3]
"""
SWALLOWS_ERRORS = """
    async def get(self, key):
        answers = await self.each(self.replicas(key), self.fetch, key)
        return next(iter(answers.values()), None)
"""
FAILED_FOR_UNKNOWN = """
    async def ask(self, need, method, key, *more):
        try:
            return await self.each(self.replicas(key), method, key, *more, need=need)
        except kvlab.Unknown:
            raise kvlab.Failed("too few")
"""
OWN_BEAT_ON_DISK = 'self.beats[self.me] = self.disk["beat"] = self.disk.get("beat", 0) + 1'
ALL_KEYS = """
    async def repair(self, peer, path):
        await self.call(peer, self.listed, [key for key in self.store if peer in self.replicas(key)])

    async def listed(self, keys):
        pass
"""
SWEEP = """
    async def repair(self, peer, path):
        at = self.disk.get(("at", peer), 0)
        self.disk["at", peer] = at + 25 if at + 25 < len(self.store) else 0
        for key in list(self.store)[at : at + 25]:
            if {self.me, peer} <= {*self.replicas(key)}:
                self.send(peer, self.keep, key, self.disk[key])
"""
FLAT_LIST = {
    "": """
    def buckets(self, peer):
        tree = self.trees[peer]
        return [self.hash(repr((at, sorted(tree.get(f"/{at:02x}", {}).items())))) for at in range(256)]

    async def hashes(self):
        return self.buckets(self.caller)

    async def repair(self, peer, path):
        theirs = await self.call(peer, self.hashes)
        for at, digest in enumerate(self.buckets(peer)):
            for key in self.trees[peer].get(f"/{at:02x}", ()) if digest != theirs[at] else ():
                self.send(peer, self.keep, key, self.disk[key])
""",
    "DEPTH = 3": "DEPTH = 2",
}
NEW_ACTOR_AFTER_A_READ = {
    "dot = (self.me, count)": "dot = (f'{self.me}/{count}', 1) if 'R' in str(context) else (self.me, count)",
    "()), context": "()), joined(context, ({'R': 1}, []))",
}
ONLY_A_READ_SHORTENS = {
    "joined(context or NOTHING, ({}, [dot]))": "(context or NOTHING)[0], [*(context or NOTHING)[1], dot]"
}
CACHES_READS = """
    async def get(self, key):
        try:
            answers = await self.each(self.replicas(key), self.fetch, key, need=1)
            self.disk[key] = next(iter(answers.values()))
        except kvlab.Unknown:
            if key not in self.disk:
                raise
        return self.disk[key]
"""
KEEPS_ONLY_FULL_CARTS = {
    "self.disk[key] = m": "if '' in copy[0].values(): return\n        self.disk[key] = m"
}
KEEPS_THE_OLD_HINT = {
    "self.store[key] = t": "if self.store.get(key) == (*siblings.values(),): return\n"
    "        self.store[key] = t"
}

WRONG = {
    (1, "finds_a_cart"): [
        {"store.get(key)": 'store.get(key, "")'},
        {"store[key] = value": "store[key] = value.strip()"},
    ],
    (1, "survives_a_restart"): [
        {"self.store": "MEMORY", "LIMIT =": "MEMORY = {}\nLIMIT ="},
        {"[key] = value": '[key] = "milk"'},
    ],
    (1, "keeps_to_the_limit"): [{"> LIMIT": ">= LIMIT"}, {"store[key] =": "store[key] = self.disk[key] ="}],
    (1, "evicts_the_least_recently_used"): [
        {"if key in self.store:": "if False:"},
        {"if key in self.store:": "if self.store.get(key):"},
        {"order.remove(key)": "return"},
        {"pop(0)": "pop(1)"},
        {"self.store[key] = value": SKIPS_THE_SAME_VALUE},
    ],
    (1, "remembers_the_order"): [IN_MEMORY | {'"order", []': '"order", list(self.store)'}],
    (2, "copies_to_all"): [{"self.peers": "self.peers[:1]"}, {"self.now()": "1"}],
    (2, "keeps_its_promise_in_a_cut"): [
        {"key, self.disk[key])": "key, self.disk[key], need=1)"},
        {"convergence": "linearizable"},
        {"": BANK, 'call("n1", self.read': "call(self.me, self.read"},
        {"": BANK, ", need=1": ""},
    ],
    (2, "recovers_after_a_cut"): [
        {"while True": "for _ in range(20)"},
        {"self.now()": "1"},
        {"dict(self.disk)": "dict([*self.disk.items()][-10:])"},
        {"dict(self.disk)": "{key: one for key, one in self.disk.items() if one[1]}"},
    ],
    (2, "recovers_after_a_restart"): [IN_MEMORY],
    (2, "agrees_on_a_tie"): [TIE_KEEPS_MINE, TIE_KEEPS_MINE | PUT_WAITS_FOR_NOTHING],
    (2, "survives_the_fuzzer"): [{"while True": "while False"}],
    (3, "names_an_owner"): [{"{node}#": "{self.me}{node}#"}, {" + self.ring[:start]": ""}, {"[:1]": "[:2]"}],
    (3, "stores_at_the_owner"): [
        {"each(self.replicas(key)": 'each(["n1"]'},
        {"self.replicas(key), self.keep": "self.nodes, self.keep"},
    ],
    (3, "waits_for_the_owner"): [{"value, need=1": "value"}, {"": SWALLOWS_ERRORS}, {"": CACHES_READS}],
    (3, "shares_fairly"): [{"TOKENS = 16": "TOKENS = 1"}],
    (3, "moves_few_carts"): [{"": MODULO}, {"in self.nodes": "in self.nodes[:5]"}],
    (4, "names_three_replicas"): [
        {"list(dict.fromkeys(": "list(list("},
        {"N = 3": "N = 4"},
        {"in clockwise": "in clockwise[:6]"},
    ],
    (4, "stores_three_copies"): [{"self.replicas(key), self.keep": "self.nodes, self.keep"}],
    (4, "survives_a_death"): [{"need=1": "need=3"}],
    (4, "survives_any_two_deaths"): [{"need=N": "need=2"}, {"(key), self.fetch": "(key)[:2], self.fetch"}],
    (4, "gives_no_false_answer"): [{", need=N": ""}, {"": SWALLOWS_ERRORS}, {"": CACHES_READS}],
    (4, "keeps_earlier_promises"): [{"": MODULO}, {"": NEXT_BY_NAME}],
    (5, "works_with_a_dead_replica"): [{", need=need": ""}, {"3, 2, 2": "3, 3, 1"}],
    (5, "confirms_two_copies"): [{"3, 2, 2": "3, 2, 1"}, {"": FAILED_FOR_UNKNOWN}],
    (5, "reads_the_newest"): [
        {"3, 2, 2": "3, 1, 2"},
        {"max(answers.values())": "next(iter(answers.values()))"},
        {"max(answers.values())": "[*answers.values()][-1]"},
        {"max(answers.values())": "max(answers.values(), key=lambda one: (bool(one[1]), one))"},
        {"self.now()": "1"},
    ],
    (5, "ignores_late_messages"): [
        {"max(self.disk.get(key, NEVER), version)": "version"},
        IN_MEMORY,
        {"self.now()": "self.uptime()"},
        {"self.disk[key] = max": "if self.store.get(key) != version[1]: self.disk[key] = max"},
    ],
    (5, "repairs_on_a_read"): [
        {"!= newest": "not in (newest, NEVER)"},
        {"!= newest": "!= newest and newest[1]"},
        FRESH_TIMESTAMP,
    ],
    (5, "agrees_on_a_tie"): [
        TIE_KEEPS_MINE,
        TIE_KEEPS_MINE | {"self.now()": "(self.now(), self.me)", "(0, None)": "((), None)"},
    ],
    (6, "replaces_what_was_seen"): [{"        return context\n": ""}, {"()), context": "()), NOTHING"}],
    (6, "keeps_concurrent_writes"): [
        {"(self.me, count)": '("all", count)'},
        {"dict(sorted(kept.items()))": "{d: v for v, d in {v: d for d, v in kept.items()}.items()}"},
    ],
    (6, "tells_writers_at_one_server_apart"): [
        {"({}, [dot])": "(dict([dot]), [])"},
        {"sorted(kept.items())": "sorted(kept.items())[-5:]"},
    ],
    (6, "merges_different_copies"): [
        {"        return context\n": "        return {}, [dot]\n"},
        {"max(count, clock.get(node, 0))": "count"},
        {"answer != newest": "[*answer[0].values()] != [*newest[0].values()]"},
        {"merged(*answers.values())": "max(answers.values(), key=repr)"},
        {"values()), context": "values()), (context[0] | dict(context[1]), [])"},
    ],
    (6, "counts_on_after_a_restart"): [
        {"self.disk.get((": "vars(self).get((", 'self.disk["count"': 'vars(self)["count"'}
    ],
    (6, "keeps_clocks_small"): [
        {"count == clock.get(node, 0) + 1": "False"},
        {'"count", key': '"count", 0'},
        NEW_ACTOR_AFTER_A_READ,
        ONLY_A_READ_SHORTENS,
    ],
    (6, "keeps_earlier_promises"): [{"3, 2, 2": "3, 2, 1"}, {"answer != newest": "False"}],
    (7, "knows_the_living"): [
        {"DEAD_MS = 1500": "DEAD_MS = 250"},
        {"self.uptime()": "self.now()"},
        {"self.beats[self.me] += 1": "self.beats[self.me] = self.now()"},
    ],
    (7, "notices_a_death"): [
        {"< DEAD_MS": "< 500 * len(self.nodes)"},
        {"< DEAD_MS": "< DEAD_MS or self.uptime() - self.heard[node] > 9000"},
        {"beat > self": "beat >= self"},
        {"DEAD_MS = 1500": "DEAD_MS = 5500"},
    ],
    (7, "notices_a_return"): [
        {"if beat >": "if node != self.me and beat >"},
        {
            "self.random.sample(self.peers, 2)": "filter(self.alive, self.peers)",
            "self.beats[self.me] += 1": OWN_BEAT_ON_DISK,
        },
    ],
    (7, "hears_around_a_cut_cable"): [
        {"if beat >": "if node == self.caller and beat >", "1500": "4000"},
        {"self.random.sample(self.peers, 2)": "(self.nodes * 2)[self.nodes.index(self.me) + 2 :][:1]"},
    ],
    (7, "sends_few_messages"): [
        {"self.random.sample(self.peers, 2)": "self.peers"},
        {"sample(self.peers, 2)": "sample(self.peers, len(self.peers) if self.me == 'n1' else 2)"},
    ],
    (7, "refuses_at_once"): [
        {"kvlab.Failed": "kvlab.Unknown"},
        {"< need": "< N"},
        {"len(servers) < need": "sum(not self.alive(node) for node in self.nodes) > 1"},
        {"= self.living(key, need)": "= self.replicas(key)"},
    ],
    (8, "uses_stand_ins"): [
        {"servers[:N]": "servers[:2]"},
        KEEPS_ONLY_FULL_CARTS,
        {"answers.keys().isdisjoint(replicas)": "False"},
        {"return self.walk(key)[:N]": "return sorted(self.walk(key), key=self.alive, reverse=True)[:N]"},
    ],
    (8, "hands_back"): [
        {"self.beats[self.me] += 1": "self.beats[self.me] += 1; await self.sleep(200 * len(self.hints))"},
        {"await self.hand_back(peer)": "pass"},
        {"if not self.hints[key]": "if False"},
        {"if peer in owed:": "if not all(map(self.alive, owed)): break\n            if peer in owed:"},
        KEEPS_THE_OLD_HINT,
        {"self.hints[key] = set(replicas)": "self.hints.setdefault(key, set(replicas))"},
        {"if not self.hints[key]": "if len(owed) < N"},
        {"if not self.hints[key]": "if len(owed) < 2"},
    ],
    (8, "keeps_hints_through_a_restart"): [{"for key in self.store": "for key in []"}],
    (8, "repeats_a_lost_handoff"): [{"await self.call(peer, self.keep": "self.send(peer, self.keep"}],
    (8, "keeps_a_write_during_the_handoff"): [{"if not self.hints[key]": "if not owed"}],
    (8, "goes_around_cut_cables"): [{"each(servers, ": "each(servers[:N], "}],
    (8, "keeps_earlier_promises"): [{"servers[:N]": "servers"}],
    (9, "repairs_a_missing_cart"): [{"theirs.get(child)": "theirs.get(child, digest)"}],
    (9, "repairs_again_and_again"): [
        {"key, siblings)": "key, key)"},
        {"key, siblings)": "key, sorted(siblings.values()))"},
        {"sorted(children.items())": "sorted(set(children.values()))", "DEPTH = 3": "DEPTH = 1"},
        {"sorted(children.items())": "sorted(children)"},
        {"for peer in replicas": "for peer in self.peers"},
        {"in cycle(self.peers)": "in self.peers"},
    ],
    (9, "repairs_after_a_restart"): [{"for key in self.store": "for key in []"}],
    (9, "is_quiet_when_replicas_agree"): [
        {"": ALL_KEYS},
        {"sorted(children.items())": "children"},
        {"dict(sorted(kept.items()))": "kept"},
    ],
    (9, "repairs_with_few_bytes"): [{"DEPTH = 3": "DEPTH = 0", "[-DEPTH:]": "[:0]"}],
}
"""Mistakes, by the chapter and the check that must catch them."""

RIGHT = {
    "a bank": (2, {"": BANK}),
    "rendezvous hashing": (4, {"": RENDEZVOUS}),
    "slow gossip": (
        7,
        {"MS = 200": "MS = 500", "1500": "3500", "self.beats[self.me] += 1": OWN_BEAT_ON_DISK},
    ),
    "a slow handoff": (8, {"(ROUND_MS)\n            if": "(2000)\n            if"}),
    "256 leaves, compared slowly": (
        9,
        {"H = 3": "H = 2", "(ROUND_MS)\n            if": "(1500)\n            if"},
    ),
}
