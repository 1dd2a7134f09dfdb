"""The game, as a page asks for it."""

from __future__ import annotations

import json
from functools import partial

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.pieces import loader
from kvlab.errors import UserError
from kvlab.game.level import level_of
from kvlab.web import json_api
from kvlab.web.exercises import Exercises
from kvlab.web.exercises import about as about_exercise
from kvlab.web.game import START_OF_A_LINK, WORK, Game, about
from tests.web.playing import way_to_win


def ask(method, **details):
    return json.loads(json_api.ask("game", method, json.dumps(details)))


@pytest.fixture(autouse=True)
def closed():
    yield
    ask("close")


@pytest.mark.long
def test_only_the_winning_choice_brings_a_scenario_and_it_passes_as_a_typed_one(tmp_path):
    ask("open", number=5)
    *before, last = [ask("choose", offer=offer) for offer in way_to_win(5)]
    assert {turn["win"] for turn in before} == {""}
    assert (last["view"]["phase"], last["view"]["saved"]) == ("won", "")
    assert Exercises(tmp_path).break_it(5, last["win"])["broken"]
    assert ask("choose", offer="no such offer") == last | {"win": ""}


def test_a_page_shows_before_python_is_there_what_python_begins_with():
    level, exercise = json.loads(json.dumps(about(2))), about_exercise(2)
    assert level["first"] == ask("open", number=2)["view"]
    assert level["place"] == {"file": exercise["file"], "folder": exercise["folder"]}
    assert level["starter"] == exercise["scenario"]


def test_a_level_that_does_not_exist_leaves_the_open_one_as_it_is():
    ask("open", number=5)
    first, second, *_ = way_to_win(5)
    ask("choose", offer=first)
    with pytest.raises(UserError, match="Choose one of 1, 2"):
        ask("open", number=max(loader.chapters()) + 1)
    ask("prepare")
    assert ask("choose", offer=second)["view"]["moves"] == 2


def test_a_choice_needs_an_open_level():
    game = Game()
    game.open(1)
    game.close()
    with pytest.raises(UserError, match="no level is open"):
        game.choose("undo")


def moves_to_win(number):
    return list(level_of(loader.chapter(number)).solution)


def test_own_game_goes_on_from_its_moves_and_can_be_won():
    *before, last = moves_to_win(2)
    assert ask("open", number=2, moves=before)["moves"] == before
    assert ask("choose", offer=last)["win"]


def test_python_catches_up_with_the_choices_that_it_has_missed():
    first, second, *_ = moves_to_win(2)
    turn = ask("open", number=2, moves=[first], choices=[second, "hint", "undo"])
    assert (turn["moves"], turn["view"]["hint"][:5]) == ([first], "Tip 1")


def test_shared_win_is_watched_step_by_step_and_is_never_the_players():
    moves = moves_to_win(2)
    turns = [ask("open", number=2, moves=moves, shared=True)]
    turns += [ask("choose", offer=offer) for offer in [*["next"] * len(moves), "undo", moves[-1], "next"]]
    assert turns[0]["view"]["banner"] == f"A shared game: step 0 of {len(moves)}"
    assert [turn["view"]["picture"]["said"] == START_OF_A_LINK for turn in turns[:2]] == [True, False]
    assert turns[-1]["view"]["banner"] == "That breaks it."
    turns += [ask("choose", offer=offer) for offer in ["undo", "resume", moves[-1]]]
    assert turns[-1]["view"]["phase"] == "playing"
    assert not any(turn["win"] or turn["moves"] for turn in turns)


@pytest.mark.long
@pytest.mark.parametrize("shared", [False, True])
@pytest.mark.parametrize(
    ("more", "why"),
    [
        (["restart n1 empty"], "the level doesn't offer its move 2"),
        (["undo"], "the level doesn't offer its move 2"),
        (["wait 1s"] * 100_000, "it has 100001 moves, and a game ends after 60"),
    ],
)
def test_link_with_other_moves_than_the_levels_is_refused_and_the_level_begins(more, why, shared):
    start = ask("open", number=2)
    turn = ask("open", number=2, moves=[moves_to_win(2)[0], *more], shared=shared)
    assert why in turn["refusal"]
    assert turn | {"refusal": ""} == start


