"""A design from a file on real processes, started as a reader starts it."""

from __future__ import annotations

import shutil
from pathlib import Path

import psutil
import pytest
import redis

from kvlab.design.examples import example
from tests.helpers.worlds import next_ports
from tests.process.up import Up


@pytest.mark.smoke
@pytest.mark.processes
def test_a_write_of_a_design_outlives_the_node_that_took_it(tmp_path: Path) -> None:
    shutil.copyfile(example("abd"), tmp_path / "mine.py")
    port = next_ports()
    with Up(tmp_path, "mine.py", "--nodes", "3", "--port", str(port)) as cluster:
        cluster.ready()
        assert cluster.line().startswith("All 3 nodes are ready")
        with redis.Redis(port=port) as writer:
            assert writer.set("cart:42", "milk") is True
        psutil.Process(cluster.pids["n1"]).kill()
        assert cluster.line().startswith("n1 died")
        with redis.Redis(port=port + 2) as reader:
            assert reader.get("cart:42") == b"milk"
