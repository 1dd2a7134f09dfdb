"""A run in which the code of a node has crashed never ends with exit code 0, whichever command ran it."""

from __future__ import annotations

import json
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from kvlab.cli import main
from kvlab.course.chapters import chapter

DESIGN = """import kvlab
class Mine(kvlab.Node):
    promises = []
    survives = ["restart"]
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
"""
AT_ONCE = "    async def run(self):\n        1 / 0\n"
AT_A_RESTART = (
    "    def __init__(self):\n        assert self.me != 'n3' or not self.disk\n        self.disk['a'] = 1\n"
)
WORLDS = ["sim", pytest.param("process", marks=pytest.mark.processes)]


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def kvlab(line: str, methods: str, scenario: str = "", typed: str = "") -> Result:
    Path("mine.py").write_text(DESIGN + methods, encoding="utf-8")
    Path("s.scenario").write_text(f"cluster stage=mine.py nodes=3\n{scenario}\n", encoding="utf-8")
    return CliRunner().invoke(main, line.split(), input=typed, catch_exceptions=False)


def said(result: Result) -> str:
    return " ".join(result.output.split())


@pytest.mark.parametrize("world", WORLDS)
def test_scenario_runs_to_its_end_after_a_crash_and_then_fails(world: str) -> None:
    result = kvlab(f"run s.scenario --world {world}", AT_ONCE, "put a 1\nexpect get a = 1")
    assert result.exit_code == 1
    assert "expect get a = 1 yes s.scenario fails" in said(result)
    assert "line 10: ZeroDivisionError" in said(result).partition("s.scenario fails")[2]


def test_json_report_of_a_crash_has_the_keys_of_any_failure() -> None:
    result = kvlab("run s.scenario --world sim --json", AT_ONCE, "put a 1")
    report = json.loads(result.stdout.splitlines()[-1])
    assert (result.exit_code, report["holds"], report["line"]) == (1, False, 0)
    assert "line 10" in report["found"]


def test_line_that_fails_after_a_crash_is_still_named() -> None:
    assert "line 2 fails" in said(kvlab("run s.scenario --world sim", AT_ONCE, "expect get a = 1"))


@pytest.mark.parametrize("world", WORLDS)
def test_crash_in_a_restart_that_was_set_for_later_fails_the_scenario(world: str) -> None:
    result = kvlab(f"run s.scenario --world {world}", AT_A_RESTART, "kill n3\nat 1ms restart n3")
    assert result.exit_code == 1
    assert "line 10: AssertionError" in said(result).partition("found")[2]


@pytest.mark.processes
def test_process_that_the_design_ends_fails_the_scenario() -> None:
    ends = "    async def get(self, key):\n        import signal\n        signal.raise_signal(9)\n"
    result = kvlab("run s.scenario --world process", ends, "get a via n1")
    assert result.exit_code == 1
    assert "found n1 has stopped" in said(result)


@pytest.mark.long
def test_fuzzer_finds_a_crash_in_a_restart_and_its_saved_run_fails_too() -> None:
    result = kvlab("fuzz mine.py --seeds 1", AT_A_RESTART)
    assert result.exit_code == 1
    assert "line 10: AssertionError" in said(result).partition("operations")[0]
    assert kvlab("run fuzz-mine-1.scenario --world sim", AT_A_RESTART).exit_code == 1


@pytest.mark.processes
def test_fuzzer_finds_a_crash_while_real_processes_start() -> None:
    result = kvlab("fuzz mine.py nodes=1 --seeds 1 --world process --faults skew", AT_ONCE)
    assert result.exit_code == 1
    assert "line 10: ZeroDivisionError" in said(result)


@pytest.mark.parametrize("line", ["scorecard mine.py", "scorecard mine.py --json"])
@pytest.mark.long
def test_scorecard_prints_its_row_and_then_names_the_crash(line: str) -> None:
    result = kvlab(line, AT_ONCE)
    assert result.exit_code == 1
    assert "mine.py" in result.stdout
    assert "n1 has a bug: mine.py, line 10" in result.stderr


@pytest.mark.long
@pytest.mark.parametrize(("methods", "code"), [(AT_ONCE, 1), ("", 0)])
def test_plain_lab_ends_with_1_after_a_crash(methods: str, code: int) -> None:
    assert kvlab("lab mine.py --plain --world sim", methods, typed="put a 1\n").exit_code == code


@pytest.mark.long
def test_plain_lab_remembers_a_crash_in_a_cluster_that_was_replaced() -> None:
    fails = "    async def get(self, key):\n        1 / 0\n"
    result = kvlab("lab mine.py --plain --world sim", fails, typed="get a\ncluster nodes=3\nput a 1\n")
    assert result.exit_code == 1
    assert "ZeroDivisionError" in result.stderr


@pytest.mark.long
def test_plain_demo_ends_with_1_after_a_crash_that_no_expectation_notices() -> None:
    once = """
real_get, crashed = Store.get, []
def get(self, key, *more):
    if key == b"odd":
        1 / 0
    return real_get(self, key, *more)
Store.get = get
"""
    Path("piece.py").write_text(chapter(1).file("solution.py").read_text(encoding="utf-8") + once, "utf-8")
    result = kvlab("demo 1 --plain --world sim --piece piece.py", "", typed="get odd\n")
    assert "This step failed" not in result.stdout
    assert result.exit_code == 1
    assert "ZeroDivisionError" in result.stderr.splitlines()[-1]


@pytest.mark.processes
def test_up_ends_with_1_if_a_node_has_crashed_in_the_meantime() -> None:
    Path("mine.py").write_text(DESIGN + AT_ONCE, encoding="utf-8")
    command = [sys.executable, "-m", "kvlab", "up", "mine.py", "--nodes", "1"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as up:
        assert up.stdout is not None
        try:
            assert any("has a bug" in line for line in up.stdout)
        finally:
            up.send_signal(signal.SIGTERM)
        assert up.wait() == 1
