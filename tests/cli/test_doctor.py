"""kvlab doctor finds problems, says how to fix them, and changes nothing."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import psutil
import pytest
from click.testing import CliRunner

from kvlab.cli import doctor
from kvlab.cli.doctor import Diagnosis, Health
from tests.process.up import Up

# -- versions -----------------------------------------------------------------------------------


def versions(**installed: str) -> Callable[[str], str | None]:
    return installed.get


def test_missing_or_old_package_fails_and_names_the_command_to_install_it() -> None:
    findings = list(doctor.check_dependencies(["click<9,>=8.1", "mmh3<6,>=5"], versions(click="7.1")))
    assert [finding.verdict for finding in findings] == [Health.FAILED, Health.FAILED]
    assert "7.1 doesn't fit <9,>=8.1" in findings[0].says
    assert "pip install 'mmh3<6,>=5'" in findings[1].fix


def test_missing_uvloop_fails_because_no_node_starts_without_it() -> None:
    requirement = 'uvloop<1,>=0.21; sys_platform != "win32"'
    (finding,) = doctor.check_dependencies([requirement], versions())
    assert finding.verdict is Health.FAILED
    (finding,) = doctor.check_dependencies([requirement], versions(uvloop="0.23.0"))
    assert finding == Diagnosis("uvloop", Health.OK, "0.23.0")


def test_clone_without_an_installation_is_a_warning() -> None:
    (finding,) = doctor.check_dependencies([])
    assert finding.verdict is Health.WARNING
    assert "pip install -e ." in finding.fix


@pytest.mark.parametrize(
    ("version", "verdict"),
    [((3, 13), Health.FAILED), ((3, 14), Health.OK), ((3, 15), Health.OK), ((3, 16), Health.WARNING)],
)
def test_python_is_new_enough_and_tested(version: tuple[int, int], verdict: Health) -> None:
    assert doctor.check_python(version).verdict is verdict


def test_slow_python_is_a_warning_but_not_a_distribution_python() -> None:
    slow = doctor.check_optimized("'--prefix=/opt/python'", "/opt/python")
    assert slow.verdict is Health.WARNING
    assert "a fifth slower" in slow.says
    assert "--enable-optimizations" in slow.fix
    fast = doctor.check_optimized("'--enable-optimizations' '--with-lto'", "/usr/local")
    debian = doctor.check_optimized("'--enable-shared' '--prefix=/usr'", "/usr")
    elsewhere = doctor.check_optimized(None)
    assert {fast.verdict, debian.verdict, elsewhere.verdict} == {Health.OK}


# -- the machine --------------------------------------------------------------------------------


@pytest.mark.processes
def test_this_machine_can_connect_and_pause_processes() -> None:
    assert doctor.check_loopback().verdict is Health.OK
    assert [finding.verdict for finding in doctor.check_child()] == [Health.OK, Health.OK]


@pytest.mark.processes
def test_doctor_ends_its_child_process() -> None:
    before = {child.pid for child in psutil.Process().children()}
    list(doctor.check_child())
    assert {child.pid for child in psutil.Process().children()} <= before


@pytest.mark.processes
def test_python_that_cannot_start_is_a_failure(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(sys, "executable", str(tmp_path / "no-python"))
    (finding,) = doctor.check_child()
    assert finding.verdict is Health.FAILED
    dies = tmp_path / "dies"
    dies.write_text("#!/bin/sh\nexit 3\n")
    dies.chmod(0o755)
    monkeypatch.setattr(sys, "executable", str(dies))
    (finding,) = doctor.check_child()
    assert finding.verdict is Health.FAILED
    assert "try it by hand" in finding.fix


def test_port_in_use_is_named_and_another_suggested() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        finding = doctor.check_ports(first=port, count=1)
    assert finding.verdict is Health.WARNING
    assert str(port) in finding.says
    assert "--port" in finding.fix


@pytest.mark.parametrize(
    ("limit", "verdict"),
    [(None, Health.OK), (1024, Health.OK), (100, Health.WARNING), (20, Health.FAILED)],
)
def test_low_limit_of_open_files_is_a_warning_or_a_failure(limit: int | None, verdict: Health) -> None:
    assert doctor.check_open_files(limit).verdict is verdict


@pytest.mark.parametrize(
    ("free_mb", "verdict"),
    [(8000, Health.OK), (400, Health.WARNING), (100, Health.FAILED)],
)
def test_little_memory_is_a_warning_or_a_failure(free_mb: int, verdict: Health) -> None:
    assert doctor.check_memory(free_mb).verdict is verdict


def test_check_that_needs_psutil_is_a_warning_without_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "psutil", None)
    assert doctor.with_psutil("leftovers", doctor.check_leftovers).verdict is Health.WARNING


def test_redis_cli_is_optional() -> None:
    assert doctor.check_redis_cli(lambda _: None).verdict is Health.WARNING
    assert doctor.check_redis_cli(lambda name: f"/bin/{name}").says == "/bin/redis-cli"


def test_doctor_says_whether_other_users_can_use_a_cluster() -> None:
    assert "can't use your clusters" in doctor.check_other_users(refused=True).says
    assert "start them with --password" in doctor.check_other_users(refused=False).says


# -- the terminal -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("columns", "lines", "verdict"),
    [(80, 24, Health.OK), (79, 24, Health.WARNING), (80, 23, Health.WARNING), (40, 10, Health.WARNING)],
)
def test_terminal_below_80x24_is_a_warning(columns: int, lines: int, verdict: Health) -> None:
    assert doctor.check_terminal(True, columns, lines).verdict is verdict
    assert doctor.check_terminal(False, columns, lines).verdict is Health.OK


def test_doctor_says_how_to_reset_a_broken_terminal() -> None:
    assert "type: reset" in doctor.check_terminal(True, 80, 24).says
    assert "`reset`" in CliRunner().invoke(doctor.doctor_command, ["--help"]).output


@pytest.mark.parametrize(
    ("env", "verdict"),
    [
        ({"TERM": "xterm-256color"}, Health.OK),
        ({"TERM": "xterm", "COLORTERM": "truecolor"}, Health.OK),
        ({"TERM": "vt100"}, Health.WARNING),
        ({"TERM": "dumb"}, Health.WARNING),
        ({}, Health.WARNING),
        ({"TERM": "dumb", "NO_COLOR": "1"}, Health.OK),
    ],
)
def test_few_colors_are_a_warning_unless_you_turned_them_off(env: dict[str, str], verdict: Health) -> None:
    assert doctor.check_colors(True, env).verdict is verdict


def test_output_that_is_not_utf8_is_a_warning() -> None:
    assert doctor.check_utf8("utf-8").verdict is Health.OK
    assert doctor.check_utf8("UTF8").verdict is Health.OK
    assert doctor.check_utf8("ANSI_X3.4-1968").verdict is Health.WARNING


# -- leftovers ----------------------------------------------------------------------------------

# This process looks like a node, because the doctor finds nodes by their command line. It prints its process
# id and waits until its standard input closes.
FAKE_NODE = "import os, sys; print(os.getpid(), flush=True); sys.stdin.read()"


def fake_node(tmp_path: Path) -> list[str]:
    program = tmp_path / "fake_node.py"
    program.write_text(FAKE_NODE)
    return [sys.executable, str(program), doctor.NODE_MODULE]


@pytest.mark.processes
def test_node_of_a_running_cluster_is_not_left_over(tmp_path: Path) -> None:
    with subprocess.Popen(
        fake_node(tmp_path), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as node:
        assert node.stdout is not None
        node.stdout.readline()
        assert node.pid in {process.pid for process in doctor.node_processes()}
        assert not doctor.is_orphan(psutil.Process(node.pid))


@pytest.mark.processes
def test_node_without_a_cluster_is_named_but_not_killed(tmp_path: Path) -> None:
    # A shell starts the node in the background and ends. Its standard input stays open until we close it.
    line = 'exec 3<&0; "$0" "$1" "$2" <&3 &'
    shell = subprocess.Popen(
        ["/bin/sh", "-c", line, *fake_node(tmp_path)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    with shell:
        assert shell.stdin is not None
        assert shell.stdout is not None
        orphan = psutil.Process(int(shell.stdout.readline()))
        shell.wait(timeout=10)
        finding = doctor.check_leftovers()
        assert finding.verdict is Health.WARNING
        assert str(orphan.pid) in finding.fix.partition("kill ")[2].split()
        assert orphan.is_running()
        shell.stdin.close()
        orphan.wait(timeout=10)


@pytest.fixture
def temporary(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Use an empty folder for temporary files."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    return tmp_path


def dead_pid() -> int:
    with subprocess.Popen(["true"]) as child:
        pass
    return child.pid


def logs(folder: Path, *names: str) -> Path:
    folder.mkdir()
    for name in names or ("n1.log", "n12.log"):
        (folder / name).write_text("a line of a log")
    return folder


@pytest.mark.processes
def test_logs_of_a_dead_cluster_are_removed_only_if_you_ask(temporary: Path) -> None:
    assert doctor.check_logs() == Diagnosis("old logs", Health.OK, "none")
    left = logs(temporary / f"kvlab-{dead_pid()}-a1_b")
    finding = doctor.check_logs()
    assert finding.verdict is Health.WARNING
    assert str(left) in finding.says
    assert "kvlab doctor --clean" in finding.fix
    assert left.exists()
    result = CliRunner().invoke(doctor.doctor_command, ["--clean"])
    assert (result.exit_code, result.output) == (0, f"removed {left}\n")
    assert list(temporary.iterdir()) == []
    assert "There are no old logs" in CliRunner().invoke(doctor.doctor_command, ["--clean"]).output


@pytest.mark.processes
def test_clean_removes_only_logs_of_dead_clusters(temporary: Path) -> None:
    dead = dead_pid()
    logs(temporary / f"kvlab-{os.getpid()}-alive")
    logs(temporary / f"kvlab-{dead}-diary", "n1.log", "diary.txt")
    logs(temporary / "kvlab-notes")
    logs(temporary / f"mykvlab-{dead}-x")
    (temporary / f"kvlab-{dead}-file").write_text("")
    logs(temporary / "elsewhere")
    (temporary / f"kvlab-{dead}-link").symlink_to(temporary / "elsewhere")
    (temporary / f"kvlab-{dead}-nested").mkdir()
    (temporary / f"kvlab-{dead}-nested" / "n1.log").mkdir()
    before = sorted(temporary.rglob("*"))
    assert doctor.check_logs().verdict is Health.OK
    list(doctor.clean())
    assert sorted(temporary.rglob("*")) == before


@pytest.mark.processes
def test_clean_also_removes_the_disks_of_a_dead_durable_cluster(temporary: Path) -> None:
    left = logs(temporary / f"kvlab-{dead_pid()}-x", "n1.log", "n1.sqlite", "n1.sqlite-wal", "n1.sqlite-shm")
    assert list(doctor.clean()) == [f"removed {left}"]


def test_new_process_with_the_same_number_does_not_keep_old_logs(temporary: Path) -> None:
    left = logs(temporary / f"kvlab-{os.getpid()}-x")
    long_ago = psutil.Process().create_time() - 3600
    os.utime(left, (long_ago, long_ago))
    assert str(left) in doctor.check_logs().says


@pytest.mark.processes
def test_doctor_finds_the_logs_of_a_killed_cluster(temporary: Path) -> None:
    with Up(temporary, "1", "--json") as cluster:
        cluster.ready(1)
        assert doctor.check_logs().verdict is Health.OK  # the cluster is running
        cluster.process.kill()
        cluster.process.wait()
        cluster.assert_no_process_is_left()
    (left,) = temporary.iterdir()
    assert str(left) in doctor.check_logs().says
    assert list(doctor.clean()) == [f"removed {left}"]


# -- the command --------------------------------------------------------------------------------


@pytest.mark.long
def test_exit_code_is_0_with_warnings_and_1_with_a_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    fine = Diagnosis("python", Health.OK, "3.12")
    missing = Diagnosis("redis-cli", Health.WARNING, "not there", "install it")
    broken = Diagnosis("loopback", Health.FAILED, "down", "bring it up")
    runner = CliRunner()

    monkeypatch.setattr(doctor, "examine", lambda: iter([fine, missing]))
    result = runner.invoke(doctor.doctor_command)
    assert result.exit_code == 0
    assert "-> install it" in result.output

    monkeypatch.setattr(doctor, "examine", lambda: iter([fine, broken, missing]))
    result = runner.invoke(doctor.doctor_command)
    assert result.exit_code == 1
    assert "doesn't work here yet" in result.output

    result = runner.invoke(doctor.doctor_command, ["--json"])
    assert result.exit_code == 1
    report = json.loads(result.output)
    assert report["verdict"] == "failed"
    assert report["findings"][1] == {
        "check": "loopback",
        "verdict": "failed",
        "says": "down",
        "fix": "bring it up",
    }


@pytest.mark.processes
def test_nothing_fails_on_this_machine() -> None:
    findings = list(doctor.examine())
    assert [finding for finding in findings if finding.verdict is Health.FAILED] == []
    assert all(bool(finding.fix) == (finding.verdict is not Health.OK) for finding in findings)
    assert len({finding.check for finding in findings}) == len(findings)


@pytest.mark.processes
def test_doctor_does_not_import_the_packages_that_it_checks() -> None:
    """If one were missing, the doctor couldn't start and say so."""
    looked_for = {"mmh3", "psutil", "uvloop", "textual"}
    code = f"import sys, kvlab.cli.doctor; print({looked_for} & set(sys.modules))"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout == "set()\n"
