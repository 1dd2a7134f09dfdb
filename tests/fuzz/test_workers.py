"""kvlab fuzz starts a worker for each core. They end with it, however it ends."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

import psutil
import pytest


@pytest.mark.processes
@pytest.mark.skipif((os.cpu_count() or 1) < 2, reason="one core: kvlab fuzz starts no workers")
def test_workers_end_when_kvlab_fuzz_is_killed(tmp_path: Path) -> None:
    command = [sys.executable, "-m", "kvlab", "fuzz", "1", "--seeds", "100000", "--out", str(tmp_path)]
    fuzzing = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    limit_s = time.monotonic() + 60
    while not (workers := busy_workers(fuzzing.pid)) and time.monotonic() < limit_s:
        with suppress(subprocess.TimeoutExpired):
            fuzzing.wait(0.1)
    fuzzing.kill()
    fuzzing.wait()
    _, left = psutil.wait_procs(workers, timeout=30)
    for worker in left:
        worker.kill()
    assert workers
    assert left == []


def busy_workers(parent: int) -> list[psutil.Process]:
    """Return the children that have worked for longer than a start takes."""
    return [child for child in psutil.Process(parent).children() if child.cpu_times().user > 2]
