"""The page keeps three copies on five servers, so no message may count five replicas."""

from pathlib import Path

import pytest

from tests.cases.fixtures import kvlab


@pytest.mark.long
@pytest.mark.parametrize(
    ("rest", "said"), [(" n=3", "chooses its own replicas"), ("\nkill k#6", "3 replicas")]
)
def test_refused_scenario_does_not_take_all_nodes_for_replicas(rest, said, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    kvlab("new mine.py --from dynamo")
    Path("a.scenario").write_text(f"cluster stage=mine.py nodes=5{rest}\n")
    assert said in " ".join(kvlab("run a.scenario --world sim").output.split())
