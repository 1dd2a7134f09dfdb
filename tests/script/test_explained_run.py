"""`kvlab run --world sim` explains why a design fails."""

from __future__ import annotations

import json
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.explain.text.report import PRINTS_SHOWN, ROWS
from kvlab.script.validate import read_scenario
from tests.explain.small import explain
from tests.projects.alone import ALONE

pytestmark = pytest.mark.long

FILE = Path("x.scenario")
LOGGED = "s  put cart milk via n1"
WRONG_LINE = "return self.store.get(key)  -> None"


@pytest.fixture(autouse=True)
def _saved_failure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("mine.py").write_text(ALONE)
    lines = "put cart milk via n1\n" * 50 + "get cart via n2\ncheck linearizable\n"
    FILE.write_text(f"cluster stage=mine.py chance=named\n{lines}")


def run(*options: str, code: int = 1) -> str:
    done = CliRunner().invoke(main, ["run", str(FILE), "--world", "sim", *options], catch_exceptions=False)
    assert done.exit_code == code
    return done.output


def why():
    found = explain(read_scenario(FILE, trusted=True))
    assert found is not None
    return found


def change(file: Path, old: str, new: str) -> None:
    file.write_text(file.read_text().replace(old, new))


def test_saved_failure_shows_its_report_on_one_screen_and_its_steps_with_all() -> None:
    said = run()
    assert why().headline in " ".join(said.split())
    assert WRONG_LINE in said
    assert LOGGED not in said
    assert len(said.strip().splitlines()) <= ROWS
    steps = why().steps[-1].text
    assert (steps in said, steps in run("--all")) == (False, True)


def test_scenario_of_your_own_shows_each_line_and_then_the_report() -> None:
    change(FILE, " chance=named", "")
    report = run().rpartition(LOGGED)[2]
    assert why().headline in " ".join(report.split())
    assert WRONG_LINE in report


def test_last_prints_stand_above_the_report_and_options_show_them_all() -> None:
    change(Path("mine.py"), "self.store[key] =", "print('saving')\n        self.store[key] =")
    prints, _, report = run().strip().partition("\n\n")
    assert len(report.splitlines()) <= ROWS
    assert prints.count("n1, line 6: saving") == PRINTS_SHOWN
    assert ("50 lines" in prints, "--all" in prints) == (True, True)
    assert run("--all").count("n1, line 6: saving") == 50
    assert run("--diagram").count("n1 prints: saving") == 50


def test_repaired_design_shows_each_line() -> None:
    change(FILE, "via n2", "via n1")
    assert run(code=0).count(LOGGED) == 50


def test_wrong_line_comes_after_those_that_ran() -> None:
    change(FILE, "get cart via n2", "restart n2")
    assert run(code=2).count(LOGGED) == 50


def test_diagram_shows_each_line_the_proof_and_the_messages() -> None:
    said = run("--diagram")
    assert said.partition("the proof:")[0].count(LOGGED) == 50
    assert "|<---" in said.partition("the proof:")[2]
    assert why().events[-1].text not in said


def test_run_without_a_message_has_no_diagram() -> None:
    FILE.write_text("cluster stage=1\nexpect keys at n1 = 2\n")
    assert "client" not in run("--diagram")


def test_json_has_the_steps_of_the_explanation() -> None:
    report = json.loads(run("--json").splitlines()[-1])
    assert (report["why"], report["steps"]) == (json.loads(msgspec.json.encode(why().steps)), 52)


@pytest.mark.parametrize(("columns", "lines"), [(50, 16), (140, 50)])
def test_report_has_the_size_of_the_terminal(
    columns: int, lines: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", str(columns))
    monkeypatch.setenv("LINES", str(lines))
    rows = run().strip().splitlines()
    assert len(rows) < lines
    assert max(len(row) for row in rows if "kvlab run" not in row) <= columns
    assert (why().headline in rows) == (columns == 140)
