"""A win of either level of a chapter counts, and so does a typed scenario."""

import pytest

from kvlab.course import workspace
from kvlab.course.breaking import Became
from kvlab.course.chapters import chapter
from kvlab.game.controller import solved
from kvlab.game.saved.verify import judge_scenario
from kvlab.lab.game.level_navigation import SECOND_LEVEL, Levels
from kvlab.script.validate import validated
from kvlab.web.exercises import Exercises
from tests.cases.fixtures import kvlab, put
from tests.game.builtin_levels import after, exercise_of, level


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.long
@pytest.mark.parametrize("name", ["3", "3b", "5", "7"])
def test_saved_win_counts_for_its_chapter(name, tmp_path, monkeypatch):
    mine = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(mine.folder)
    put("win.scenario", solved(level(name)).scenario())
    assert kvlab(f"break {name[0]} win.scenario").exit_code == 0
    assert (int(name[0]), "break") in mine.noted()
    ran = kvlab("run win.scenario --world sim")
    assert (ran.exit_code, "this game" in ran.output.lower()) == (0, True), ran.output


@pytest.mark.long
def test_site_judges_a_saved_win_too(tmp_path):
    assert Exercises(tmp_path).break_it(4, solved(level("4")).scenario())["broken"]


def test_saved_game_that_misses_the_goal_is_no_win():
    put("lost.scenario", after("4", "kill n3", "begin get cart:42 via n1 as ann").scenario())
    result = kvlab("break 4 lost.scenario")
    assert (result.exit_code, "Ann must get an error" in " ".join(result.output.split())) == (1, True)
    assert "--second" not in result.output


@pytest.mark.long
def test_win_with_more_than_the_levels_moves_is_refused():
    put("more.scenario", solved(level("4")).scenario().replace("kill n3", "kill n5\nkill n3\nkill n6"))
    result = kvlab("break 4 more.scenario")
    assert (result.exit_code, "the level doesn't offer this move" in result.output) == (2, True), (
        result.output
    )


def test_typed_scenario_that_fails_leads_to_the_level_with_its_promise():
    assert "kvlab break 5 --play --second" in kvlab(f"break 5 {chapter(5).file('break.scenario')}").output


@pytest.mark.long
def test_win_offers_the_harder_level_once():
    levels = Levels(chapter(5), lambda *_: "")
    for name, offers_another in (("5", True), ("5b", False)):
        assert (levels.view().goal, levels.view().moves) == (level(name).goal, 0)
        for line in level(name).solution:
            assert SECOND_LEVEL not in [offer.id for offer in levels.view().offers]
            levels.choose(line)
        assert (SECOND_LEVEL in [offer.id for offer in levels.view().offers]) == offers_another
        levels.choose(SECOND_LEVEL)


@pytest.mark.parametrize(
    ("arguments", "code", "words"),
    [
        ("break 5 --play --second", 1, "Back in time"),
        ("break 2 --play --second", 2, "chapter 2 has no second level"),
        ("break 5 --second", 2, "--second is for the game"),
    ],
)
def test_second_opens_the_second_level(arguments, code, words):
    result = kvlab(arguments)
    assert (result.exit_code, words in result.output) == (code, True), result.output


def test_plain_game_has_the_picture_in_words_and_hides_the_carts():
    said = " ".join(kvlab("break 4 --play").output.split())
    assert "n1 (z1). n2 (z2)." in said
    assert "The picture: Clockwise from 0, the ring has: n5 in z2," in said


@pytest.mark.long
def test_win_of_level_10_without_bens_read_is_no_win_in_the_game_but_still_counts_as_a_file():
    game = after(
        "10",
        "elect n2",
        "begin put card:7 $40 via n1 as ann",
        "deliver Append from n1 to n3",
        "restart n1 empty",
        "begin get card:7 via n3 as ben",
        "deliver Append from n1 to n2",
        "deliver AskVote from n2 to n3",
    )
    assert game.position.verdict.became is Became.ASTRAY
    assert judge_scenario(exercise_of("10"), validated(game.scenario())).became is Became.BROKEN


def test_old_balance_is_no_win_before_ann_has_heard_ok():
    game = after("10", level("10").solution[-1])
    while game.position.verdict is None:
        game.make(next(move for move in game.position.moves if move.kind == "deliver"))
    assert game.position.verdict.sentence == "for the goal, Ann must hear ok first"
