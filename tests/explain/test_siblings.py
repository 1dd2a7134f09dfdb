"""An explanation tells the truth about siblings, and about servers that are no replicas."""

import pytest

from tests.dynamo.lesson_scenarios import scenario_of as day
from tests.dynamo.planted_bugs import MISTAKES
from tests.explain.small import explain, story

NEVER_REPLACES = """
    async def put(self, key, value, context):
        self.store[key] = (*self.store.get(key, ()), value)
        return value
    async def get(self, key):
        return self.store.get(key, ()), None
"""


def test_headline_names_all_siblings_and_what_a_write_has_replaced(explained):
    why = explained(NEVER_REPLACES, "put k milk as ann; put k eggs as ann; check all-siblings")
    assert why.headline == (
        "Ann wrote 'milk' to k and heard ok. Later, Ann wrote 'eggs' in place of 'milk' and heard ok. "
        "After that, Ben read 'milk' and 'eggs'. That breaks all-siblings: a later write replaced milk, but "
        "the last read found it."
    )
    assert story(why)[-1] == "Ben reads at n1, and gets 'milk' and 'eggs'."


@pytest.mark.long
def test_headline_counts_the_siblings_that_have_no_room(explained):
    lines = "; ".join(f"put k {value} as ann" for value in "abcde")
    why = explained(NEVER_REPLACES, f"{lines}; expect get k = e")
    assert why.headline.startswith("A customer read 'a', 'b', 'c' and 2 more from k")


@pytest.mark.long
def test_expected_sibling_is_followed_to_the_write_that_drops_it(tmp_path):
    why = explain(day(4, MISTAKES["clocks: a gap counts as seen"].planted(tmp_path)))
    assert any("in place of 'milk, bread, butter'" in text for text in story(why))
