"""The manual says what is different for the wins of 05cd8c52."""

import shutil
import tarfile
from pathlib import Path

import pytest

from kvlab.course.catalog import our_cases
from kvlab.game.level.load import level_of
from kvlab.game.saved.verify import won_in
from kvlab.script.parse import survey
from tests.cases.fixtures import kvlab
from tests.helpers.archives import AS_DATA

HERE = Path(__file__).parent
PAGE = (HERE.parents[1] / "CHANGELOG.md").read_text(encoding="utf-8")

pytestmark = pytest.mark.long


@pytest.fixture(autouse=True)
def _among_old_wins(tmp_path, monkeypatch):
    with tarfile.open(HERE / "wins-05cd8c52.txz") as archive:
        archive.extractall(tmp_path, **AS_DATA)
    monkeypatch.chdir(tmp_path / "wins")


def test_page_lists_each_level_that_has_become_a_second_one():
    moved = []
    for number in map(str, range(1, 11)):
        scenario, _ = survey(Path(f"{number}.scenario").read_bytes())
        chapter, level, _ = won_in(scenario, Path())
        if level.title != level_of(chapter).title:
            moved.append(number)
    assert f"in chapters {', '.join(moved[:-1])} and {moved[-1]} are the second levels" in PAGE


def test_game_page_has_the_exit_codes_of_a_saved_win():
    shutil.copy(our_cases()["two-disks"].starter_file, ".")
    of_a_case, of_a_chapter = (kvlab(f"run {key}.scenario --world sim").exit_code for key in ("two-disks", 5))
    page = (HERE.parents[1] / "docs/game.md").read_text(encoding="utf-8")
    assert f"The second command exits with {of_a_case} if it does" in page
    assert f"A chapter's win gives {of_a_chapter}." in page
