from pathlib import Path
from types import SimpleNamespace

import pytest

import kvlab

MYDB = Path(__file__).with_name("mydb_4.py")


def test_a_cart_outlives_its_owner():
    with kvlab.Cluster(MYDB, nodes=5) as cluster:
        assert cluster.put("cart:42", "milk").ok
        cluster.kill(cluster.replicas("cart:42")[0])
        assert cluster.get("cart:42", via=cluster.up[0]).value == "milk"


# The lesson's ring. Write it in the form that your file uses.
RING = [(10, "n1"), (20, "n1"), (40, "n2"), (60, "n3"), (80, "n4")]
EXAMPLES = [("30", ["n2", "n3", "n4"]), ("5", ["n1", "n2", "n3"]), ("70", ["n4", "n1", "n2"])]


@pytest.mark.skip(reason="put in your own function, and remove this line")
@pytest.mark.parametrize(("key", "replicas"), EXAMPLES)
def test_my_walk(key, replicas):
    from mydb_4 import Dynamo

    server = SimpleNamespace(ring=RING, hash=int)  # this is `self`. The key "30" has the hash 30
    assert Dynamo.walk(server, key)[:3] == replicas  # your method's name
