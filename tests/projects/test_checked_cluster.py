"""The cluster of a check: its keys, its concurrent requests, and the copies that must converge."""

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.run_checks import cluster_of
from kvlab.course.mydb.step import mydb
from kvlab.course.verdict import CheckOutcome
from kvlab.script.commands import At, Kill, Put
from kvlab.script.noderef import NodeName
from tests.projects.alone import ALONE

N1, N2, N3 = map(NodeName, ("n1", "n2", "n3"))
REPLICAS = """
    @kvlab.replicas
    def replicas(self, key):
        return ["n1", "n2"]
"""


def new_cluster(text, folder):
    (piece := folder / "mine.py").write_text(text, encoding="utf-8")
    project = find_exercise("too-big")
    return CheckRun(project, cluster_of(project, piece, seed=1)).new_cluster()


def test_crash_during_concurrent_requests_fails_at_once(tmp_path):
    with new_cluster(ALONE.replace("= value", "= 1 / 0"), tmp_path) as cluster:
        with pytest.raises(CheckFailed) as caught:
            cluster.overlap(At(0, Put(b"k", b"milk", N1)), At(1, Put(b"k", b"eggs", N2)))
        assert caught.value.outcome is CheckOutcome.RAISED


def test_copy_outside_the_replicas_counts_only_while_all_replicas_run(tmp_path):
    with new_cluster(ALONE + REPLICAS, tmp_path) as cluster:
        cluster.write(b"k", N3, b"milk")
        assert cluster.copies(b"k") == [(N1, ()), (N2, ()), (N3, (b"milk",))]
        cluster.do(Kill(N2))
        assert cluster.copies(b"k") == [(N1, ())]


def test_new_keys_never_repeat_even_if_none_is_written(tmp_path):
    with new_cluster(ALONE, tmp_path) as cluster:
        assert len({*cluster.new_keys(400), *cluster.new_keys(400)}) == 800


def test_readers_seed_chooses_the_keys_even_if_the_network_has_a_fixed_one():
    step = mydb(2)
    config = cluster_of(step, step.solution_file, seed=1)
    first, again, other = (CheckRun(step, config, seed).random.random() for seed in (1, 1, 2))
    assert first == again != other
