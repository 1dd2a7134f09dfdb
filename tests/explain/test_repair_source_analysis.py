"""What the text of a repair says."""

import pytest

from kvlab.explain.analysis.static_analysis import additions, has_data_elsewhere
from kvlab.explain.recording.steps import Variable

STARTER = "class A:\n    def f(self):\n        self.cache, self.disk['old'] = {}, 1\n"


def test_only_names_that_the_starter_lacks_are_added():
    more = "        self.dirty = self.disk['epoch', 'k'] = 1\n"
    more += "    pending = set()\n    LIMIT = 3\n    promises = []\n"
    added = additions(STARTER + more, STARTER)
    assert added.attributes == ("pending", "dirty")
    rows = ["epoch", ("epoch", "cart:1"), "old", "cart:1"]
    assert [added.has(Variable("disk", row)) for row in rows] == [True, True, False, False]
    assert not added.has(Variable("store", "epoch"))


def test_without_a_starter_nothing_is_added():
    assert not additions(STARTER, "").has(Variable("self", "cache"))


@pytest.mark.parametrize(
    ("more", "has_some"),
    [
        ("    promises = ['convergence']\nLIMIT, NOTHING = 3, (0, '')", False),
        ("    pending = set()", True),
        ("SEEN: dict = {}", True),
        ("        global count", True),
        ("        A.count += 1", True),
    ],
)
def test_data_in_the_module_or_the_class_is_noticed(more, has_some):
    assert has_data_elsewhere(STARTER + more) is has_some
