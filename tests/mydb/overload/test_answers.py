"""mydb-load passes sound answers on any seed, and stops each wrong one at the milestone about its mistake."""

from pathlib import Path

import pytest
from msgspec.structs import replace

import kvlab
from kvlab.course.engine import run_checks
from kvlab.course.mydb.registry import LOAD
from kvlab.course.mydb.step import mydb, mydb_step
from kvlab.course.mydb.task import EARLIER
from kvlab.design.examples import example
from tests.helpers.seeds import each_seed
from tests.mydb.edits import edited
from tests.mydb.overload.answers import RIGHT, WRONG
from tests.mydb.stuck import first_failure, scripted

pytestmark = pytest.mark.long
STEP = mydb_step(LOAD).number
STUDENTS = sorted(Path(__file__).with_name("students").glob("*.txt"))


def stuck_at(edits, folder):
    return first_failure(STEP, edited(STEP, edits, folder).read_text(encoding="utf-8"), folder)


@each_seed(10, fixed=(1,))
@pytest.mark.corpus
@pytest.mark.parametrize("name", RIGHT)
def test_sound_answer_passes_whenever_its_customers_come(name, seed, tmp_path, monkeypatch):
    monkeypatch.setattr(run_checks, "FIXED_SEED", seed)
    assert stuck_at(RIGHT[name], tmp_path) is None


@each_seed(10, fixed=(1,))
@pytest.mark.corpus
@pytest.mark.parametrize("path", STUDENTS, ids=lambda path: path.stem)
def test_file_in_another_style_passes_whenever_its_customers_come(path, seed, tmp_path, monkeypatch):
    monkeypatch.setattr(run_checks, "FIXED_SEED", seed)
    assert first_failure(STEP, path.read_text(encoding="utf-8"), tmp_path) is None


@pytest.mark.corpus
def test_offer_from_a_read_that_outlasts_the_rush_is_not_too_old(tmp_path, monkeypatch):
    monkeypatch.setattr(run_checks, "FIXED_SEED", 4)
    (path,) = (path for path in STUDENTS if path.stem == "forwarder")
    assert first_failure(STEP, path.read_text(encoding="utf-8"), tmp_path) is None


@pytest.mark.corpus
def test_our_delete_of_an_offer_finds_more_than_the_cache_has():
    with kvlab.Cluster(stage=example("step_load"), nodes=5, world="sim") as cluster:
        cluster.get("offer:1", via="n1")
        cluster.put("offer:1", "butter", via="n1")
        assert cluster.delete("offer:1", via="n1", client="ben").ok
        assert not cluster.get("offer:1", via="n2").values


@pytest.mark.corpus
@pytest.mark.parametrize("name", WRONG)
def test_wrong_answer_stops_at_the_milestone_about_its_mistake(name, tmp_path):
    assert stuck_at(WRONG[name].edits, tmp_path) == WRONG[name].milestone


def test_each_milestone_stops_some_wrong_answer():
    assert {wrong.milestone for wrong in WRONG.values()} == {one.name for one in scripted(STEP)}


@pytest.mark.corpus
def test_refused_write_is_not_reported_as_a_lost_sibling(tmp_path):
    refuses = {"self.busy >= BUSY_MAX": "self.busy >= 1"}
    repeated = (6, mydb(6).milestone("replaces_only_his_own_write"))
    step = replace(mydb(STEP), earlier=(repeated,))
    (check,) = run_checks.run_checks(step, edited(STEP, refuses, tmp_path), only=[EARLIER], shrinks=False)
    assert check.failure.got.startswith("Ben tried to write cart:42 at n2, and heard failed")
