from pathlib import Path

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
