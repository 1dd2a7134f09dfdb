from pathlib import Path

import pytest

import kvlab

MYDB = Path(__file__).with_name("mydb_9.py")


def test_a_replica_catches_up_without_a_hint():
    with kvlab.Cluster(MYDB, nodes=3, timeout="200ms") as cluster:  # too few servers for a stand-in
        cluster.kill("n3")
        cluster.wait("5s")
        assert cluster.put("cart:42", "milk", via="n1").ok
        cluster.restart("n3")
        cluster.wait("10s")
        assert cluster.stored("cart:42", at="n3") == ["milk"]


# The lesson's buckets: for each key, the values by their dots. Write them in the form that your file uses.
MILK, MILK_AGAIN = {("n1", 1): "milk"}, {("n1", 2): "milk"}
EXAMPLES = [
    ({"cart:1": MILK, "cart:2": MILK}, {"cart:2": MILK, "cart:1": MILK}, True),
    ({"cart:1": MILK}, {"cart:2": MILK}, False),
    ({"cart:1": MILK}, {"cart:1": MILK_AGAIN}, False),
]


@pytest.mark.skip(reason="put in your own function, and remove this line")
@pytest.mark.parametrize(("one", "other", "are_equal"), EXAMPLES)
def test_my_bucket_text(one, other, are_equal):
    from mydb_9 import bucket_text  # your function that makes the text for `self.hash`

    assert (bucket_text(one) == bucket_text(other)) == are_equal
