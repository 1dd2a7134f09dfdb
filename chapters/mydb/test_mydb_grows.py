from pathlib import Path

import kvlab

MYDB = Path(__file__).with_name("mydb_grows.py")


def test_a_write_through_a_new_disk_stays():
    with kvlab.Cluster(MYDB, nodes=5, timeout="200ms") as cluster:
        cluster.wait("5s")
        assert cluster.put("cart:42", "milk", via="n1", client="ann").ok
        cluster.kill("n1")
        cluster.restart("n1", empty=True)
        cluster.wait("10s")
        assert cluster.put("cart:42", "eggs", via="n1", client="ben").ok
        assert sorted(cluster.get("cart:42").values) == ["eggs", "milk"]
