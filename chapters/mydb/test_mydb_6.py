from pathlib import Path

import kvlab

MYDB = Path(__file__).with_name("mydb_6.py")


def test_ann_and_ben_both_keep_their_write():
    with kvlab.Cluster(MYDB, nodes=5) as cluster:
        assert cluster.put("cart:42", "milk", client="ann").ok
        assert cluster.put("cart:42", "bread", client="ben").ok  # he hasn't seen the milk
        assert sorted(cluster.get("cart:42").values) == ["bread", "milk"]
