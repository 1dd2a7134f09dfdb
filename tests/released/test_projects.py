"""Work on a project keeps its checks, and a teacher's project file gives the same grades."""

from __future__ import annotations

import csv
import json
import tarfile
from dataclasses import dataclass
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from tests.helpers.archives import AS_DATA
from tests.released import offers
from tests.released.asking import stored
from tests.released.freeze import promised

PROJECT_PIECES = ("projects/too-big/too_big.py", "projects/corner/corner.py")
CORNER_CHECKS = ["answers", "shares", "restart", "clocks", "idle", "messages", "time", "data", "away"]


@dataclass
class Then:
    """What a release said about the workspace and the class that it wrote."""

    chapter: str  # the solved one
    piece: str
    too_big_checks: set[str]  # those that passed
    corner_checks: list[str]
    grades: list[list[str]]
    answers: list[str]


RELEASES = {
    "ac4810b7": Then(
        chapter="4",
        piece="chapters/04_replication/placement.py",
        too_big_checks={"answers", "shares"},
        corner_checks=CORNER_CHECKS,
        grades=[["Ann Lee", "0070", "9"], ["Ben Okafor", "0071", "2.5"], ["Cleo Cruz", "0072", "9"]],
        answers=["Cleo Cruz", "ignore"],
    ),
    "0df62988": Then(
        chapter="3",
        piece="chapters/03_ring/ring.py",
        too_big_checks={
            "answers",
            "shares",
            "survives_a_restart",
            "is_quiet_at_night",
            "serves_many_at_once",
        },
        corner_checks=[*CORNER_CHECKS, "keeps_the_milk"],
        grades=[
            ["Ines Marlow", "0080", "10"],
            ["Tomas Brandvik", "0081", "2.5"],
            ["Yara Quill", "0082", "10"],
        ],
        answers=["Yara Quill", "ignore"],
    ),
}


@pytest.fixture(params=RELEASES)
def then(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Then:
    """Go into the workspace of a release, which has its class next to it."""
    for kind in ("workspace", "class"):
        with tarfile.open(Path(__file__).parent / f"{kind}-{request.param}.txz") as archive:
            archive.extractall(tmp_path, **AS_DATA)
    monkeypatch.chdir(tmp_path / "kv")
    return RELEASES[request.param]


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


@pytest.mark.long
def test_update_keeps_the_pieces_the_hints_and_the_progress(then: Then) -> None:
    failure = "failures/too_big_survives_a_death.scenario"
    kept = [Path(name) for name in (then.piece, *PROJECT_PIECES, "kvlab.txt", failure)]
    before = [stored(path) for path in kept]
    for _ in ("as it is", "after an update"):
        progress = json.loads(kvlab("progress", "--json"))
        assert [number for number, done in progress["chapters"].items() if any(done.values())] == [
            then.chapter
        ]
        assert not any(
            progress["projects"][name]["build"] for name in ("always-open", "too-big", "gift-card")
        )
        kvlab("init", "--update", ".")
    assert [stored(path) for path in kept] == before


@pytest.mark.long
@pytest.mark.usefixtures("then")
def test_saved_failure_of_a_project_still_fails() -> None:
    kvlab("init", "--update", ".")
    said = kvlab("run", "failures/too_big_survives_a_death.scenario", "--world", "sim", "--json", exit_code=1)
    assert json.loads(said.splitlines()[-1])["holds"] is False


@pytest.mark.processes
def test_pieces_pass_the_checks_that_they_passed(then: Then) -> None:
    kvlab("init", "--update", ".")
    assert then.too_big_checks <= set(passed("too-big", exit_code=1))
    assert passed("../class/corner.toml", "--all") == then.corner_checks
    kvlab("check", then.chapter)


@pytest.mark.processes
def test_class_gets_the_same_grades_for_its_teachers_project(
    then: Then, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir("../class")
    reports = Path("reports/project-corner")
    (reports / "grades.csv").unlink()
    kvlab("grade", "submissions", "list.csv", "--project", "corner.toml", "--seed", "4711")
    assert rows(reports / "grades.csv") == then.grades
    assert sorted(row[1] for row in rows(reports / "answers.csv")) == then.answers


def test_projects_keep_their_settings_and_the_names_of_their_checks() -> None:
    gone = sorted(set(promised("projects")) - set(offers.projects()))
    assert not gone, "These are gone:\n" + "\n".join(gone)
