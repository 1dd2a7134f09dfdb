from pathlib import Path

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
