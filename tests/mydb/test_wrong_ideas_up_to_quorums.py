"""In chapters 1 to 5, each common wrong idea first fails at the milestone that is about it."""

import pytest

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from tests.mydb import edits as e
from tests.mydb.stuck import first_failure

pytestmark = pytest.mark.long

OWN_DICT = {"self.store": "CARTS", "import kvlab": "import kvlab\nCARTS = {}"}
TIMESTAMP_ON_ARRIVAL = {"NEVER), version)": "NEVER), (self.now(), version[1]))"}
EVICTS_BY_THE_CLOCK = """
    def use(self, key):
        self.disk[key] = self.now()
        if len(self.store) > LIMIT:
            oldest = min(self.store, key=self.disk.get)
            del self.store[oldest], self.disk[oldest]
"""
EVICTS_BY_THE_DICTS_ORDER = """
    def use(self, key):
        self.store[key] = self.store.pop(key)
        if len(self.store) > LIMIT:
            del self.store[next(iter(self.store))]
"""
CROSSES_CARTS_OFF = """
    async def put(self, key, value):
        await self.keep(key, (self.now(), value))
        for peer in self.peers:
            self.disk.setdefault(peer, {})[key] = self.disk[key]
            self.send(peer, self.keep, key, self.disk[key])

    async def run(self):
        while True:
            await self.sleep(1000)
            for peer in self.peers:
                if await self.each([peer], self.keep_all, dict(self.disk.get(peer, {}))):
                    self.disk[peer] = {}
"""
BANK_WITH_MAJORITIES = """
    promises = ["linearizable"]

    async def run(self):
        pass

    async def put(self, key, value):
        await self.majority(self.keep, key, (self.now(), value))

    async def get(self, key):
        newest = max(await self.majority(self.fetch, key))
        if newest != NEVER:
            await self.majority(self.keep, key, newest)
        return newest[1]

    async def fetch(self, key):
        return self.disk.get(key, NEVER)
"""
STOPS_AFTER_TWO_COPIES = """
    async def put(self, key, value):
        version, have = (self.now(), value), {}
        for node in self.replicas(key):
            have |= await self.each([node], self.keep, key, version, timeout_ms=80)
            if len(have) == W:
                return
        raise kvlab.Unknown("too few copies")
"""
NOT_FOUND_IS_AN_ERROR = """
    async def fetch(self, key):
        if key not in self.disk:
            raise kvlab.Failed("no such cart")
        return self.disk[key]
"""
COUNTS_ITS_OWN_WRITES = """
    async def put(self, key, value):
        self.disk["count"] = self.disk.get("count", 0) + 1
        await self.ask(W, self.keep, key, (self.disk["count"], value))
"""

