"""A class that an earlier version graded is graded again, and its old reports stay as they are."""

from __future__ import annotations

import csv
import json
import shutil
import tarfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.pieces import loader
from tests.helpers.archives import AS_DATA

pytestmark = pytest.mark.processes

ARCHIVES = sorted((Path(__file__).parent / "reports").glob("*.txz"))


def contents(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize("archive", ARCHIVES, ids=lambda path: path.stem)
def test_old_reports_next_to_the_submissions_are_not_a_student(
    archive: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    with tarfile.open(archive) as packed:
        members = [one for one in packed.getmembers() if one.name.startswith("reports")]
        packed.extractall(tmp_path, members, **AS_DATA)
    before = contents(tmp_path / "reports")
    assert before
    (tmp_path / "ann").mkdir()
    shutil.copyfile(loader.chapter(1).starter, tmp_path / "ann" / "store.py")
    done = CliRunner().invoke(main, ["grade", ".", "--chapter", "1", "--seed", "1", "--json"])
    assert done.exit_code == 0, done.output
    (now,) = map(json.loads, done.output.splitlines())
    assert (now["student"], now["chapters"]) == ("ann", {"1": {"score": 0, "of": 16, "passed": False}})
    assert before.items() <= contents(tmp_path / "reports").items()


def test_json_output_still_has_all_its_fields(tmp_path: Path) -> None:
    with tarfile.open(ARCHIVES[0]) as packed:
        lines = packed.extractfile("grade-old.jsonl").read().splitlines()
    _, bob, _ = map(json.loads, lines)
    (tmp_path / "bob").mkdir()
    shutil.copyfile(loader.chapter(1).starter, tmp_path / "bob" / "store.py")
    shutil.copyfile(loader.chapter(3).file("solution.py"), tmp_path / "bob" / "ring.py")
    options = ["--chapter", "1", "--chapter", "3", "--seed", "1", "--json", "--out", str(tmp_path / "out")]
    now = json.loads(CliRunner().invoke(main, ["grade", str(tmp_path / "bob"), *options]).output)
    assert {name: now[name] for name in bob} == bob


def test_class_is_graded_again_with_the_correction_that_it_had(tmp_path, monkeypatch):
    with tarfile.open(Path(__file__).parent / "class-53ca71a.txz") as packed:
        packed.extractall(tmp_path, **AS_DATA)
    monkeypatch.chdir(tmp_path / "class")
    corrections = Path("reports/chapter-1/corrections.csv")
    before = corrections.read_bytes()
    options = ["--chapter", "1", "--seed", "4711", "--json"]
    done = CliRunner().invoke(main, ["grade", "submissions", "list.csv", *options])
    assert done.exit_code == 0, done.output
    totals = {one["student"]: one["total"] for one in map(json.loads, done.stdout.splitlines())}
    assert totals == {"Ann Lee": loader.chapter(1).points, "Ben Okafor": 12, "Cleo Cruz": 0, "Dev Rao": 0}
    assert corrections.read_bytes() == before


def test_class_is_graded_again_with_its_answers_and_asks_nothing(tmp_path, monkeypatch):
    with tarfile.open(Path(__file__).parent / "class-61bfbb8.txz") as packed:
        packed.extractall(tmp_path, **AS_DATA)
    monkeypatch.chdir(tmp_path / "class")
    options = ["--chapter", "1", "--seed", "4711", "--json"]
    done = CliRunner().invoke(main, ["grade", "submissions", "list.csv", *options])
    assert done.exit_code == 0, done.output
    totals = {one["student"]: one["total"] for one in map(json.loads, done.stdout.splitlines())}
    full = loader.chapter(1).points
    assert totals == {"Ann Lee": full, "Ben Okafor": 9.5, "Cleo Cruz": full, "Dev Rao": 0}
    with Path("reports/chapter-1/answers.csv").open(encoding="utf-8-sig") as file:
        assert sorted(row["student"] for row in csv.DictReader(file)) == ["Cleo Cruz", "ignore"]
