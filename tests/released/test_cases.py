"""What came with 05cd8c52: wins, repairs, a teacher's case with its level, and recordings of trees."""

import json
import shutil
import tarfile
from pathlib import Path

import msgspec
import pytest

from kvlab.trace.recording import Recording
from tests.cases.fixtures import kvlab
from tests.helpers.archives import AS_DATA
from tests.released import offers
from tests.released.asking import is_within, passing, progress, stored
from tests.released.freeze import promised

HERE = Path(__file__).parent
THEN = json.loads((HERE / "expected-05cd8c52.json").read_bytes())


@pytest.fixture
def enter(tmp_path, monkeypatch):
    def unpack(kind):
        with tarfile.open(HERE / f"{kind}-05cd8c52.txz") as archive:
            archive.extractall(tmp_path, **AS_DATA)
        monkeypatch.chdir(*tmp_path.iterdir())

    return unpack


def test_level_takes_the_settings_that_it_took():
    assert set(promised("levels")) <= set(offers.levels())


@pytest.mark.long
def test_wins_stay_through_an_update_and_still_win(enter):
    enter("workspace")
    mine = {name: stored(name) for name in (*THEN["workspace"]["files"], "kvlab.txt")}
    assert "You have changed these" not in kvlab("init --update .").output
    assert {name: stored(name) for name in mine} == mine
    assert is_within(THEN["workspace"]["progress"], progress())
    assert [kvlab(f"break {key}").exit_code for key in (5, "two-disks", "stale-cache", "hasty")] == [0] * 4
    repaired = {"cases/two-disks": False, "cases/stale-cache": True, "projects/hasty": False}
    for folder, is_repaired in repaired.items():
        assert kvlab(f"run {folder}/break.scenario --world sim").exit_code == (0 if is_repaired else 1)


@pytest.mark.long
def test_our_solution_of_each_level_still_wins(enter):
    enter("wins")
    codes = {file.stem: kvlab(f"break {file.stem} {file}").exit_code for file in Path().iterdir()}
    assert (len(codes), set(codes.values())) == (19, {0}), codes


@pytest.mark.processes
def test_repair_and_handout_pass_the_checks_that_they_passed(enter):
    enter("workspace")
    assert passing("stale-cache") == THEN["workspace"]["checks"]
    assert passing("hasty") == THEN["teacher"]["starter_passes"]


@pytest.mark.processes
def test_teachers_case_is_still_fit_for_a_class(enter):
    enter("teacher")
    result = kvlab("check hasty.toml --piece repair.py")
    assert result.exit_code == 0, result.output


@pytest.mark.long
def test_download_of_the_site_brings_its_wins_and_its_repair(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copy(HERE / "workspace-05cd8c52.zip", "work.zip")
    kvlab("init --from work.zip kv")
    monkeypatch.chdir("kv")
    assert is_within(THEN["site"], progress())
    assert [kvlab(f"break {key}").exit_code for key in (1, 3, "stale-cache")] == [0] * 3


@pytest.mark.long
def test_each_field_of_a_recording_is_read_back(enter):
    enter("recordings")
    _, *stored = map(json.loads, Path("trees.kvlab").read_bytes().splitlines())
    assert is_within(stored, json.loads(msgspec.json.encode(list(Recording(Path("trees.kvlab"))))))
    told = kvlab("replay trees.kvlab --plain").output
    assert all(value in told for value in THEN["recording"]["values"])
    assert kvlab("run trees.scenario --world sim").exit_code == 0
