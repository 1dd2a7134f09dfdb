"""What came with bb8ca54e: the reader's database, unfinished games, a cast's seed and a level's extras."""

import csv
import json
import shutil
import tarfile
from hashlib import sha256
from pathlib import Path

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.game.level import level_of
from kvlab.lab.game.checkpoints import Checkpoints
from kvlab.web.game import Game
from tests.cases.fixtures import kvlab
from tests.helpers.archives import AS_DATA
from tests.released.asking import is_within, progress, stored

HERE = Path(__file__).parent
THEN = json.loads((HERE / "expected-bb8ca54e.json").read_bytes())
BROWSER = json.loads((HERE / "browser-bb8ca54e.json").read_bytes())


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))


def unpack(kind):
    with tarfile.open(HERE / f"{kind}-bb8ca54e.txz") as archive:
        archive.extractall(**AS_DATA)


def text_of(file):
    return Path(file).read_text(encoding="utf-8")


def digests(files):
    return {name: sha256(Path(name).read_bytes()).hexdigest() for name in files}


@pytest.mark.processes
def test_database_stays_through_an_update_and_its_checks(monkeypatch):
    unpack("workspace")
    monkeypatch.chdir("kv")
    then = THEN["workspace"]
    assert is_within(then["progress"], progress())
    assert kvlab("init --update .").exit_code == 0
    assert is_within(then["progress"], progress())
    assert set(then["lines"]) <= set(stored("kvlab.txt").decode().splitlines())
    assert kvlab(f"break {then['win']}").exit_code == 0
    assert [kvlab(f"check {key}").exit_code for key in (then["passes"], f"mydb-{then['begun']}")] == [0, 1]
    assert digests(then["files"]) == then["files"]


@pytest.mark.processes
def test_download_of_the_site_brings_all_that_the_browser_had(monkeypatch):
    shutil.copy(HERE / "workspace-bb8ca54e.zip", "work.zip")
    assert kvlab("init --from work.zip kv").exit_code == 0
    monkeypatch.chdir("kv")
    assert is_within(THEN["site"]["progress"], progress())
    lines = {line.partition(" file=")[0] for line in text_of("kvlab.txt").splitlines()}  # a pass gets digests
    assert set(BROWSER["kvlab-progress"].splitlines()) <= lines
    for step in THEN["site"]["steps"]:
        stored = json.loads(BROWSER[f"kvlab-exercise-{step}"])
        assert text_of(f"mydb/{step}/{stored['file']}") == stored["text"]
    [earlier] = json.loads(BROWSER["kvlab-earlier-mydb-1"])
    assert text_of("mydb/mydb-1/mydb_1.1.bak") == earlier["text"]
    assert kvlab("check mydb-1").exit_code == 0


def assert_goes_on(level, checkpoint, then):
    game = Game()
    turn = game.open(int(level), checkpoint=checkpoint)
    game.close()
    assert (turn.refusal, list(turn.moves)) == ("", then["moves"])
    assert is_within(then, json.loads(turn.checkpoint))


@pytest.mark.parametrize("level", THEN["games"]["levels"])
def test_game_of_the_terminal_goes_on_with_its_tips_and_its_defense(level):
    unpack("games")
    assert_goes_on(level, Checkpoints(lambda: None).read(level), THEN["games"]["levels"][level])


def test_game_of_the_browser_goes_on():
    assert_goes_on("5", BROWSER["kvlab-game-5"], THEN["site"]["games"]["5"])


@pytest.mark.long
def test_win_of_an_unfinished_game_arrives_in_the_first_folder():
    unpack("games")
    assert kvlab("init first").exit_code == 0
    assert text_of("first/chapters/05_quorum/break.scenario") == THEN["games"]["win"]


@pytest.mark.processes
def test_teachers_case_is_fit_for_a_class_and_its_cast_has_its_seed(monkeypatch):
    unpack("teacher")
    monkeypatch.chdir("teacher")
    then = THEN["teacher"]
    result = kvlab("check hasty.toml --piece repair.py")
    assert result.exit_code == 0, result.output
    holding = [value for value in ("all", "none") if f"{then['dial']} = {value}" in result.output]
    assert holding == ["all"]  # only the level's `lost` tells them apart
    answers, waits = json.loads(kvlab("check hasty.toml --piece half.py --all --json").stdout)["checks"]
    assert answers["outcome"] == "passed"
    assert f"seed={then['seed']}" in waits["failure"]["scenario"].split()


def test_teachers_level_has_its_skew_and_its_extra_power():
    unpack("teacher")
    level = level_of(find_exercise(str(Path("teacher/hasty.toml").resolve())))
    [[extra]] = [one.extras for one in level.defense.rounds]
    assert extra.power == THEN["teacher"]["power"]
    assert extra.may.skew.nodes == level.may.skew.nodes == ("n1",)


@pytest.mark.processes
def test_class_gets_the_same_grades_with_its_correction_and_its_answer(monkeypatch):
    unpack("class")
    monkeypatch.chdir("class")
    then, grades = THEN["class"], Path("reports/mydb-1/grades.csv")
    grades.unlink()
    result = kvlab(f"grade handed-in list.csv --chapter mydb-1 --seed {then['seed']}")
    assert result.exit_code == 0, result.output
    assert list(csv.reader(text_of(grades).splitlines()))[1:] == then["grades"][1:]
