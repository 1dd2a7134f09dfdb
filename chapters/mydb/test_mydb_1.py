from pathlib import Path

import kvlab

MYDB = Path(__file__).with_name("mydb_1.py")


def test_a_cart_is_still_there_after_a_restart():
    with kvlab.Cluster(MYDB, nodes=1) as cluster:
        assert cluster.put("cart:42", "milk").ok
        cluster.kill("n1")
        cluster.restart("n1")
        assert cluster.get("cart:42").value == "milk"
