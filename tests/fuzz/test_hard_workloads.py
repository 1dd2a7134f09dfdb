"""Designs that are right for polite customers, and wrong for real ones."""

from itertools import islice
from textwrap import dedent, indent

import pytest

from kvlab import stages
from kvlab.design.loader import declared
from kvlab.fuzz.judge import Kind, judge
from kvlab.fuzz.search import hurried, search
from kvlab.fuzz.statistics import FuzzStatistics
from tests.fuzz.searching import REAL, SOLO, first_failure, history_of, written
from tests.helpers.variants import design_files
from tests.real_bugs import without_the_bug

OUTBOX = """import kvlab

class Outbox(kvlab.Node):
    promises = ["convergence"]
    survives = ["partition", "delay", "loss"]

    def __init__(self):
        self.owed = {peer: {} for peer in self.peers}

    async def put(self, key, value):
        await self.keep({key: (self.now(), value)})
        for owed in self.owed.values():
            owed[key] = self.disk[key]

    async def get(self, key):
        return self.store.get(key)

    async def keep(self, copies):
        for key, copy in copies.items():
            self.disk[key] = max(copy, self.disk.get(key, copy))
            self.store[key] = self.disk[key][1]

    async def run(self):
        for peer in self.peers:
            self.spawn(self.deliver, peer)

    async def deliver(self, peer):
        failures = 0
        while True:
            await self.sleep(300)
            if batch := dict(self.owed[peer]):
                try:
                    await self.call(peer, self.keep, batch)
                    failures = 0
                except kvlab.Unknown:
                    failures += 1
                    continue
                owed = self.owed[peer].items()
                self.owed[peer] = {key: copy for key, copy in owed if batch.get(key) != copy}
"""
OUTBOX_MISTAKES = {
    "sends only one batch": ("self.keep, batch)", "self.keep, dict([*batch.items()][:64]))"),
    "gives up after many tries": ("continue", "if failures < 150: continue"),
    "drops old hints": ("continue", "if self.now() - max(batch.values())[0] < 180_000: continue"),
    "drops a write during the repair": ("batch.get(key) != copy", "key not in batch"),
}


def solo(tmp_path, lines):
    return written(tmp_path, SOLO + indent(dedent(lines).strip(), "    "))


def summary(path, seed):
    config = hurried(declared(path))
    tally = FuzzStatistics(stages.find(config.stage))
    for run in islice(search(config, [seed]), 2):
        tally.add(run)
    return tally.lines()


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("path", design_files(REAL / "book"), ids=lambda path: path.stem)
def test_the_search_finds_a_bug_from_each_chapter(path):
    text = first_failure(path).plan.text()
    assert not history_of(text).holds
    assert history_of(without_the_bug(text, path)).holds


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("mistake", OUTBOX_MISTAKES)
def test_the_search_goes_beyond_the_numbers_of_a_repair(tmp_path, mistake):
    bad = first_failure(written(tmp_path, OUTBOX.replace(*OUTBOX_MISTAKES[mistake])))
    assert bad.violated == "convergence"
    written(tmp_path, OUTBOX)
    assert judge(bad.plan).kind is Kind.HOLDS


@pytest.mark.long
@pytest.mark.parametrize("seen", ["value in self.store.values()", "key + value in self.disk"])
def test_a_store_that_drops_a_repeated_value_fails(tmp_path, seen):
    keep = f"""
        async def keep(self, key, value):
            if not {seen}:
                self.store[key] = self.disk[key + value] = value
    """
    assert first_failure(solo(tmp_path, keep)).violated == "linearizable"


@pytest.mark.long
@pytest.mark.parametrize("promise", ["read-your-writes", "no-lost-writes"])
def test_old_keys_must_be_readable_after_the_faults(tmp_path, promise):
    damaged = f"""
        promises, survives = ["{promise}"], ["restart"]
        def __init__(self):
            self.damaged = set(self.store)
        async def read(self, key):
            if key in self.damaged:
                raise kvlab.Unknown("damaged")
            return self.store.get(key)
    """
    bad = first_failure(solo(tmp_path, damaged), [1])
    assert f"can't read {bad.plan.ending[0].key.decode()}, 30 s after the last fault" in bad.headline


@pytest.mark.long
@pytest.mark.parametrize("seed", [1, 2])
def test_the_summary_names_only_checks_that_could_fail_whatever_the_seed(tmp_path, seed):
    path = solo(tmp_path, 'promises = ["expired-is-gone", "no-resurrection", "read-your-writes"]')
    assert summary(path, seed)[2:5] == [
        "Checked: read-your-writes, failed-is-failed.",
        "Not checked: no-resurrection, because there is no `delete`.",
        "Not checked: expired-is-gone, because no value gets a time to live.",
    ]


@pytest.mark.long
def test_the_summary_says_how_polite_the_customers_were(tmp_path):
    assert (
        "values that repeat, more keys than 2, runs longer than 3 s" in summary(solo(tmp_path, "pass"), 1)[3]
    )
