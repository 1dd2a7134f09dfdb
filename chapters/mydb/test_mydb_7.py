from pathlib import Path

import pytest

import kvlab

MYDB = Path(__file__).with_name("mydb_7.py")


def test_a_server_hears_of_a_death_and_a_return():
    with kvlab.Cluster(MYDB, nodes=5, timeout="200ms") as cluster:
        cluster.kill("n3")
        cluster.wait_until("n1 sees n3 = failed", within="5s")
        cluster.restart("n3")
        cluster.wait_until("n1 sees n3 = alive", within="5s")


# The lesson's heartbeats: what you have, what you hear, and the servers of which that is news.
EXAMPLES = [
    ({"n1": 5, "n2": 3}, {"n1": 4, "n2": 7}, {"n2": 7}),
    ({"n1": 5, "n2": 3}, {"n1": 5, "n2": 3}, {}),
]


@pytest.mark.skip(reason="put in your own function, and remove this line")
@pytest.mark.parametrize(("mine", "heard", "new"), EXAMPLES)
def test_my_news(mine, heard, new):
    from mydb_7 import news  # your function's name. Write it outside the class

    assert news(mine, heard) == new
