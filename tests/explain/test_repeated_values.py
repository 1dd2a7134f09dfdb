"""An explanation doesn't take one write for another that has the same value."""

import pytest

from kvlab.explain.pipeline import explain
from tests.explain.sentences import falsehoods
from tests.explain.small import COPIES, STALE, texts

UNIQUE = """
    async def put(self, key, value):
        await self.call("n1", self.keep, key, value)
    async def get(self, key):
        return self.store.get(key)
    async def keep(self, key, value):
        if value not in self.store.values():
            self.store[key] = value
"""
UNREADABLE = """
    def __init__(self):
        self.damaged = set(self.store)
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        if key in self.damaged:
            raise kvlab.Unknown("can't read it")
        return self.store.get(key)
"""


@pytest.fixture
def true_page(scenario_of):
    def run(methods, lines):
        scenario = scenario_of(methods, lines)
        why = explain(scenario)
        assert falsehoods(scenario, why) == []
        return " ".join([why.headline, *texts(why)])

    return run


def test_node_with_an_earlier_write_of_the_value_has_not_saved_this_one(true_page):
    lines = "put k milk via n1; wait 1s; partition n3 | n1 n2; put k eggs via n1; wait 1s; put k milk via n1"
    page = true_page(COPIES, f"{lines}; kill n2; restart n2 empty; expect get k via n2 = milk")
    assert "It's saved" not in page


def test_earlier_write_of_the_value_is_not_followed(true_page):
    page = true_page(COPIES, f"put k milk via n1; wait 1s; put k eggs via n1; wait 1s; {STALE}")
    assert "sets store['k'] = 'milk'" not in page
    assert "stored that before" not in page
    assert "from 'eggs' to 'milk'" in page


@pytest.mark.long
def test_same_value_under_another_key_is_not_followed(true_page):
    lines = "put j milk via n2; put k milk via n2; put i milk via n2; get k via n1; check linearizable"
    page = true_page(UNIQUE, lines)
    assert "It's saved" not in page
    assert "keep('k', 'milk')" in page
    assert "keep('i'" not in page


def test_key_that_stays_unreadable_is_traced_to_the_restart(true_page):
    lines = "put k milk via n1; wait 1s; kill n1; restart n1; wait 120s"
    page = true_page(UNREADABLE, f"{lines}; get k via n1; get k via n1; expect result = ok")
    assert "couldn't read k" in page
    assert "self.damaged" in page


def test_key_without_a_majority_is_traced_to_the_silent_nodes(true_page):
    asks = COPIES.replace("return self.store.get(key)", "await self.majority(self.keep, key, 'milk')")
    page = true_page(asks, "wait 1s; kill n2; kill n3; get k via n1; get k via n1; expect result = ok")
    assert "no answer from n2 or n3" in page
