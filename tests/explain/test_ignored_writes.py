"""A node is only said to save nothing if none of its assignments ran."""

import pytest

from kvlab.explain.pipeline import explain
from tests.explain.sentences import falsehoods
from tests.explain.small import texts

METHODS = """
    async def put(self, key, value):
        for _ in range({times}):
            await self.call("n2", self.keep, key, value)
    async def get(self, key):
        return self.store.get(key)
    async def keep(self, key, value):
        if self.disk.get("open", True):
            {line}
    async def save(self, key, value):
        self.store[key] = value
    async def run(self):
        await self.sleep(500)
        self.store.clear()
"""
LOST = "put k milk via n1; wait 1s; get k via n2; check linearizable"


@pytest.mark.parametrize(
    ("times", "line"),
    [
        (2, "self.store[key] = value"),
        (1, "self.spawn(self.save, key, value)"),
        (1, "await asyncio.gather(self.save(key, value))"),
        (1, "await self.sleep(1); await self.call(self.me, self.save, key, value)"),
    ],
)
def test_node_that_saves_the_value_again_or_in_another_method_does_not_turn_it_away(explained, times, line):
    told = texts(explained(METHODS.format(times=times, line=line), LOST, "import asyncio"))
    assert any("store['k'] = 'milk'" in text for text in told)
    assert not any(" saves " in text for text in told)


def test_assignment_that_keeps_the_old_value_is_told_as_that(scenario_of):
    methods = METHODS.format(times=1, line="self.store[key] = max(value, self.store.get(key, ''))")
    why = explain(scenario := scenario_of(methods, f"put k tea via n1; {LOST.replace('1s', '9ms')}"))
    assert "saves only what it already had. It finds 'tea' in store['k'] (line 10)." in " ".join(texts(why))
    assert falsehoods(scenario, why) == []
