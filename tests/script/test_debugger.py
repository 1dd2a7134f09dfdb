"""`breakpoint()` stops in a saved run, and with --pdb. Wherever it can't, kvlab says where it does."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.chapters import chapter
from tests.projects.alone import ALONE

pytestmark = pytest.mark.usefixtures("design")


@pytest.fixture
def design(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("PYTHONBREAKPOINT", raising=False)
    stop = "breakpoint()\n        old = 1\n        self.store[key] ="
    Path("mine.py").write_text(ALONE.replace("self.store[key] =", stop))
    Path("x.scenario").write_text("cluster stage=mine.py\nput cart milk via n2\nexpect result = ok\n")


def kvlab(line: str, *typed: str) -> subprocess.CompletedProcess[str]:
    """Run it as a process: in a CliRunner, pdb gets other streams than it does for a person."""
    command, keys = [sys.executable, "-m", "kvlab", *line.split()], "".join(f"{one}\n" for one in typed)
    return subprocess.run(command, input=keys, capture_output=True, text=True, check=False)


@pytest.mark.processes
@pytest.mark.long
def test_breakpoint_stops_a_run_and_its_clock() -> None:
    done = kvlab("run x.scenario --world sim", "p key, value", "p self.now()", "n", "p self.now()", "c")
    assert done.returncode == 0, done.stderr
    assert "n2 is at a breakpoint" in done.stdout
    _, names, before, _, after, _ = done.stdout.split("(Pdb) ")
    assert (names, float(before)) == ("('cart', 'milk')\n", float(after))


@pytest.mark.processes
@pytest.mark.long
def test_leaving_the_debugger_ends_the_run_without_blaming_the_node() -> None:
    done = kvlab("run x.scenario --world sim", "q")
    assert (done.returncode, done.stderr.strip()) == (1, "You have left the debugger, so the run ends here.")
    assert done.stdout.endswith("(Pdb) ")


@pytest.mark.processes
@pytest.mark.long
def test_debugger_stays_out_of_json() -> None:
    done = kvlab("run x.scenario --world sim --json", "c")
    assert "(Pdb)" in done.stderr
    assert [json.loads(line) for line in done.stdout.splitlines()][-1]["holds"]


@pytest.mark.processes
@pytest.mark.long
@pytest.mark.parametrize("line", ["fuzz mine.py --seeds 1", "run x.scenario"])
def test_run_without_a_keyboard_names_the_one_that_stops(line: str) -> None:
    done = kvlab(line)
    assert "kvlab run FILE --world sim" in " ".join(done.stdout.split())
    assert "BdbQuit" not in done.stdout + done.stderr


@pytest.mark.processes
@pytest.mark.long
def test_advice_of_a_projects_check_leads_to_the_debugger() -> None:
    assert "with --pdb" in " ".join(kvlab("check always-open --piece mine.py").stdout.split())
    assert "(Pdb) True\n" in kvlab("check always-open --piece mine.py --pdb", "p key > ''", "q").stdout


@pytest.mark.processes
@pytest.mark.long
def test_debugger_of_a_chapter_answers_on_the_screen() -> None:
    right = chapter(1).file("solution.py").read_text(encoding="utf-8")
    Path("store.py").write_text(right.replace("expires_ms <= now_ms", "expires_ms < now_ms"), "utf-8")
    done = kvlab("check 1 --piece store.py --pdb --only an_item_is_gone_at_its_expiry", "p now_ms", "q")
    assert "(Pdb) 100\n" in done.stdout


@pytest.mark.parametrize("command", ["lab", "fuzz", "up"])
@pytest.mark.parametrize(("file", "player"), [("x.scenario", "run"), ("x.kvlab", "replay")])
def test_saved_run_is_not_read_as_a_design(command: str, file: str, player: str) -> None:
    done = CliRunner().invoke(main, [command, file])
    assert done.exit_code == 2
    assert f"`kvlab {player} {file}" in done.output
