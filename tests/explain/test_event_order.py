"""An explanation keeps the order of the run, also within one millisecond."""

import pytest

from tests.explain.small import COPIES, texts

PLACED = f"""{COPIES}
    @kvlab.replicas
    def owners(self, key):
        return self.nodes
"""
END = "wait 1s; expect k at n1 = eggs"


def assert_in_order(why, *words):
    rest = whole = "\n".join(texts(why))
    for word in words:
        assert word in rest, whole
        rest = rest.partition(word)[2]


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        ("kill n3; wait 1s; restart n3; kill k#3", ["n3 is dead, until", "n3 restarts", "n3 is dead."]),
        ("kill n3; restart n3; kill n3", ["n3 restarts", "n3 is dead."]),
        ("kill n3; restart n3; pause k#3", ["n3 restarts", "n3 is paused"]),
        ("kill n3; restart n3; kill n3; wait 7ms; restart n3", ["n3 restarts", "n3 is dead", "n3 restarts"]),
        ("kill n2; restart n2; kill n3; wait 7ms; restart n3", ["n2 restarts", "n3 is dead", "n3 restarts"]),
        ("backup n3; partition n3 | n1 n2; put k milk via n1", ["backup", "partition"]),
        (
            "kill n2; restart n2; cut from n2 to n3; put k milk via n2",
            ["n2 restarts", "from n2 to n3 is lost"],
        ),
    ],
)
def test_faults_are_told_in_the_order_of_their_lines(explained, lines, words):
    assert_in_order(explained(PLACED, f"put k tea via n1; wait 1s; {lines}; {END}"), *words)


@pytest.mark.parametrize("line", ["blackout", "blackout n3"])
def test_power_failure_ends_a_pause(explained, line):
    restarts = "restart n3" if "n3" in line else "restart n1; restart n2; restart n3"
    why = explained(COPIES, f"pause n3; wait 1s; {line}; wait 1s; {restarts}; put k tea via n1; {END}")
    assert_in_order(why, "n3 is paused, until 1000 ms.", "has no power")
