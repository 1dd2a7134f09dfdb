from pathlib import Path

import kvlab

MYDB = Path(__file__).with_name("mydb_5.py")


def test_two_of_three_replicas_are_enough():
    with kvlab.Cluster(MYDB, nodes=5) as cluster:
        first, second, third = cluster.replicas("cart:42")
        cluster.kill(first)
        assert cluster.put("cart:42", "milk", via=second).ok
        assert cluster.get("cart:42", via=third).value == "milk"
