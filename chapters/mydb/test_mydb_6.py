from pathlib import Path

import pytest

import kvlab

MYDB = Path(__file__).with_name("mydb_6.py")


def test_ann_and_ben_both_keep_their_write():
    with kvlab.Cluster(MYDB, nodes=5) as cluster:
        assert cluster.put("cart:42", "milk", client="ann").ok
        assert cluster.put("cart:42", "bread", client="ben").ok  # he hasn't seen the milk
        assert sorted(cluster.get("cart:42").values) == ["bread", "milk"]


# The lesson's copies: the values by the names of their writes, and a vector clock.
# Write these three in the form that your file uses.
MILK = ({("n1", 1): "milk"}, {"n1": 1})
BREAD = ({("n2", 1): "bread"}, {"n2": 1})
EGGS = ({("n1", 2): "eggs"}, {"n1": 2})
EXAMPLES = [(MILK, MILK, ["milk"]), (MILK, BREAD, ["bread", "milk"]), (MILK, EGGS, ["eggs"])]


@pytest.mark.skip(reason="put in your own function, and remove this line")
@pytest.mark.parametrize(("one", "other", "values"), EXAMPLES)
def test_my_merge(one, other, values):
    from mydb_6 import merged  # your function's name

    for siblings, _ in (merged(one, other), merged(other, one)):
        assert sorted(siblings.values()) == values
