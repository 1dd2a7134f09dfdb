"""`hold` and `release`, and a client that waits longer."""

import pytest

import kvlab

COUNTING = """import kvlab

class Counting(kvlab.Node):
    async def put(self, key, value):
        await self.sleep(float(value) if key == "slow" else 0)
        for peer in self.peers:
            self.send(peer, self.add, value)
            self.send(peer, self.other)

    async def get(self, key):
        return self.store.get(key)

    async def add(self, value):
        self.store["k"] = self.store.get("k", "") + value

    async def other(self):
        self.store["other"] = "here"
"""


@pytest.fixture
def cluster(tmp_path):
    (path := tmp_path / "mine.py").write_text(COUNTING, encoding="utf-8")
    with kvlab.Cluster(path, nodes=3) as running:
        yield running


def got(cluster, lines):
    cluster.run(f"{lines}\nwait 10ms".replace("; ", "\n"))
    return ["".join(cluster.stored("k", at=node)) for node in cluster.nodes]


@pytest.mark.parametrize(
    ("hold", "before", "after"),
    [
        ("hold add as old", ["", "", ""], ["c", "abc", "ab"]),
        ("hold all to n2 as old", ["c", "", "ab"], ["c", "abc", "ab"]),
        ("hold add from n3 as old", ["", "ab", "ab"], ["c", "abc", "ab"]),
        ("hold add for 8ms as old", ["c", "bc", "b"], ["c", "bca", "ba"]),
        ("hold add to n2 copies as old", ["c", "abc", "ab"], ["c", "abcabc", "ab"]),
        ("hold add to n2 lost as old", ["c", "", "ab"], ["c", "", "ab"]),
        ("hold other as old", ["c", "abc", "ab"], ["c", "abc", "ab"]),
    ],
)
def test_held_messages_arrive_in_their_order_when_you_release_them(cluster, hold, before, after):
    writes = "put k a via n1; wait 10ms; put k b via n1; wait 10ms; put k c via n3"
    assert got(cluster, f"{hold}; heal; {writes}") == before
    assert got(cluster, "release old") == after
    assert got(cluster, "put k d via n1")[1] == after[1] + "d"


def test_a_held_message_reaches_a_node_that_has_restarted_but_crosses_no_partition(cluster):
    lines = (
        "hold add as old; put k a via n1; wait 10ms; kill n2; restart n2; partition n1 n2 | n3; release old"
    )
    assert got(cluster, lines) == ["", "a", ""]


@pytest.mark.long
def test_a_share_of_the_messages_is_late_by_itself(cluster):
    on_time = got(cluster, "hold add to n2 share=50% late=10s; " + "; ".join(["put k a via n1"] * 60))[1]
    assert 20 < len(on_time) < 40
    assert len(on_time) < len(got(cluster, "wait 5s")[1]) < len(got(cluster, "wait 5s")[1]) == 60


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("hold add", "say when these messages arrive"),
        ("hold add lost copies", "a lost message doesn't arrive at all"),
        ("hold add lost late=1s", "a lost message doesn't arrive at all"),
        ("hold ad lost", "Did you mean add?"),
        ("release old", "nothing is held as old"),
    ],
)
def test_a_hold_that_makes_no_sense_says_why(cluster, line, said):
    with pytest.raises(kvlab.UserError, match=said):
        cluster.run(line)


def test_a_client_waits_as_long_as_its_line_says(cluster):
    impatient, patient = cluster.run("put slow 3000\nput slow 3000 within 4s")
    assert ("within 2000 ms" in impatient, ": ok" in patient) == (True, True)
