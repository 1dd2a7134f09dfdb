"""The defense, as a player goes through it."""

import json

import pytest
from msgspec.structs import replace

from kvlab.errors import UserError
from kvlab.game.controller import GameController
from kvlab.game.level import Dial, May
from tests.game.builtin_levels import level

ANSWER = "try W = 2, R = 2"


def after(play, *offers):
    """Choose these, and let each search end."""
    for offer in offers or ["nothing"]:
        play.choose(offer)
        while play.view().phase == "searching":
            play.work()
    return play.view()


def defending(name="5", **changes):
    """Prices take most of the time, so only a test that asks for them has any."""
    play = GameController(
        replace(level(name), defense=replace(level(name).defense, **{"prices": (), **changes}))
    )
    play.follow(play.level.solution)
    after(play, "cure")
    return play


def marks(view):
    return [[cell.mark and cell.mark.words for cell in row.cells] for row in view.defense.rows]


def main(view):
    return next((offer.label for offer in view.offers if offer.id == view.main), None)


def restored(play):
    other = GameController(play.level, on_win=pytest.fail)
    other.restore(play.checkpoint())
    after(other)
    return other


@pytest.mark.long
def test_grid_begins_with_the_setting_that_the_player_has_broken():
    view = defending().view()
    assert view.defense.columns == ("R = 1", "R = 2", "R = 3")
    assert [row.label for row in view.defense.rows] == ["W = 1", "W = 2", "W = 3"]
    assert marks(view) == [[None, "old cart", None], [None] * 3, [None] * 3]
    assert [cell.is_chosen for cell in view.defense.rows[0].cells] == [False, True, False]
    assert (view.outcome, view.main, view.is_finished) == ("loss", "", False)
    assert [offer.id for offer in view.offers] == ["watch"]
    assert [model.mark.state for model in view.fault_models] == ["broken", "held"]


@pytest.mark.long
def test_one_choice_leads_to_the_shortest_attack_and_one_leads_back():
    play = defending()
    assert after(play, "try W = 2, R = 1").banner == "kvlab's attack on W = 2, R = 1: step 0 of 3"
    view = after(play, "last")
    assert view.picture.broken == "Ann heard ok for bread, but then read milk."
    assert (view.outcome, main(view), view.is_finished) == ("loss", "Try another setting", False)
    assert "clocks are right" in view.fault_models[0].words
    assert after(play, "again").banner.endswith("step 0 of 3")
    assert marks(after(play, "defend"))[1] == ["old cart", None, None]


@pytest.mark.long
def test_full_grid_shows_the_pattern_and_a_later_loss_takes_no_win_away():
    play = defending()
    assert marks(after(play, ANSWER, "fill")) == [
        ["old cart", "old cart", "closed"],
        ["old cart", "no attack", "closed"],
        ["closed", "closed", "closed"],
    ]
    assert [cell.mark.state for cell in play.view().defense.rows[1].cells] == ["broken", "held", "partly"]
    view = after(play, "try W = 3, R = 3", "defend")
    assert view.text == "Your win with W = 2, R = 2 stays."
    assert [offer.id for offer in view.offers] == ["extra", "watch"]
    assert after(play, "extra").banner.startswith("kvlab's attack on W = 2, R = 2")


@pytest.mark.long
def test_kvlab_beats_the_winner_with_one_extra_power_after_the_other():
    play = defending()
    view = after(play, ANSWER)
    assert (view.outcome, main(view), view.is_finished) == ("win", "Give kvlab a second reader", False)
    view = after(play, "extra", "last")
    assert (view.picture.broken, view.leads_to) == ("Ben read bread, but then read milk.", "5b")
    assert (view.outcome, main(view), view.is_finished) == ("", "Give kvlab a wrong clock", False)
    assert not after(play, "extra").is_finished
    view = after(play, "last")
    assert (view.leads_to, view.main, view.is_finished) == ("6", "", True)
    assert "one wrong clock" in view.fault_models[0].words
    view = after(play, "defend")
    assert (marks(view)[1][1], view.outcome, view.is_finished) == ("no attack", "win", True)
    assert view.text.endswith("But kvlab beats it with a second reader or a wrong clock.")


@pytest.mark.long
def test_extra_power_that_does_not_help_kvlab_is_said_not_to():
    [boss] = level("5").defense.rounds
    play = defending(rounds=(replace(boss, extras=(replace(boss.extras[1], may=May()),)),))
    view = after(play, ANSWER, "extra")
    assert (view.text, view.is_finished) == (f"With a wrong clock, it found none either. {boss.text}", True)


@pytest.mark.long
def test_next_round_has_a_new_grid_in_which_the_last_answer_loses():
    play = defending("2", rounds=tuple(replace(boss, extras=()) for boss in level("2").defense.rounds))
    assert main(after(play, "try write = two (CP)")) == "Meet your next boss"
    view = after(play, "next boss")
    assert (view.defense.columns, marks(view)) == (("",), [[None], [None], ["no ok"]])
    assert restored(play).view() == view
    assert after(play, "try write = one (AP)").is_finished


