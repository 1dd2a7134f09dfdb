"""The simulator does less if nothing watches, or if nothing has changed. No client can tell."""

import os
import time
from pathlib import Path

import pytest

import kvlab
from kvlab.config import ClusterConfig
from kvlab.script.run import config_of, run_scenario
from kvlab.script.validate import read_scenario
from kvlab.trace.events import Believed
from kvlab.world.host import Host
from kvlab.world.sim import SimWorld

PLANS = sorted(Path(__file__).parents[2].glob("bench/plans/*-short.scenario"))


def history_of(path, *, watched):
    scenario = read_scenario(path, trusted=True)
    world = SimWorld(config_of(scenario))
    world.watch(lambda event: None, traffic=watched)

    async def main():
        async with world:
            return await run_scenario(scenario, world)

    return world.run(main()).history


@pytest.mark.long
@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_a_run_has_the_same_history_with_and_without_a_watcher(path):
    history = history_of(path, watched=True)
    assert history
    assert history_of(path, watched=False) == history


def test_a_restart_loads_an_edit_of_a_file_that_was_long_unchanged(design, monkeypatch):
    in_an_hour = time.time() + 3600
    monkeypatch.setattr(time, "time", lambda: in_an_hour)
    body = "async def get(self, key):\n    return 'old'"
    path = design(body)
    os.utime(path, (0, 0))
    with kvlab.Cluster(path, nodes=1) as cluster:
        assert cluster.get("k").value == "old"
        design(body.replace("old", "new"))
        cluster.kill("n1")
        cluster.restart("n1")
        assert cluster.get("k").value == "new"


def events_of_gossip():
    world, told = SimWorld(ClusterConfig(stage=9, seed=3)), []
    world.watch(told.append)

    async def main():
        async with world:
            await world.kill("n2")
            await world.sleep(2)

    world.run(main())
    return told


def test_gossip_that_is_not_decoded_gives_the_same_events(monkeypatch):
    shared = events_of_gossip()
    monkeypatch.setattr(Host, "shared_types", frozenset())
    assert any(type(event) is Believed for event in shared)
    assert events_of_gossip() == shared
