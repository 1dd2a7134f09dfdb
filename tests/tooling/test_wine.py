""".ci/windows with a mocked Wine."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [
    pytest.mark.processes,
    pytest.mark.skipif(sys.platform != "linux", reason="the script is for Linux"),
]

WINDOWS = Path(__file__).parents[2] / ".ci" / "windows"
ADDR_NO_RANDOMIZE = 0x0040000
MOCKS = {
    "micromamba": 'mkdir -p "$5"/{DLLs,Lib} && touch "$5/DLLs/_wmi.pyd"',
    "wine": "cat /proc/self/personality",
    "wineserver": "true",
}


def flags_of_wine(folder, mocks):
    """Run the script, and return the personality with which it started the tests."""
    for name, script in mocks.items():
        (folder / name).write_text(f"#!/bin/bash\n{script}\n")
        (folder / name).chmod(0o755)
    output = subprocess.check_output(
        ["bash", WINDOWS, "3.14", folder / "kvlab.whl", folder / "windows"],
        env={"PATH": f"{folder}:{os.environ['PATH']}"},
        text=True,
    )
    return int(output.splitlines()[-1], 16)


def test_wine_runs_without_random_addresses(tmp_path):
    if subprocess.run(["setarch", "--addr-no-randomize", "true"]).returncode:
        pytest.skip("this container forbids it")
    assert flags_of_wine(tmp_path, MOCKS) & ADDR_NO_RANDOMIZE


def test_wine_also_runs_in_a_container_that_forbids_that(tmp_path):
    assert not flags_of_wine(tmp_path, MOCKS | {"setarch": "false"}) & ADDR_NO_RANDOMIZE
