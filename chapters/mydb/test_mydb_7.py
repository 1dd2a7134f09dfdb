from pathlib import Path

import kvlab

MYDB = Path(__file__).with_name("mydb_7.py")


def test_a_server_hears_of_a_death_and_a_return():
    with kvlab.Cluster(MYDB, nodes=5, timeout="200ms") as cluster:
        cluster.kill("n3")
        cluster.wait_until("n1 sees n3 = failed", within="5s")
        cluster.restart("n3")
        cluster.wait_until("n1 sees n3 = alive", within="5s")
