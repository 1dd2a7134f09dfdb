"""The film of a run of the fuzzer shows what happened in that run."""

from itertools import islice

import pytest
from msgspec.structs import replace

from kvlab.check.stage_guarantees import Fault
from kvlab.course.finale.final_fuzz import cluster_of
from kvlab.design.examples import example
from kvlab.fuzz.fault_episodes import Episode
from kvlab.fuzz.search import search
from kvlab.script.commands import At, Cut, Kill, Restart
from kvlab.script.noderef import NodeName
from kvlab.script.step_result import Step
from kvlab.web.cluster.fuzz_playback import DRAWN_FAULTS, FAULTS_SHOWN, film_of
from kvlab.web.cluster.fuzz_sentences import sentence_of

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def plan():
    runs = search(cluster_of(example("dynamo"), "mydb-grows"), [1], sizes=())
    return next(run.plan for run in islice(runs, 10) if "killed" in run.struck)


def test_film_has_the_first_faults_in_order_and_requests_for_one_key_between_them(plan):
    film = film_of(plan)
    first, *scenes = film["scenes"]
    assert first["to_ms"] <= scenes[0]["from_ms"]
    said = [scene["said"][0]["text"] for scene in scenes]
    requests = [text for text in said if text.startswith("A customer")]
    faults = [text for text in said if text not in requests]
    lines = [at.command for at in sorted(plan.fault_lines, key=lambda at: at.ms)]
    planned = iter(sentence_of(Step(line, 0)) for line in lines if isinstance(line, DRAWN_FAULTS))
    assert all(fault in planned for fault in faults)
    assert 1 <= len(requests) <= len(faults) <= FAULTS_SHOWN
    assert all(f" {film['key']} at n" in text for text in requests)
    kills = [(text.split()[0], one) for text, one in zip(said, scenes, strict=True) if text.endswith("dies.")]
    assert kills
    assert not any(scene["frames"][0]["servers"][node]["up"] for node, scene in kills)


def test_film_tells_and_draws_a_one_way_cut(plan):
    cut = Episode(Fault.PARTITION, (At(plan.operations[0].ms, Cut(NodeName("n2"), NodeName("n1"))),))
    _, scene, *_ = film_of(replace(plan, episodes=(cut,)))["scenes"]
    assert scene["said"][0]["text"] == "Messages from n2 to n1 get lost from now on."
    assert [cable["cut_from"] for cable in scene["frames"][-1]["faulty"]] == ["n2"]


def test_film_leaves_out_a_fault_that_was_skipped(plan):
    at_ms, node = plan.operations[0].ms, NodeName("n2")
    faults = Episode(Fault.DEATH, (At(at_ms, Restart(node)), At(at_ms + 1, Kill(node))))
    _, scene, *_ = film_of(replace(plan, episodes=(faults,)))["scenes"]
    assert scene["said"][0]["text"] == "n2 dies."


def test_run_without_a_kill_or_a_cut_or_without_requests_has_no_film(plan):
    assert any(isinstance(at.command, Kill) for at in plan.fault_lines)
    assert film_of(replace(plan, episodes=())) is None
    assert film_of(replace(plan, operations=())) is None
