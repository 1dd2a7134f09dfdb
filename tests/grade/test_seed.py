"""Grading chooses a secret seed, and a folder of results keeps it."""

import json
import re
import tarfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.errors import UserError
from kvlab.fuzz.plan import plan
from kvlab.grade import batch
from kvlab.grade.seed import saved_seed
from kvlab.lab.defaults import default_config
from tests.helpers.archives import AS_DATA
from tests.helpers.fake_grading import checked, grade, rows

__all__ = ["grade"]  # a fixture

RELEASED = Path(__file__).parents[1] / "released"


@pytest.fixture
def seed_for(grade, monkeypatch):
    """Return a function that grades a new upload, and returns the seed of its checks."""
    seeds = []

    def check_piece(chapter, piece, options):
        seeds.append(options.seed)
        return checked(chapter, piece)

    def run(*options):
        Path("class/Ann").mkdir(parents=True, exist_ok=True)
        Path("class/Ann/store.py").write_text(f"upload = {len(seeds)} #8")
        done = CliRunner().invoke(main, ["grade", "class", *options])
        assert done.exit_code == 0, done.output
        assert f"seed {seeds[-1]}." in (done.stderr if "--json" in options else done.stdout)
        return seeds[-1]

    monkeypatch.setattr(batch, "check_piece", check_piece)
    return run


def test_each_folder_gets_a_long_seed_of_its_own_and_keeps_it(seed_for):
    first = seed_for()
    assert len(str(first)) == 12
    assert json.loads(Path("reports/seed.json").read_text()) == {"format": 1, "seed": first}
    assert seed_for("--json") == seed_for("--chapter", "1", "--out", "reports") == first
    assert seed_for("--chapter", "1") != first
    assert not Path("reports/seed.1.json").exists()


def test_given_seed_holds_from_then_on_and_the_one_before_is_kept(seed_for):
    first = seed_for()
    assert seed_for("--seed", "7") == seed_for() == 7
    assert json.loads(Path("reports/seed.1.json").read_text())["seed"] == first


@pytest.mark.parametrize(
    ("name", "text", "said"),
    [
        ("seed.json", '{"format": 2, "seed": 5}', "newer kvlab"),
        ("seed.json", "", "Give --seed"),
        ("seed.json", '{"format": 1, "seed": 0}', "Give --seed"),
        ("seed.json", '{"format": 1, "seed": -3}', "Give --seed"),
        ("verdicts/b.json", '{"seed":4711}', "seeds 1 and 4711"),
    ],
)
def test_seed_is_never_guessed(name, text, said, tmp_path):
    (tmp_path / "verdicts").mkdir()
    (tmp_path / "verdicts/a.json").write_text('{"seed":1}')
    (tmp_path / name).write_text(text)
    with pytest.raises(UserError, match=said):
        saved_seed(tmp_path)


def test_old_table_without_verdicts_has_the_old_default(tmp_path):
    (tmp_path / "mine.json").write_text('{"seed":5}')
    assert saved_seed(tmp_path) is None
    (tmp_path / "table.csv").touch()
    assert saved_seed(tmp_path) == 1


@pytest.mark.parametrize(
    ("archive", "seed"),
    [
        ("reports/2070343", 1),
        ("reports/fcd6082", 471147),
        ("class-53ca71a", 4711),
        ("class-61bfbb8", 4711),
        ("class-ac4810b7", 4711),
        ("class-0df62988", 4711),
        ("class-bb8ca54e", 271),
        ("class-6b2333b8", 19),
        ("chapter6-6b2333b8", 1),
        ("class-f7638ab5", 1),
    ],
)
def test_folder_of_each_release_has_the_seed_that_it_was_graded_with(archive, seed, tmp_path):
    with tarfile.open(RELEASED / f"{archive}.txz") as packed:
        packed.extractall(tmp_path, [one for one in packed if "reports" in one.name], **AS_DATA)
    (table,) = tmp_path.rglob("table.csv")
    assert saved_seed(table.parent) == seed


def test_another_chapter_in_the_folder_keeps_the_last_table_and_an_edited_class_page(grade):
    work = {"Ann/store.py": "a = 1 #8", "Ann/ring.py": "a = 1 #3"}
    grade(work, "", "--chapter", "1", "--out", "out")
    first = rows(Path("out/table.csv"))
    Path("out/class.html").write_text("with my notes")
    for _ in range(2):
        assert grade(work, "", "--chapter", "3", "--out", "out").exit_code == 0
    assert [rows(path) for path in Path("out").glob("table.*.csv")] == [first]
    assert Path("out/class.1.html").read_text() == "with my notes"


def test_fuzzer_writes_no_value_that_has_the_seed():
    """A report shows values, and a student's code may print them in any form."""
    config, seed = default_config(10), 738_204_915_627
    runs = [plan(config, 1000 * seed + number).text().partition("\n")[2] for number in range(5)]
    assert any("put end" in run for run in runs)
    assert not any("5627" in re.sub(r"seed[= ]\d+", "", run) for run in runs)
