"""An explanation tells the truth about siblings, and about servers that are no replicas."""

import pytest

from kvlab.design.examples import example
from kvlab.explain.pipeline import explain
from tests.dynamo.lesson_scenarios import scenario_of as day
from tests.dynamo.planted_bugs import MISTAKES
from tests.explain.small import texts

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
    assert texts(why)[-1].startswith("n1 answers Ben: 'milk' and 'eggs'.")


def test_read_that_has_the_last_write_among_its_siblings_doesn_t_miss_it(explained):
    lines = "; ".join(f"put k {value} as ann" for value in "abcde")
    why = explained(NEVER_REPLACES, f"{lines}; expect get k = e")
    assert why.headline.startswith("Ben read 'a', 'b', 'c' and 2 more from k. Expected get k = e")


@pytest.mark.long
def test_expected_sibling_is_followed_to_the_line_that_drops_it(tmp_path):
    why = explain(day(4, MISTAKES["clocks: a gap counts as seen"].planted(tmp_path)))
    assert why.headline.startswith("Ann wrote 'milk, bread, butter' to cart:42 in place of 'milk, bread'")
    assert any("from ('milk, bread, butter',) to ('milk, eggs',) (line " in text for text in texts(why))


@pytest.mark.long
def test_only_a_replica_is_said_to_get_no_message_and_places_have_names():
    why = explain(day(7, example("dynamo_6")))
    assert [text for text in texts(why) if "no message" in text] == [
        "n2 gets no message with 'milk, bread' from n4 or n5 from here on."
    ]
    assert any(text.startswith("A partition cuts n2 off") for text in texts(why))
    assert why.ending[2] == ("its replicas", "no", "yes", "no", "yes", "yes")
