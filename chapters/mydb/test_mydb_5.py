import asyncio
from pathlib import Path
from types import SimpleNamespace

import pytest

import kvlab

MYDB = Path(__file__).with_name("mydb_5.py")


def test_two_of_three_replicas_are_enough():
    with kvlab.Cluster(MYDB, nodes=5) as cluster:
        first, second, third = cluster.replicas("cart:42")
        cluster.kill(first)
        assert cluster.put("cart:42", "milk", via=second).ok
        assert cluster.get("cart:42", via=third).value == "milk"


# The lesson's versions, and the values that may win. Write them in the form that your file uses.
EXAMPLES = [
    ((5, "milk"), (9, "bread"), ["bread"]),
    ((5, "milk"), (9, ""), [""]),
    ((5, "milk"), (5, "eggs"), ["milk", "eggs"]),
]


@pytest.mark.skip(reason="put in your own function, and remove this line")
@pytest.mark.parametrize(("one", "other", "winners"), EXAMPLES)
def test_my_comparison(one, other, winners):
    from mydb_5 import Dynamo

    def stored_after(*versions):
        replica = SimpleNamespace(store={}, disk={})  # this is `self`
        for version in versions:
            asyncio.run(Dynamo.keep(replica, "cart:42", version))  # your method's name
        return replica.store["cart:42"]

    assert stored_after(one, other) in winners
    assert stored_after(one, other) == stored_after(other, one)
