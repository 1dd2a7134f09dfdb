"""The benchmarks that compare with the last release can still run that release's code."""

import os
import subprocess
import sys

import pytest

from bench.cases import TIMING
from bench.simulator import ROOT, unpack_release

SCRIPTS = {"simulator": (ROOT / "bench" / "replay.py").read_text(encoding="utf-8"), "cases": TIMING}


@pytest.mark.processes
@pytest.mark.parametrize("benchmark", SCRIPTS)
def test_script_imports_only_what_the_release_has(tmp_path, benchmark):
    if problem := unpack_release(tmp_path):
        pytest.skip(problem)
    imports = [line for line in SCRIPTS[benchmark].splitlines() if line.startswith("from kvlab")]
    assert imports
    command = [sys.executable, "-P", "-c", "\n".join(imports)]
    env = os.environ | {"PYTHONPATH": str(tmp_path)}
    done = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")
