"""Work on a project keeps its checks, and a teacher's project file gives the same grades."""

from __future__ import annotations

import csv
import json
import tarfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from tests.helpers.archives import AS_DATA
from tests.released import offers
from tests.released.freeze import promised

PIECES = ("chapters/04_replication/placement.py", "projects/too-big/too_big.py", "projects/corner/corner.py")
CORNER_CHECKS = ["answers", "shares", "restart", "clocks", "idle", "messages", "time", "data", "away"]


@pytest.fixture(autouse=True)
def in_the_old_workspace(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for kind in ("workspace", "class"):
        with tarfile.open(Path(__file__).parent / f"{kind}-ac4810b7.txz") as archive:
            archive.extractall(tmp_path, **AS_DATA)
    monkeypatch.chdir(tmp_path / "kv")


def kvlab(*arguments: str, exit_code: int = 0) -> str:
    done = CliRunner().invoke(main, arguments)
    assert done.exit_code == exit_code, done.output
    return done.stdout


def passed(*arguments: str, exit_code: int = 0) -> list[str]:
    checks = json.loads(kvlab("check", *arguments, "--json", exit_code=exit_code))["checks"]
    return [check["name"] for check in checks if check["outcome"] == "passed"]


def rows(path: Path) -> list[list[str]]:
    with path.open(encoding="utf-8-sig", newline="") as file:
        return list(csv.reader(file))[1:]


def test_update_keeps_the_pieces_the_hints_and_the_progress() -> None:
    kept = [Path(name) for name in (*PIECES, "kvlab.txt", "failures/too_big_survives_a_death.scenario")]
    before = [path.read_bytes() for path in kept]
    for _ in ("as it is", "after an update"):
        progress = json.loads(kvlab("progress", "--json"))
        assert [number for number, done in progress["chapters"].items() if any(done.values())] == ["4"]
        assert not any(
            progress["projects"][name]["build"] for name in ("always-open", "too-big", "gift-card")
        )
        kvlab("init", "--update", ".")
    assert [path.read_bytes() for path in kept] == before


def test_saved_failure_of_a_project_still_fails() -> None:
    kvlab("init", "--update", ".")
    said = kvlab("run", "failures/too_big_survives_a_death.scenario", "--world", "sim", "--json", exit_code=1)
    assert json.loads(said.splitlines()[-1])["holds"] is False


@pytest.mark.processes
def test_pieces_pass_the_checks_that_they_passed() -> None:
    kvlab("init", "--update", ".")
    assert {"answers", "shares"} <= set(passed("too-big", exit_code=1))
    assert passed("../class/corner.toml", "--all") == CORNER_CHECKS
    kvlab("check", "4")


@pytest.mark.processes
def test_class_gets_the_same_grades_for_its_teachers_project(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir("../class")
    reports = Path("reports/project-corner")
    (reports / "grades.csv").unlink()
    kvlab("grade", "submissions", "list.csv", "--project", "corner.toml", "--seed", "4711")
    assert rows(reports / "grades.csv") == [
        ["Ann Lee", "0070", "9"],
        ["Ben Okafor", "0071", "2.5"],
        ["Cleo Cruz", "0072", "9"],
    ]
    assert sorted(row[1] for row in rows(reports / "answers.csv")) == ["Cleo Cruz", "ignore"]


def test_projects_keep_their_settings_and_the_names_of_their_checks() -> None:
    gone = sorted(set(promised("projects")) - set(offers.projects()))
    assert not gone, "These are gone:\n" + "\n".join(gone)