@pytest.mark.long
def test_a_repair_runs_only_when_the_player_chooses_it_and_never_for_a_link():
    moves = level_of(find_exercise("stale-cache")).solution
    opened = ask("open", number="stale-cache", moves=moves, shared=True, repair="1 / 0")["view"]
    assert (opened["whose"], opened["notice"]) == ("the original", "")
    assert "ZeroDivisionError" in ask("choose", offer="mine")["view"]["notice"]
    assert "NameError" in ask("choose", offer="mine", repair="edited_in_another_tab")["view"]["notice"]


@pytest.mark.long
def test_a_win_against_a_repair_is_stored_only_once_it_also_beats_the_starter():
    case = find_exercise("stale-cache")
    ask("open", number=case.key, repair=case.starter_text + "# mine\n", choices=["mine"])
    *_, last = [ask("choose", offer=line) for line in level_of(case).solution]
    assert (last["view"]["phase"], last["win"], last["moves"], last["is_on_repair"]) == ("won", "", [], True)
    back = ask("choose", offer="mine")
    assert "stage=stale_cache.py" in back["win"]
    assert (back["moves"], back["is_on_repair"]) == (list(level_of(case).solution), False)


@pytest.mark.long
def test_a_new_python_catches_up_in_the_middle_of_a_search():
    choices = [*way_to_win(5), "cure", WORK, WORK]
    ask("open", number=5)
    *_, before, after = [ask("choose", offer=offer) for offer in choices]
    assert (after["view"]["phase"], after != before) == ("searching", True)
    assert ask("open", number=5, choices=choices) == after


@pytest.mark.long
def test_a_case_begins_with_the_film_of_an_attack():
    text = find_exercise("stale-cache").starter_text + "# mine\n"
    assert "Our attack" in ask("open", number="stale-cache", repair=text, attack=True)["view"]["banner"]
    assert ask("choose", offer="last")["view"]["phase"] == "failed"


@pytest.mark.long
def test_a_checkpoint_brings_the_game_back_and_does_not_win_again():
    won = ask("open", number=2, choices=way_to_win(2))
    for moves in [], won["moves"]:
        assert ask("open", number=2, moves=moves, checkpoint=won["checkpoint"]) == won | {"win": ""}


@pytest.mark.parametrize("damaged", ["{", "null", '{"format": 99}'])
def test_a_damaged_checkpoint_says_so_and_the_moves_in_the_address_still_count(damaged):
    moves = moves_to_win(2)[:1]
    turn = ask("open", number=2, moves=moves, checkpoint=damaged)
    assert "half-played game didn't open" in turn["refusal"]
    assert turn["moves"] == moves


@pytest.mark.long
def test_no_link_changes_the_players_own_game():
    moves = moves_to_win(2)
    own = ask("open", number=2, moves=moves[:1])
    link = partial(ask, "open", number=2, shared=True, checkpoint=own["checkpoint"])
    assert not any(tool["enabled"] for tool in link(moves=moves)["view"]["tools"])
    end = link(moves=moves, choices=["last"])
    assert (end["is_shared"], end["checkpoint"]) == (True, own["checkpoint"])
    assert [one["id"] for one in end["view"]["offers"] + end["view"]["tools"]] == ["resume", "undo"]
    assert end["view"]["offers"][0]["label"] == "Back to your own game"
    assert ask("choose", offer=end["view"]["main"]) == own
    assert link(moves=["no such move"]) | {"refusal": ""} == own
    assert link(moves=own["moves"]) == own


@pytest.mark.long
def test_a_link_plays_for_a_player_with_the_same_win_and_our_solution_is_no_link():
    won = ask("open", number=2, moves=moves_to_win(2))
    link = partial(ask, "open", number=2, shared=True, moves=won["moves"])
    assert link(checkpoint=won["checkpoint"])["is_shared"]
    ours = link(choices=["resume", *["hint"] * 4])
    assert (ours["view"]["phase"], ours["is_shared"]) == ("solution", False)
