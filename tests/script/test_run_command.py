"""`kvlab run`: its exit codes, and what it prints for a person or a program."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from kvlab.cli.run import run_command
from kvlab.script.validate import read_scenario
from kvlab.trace.recording import Recording
from tests.helpers.worlds import failures_on_processes

SCENARIOS = sorted((Path(__file__).parent / "scenarios").glob("*.scenario"))


def kvlab_run(path: Path, *options: str) -> Result:
    result = CliRunner().invoke(run_command, [str(path), *options])
    assert result.exception is None or isinstance(result.exception, SystemExit), result.exception
    return result


@pytest.fixture
def scenario(tmp_path: Path) -> Path:
    return tmp_path / "x.scenario"


@pytest.mark.processes
def test_scenario_runs_on_real_processes() -> None:
    result = kvlab_run(SCENARIOS[0], "--world", "process")
    assert result.exit_code == 0, result.output


@pytest.mark.processes
def test_example_scenarios_hold_on_real_processes() -> None:
    assert failures_on_processes({path.stem: read_scenario(path) for path in SCENARIOS}) == {}


def test_scenario_that_holds_ends_with_0_and_prints_a_line_per_command(scenario: Path) -> None:
    scenario.write_text('cluster stage=4\nsay "Watch."\nput cart:42 milk via n3\nexpect result = ok\n')
    result = kvlab_run(scenario, "--world", "sim")
    assert result.exit_code == 0
    lines = [line for line in result.stdout.splitlines() if line]
    assert lines[0] == "    Watch."
    assert lines[1].startswith("  0.00s  put cart:42 milk via n3")
    assert " ok " in lines[1]
    assert "everything is as expected" in lines[-1]
    assert "\x1b" not in result.stdout  # no colors in a pipe


def test_scenario_that_fails_ends_with_1_and_prints_a_command_to_repeat_it(scenario: Path) -> None:
    scenario.write_text("cluster stage=4\nput k milk\nexpect get k = bread\n")
    result = kvlab_run(scenario, "--world", "sim", "--seed", "7")
    assert result.exit_code == 1
    assert f"{scenario}, line 3 fails" in result.stdout
    assert "expected  get k = bread" in result.stdout
    assert "found     milk via" in result.stdout
    assert "put k milk via n1" in result.stdout
    assert f"kvlab run {scenario} --world sim --seed 7" in result.stdout


def test_scenario_with_mistakes_ends_with_2_before_anything_starts(scenario: Path) -> None:
    scenario.write_text("cluster stage=4\nkil n1\nexpect hints total = 0\n")
    result = kvlab_run(scenario)
    assert result.exit_code == 2
    assert result.stdout == ""
    assert "line 2: there is no command kil" in result.stderr
    assert "line 3: stage 4, replication, has no hints. That comes with stage 8" in result.stderr
    assert "Fix 2 lines of" in result.stderr


@pytest.mark.long
def test_only_ten_mistakes_are_shown_and_the_rest_counted(scenario: Path) -> None:
    scenario.write_text("cluster stage=4\n" + "kil n1\n" * 300)
    result = kvlab_run(scenario)
    assert result.exit_code == 2
    assert result.stderr.count("there is no command kil") == 10
    assert "... and 290 more lines like these" in result.stderr
    assert "Fix 300 lines of" in result.stderr


def test_design_is_not_read_as_a_scenario(tmp_path: Path) -> None:
    (file := tmp_path / "mydb_1.py").write_text("import kvlab\n")
    result = kvlab_run(file)
    assert (result.exit_code, "is Python" in " ".join(result.stderr.split())) == (2, True)


@pytest.mark.parametrize(
    ("data", "what"),
    [
        (b'{"kvlab":1,"stage":4,"config":{}}\n' + b'{"type":"NodeKilled"}\n' * 50, "a recording of a run"),
        (b"\x7fELF\x02\x01\x01\0\0\n\0\xff\n" * 50, "not a scenario: it contains a NUL byte."),
    ],
)
def test_file_that_is_no_scenario_is_refused_in_one_sentence(scenario: Path, data: bytes, what: str) -> None:
    scenario.write_bytes(data)
    result = kvlab_run(scenario)
    assert result.exit_code == 2
    assert f"{scenario} is {what}" in result.stderr
    assert "begins with a line such as `cluster stage=4`" in result.stderr
    assert len(result.stderr.splitlines()) == 1


def test_huge_scenario_is_refused_at_once(scenario: Path) -> None:
    scenario.write_bytes(b"cluster stage=1\n" + b"heal\n" * 2_000_000)
    result = kvlab_run(scenario)
    assert result.exit_code == 2
    assert f"can't read {scenario}: it's larger than 10 MB" in result.stderr


@pytest.mark.processes
def test_times_of_steps_and_of_the_run_come_from_one_clock(scenario: Path) -> None:
    scenario.write_text("cluster stage=4\nwait 100ms\nwait 200ms\n")
    result = kvlab_run(scenario, "--world", "process")
    times = [float(seconds) for seconds in re.findall(r"(\d+\.\d\d)s", result.stdout)]
    assert len(times) == 4
    first, second, begun, ended = times
    assert begun <= first < second < ended
    assert first - begun < second - first  # the nodes would take longer to start
    lines = [json.loads(line) for line in kvlab_run(scenario, "--world", "sim", "--json").stdout.splitlines()]
    assert lines[0]["at_ms"] == lines[-1]["began_ms"]
    assert lines[-1]["took_ms"] == lines[0]["took_ms"] + lines[1]["took_ms"]


def test_command_that_makes_no_sense_when_its_turn_comes_ends_with_2(scenario: Path) -> None:
    scenario.write_text("cluster stage=4\nresume n1\n")
    result = kvlab_run(scenario, "--world", "sim")
    assert result.exit_code == 2
    assert "line 2: cannot resume n1" in result.stderr


def test_missing_file_ends_with_2(scenario: Path) -> None:
    result = kvlab_run(scenario)
    assert result.exit_code == 2
    assert "can't read" in result.stderr


def test_json_has_one_object_per_line(scenario: Path) -> None:
    scenario.write_text('cluster stage=4\nsay "Watch."\nput k milk via k#1\nexpect get k = bread\n')
    result = kvlab_run(scenario, "--world", "sim", "--json")
    assert result.exit_code == 1
    lines = [json.loads(line) for line in result.stdout.splitlines()]
    assert [line["type"] for line in lines] == ["say", "step", "step", "step", "report"]
    assert lines[2]["command"] == "put k milk via k#1"
    assert lines[2]["outcome"] == "ok"
    assert list(lines[2]["nodes"]) == ["k#1"]
    assert lines[-1]["holds"] is False
    assert lines[-1]["line"] == 4


@pytest.mark.long
def test_same_seed_prints_exactly_the_same_run(scenario: Path) -> None:
    scenario.write_text("cluster stage=4\nload 100/s for 1s\nget key:1\n")
    first, again, other = (kvlab_run(scenario, "--world", "sim", "--seed", seed).stdout for seed in "112")
    assert first == again != other


@pytest.mark.processes
def test_full_disk_ends_the_recording_but_not_the_run(scenario: Path, tmp_path: Path) -> None:
    resource = pytest.importorskip("resource")
    puts = "".join(f"put k{i} {i}\n" for i in range(100))
    scenario.write_text(f"cluster stage=4 nodes=3\n{puts}expect get k99 = 99\n")
    file = tmp_path / "x.kvlab"
    soft, hard = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (20_000, hard))
    try:
        result = kvlab_run(scenario, "--world", "process", "--record", str(file))
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, (soft, hard))
    assert result.exit_code == 0, result.output
    assert result.stderr == f"kvlab: the recording {file} is incomplete: File too large\n"
    assert len(list(Recording(file))) > 10


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="this system has no disk that is always full")
def test_recording_that_cannot_begin_is_refused_before_anything_starts(scenario: Path) -> None:
    scenario.write_text("cluster stage=4\nput k milk\n")
    result = kvlab_run(scenario, "--record", "/dev/full")
    assert (result.exit_code, result.stdout) == (2, "")
    assert result.stderr == "kvlab run: cannot record to /dev/full: No space left on device\n"
