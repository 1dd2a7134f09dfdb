"""Other people's files run no code: only `kvlab run` loads what a scenario names."""

import asyncio
import os
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.config import ClusterConfig, OwnCode
from kvlab.course.pieces import loader
from kvlab.lab.drivers.replay import ReplayDriver
from kvlab.lab.typed_commands import do_line
from kvlab.script.parse import ScriptError
from kvlab.script.validate import read_scenario, validated
from kvlab.trace.events import NodeStarting
from kvlab.trace.recording import Recorder, Recording
from kvlab.web import run_scenario as page

ROOT = Path(__file__).parents[2]
SCENARIO = "cluster stage=6 resolve=theirs:first\nput cart milk\n"
MODULE = "open('ran', 'w').close()\ndef first(values): return values[0]\n"
REFUSED = "resolve=theirs:first names code"


@pytest.fixture(autouse=True)
def _collected(tmp_path, monkeypatch):
    """Work in a folder with a scenario, a recording, and the module that both name."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    Path("theirs.py").write_text(MODULE)
    Path("theirs.scenario").write_text(SCENARIO)
    config = ClusterConfig(stage=6, resolve="theirs:first", own_code=OwnCode("theirs:Host", {6: "theirs.py"}))
    with Recorder(Path("theirs.kvlab"), config, "sim") as record:
        record(NodeStarting(0.0, "n1", "z1", 1))
    yield
    sys.modules.pop("theirs", None)


def test_kvlab_run_runs_the_code_that_a_scenario_names():
    assert CliRunner().invoke(main, ["run", "theirs.scenario", "--world", "sim"]).exit_code == 0
    assert Path("ran").exists()


def test_a_programs_own_text_may_name_code_and_hears_at_once_if_it_is_missing():
    with pytest.raises(ScriptError, match="line 1: theirs has no function last"):
        validated(SCENARIO.replace("first", "last"))


def test_break_refuses_a_scenario_that_names_code():
    done = CliRunner().invoke(main, ["break", "6", "theirs.scenario"])
    assert (done.exit_code, Path("ran").exists()) == (2, False)
    assert REFUSED in done.output


def test_whatever_else_reads_a_scenario_refuses_it_too():
    """`predict`, the demos and the lab's "Watch my scenario" read it this way."""
    with pytest.raises(ScriptError, match=REFUSED):
        read_scenario(Path("theirs.scenario"))
    assert not Path("ran").exists()


def test_a_link_to_the_site_runs_no_code():
    (problem,) = page.run(SCENARIO, "link")["problems"]
    assert REFUSED in problem["why"]
    assert not Path("ran").exists()


def test_a_cluster_line_in_a_replay_runs_no_code():
    driver, said = ReplayDriver(Recording(Path("theirs.kvlab"))), []
    assert not asyncio.run(do_line("cluster nodes=3", driver, said.append, driver.why_not_do()))
    assert not Path("ran").exists()


@pytest.mark.processes
@pytest.mark.parametrize(
    "command",
    [
        ["break", "6", "theirs.scenario"],
        ["replay", "theirs.kvlab", "--plain"],
        ["grade", "class", "--chapter", "4", "--seed", "1"],
    ],
    ids=lambda command: command[0],
)
def test_a_collected_file_never_stands_in_for_a_module_that_this_machine_lacks(command):
    """Python and our libraries try these imports, and go on without them."""
    for name in ("msvcrt", "_winapi", "org", "numpy", "colorama", "attr", "attrs"):
        Path(f"{name}.py").write_text(MODULE + "raise ImportError")
    Path("class/Ann").mkdir(parents=True)
    Path("class/Ann", loader.chapter(4).piece).write_text("# not begun\n")
    environment = {**os.environ, "PYTHONPATH": str(ROOT)}
    done = subprocess.run(
        [sys.executable, "-m", "kvlab", *command],
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert "Traceback" not in done.stderr
    assert not Path("ran").exists()
