from pathlib import Path

import kvlab

MYDB = Path(__file__).with_name("mydb_8.py")


def test_a_stand_in_keeps_the_cart_for_a_dead_replica():
    with kvlab.Cluster(MYDB, nodes=5, timeout="200ms") as cluster:
        first, second, third = cluster.replicas("cart:42")
        cluster.kill(first)
        cluster.kill(second)
        cluster.wait("5s")  # until all servers know
        assert cluster.put("cart:42", "milk", via=third).ok
        cluster.restart(first)
        cluster.wait("10s")
        assert cluster.stored("cart:42", at=first) == ["milk"]
