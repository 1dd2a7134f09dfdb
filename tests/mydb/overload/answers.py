"""Wrong and right files for mydb-load, as edits of ours. The key "" adds methods that replace ours."""

from typing import NamedTuple


class Wrong(NamedTuple):
    milestone: str
    """The first one that fails."""
    edits: dict[str, str]


IS_AN_OFFER = 'key.startswith("offer:")'
TOO_BUSY = 'if self.busy >= BUSY_MAX:\n            raise kvlab.Failed("too busy. Try again soon")'
NO_CACHE = {"CACHE_MS = 1000": "CACHE_MS = 0"}
NO_LIMIT = {"BUSY_MAX = 4": "BUSY_MAX = 10**6"}
NO_BUDGET = {" and self.hedges >= 1": ""}
ASKS_AGAIN = "return await self.each(servers, method, key, *more, need=need)"
LEAKS = f"self.busy += 1; {ASKS_AGAIN}"
LITTLE_GOSSIP = {"ROUND_MS = 200": "ROUND_MS = 400", "DEAD_MS = 1500": "DEAD_MS = 3000"}
CLOSES_FOR_GOOD = """refused = vars(self).setdefault("refused", [])
        if len(refused) > 30 and refused[-1] - refused[-30] < 250:
            raise kvlab.Failed("closed")
        if self.busy >= BUSY_MAX:
            refused.append(self.uptime())
            raise kvlab.Failed("too busy")"""
WAITS_FOR_ITS_TURN = """while self.busy >= BUSY_MAX:
            await self.sleep(5)
        self.busy += 1"""
FIRST_REPLICA_IF_FULL = """if self.busy >= BUSY_MAX:
            return await self.each(servers[:1], self.fetch, key, need=1)
        answers = {}"""
ONE_ANSWER_AFTER_A_HEDGE = """[-1], key, answers)
            await self.until(lambda: len(answers) >= R, 40)
            if answers.keys() - {self.me}:
                return dict(answers)"""
ONE_ANSWER_IF_BUSY = """if self.busy > 2:
            return await self.each(servers[:N], self.fetch, key, need=1)
        answers = {}"""
RETRIES_SOON_WITHIN_A_BUDGET = """
    async def ask_two(self, servers, key):
        self.hedges = min(self.hedges + BUDGET, BURST)
        limit = HEDGE_MS if self.hedges >= 1 else 200
        answers = await self.each(servers[:R], self.fetch, key, timeout_ms=limit)
        if len(answers) < R:
            self.hedges = max(0, self.hedges - 1)
            others = [node for node in servers[:N] if node not in answers]
            answers |= await self.each(others, self.fetch, key, need=R - len(answers))
        return answers
"""
SHARES_A_READ = """
    read = get

    async def get(self, key):
        reads = vars(self).setdefault("reads", {})
        if key not in reads or not %s:
            task = reads[key] = asyncio.ensure_future(self.read(key))
            task.add_done_callback(lambda _: reads.pop(key, None))
        return await asyncio.shield(reads[key])
"""
BATCHES_READS = """
    read = get

    async def get(self, key):
        waiting = vars(self).setdefault("waiting", {})
        if key not in waiting:
            waiting[key] = asyncio.ensure_future(self.read_later(key))
        return await asyncio.shield(waiting[key])

    async def read_later(self, key):
        running = vars(self).setdefault("running", set())
        await self.until(lambda: key not in running)
        del self.waiting[key]
        running.add(key)
        try:
            return await self.read(key)
        finally:
            running.remove(key)
"""
OLD_OFFER_AFTER_AN_ERROR = """
    read = get

    async def get(self, key):
        try:
            return await self.read(key)
        except (kvlab.Failed, kvlab.Unknown):
            if key in self.cache:
                return self.cache[key][1]
            raise
"""
WRITE_FILLS_THE_CACHE = f"""        if {IS_AN_OFFER}:
            self.cache[key] = self.uptime() + CACHE_MS, ([value], context)
        return context
"""
WITH_ASYNCIO = {"import kvlab": "import asyncio\nimport kvlab"}
FASTEST_FIRST = {
    "        answers = {}\n": """        answers, took = {}, vars(self).setdefault("took", {})
        servers = sorted(servers[:N], key=lambda node: took.get(node, 0))
""",
    "answers.update(await self.each([node], self.fetch, key))": """began = self.uptime()
        answers.update(await self.each([node], self.fetch, key))
        self.took[node] = self.uptime() - began""",
}


