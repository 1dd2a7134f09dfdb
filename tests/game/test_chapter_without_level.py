"""A chapter from before the game has no level, and nothing offers one."""

import shutil

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.course.chapters import chapters
from kvlab.game.level import level_of
from kvlab.lab.game.level_navigation import NEXT_LEVEL, Levels
from kvlab.web import game
from tests.helpers.fake_grading import said


@pytest.fixture(autouse=True)
def _older_chapters(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for of in (chapters()[2], chapters()[10]):
        folder = shutil.copytree(of.folder, tmp_path / of.folder.name)
        (folder / "level.toml").unlink()
        monkeypatch.setitem(chapters(), of.number, replace(of, folder=folder))


def won(number):
    levels = Levels(chapters()[number], lambda *_: "")
    for line in level_of(levels.chapter).solution:
        levels.choose("menu wipe" if line.endswith("empty") else "")
        levels.choose(line)
    assert levels.view().phase == "won"
    return levels


@pytest.mark.long
def test_next_level_is_the_next_one_that_exists():
    levels = won(1)
    levels.choose(NEXT_LEVEL)
    assert levels.view().title.startswith("Chapter 3, step 2 of 4")
    assert NEXT_LEVEL not in [offer.id for offer in won(9).view().offers]


@pytest.mark.parametrize(("more", "code"), [("02_cap/break.scenario", 1), ("", 2), ("--play", 2)])
def test_break_offers_no_game(more, code):
    result = CliRunner().invoke(main, f"break 2 {more}")
    assert result.exit_code == code
    assert "--play" not in said(result)
    assert "level.toml" not in said(result)


@pytest.mark.long
def test_site_lists_only_the_levels_that_exist():
    assert [level["number"] for level in game.levels() if not level["second"]] == [1, *range(3, 10)]
