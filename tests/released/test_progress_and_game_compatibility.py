"""What came with 41dd21f1: a place on the path, defenses and casts, and links to games."""

import json
import shutil
import tarfile
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import msgspec
import pytest

from kvlab.trace.recording import Recording
from kvlab.web.game import Game
from tests.cases.fixtures import kvlab
from tests.helpers.archives import AS_DATA, unpacked_data
from tests.released.asking import is_within, passing, progress
from tests.released.freeze import promised

HERE = Path(__file__).parent
THEN = json.loads((HERE / "expected-41dd21f1.json").read_bytes())


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def unpack(kind):
    with tarfile.open(HERE / f"{kind}-41dd21f1.txz") as archive:
        archive.extractall(**AS_DATA)


@pytest.mark.long
def test_place_wins_and_days_stay_through_an_update(monkeypatch):
    unpack("workspace")
    monkeypatch.chdir("kv")
    then = THEN["workspace"]
    mine = {name: Path(name).read_bytes() for name in (*then["files"], "kvlab.txt")}
    assert "You have changed these" not in kvlab("init --update .").output
    assert {name: Path(name).read_bytes() for name in mine} == mine
    assert is_within(then["progress"], progress())
    assert {kvlab(f"break {key}").exit_code for key in then["wins"]} == {0}
    assert [kvlab(f"run mine-days/{day}.scenario --world sim").exit_code for day in (3, 4)] == [0, 1]


@pytest.mark.long
def test_win_from_before_the_first_folder_arrives_in_it(tmp_path, monkeypatch):
    unpack("bookmark")
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    kvlab("init first")
    monkeypatch.chdir("first")
    then = THEN["bookmark"]
    assert is_within(then["progress"], progress())
    assert Path(then["file"]).read_text() == then["win"]
    assert is_within(then["stays"], json.loads((tmp_path / "state/kvlab/book.json").read_bytes()))


@pytest.mark.long
def test_download_of_the_site_brings_its_wins(monkeypatch):
    shutil.copy(HERE / "workspace-41dd21f1.zip", "work.zip")
    kvlab("init --from work.zip kv")
    monkeypatch.chdir("kv")
    assert is_within(THEN["site"]["progress"], progress())
    assert [kvlab(f"break {key}").exit_code for key in (3, 4)] == [0, 0]


@pytest.mark.processes
def test_teachers_defense_cast_and_replicas_judge_as_they_did(tmp_path, monkeypatch):
    unpack("teacher")
    unpacked_data("41dd21f1-dynamo", tmp_path)
    monkeypatch.chdir("teacher")
    result = kvlab("check eager.toml --piece repair.py")
    assert (result.exit_code, THEN["teacher"]["dial"] in result.output) == (0, True), result.output
    assert passing("plain.toml --piece half.py") == ["answers"]
    assert passing("basket.toml --piece ../designs/shop.py") == ["answers", "keeps_both"]
    assert kvlab("check basket.toml --piece one_copy.py").exit_code == 1


@pytest.mark.parametrize("name", THEN["recordings"])
def test_each_field_of_a_recording_is_read_back(name):
    unpack("recordings")
    path = Path("recordings", f"{name}.kvlab")
    _, *stored = map(json.loads, path.read_bytes().splitlines())
    assert is_within(stored, json.loads(msgspec.json.encode(list(Recording(path)))))


@pytest.mark.long
def test_moves_of_each_link_still_win():
    for link in (*promised("links"), *(HERE / "links-41dd21f1.txt").read_text().split()):
        query, game = parse_qs(urlsplit(link).query), Game()
        [level] = query["level"]
        key = int(level.removesuffix("b")) if level[0].isdecimal() else level
        turn = game.open(key, second=level == f"{key}b", moves=query["move"])
        game.close()
        assert (turn.refusal, turn.view.phase) == ("", "won"), link
