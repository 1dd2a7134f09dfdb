from pathlib import Path
from types import SimpleNamespace

import pytest

import kvlab

MYDB = Path(__file__).with_name("mydb_3.py")


def test_one_server_stores_the_cart_and_each_finds_it():
    with kvlab.Cluster(MYDB, nodes=5) as cluster:
        assert cluster.put("cart:42", "milk", via="n1").ok
        cluster.wait("1s")
        owners = [node for node in cluster.nodes if cluster.stored("cart:42", at=node)]
        assert len(owners) == 1
        for node in cluster.nodes:
            assert cluster.get("cart:42", via=node).value == "milk"


# The lesson's ring. Write it in the form that your file uses.
RING = [(20, "n1"), (50, "n2"), (80, "n3")]
EXAMPLES = [("10", "n1"), ("25", "n2"), ("90", "n1")]


@pytest.mark.skip(reason="put in your own function, and remove this line")
@pytest.mark.parametrize(("key", "owner"), EXAMPLES)
def test_my_ring(key, owner):
    from mydb_3 import Dynamo

    server = SimpleNamespace(ring=RING, hash=int)  # this is `self`. The key "10" has the hash 10
    assert Dynamo.walk(server, key)[0] == owner  # your method's name