@pytest.mark.long
def test_price_appears_once_it_differs():
    play = defending(prices=("copies", "waiting"))
    grid = play.view().defense
    assert (grid.rows[0].cells[1].price, "average" in grid.legend) == ((), False)
    grid = after(play, ANSWER).defense
    assert [[price.split()[0] for price in row.cells[1].price] for row in grid.rows] == [
        ["write"],
        ["write"],
        [],
    ]
    assert "average" in grid.legend


@pytest.mark.long
@pytest.mark.parametrize(("seeds", "columns", "label"), [(6, 6, "W = 1"), (7, 1, "W = 1, seed = 0")])
def test_dial_with_many_options_gets_rows(seeds, columns, label):
    dial = Dial("seed", {str(seed): f"seed={seed}" for seed in range(seeds)})
    grid = defending(dials=(level("5").defense.dials[0], dial)).view().defense
    assert (len(grid.columns), grid.rows[0].label) == (columns, label)


@pytest.mark.long
def test_search_that_reaches_its_limit_says_that_it_has_stopped(monkeypatch):
    monkeypatch.setattr("kvlab.game.defense.requirement_check.STATES_MAX", 20)
    view = after(defending(), ANSWER)
    assert view.text.startswith("It stopped after 20 positions, so there may still be one.")
    assert view.defense.rows[1].cells[1].mark.state == "open"


@pytest.mark.long
def test_search_that_the_player_stops_leaves_no_mark():
    play = defending()
    before = marks(play.view())
    play.choose(ANSWER)
    while "Open" not in play.view().text:  # the first wish has held
        play.work()
    play.choose("try W = 3, R = 3")  # not during a search
    view = after(play, "stop")
    assert (marks(view), view.defense.rows[1].cells[1].is_chosen, view.outcome) == (before, True, "")
    assert [model.mark for model in view.fault_models] == [None, None]


@pytest.mark.long
def test_grid_stays_until_the_defense_starts_again_and_a_fork_has_its_own():
    play = defending()
    first, won = play.view(), after(play, ANSWER)
    after(play.fork(), "try W = 1, R = 1")
    assert after(play, "undo", "again").phase == "playing"
    play.follow(play.level.solution)
    assert after(play, "cure") == won
    assert after(play, "again") == first


def test_mistake_in_a_requirement_ends_the_search_but_not_the_game():
    view = defending(wishes=(replace(level("5").defense.wishes[0], setup=("kill n7",)),)).view()
    assert view.phase == "defending"
    assert view.text.startswith("Nothing has changed, because the level has a mistake")
    assert "n7" in view.text


@pytest.mark.long
def test_board_of_gossip_shows_which_server_is_dead():
    play = defending("7", wishes=level("7").defense.wishes[1:])
    assert after(play, "try limit = 10 s, period = 500 ms", "last").picture.sketch.dead == ("n4",)
    assert "n3 suspects n5 for a moment." in after(play, "undo").picture.said


# -- checkpoints -----------------------------------------------------------------------------------


def test_half_played_game_comes_back_with_its_tips():
    play = GameController(level("5"))
    assert play.checkpoint() == ""
    after(play, *play.level.solution[:2], "hint")
    other = restored(play)
    assert (other.view().picture, other.hints_seen, other.has_won) == (play.view().picture, 1, False)


@pytest.mark.long
def test_defense_comes_back_with_its_grid_and_with_an_extra_power_that_was_not_watched_to_its_end():
    play = defending()
    won = after(play, "try W = 1, R = 1", "defend", ANSWER)
    after(play, "extra", "next")
    assert restored(play).view() == won
    after(play, "last")
    other = restored(play)
    assert (other.view(), other.has_won) == (after(play, "defend"), True)
    after(play, "try W = 1, R = 1", "defend")
    assert after(restored(play), ANSWER).text.endswith("with a second reader.")


@pytest.mark.long
def test_stopping_the_search_of_a_restored_defense_keeps_its_checkpoint():
    play = defending()
    after(play, ANSWER)
    play.restore(kept := play.checkpoint())
    play.choose("stop")
    assert play.checkpoint() == kept


@pytest.mark.long
@pytest.mark.parametrize("change", [{"round": 1}, {"chosen": "W = 9"}])
def test_defense_that_the_level_no_longer_has_begins_again(change):
    play = defending()
    first, kept = play.view(), json.loads(play.checkpoint())
    kept["defense"] |= change
    play.restore(json.dumps(kept))
    assert after(play) == first


@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ('"format":1', '"format":2', "newer kvlab"),
        ("}", "", "damaged"),
        ("deliver", "lose", "its move 2"),
        pytest.param("{", '{"x":' + "[" * 200_000, "damaged", id="deep"),
    ],
)
def test_checkpoint_that_does_not_fit_leaves_a_new_game(old, new, why):
    play = GameController(level("5"))
    play.follow(play.level.solution[:2])
    with pytest.raises(UserError, match=why):
        play.restore(play.checkpoint().replace(old, new))
    assert play.moves() == []
