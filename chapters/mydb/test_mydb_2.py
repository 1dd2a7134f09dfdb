from pathlib import Path

import kvlab

MYDB = Path(__file__).with_name("mydb_2.py")


def test_another_server_has_a_copy():
    with kvlab.Cluster(MYDB, nodes=3) as cluster:
        assert cluster.put("cart:42", "milk", via="n1").ok
        cluster.wait("1s")
        assert cluster.stored("cart:42", at="n2") == ["milk"]