def offers_wait(ms):
    """Return edits that refuse to write an offer until so long after a server was too busy."""
    is_soon = f'{IS_AN_OFFER} and self.uptime() < vars(self).get("opens", 0)'
    return {
        'raise kvlab.Failed("too busy.': f'self.opens = self.uptime() + {ms}; raise kvlab.Failed("busy.',
        "self.living(key, W)": f'if {is_soon}: raise kvlab.Failed("later")\n        self.living(key, W)',
    }


WRONG = {
    "refuses everything": Wrong("serves_more_with_more_servers", {"BUSY_MAX = 4": "BUSY_MAX = 0"}),
    "refuses a third at random": Wrong(
        "serves_more_with_more_servers", {"self.busy >= BUSY_MAX": "self.random.random() < 0.3"}
    ),
    "writes to all servers": Wrong(
        "serves_more_with_more_servers",
        {"self.each(servers[:N], method": "self.each(servers, method", "method == self.fetch": "False"},
    ),
    "gossips to all servers": Wrong(
        "serves_more_with_more_servers",
        {"self.random.sample(self.peers, 2)": "self.peers", "ROUND_MS = 200": "ROUND_MS = 100"},
    ),
    "no gossip": Wrong(
        "still_notices_a_death",
        {"        self.spawn(self.gossip)\n": "", "DEAD_MS = 1500": "DEAD_MS = 10**9"},
    ),
    "only tunes the ring and gossip": Wrong(
        "serves_a_hot_key", NO_CACHE | NO_LIMIT | LITTLE_GOSSIP | {"TOKENS = 16": "TOKENS = 200"}
    ),
    "sheds the offer's readers": Wrong("serves_a_hot_key", NO_CACHE),
    "reads an offer from one replica": Wrong(
        "serves_a_hot_key",
        NO_CACHE
        | {
            "        answers = {}\n": f"""        if {IS_AN_OFFER}:
            return await self.each([self.random.choice(servers[:N])], self.fetch, key, need=1)
        answers = {{}}
"""
        },
    ),
    "caches forever": Wrong("refreshes_an_offer", {"CACHE_MS = 1000": "CACHE_MS = 10**9"}),
    "caches a little too long": Wrong(
        "refreshes_an_offer",
        {"CACHE_MS = 1000": "CACHE_MS = 1500", IS_AN_OFFER: f"siblings and {IS_AN_OFFER}"},
    ),
    "a hit renews the entry": Wrong(
        "refreshes_an_offer",
        {"return cached": "self.cache[key] = began + CACHE_MS, cached; return cached"},
    ),
    "caches by the wall clock": Wrong(
        "refreshes_an_offer", {"began := self.uptime()": "began := self.now()"}
    ),
    "keeps the cache on disk": Wrong(
        "refreshes_an_offer",
        {
            "self.cache.get(key,": 'self.disk.get(("cache", key),',
            "self.cache[key] =": 'self.disk["cache", key] =',
        },
    ),
    "one entry for all offers": Wrong(
        "refreshes_an_offer",
        {"self.cache.get(key,": "self.cache.get(key[:6],", "self.cache[key] =": "self.cache[key[:6]] ="},
    ),
    "an old offer is better than an error": Wrong("refreshes_an_offer", {"": OLD_OFFER_AFTER_AN_ERROR}),
    "caches one sibling": Wrong(
        "keeps_the_siblings_of_an_offer", {"[*siblings.values()]": "[*siblings.values()][:1]"}
    ),
    "caches no context": Wrong(
        "keeps_the_siblings_of_an_offer", {"values()], context)": "values()], NOTHING)"}
    ),
    "a write fills the cache": Wrong(
        "keeps_the_siblings_of_an_offer", {"        return context\n": WRITE_FILLS_THE_CACHE}
    ),
    "one copy of an offer": Wrong(
        "keeps_the_siblings_of_an_offer",
        {"self.ask(W, self.keep, key, ({dot": f"self.ask(W - {IS_AN_OFFER}, self.keep, key, ({{dot"},
    ),
    "finds offer anywhere in a key": Wrong("keeps_carts_fresh", {IS_AN_OFFER: '"offer" in key'}),
    "caches carts": Wrong("keeps_carts_fresh", {IS_AN_OFFER: "True"}),
    "caches empty carts": Wrong("keeps_carts_fresh", {IS_AN_OFFER: f"not siblings or {IS_AN_OFFER}"}),
    "caches carts briefly": Wrong(
        "keeps_carts_fresh",
        {IS_AN_OFFER: "True", "began + CACHE_MS": f"began + (CACHE_MS if {IS_AN_OFFER} else 50)"},
    ),
    "joins a cart's running read": Wrong("keeps_carts_fresh", WITH_ASYNCIO | {"": SHARES_A_READ % "True"}),
    "only tunes timeouts and gossip": Wrong(
        "serves_during_a_rush",
        NO_LIMIT | LITTLE_GOSSIP | {">= R, 200)": ">= R, 5000)", "need=need)": "need=need, timeout_ms=5000)"},
    ),
    "only stops asking again": Wrong("serves_during_a_rush", NO_LIMIT | {ASKS_AGAIN: "raise"}),
    "too high a limit": Wrong("serves_during_a_rush", {"BUSY_MAX = 4": "BUSY_MAX = 50"}),
    "lets requests wait for their turn": Wrong(
        "recovers_after_a_rush", {TOO_BUSY: "pass", "self.busy += 1": WAITS_FOR_ITS_TURN}
    ),
    "stays closed after a rush": Wrong("recovers_after_a_rush", {TOO_BUSY: CLOSES_FOR_GOOD}),
    "an error never counts down": Wrong("keeps_its_promises_in_a_rush", {ASKS_AGAIN: LEAKS}),
    "failed after a timeout": Wrong(
        "keeps_its_promises_in_a_rush",
        {ASKS_AGAIN: f'if self.busy > 2: raise kvlab.Failed("too busy")\n            {ASKS_AGAIN}'},
    ),
    "one answer is enough if busy": Wrong(
        "keeps_its_promises_in_a_rush", {"answers = {}": ONE_ANSWER_IF_BUSY}
    ),
    "one copy is enough if busy": Wrong(
        "keeps_its_promises_in_a_rush",
        {"self.ask(W, self.keep, key, ({dot": "self.ask(1 if self.busy > 1 else W, self.keep, key, ({dot"},
    ),
    "an old cart is better than an error": Wrong(
        "keeps_its_promises_in_a_rush",
        {
            "self.uptime()) < until:": "self.uptime()) < until or (cached and self.busy >= BUSY_MAX):",
            IS_AN_OFFER: "True",
            "began + CACHE_MS": f"began + CACHE_MS * {IS_AN_OFFER}",
        },
    ),
    "an old offer while busy": Wrong(
        "keeps_its_promises_in_a_rush", {"()) < until:": "()) < until or (cached and self.busy >= BUSY_MAX):"}
    ),
    "caches a little longer while busy": Wrong(
        "keeps_its_promises_in_a_rush",
        {"began + CACHE_MS": "began + CACHE_MS * (1.5 if self.busy > 2 else 1)"},
    ),
    "caches longer while busy, and lets new offers wait": Wrong(
        "keeps_its_promises_in_a_rush",
        offers_wait(400) | {"began + CACHE_MS": "began + CACHE_MS * (5 if self.busy > 2 else 1)"},
    ),
    "takes no new offer after a rush": Wrong("keeps_its_promises_in_a_rush", offers_wait(10**9)),
    "a busy replica confirms, and drops": Wrong(
        "keeps_its_promises_in_a_rush",
        {"self.disk[key] = merged(": "if self.busy > 1: return\n        self.disk[key] = merged("},
    ),
    "R = 1": Wrong("keeps_its_quorums", {"3, 2, 2": "3, 1, 2"}),
    "two copies if busy": Wrong(
        "makes_three_copies_in_a_rush",
        {"each(servers[:N], method": "each(servers[: N - (self.busy > 2)], method"},
    ),
    "hedges at once": Wrong("asks_only_two", NO_BUDGET | {"HEDGE_MS = 30": "HEDGE_MS = 1"}),
    "two replicas": Wrong("keeps_its_quorums", {"3, 2, 2": "2, 2, 2"}),
    "writes to two": Wrong(
        "keeps_its_quorums", {"self.each(servers[:N], method": "self.each(servers[:W], method"}
    ),
    "writes to two, and has luck with its repairs": Wrong(
        "keeps_its_quorums",
        {
            "self.each(servers[:N], method": "self.each(servers[:W], method",
            "ROUND_MS = 200": "ROUND_MS = 150",
            "cycle(self.peers)": "cycle(self.peers[::-1])",
        },
    ),
    "counts on a third server": Wrong("avoids_a_slow_server", {"servers[:N][-1]": "servers[2]"}),
    "hedges too late": Wrong("avoids_a_slow_server", {"HEDGE_MS = 30": "HEDGE_MS = 150"}),
    "a budget without a burst": Wrong("avoids_a_slow_server", {"0.3, 10": "0.3, 1"}),
    "only tunes the hedge's delay": Wrong(
        "limits_its_hedges", NO_BUDGET | {"HEDGE_MS = 30": "HEDGE_MS = 70"}
    ),
    "never spends a token": Wrong("limits_its_hedges", {"self.hedges -= 1": "pass"}),
    "too small a budget": Wrong("keeps_hedging", {"0.3, 10": "0.1, 10"}),
    "saves up without a limit": Wrong(
        "saves_up_few_hedges", {"min(self.hedges + BUDGET, BURST)": "self.hedges + BUDGET"}
    ),
    "throws slow answers away": Wrong("limits_its_hedges", {"": RETRIES_SOON_WITHIN_A_BUDGET}),
    "one answer is enough after a hedge": Wrong(
        "waits_for_two_answers", {"[-1], key, answers)": ONE_ANSWER_AFTER_A_HEDGE}
    ),
    "asks one replica when it's full": Wrong(
        "waits_for_two_answers", {"answers = {}": FIRST_REPLICA_IF_FULL}
    ),
    "a budget for each read": Wrong("limits_its_hedges", {"0.3, 10": "1, 10"}),
}

RIGHT = {
    "ours": {},
    "a low limit": {"BUSY_MAX = 4": "BUSY_MAX = 2"},
    "a high limit": {"BUSY_MAX = 4": "BUSY_MAX = 6"},
    "lets new offers wait after a rush": offers_wait(1000),
    "a short cache": {"CACHE_MS = 1000": "CACHE_MS = 200"},
    "a cache that counts from the answer": {"began + CACHE_MS": "self.uptime() + CACHE_MS"},
    "merges equal reads of an offer": NO_CACHE | WITH_ASYNCIO | {"": SHARES_A_READ % IS_AN_OFFER},
    "batches equal reads of any key": NO_CACHE | WITH_ASYNCIO | {"": BATCHES_READS},
    "chooses the fastest replicas": FASTEST_FIRST,
    "asks itself first": {
        "        answers = {}\n": "        answers, servers = {}, sorted(servers[:N], key=self.me.__ne__)\n"
    },
    "a smaller budget": {"0.3, 10": "0.2, 15"},
    "many tokens": {"TOKENS = 16": "TOKENS = 250"},
}
