"""A script that makes no sense in its stage is refused before anything starts."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvlab.errors import UserError
from kvlab.script.parse import ScriptError
from kvlab.script.validate import read_scenario, validated

SCENARIOS = sorted((Path(__file__).parent / "scenarios").glob("*.scenario"))


def refused(text: str) -> ScriptError:
    with pytest.raises(ScriptError) as caught:
        validated(text, "x.scenario")
    return caught.value


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("expect hints total = 0", "has no hints. That comes with stage 8"),
        ("expect repairs total = 0", "has no repairs. That comes with stage 5"),
        ("expect overwritten k = v", "has no report of overwritten values. Stage 2 has that"),
        ("wait until siblings k = 2", "stage 6"),
        ("expect get k = a b", "stage 6"),
        ("put k v blind", "stage 6"),
        ("expect n1 sees n2 = alive", "stage 7"),
        ("expect result = QuorumNotReached", "stage 5"),
        ("expect result = NodeDwon", "The errors are"),
        ("kill n9", "there is no node 'n9'. The nodes are n1, n2, n3, n4, n5"),
        ("put k v via n6", "no node 'n6'"),
        ("expect replicas k = n1 n7 n2", "no node 'n7'"),
        ("partition n1 n2 | n3 n4", "Add n5 to a group"),
        ("kill k#4", "has 3 replicas here"),
        ("add n3", "n3 exists already"),
        ("put k v w=2", "A number in between is a quorum"),
        ("get k r=2", "comes with stage 5"),
    ],
)
def test_command_that_stage_4_does_not_support_is_refused(line: str, said: str) -> None:
    error = refused(f"cluster stage=4 nodes=5 n=3\nheal\n{line}\n")
    assert [problem.number for problem in error.problems] == [3]
    assert said in str(error)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("cluster stage=4 resolve=union", "comes with stage 6"),
        ("cluster stage=4 hints=on", "comes with stage 8"),
        ("cluster stage=4 antientropy=on", "comes with stage 9"),
        ("cluster stage=4 choice=cp", "Stage 2 has that"),
        ("cluster stage=11", "there is no stage 11"),
        ("cluster stage=1 nodes=3", "always has nodes=1"),
        ("cluster stage=3 n=3", "always has n=1"),
        ("cluster stage=4 nodes=101", "must be 3 to 100"),
        ("cluster stage=1\nslow n1 80ms", "no network"),
        ("cluster stage=1\nat 1s add n2", "no ring"),
        ("cluster stage=4\nlose Keep of w1 from n1 to n2", "chance=named"),
        ("cluster stage=4 chance=named\nlose Keeps of w1 from n1 to n2", "Did you mean Keep?"),
        ("cluster stage=1\nadd n2", "no ring"),
        ("cluster stage=3\nput k v w=2", "one copy"),
        ("cluster stage=4 nodes=3\nget k via k#out", "are replicas of every key"),
    ],
)
def test_impossible_cluster_is_refused(text: str, said: str) -> None:
    assert said in str(refused(text))


def test_node_exists_from_the_line_that_adds_it() -> None:
    validated("cluster stage=4 nodes=3\nadd n4\nkill n4\nget k via k#out\n")
    assert refused("cluster stage=4 nodes=3\nkill n4\nadd n4\n").problems[0].number == 2


def test_mistakes_of_both_kinds_are_reported_together_in_order() -> None:
    error = refused("cluster stage=4\nkill n9\nkil n1\nexpect hints total = 0\n")
    assert [problem.number for problem in error.problems] == [2, 3, 4]


@pytest.mark.parametrize("path", SCENARIOS, ids=lambda path: path.stem)
def test_example_scenarios_can_be_read(path: Path) -> None:
    assert len(read_scenario(path).commands) > 10


def test_missing_file_is_reported(tmp_path: Path) -> None:
    with pytest.raises(UserError, match=r"should be a \.scenario file"):
        read_scenario(tmp_path / "none.scenario")
