from pathlib import Path

import kvlab

MYDB = Path(__file__).with_name("mydb_4.py")


def test_a_cart_outlives_its_owner():
    with kvlab.Cluster(MYDB, nodes=5) as cluster:
        assert cluster.put("cart:42", "milk").ok
        cluster.kill(cluster.replicas("cart:42")[0])
        assert cluster.get("cart:42", via=cluster.up[0]).value == "milk"