WRONG = [
    (1, "opens_a_saved_cart", {"return self.store": "self.store"}),
    (1, "finds_none_for_an_unknown_cart", {"get(key)": 'get(key, "")'}),
    (1, "survives_a_restart", OWN_DICT),
    (1, "makes_room", {"> LIMIT": ">= LIMIT"}),
    (1, "evicts_the_oldest_write", {"order.remove(key)": "return"}),
    (1, "counts_a_read_as_a_use", {"if key in self.store": "if False"}),
    (1, "ignores_a_read_of_nothing", {"if key in self.store": "if True"}),
    (1, "forgets_an_evicted_cart", {"": EVICTS_BY_THE_CLOCK, ", self.disk[oldest]": ""}),
    (1, "remembers_the_order", {"": EVICTS_BY_THE_DICTS_ORDER}),
    (2, "copies_each_write", {"self.peers": "self.peers[:1]"}),
    (2, "keeps_its_promise_in_a_cut", {"": e.BANK, '"n1", self.read': "self.me, self.read"}),
    (2, "catches_up_after_a_cut", {"while True": "for _ in range(20)"}),
    (2, "keeps_the_latest_write", TIMESTAMP_ON_ARRIVAL),
    (2, "keeps_the_latest_write", {"self.now()": "self.disk.get(key, NEVER)[0] + 1"}),
    (2, "delivers_a_write_during_the_recovery", {"": CROSSES_CARTS_OFF}),
    (2, "recovers_after_a_restart", e.IN_MEMORY),
    (2, "agrees_on_a_tie", e.TIE_KEEPS_MINE),
    (3, "names_one_owner", {" + self.ring[:start]": ""}),
    (3, "agrees_on_the_owner", {'self.hash(f"{node}#{i}")': "self.random.getrandbits(32)"}),
    (3, "shares_fairly", {"#{i}": ""}),
    (3, "moves_few_carts", {"": e.MODULO}),
    (3, "stores_only_at_the_owner", {"self.replicas(key), self.keep": "self.nodes, self.keep"}),
    (3, "reads_from_the_owner", {"self.replicas(key), self.fetch": "[self.me], self.fetch"}),
    (3, "waits_for_the_owner", {"": e.SWALLOWS_ERRORS}),
    (4, "names_three_replicas", {"dict.fromkeys": "list"}),
    (4, "confirms_three_copies", {"need=N": "need=2"}),
    (4, "survives_a_death", {"(key), self.fetch": "(key)[:1], self.fetch"}),
    (4, "survives_any_two_deaths", {"(key), self.fetch": "(key)[:2], self.fetch"}),
    (4, "invents_no_answer", {"": e.SWALLOWS_ERRORS}),
    (5, "goes_on_with_a_dead_replica", {", need=need": ""}),
    (5, "still_writes_to_all_three", {"": STOPS_AFTER_TWO_COPIES}),
    (5, "confirms_two_copies", {"3, 2, 2": "3, 2, 1"}),
    (5, "trusts_no_single_replica", {"3, 2, 2": "3, 1, 2"}),
    (5, "counts_an_empty_answer", {"": NOT_FOUND_IS_AN_ERROR}),
    (5, "finds_the_newer_answer", {"max(answers": "min(answers"}),
    (5, "ignores_a_late_message", TIMESTAMP_ON_ARRIVAL | {"answer != newest": "False"}),
    (5, "ignores_it_after_a_restart", {"self.now()": "self.uptime()"}),
    (5, "repairs_an_old_answer", {"!= newest": "not in (newest, NEVER)"}),
    (5, "keeps_a_write_during_a_repair", e.FRESH_TIMESTAMP),
    (5, "breaks_a_tie", e.TIE_KEEPS_MINE),
]
RIGHT = {
    "eviction by the clock": (1, {"": EVICTS_BY_THE_CLOCK}),
    "a bank that asks n1": (2, {"": e.BANK}),
    "a bank with majorities": (2, {"": BANK_WITH_MAJORITIES}),
    "rendezvous hashing": (3, {"": e.RENDEZVOUS}),
    "a read that waits for its repair": (5, {"self.send(node": "await self.call(node"}),
}


def stuck_at(step, edits, folder):
    return first_failure(step, e.edited(step, edits, folder).read_text(encoding="utf-8"), folder)


@pytest.mark.corpus(chapter="step")
@pytest.mark.parametrize(("step", "milestone", "edits"), WRONG)
def test_wrong_idea_first_fails_at_its_milestone(step, milestone, edits, tmp_path):
    assert stuck_at(step, edits, tmp_path) == milestone


def test_report_of_a_tie_names_no_winner(tmp_path):
    (check,) = run_checks(mydb(5), e.edited(5, e.TIE_KEEPS_MINE, tmp_path), only=["agrees_on_a_tie"])
    assert check.failure.got == "n2 has 'milk' in store['cart:42'], but n5 has 'eggs'"
    assert check.failure.scenario.endswith("check convergence\n")


def test_counter_in_place_of_a_timestamp_fails_where_it_is_written(tmp_path):
    name = "finds_the_newer_answer"
    number = [one.name for one in mydb(5).milestones].index(name) + 1
    assert first_failure(5, solution_text(5, number) + COUNTS_ITS_OWN_WRITES, tmp_path) == name


@pytest.mark.corpus
@pytest.mark.parametrize("name", RIGHT)
def test_another_design_passes_each_milestone(name, tmp_path):
    assert stuck_at(*RIGHT[name], tmp_path) is None
