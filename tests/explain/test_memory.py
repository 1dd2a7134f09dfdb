"""A traced run is freed afterward. The lab and the site explain one failure after another in one process."""

import gc
import weakref

import pytest

from kvlab.explain.pipeline import replay_of

FORGETS_AND_WAITS = """
    async def run(self):
        await self.sleep(60_000)
    async def put(self, key, value):
        pass
    async def get(self, key):
        return None
"""


@pytest.mark.long
def test_record_is_freed_although_a_method_still_waits_at_its_end(scenario_of):
    scenario = scenario_of(FORGETS_AND_WAITS, "put cart milk via n1; get cart via n2; check linearizable")
    record = weakref.ref(replay_of(scenario).record)
    replay_of(scenario)  # sys.modules keeps the design of the latest run
    gc.collect()
    assert record() is None
