"""The fuzzer finds the classic mistakes in Raft, and none in stage 10."""

from __future__ import annotations

import shutil
import subprocess
import sys

import pytest
from msgspec.structs import replace

from kvlab.check import linearizability
from kvlab.check.stage_guarantees import Fault, held_to
from kvlab.course import workspace
from kvlab.course.pieces import loader
from kvlab.fuzz.fault_episodes import FORGETTING
from kvlab.fuzz.judge import Kind, judge
from kvlab.fuzz.plan import plan
from kvlab.fuzz.report import rows_of
from tests.pitfalls import leader
from tests.pitfalls.leader import HURRIED, LATER, MISTAKES, first_failure

pytestmark = pytest.mark.long

FOUND = (*MISTAKES, *LATER[:5])
FIRST_SEEDS = dict(zip(FOUND, (1, 1, 4, 6, 21, 1, 1, 5, 5, 8, 1, 5, 1, 1, 8, 1, 1, 35), strict=True))
"""What `python -m tests.pitfalls.leader` prints."""


@pytest.mark.corpus
@pytest.mark.parametrize("mistake", FOUND)
def test_each_classic_mistake_is_found_within_100_seeds(mistake) -> None:
    assert first_failure(mistake, [FIRST_SEEDS[mistake], *range(1, 101)])


def test_a_planting_that_crashes_does_not_count_as_found() -> None:
    def misspelled(patch):
        patch.setattr(leader.Following, "on_append", lambda self, sender, request: self.jornal)

    with pytest.raises(AssertionError, match="misspelled crashes by itself: AttributeError"):
        first_failure(misspelled, [1])


@pytest.mark.parametrize("nodes", [3, 4, 5])
def test_the_order_of_the_log_explains_a_run_without_a_search(nodes, monkeypatch) -> None:
    monkeypatch.delattr(linearizability, "by_glance")
    assert judge(plan(replace(HURRIED, nodes=nodes), 5)).kind is Kind.HOLDS


@pytest.mark.processes
def test_it_runs_the_readers_store_and_rules_in_a_process_that_has_imported_nothing(tmp_path) -> None:
    mine = workspace.begin(tmp_path / "kv")
    for chapter in (loader.chapter(1), loader.chapter(10)):
        shutil.copyfile(chapter.file("solution.py"), mine.piece(chapter))
        mine.note(chapter.number, "build")
    command = [sys.executable, "-m", "kvlab", "fuzz", "10", "--mine", "--seeds", "1"]
    done = subprocess.run(command, cwd=mine.folder, capture_output=True, text=True, check=False)
    assert done.stderr.startswith("yours: store, raft")
    assert "1 of 1 seeds: 1 ok" in done.stdout


def test_only_nodes_that_sync_get_power_failures_unasked() -> None:
    def plans(**settings):
        drawn = [plan(replace(HURRIED, **settings), seed) for seed in range(12)]
        return [one.config() for one in drawn if Fault.POWER in one.faults]

    assert plans(sync=False) == plans(stage=5) == []
    for configs in (plans(), plans(stage=5, sync=True)):
        assert 0 < len(configs) < 12
        assert all(config.disk_ms for config in configs)


@pytest.mark.parametrize("stage", [1, 6, 10])
def test_power_failures_lose_a_write_only_without_the_sync(stage) -> None:
    def run(sync, seed):
        config = replace(HURRIED, stage=stage, nodes=3, sync=sync)
        return judge(plan(config, seed, [Fault.POWER], ["read-your-writes", "no-lost-writes"]))

    seed = next(seed for seed in range(1, 20) if run(False, seed).failed)
    assert run(None, seed).kind is Kind.HOLDS


def test_a_stage_promises_nothing_about_power_without_the_sync() -> None:
    promised = [claim.guarantee for claim in held_to(replace(HURRIED, sync=False), [Fault.POWER])]
    assert promised == ["failed-is-failed"]


def test_at_most_one_node_loses_its_data() -> None:
    lost = [[e.fault for e in plan(HURRIED, seed).episodes if e.fault in FORGETTING] for seed in range(40)]
    assert max(map(len, lost)) == 1
    assert [Fault.AMNESIA] in lost


def test_the_diagram_shows_the_votes_of_a_node_that_votes_twice(monkeypatch) -> None:
    leader.votes_twice(monkeypatch)
    rows = list(rows_of(judge(plan(HURRIED, 1), recorded=True)))
    votes = {(voter, candidate, text) for _, voter, candidate, _, text in rows if text.startswith("vote in")}
    assert len({(voter, text) for voter, _, text in votes}) < len(votes)
    assert any(" leads term " in text for *_, text in rows)


def test_short_runs_find_a_snapshot_without_the_answers_and_nothing_in_stage_10() -> None:
    assert first_failure(leader.snapshot_lacks_the_answers, [1], leader.all_runs).violated == "linearizable"
    assert {run.kind for run in leader.all_runs(HURRIED, [1])} == {Kind.HOLDS}
