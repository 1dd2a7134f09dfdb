"""The defense, as a player goes through it."""

import pytest
from msgspec.structs import replace

from kvlab.game.play import Play
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.compose import Focus, compose
from tests.game.ours import level


def defending(name, of=None):
    play = Play(of or level(name))
    play.follow(play.level.solution)
    play.choose("cure")
    return play


def to_the_end(play):
    while any(offer.id == "next" for offer in play.view().offers):
        play.choose("next")
    return play.view()


def searched(play, *settings):
    """Set these, skip the player's own attack, and let the search end."""
    for setting in settings:
        play.choose(f"set {setting}")
    play.choose("attack")
    play.choose("defend")
    while play.view().phase == "searching":
        play.work()
    return play.view()


def tried(play, *settings):
    searched(play, *settings)
    play.choose("defend")
    return play.view()


def labels(view):
    return [offer.label for offer in view.offers]


def test_dials_begin_as_the_level_has_them_and_go_round():
    play = defending("5")
    assert labels(play.view()) == ["Let kvlab attack", "Set W = 2", "Set R = 3"]
    play.choose("turn R")
    play.choose("turn R")
    assert [dial.options[dial.chosen].label for dial in play.view().defense.dials] == ["1", "1"]


def test_own_attack_runs_first_and_then_kvlab_plays_the_shortest_that_it_finds():
    play = defending("5")
    for offer in ("set W = 2", "set R = 1", "attack"):
        play.choose(offer)
    assert play.view().banner.startswith("Your attack on W = 2, R = 1: step 0 of")
    play.work()  # not while the player watches
    assert to_the_end(play).banner == "With W = 2, R = 1, your attack fails."
    play.choose("defend")
    assert (play.view().text, labels(play.view())) == (
        '"No old cart": 0 positions so far.',
        ["Stop the search"],
    )
    while play.view().phase == "searching":
        play.work()
    assert play.view().banner == "kvlab's attack on W = 2, R = 1: step 0 of 3"
    view = to_the_end(play)
    assert view.banner == 'With W = 2, R = 1, kvlab breaks "No old cart" in 3 moves.'
    assert view.picture.broken == "Ann heard ok for bread, but then read milk."
    assert labels(view) == ["Change your settings"]


def test_table_fills_in_the_order_of_the_dials_until_kvlab_finds_no_attack():
    play = defending("5")
    view = tried(play, "W = 3", "R = 3")
    assert view.banner == 'With W = 3, R = 3, kvlab breaks "Open with one dead".'
    assert (view.defense.is_done, labels(view)[0]) == (False, "Let kvlab attack again")
    view = tried(play, "W = 2", "R = 2")
    assert [
        (row.settings, [mark.words for mark in row.marks], row.is_chosen) for row in view.defense.table
    ] == [
        ("W = 2, R = 2", ["no attack", "no attack"], True),
        ("W = 3, R = 3", ["no attack", "error"], False),
    ]
    assert (view.defense.is_done, view.banner) == (
        True,
        "With W = 2, R = 2, kvlab found no attack. Your boss is happy.",
    )
    assert view.text.startswith("It tried all moves that it has here: 40 positions. 2 + 2 is more than 3")
    play.choose("turn W")
    assert not play.view().defense.is_done


def test_own_attack_that_works_says_so_and_the_second_time_shows_its_end_at_once():
    play = defending("1")
    tried(play)
    play.choose("attack")
    assert play.view().banner == "With durable = off, your attack still works."


def test_each_boss_counts_only_their_own_wish():
    play = defending("2")
    view = searched(play, "write = two (CP)")
    assert (view.phase, view.defense.is_done, labels(view)[0]) == ("defending", False, "Meet your next boss")
    assert view.banner == 'kvlab found no attack on "No old balance". That\'s all that this boss wants.'
    assert [mark.state for mark in view.defense.table[0].marks] == ["held", "broken"]
    play.choose("next boss")
    assert "shop" in play.view().goal
    assert play.view().banner == 'With write = two (CP), kvlab breaks "Open during a cut".'
    assert searched(play, "write = one (AP)").defense.is_done


def test_search_that_reaches_its_limit_says_that_it_has_stopped(monkeypatch):
    monkeypatch.setattr("kvlab.game.defense.trial.POSITIONS_MAX", 3)
    view = searched(defending("1"), "durable = on")
    assert view.text.startswith("It stopped after 3 positions, so there may still be one.")
    assert view.defense.table[0].marks[0].state == "open"


@pytest.mark.parametrize("way", [["stop"], ["undo", "cure"]])
def test_search_that_the_player_ends_leaves_no_row(way):
    play = defending("1")
    for offer in ("set durable = on", "attack", "defend"):
        play.choose(offer)
    play.work()
    play.choose("set durable = off")  # the dials don't turn during a search
    for offer in way:
        play.choose(offer)
    play.work()
    view = play.view()
    assert (view.phase, view.defense.table, view.defense.dials[0].chosen) == ("defending", (), 1)


def test_table_stays_for_the_next_win_and_a_fork_has_its_own():
    play = defending("1")
    tried(play)
    tried(play.fork(), "durable = on")
    play.choose("again")
    assert play.view().phase == "playing"
    play.follow(play.level.solution)
    play.choose("cure")
    assert [row.settings for row in play.view().defense.table] == ["durable = off"]


def test_mistake_in_a_wish_ends_the_search_but_not_the_game():
    defense = level("1").defense
    wish = replace(defense.wishes[0], setup=("kill n7",))
    view = searched(defending("1", replace(level("1"), defense=replace(defense, wishes=(wish,)))))
    assert view.phase == "defending"
    assert view.text.startswith("Nothing has changed, because the level has a mistake")
    assert "n7" in view.text


def test_customer_who_was_still_waiting_reads_in_the_end():
    play = defending("5")
    play.choose("set W = 2")
    play.choose("attack")
    picture = to_the_end(play).picture
    assert (picture.said, bool(picture.sketch.both)) == ("Ann asks n2. Ann reads bread.", True)


def test_board_of_gossip_shows_which_server_is_dead():
    searched(play := defending("7"), "limit = 10 s")
    view = to_the_end(play)
    assert (view.picture.sketch.dead, view.picture.said) == (
        ("n4",),
        "A second passes, and no server changes its mind.",
    )
    assert "n4 is dead" in "".join(compose(view, (80, 24), Theme(), Focus()).canvas.text())
