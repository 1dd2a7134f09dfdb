"""Each chapter's level: its solution, its cure, and many random games."""

import pytest
from msgspec.structs import replace

from kvlab.course.breaking import Became
from kvlab.game.controller import solved
from kvlab.game.fix_replay import with_cure
from kvlab.game.move_history import Game
from kvlab.game.saved.verify import judge_scenario
from kvlab.script.validate import validated
from tests.game.builtin_levels import OF_CHAPTERS, cure_of, exercise_of, level
from tests.game.random_games import random_game
from tests.helpers.seeds import each_seed

CURED = [name for name in OF_CHAPTERS if name != "8"]  # that boss pays for an open shop with this attack
each_level = pytest.mark.parametrize("number", OF_CHAPTERS)


def as_typed(name, game):
    """Return what `kvlab break` says of the saved game. It raises an error if a rule was broken."""
    return judge_scenario(exercise_of(name), validated(game.scenario(), trusted=False))


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@each_level
def test_solution_wins_with_its_last_move_and_also_as_a_file(number):
    game = solved(level(number))
    assert [position.won for position in game.positions] == [False] * game.level.par + [True]
    assert as_typed(number, game).became is Became.BROKEN


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CURED)
def test_with_the_cure_the_solution_no_longer_wins(number):
    assert with_cure(solved(level(number)), cure_of(number)).verdict.became in (Became.HELD, Became.ASTRAY)


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@each_level
def test_replay_on_the_same_cluster_still_wins(number):
    """So it's the cure that stops an attack, and not the way in which we play it again."""
    game = solved(level(number))
    game.level = replace(game.level, cure=replace(game.level.cure, cluster=game.level.cluster))
    assert with_cure(game).verdict.became is Became.BROKEN


@pytest.mark.long
def test_cure_ends_with_the_picture_that_was_judged():
    *_, before, after = with_cure(solved(level("7b"))).pictures
    assert [picture.servers[2].values for picture in (before, after)] == [("milk",), ("bread",)]
    assert after.said.startswith("Then the network works for ten seconds. n3 stores bread. n2 drops the hint")


@pytest.mark.long
def test_messages_that_only_the_cure_sends_arrive_by_themselves():
    said = with_cure(solved(level(2)), cure_of("2")).pictures[3].said
    assert said == "Ben asks n3. n1 stores $40, because the read passes that on. Ben reads $40."


def test_sentence_that_is_too_long_keeps_the_cards_changes_and_what_the_customer_heard(monkeypatch):
    monkeypatch.setattr("kvlab.game.narration.moves.LENGTH_MAX", 100)
    assert solved(level("6b")).positions[3].picture.said == (
        "Ann writes bread at n5. The new clock forgets n4, because it's full. "
        "n3 and n5 store bread. Ann hears ok for bread."
    )


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@each_seed(20)
@each_level
def test_five_random_games_get_the_same_verdict_as_their_files(number, seed):
    for count in range(1 if level(number).may.look else 5):  # its thousand carts are slow to load
        game = random_game(level(number), f"{number} {seed} {count}")
        assert as_typed(number, game).became is game.position.verdict.became, game.scenario()
        if game.position.won and number in CURED:
            assert with_cure(game, cure_of(number)).verdict.became is not Became.BROKEN, game.scenario()


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", [name for name in OF_CHAPTERS if name != "9"])  # it would load six times
def test_move_after_an_undo_leads_to_the_same_position(number):
    straight, game = solved(level(number)), Game(level(number))
    for made, line in enumerate(game.level.solution):
        game.make(game.position.moves[-1])
        game.go_back_to(made)
        game.make(game.find(line))
    assert game.positions == straight.positions


@pytest.mark.parametrize(
    ("number", "moves", "said"),
    [
        (1, 2, "n1 is dead, and its memory is gone."),
        (2, 1, "Ann writes $40 at n2. n2 stores $40. Messages wait at n1 and n3."),
        (2, 3, "Ben asks n3. Ben reads $40."),
        ("3b", 2, 'Now n1 has "store milk" twice in its inbox.'),
        ("4b", 8, "n4 stores bread. Ben hears ok for bread. Then the network works for ten seconds."),
        ("5b", 5, "n3 answers that it has milk. Ben reads bread."),
        ("6b", 1, "n5 joins the ring, and takes over some keys. n5 stores milk. n4 drops the key."),
        (
            "6b",
            3,
            "The new clock forgets n4, because it's full. n3 and n5 store bread. The cut stops a message",
        ),
        ("7b", 2, "A second passes. n1, n2 and n4 suspect n3."),
        ("7b", 3, "A second passes. n1, n2 and n4 mark n3 as failed."),
        (8, 2, "n2 keeps bread for n3."),
        (8, 1, "n2 passes it to the replica n1. n1 stores bread."),
        ("9b", 4, "n1 answers that it has nothing."),
        (10, 2, "n2 logs $40. n1 and n2 store $40. n2 confirms it. Ann hears ok for $40."),
        (10, 5, "n2 votes for n3. n2 follows in term 2. n3 leads term 2."),
        (10, 6, "n2 lacks the entries before it, and asks n3 for them."),
    ],
)
def test_sentence_says_what_the_move_did(number, moves, said):
    assert said in solved(level(number)).positions[moves].picture.said


@pytest.mark.long
@pytest.mark.parametrize(
    ("number", "moves", "server", "shows"),
    [
        (1, 2, "n1", {"role": "dead", "values": (), "changed": True}),
        ("5b", 2, "n1", {"role": "replica", "values": ("bread",), "changed": True}),
        ("5b", 2, "n3", {"values": ("milk",), "changed": False}),
        ("6b", 3, "n1", {"notes": ("written as n4:1",), "trouble": "cut off"}),
        ("6b", 3, "n5", {"notes": ("written as n5:1",), "trouble": ""}),
        ("7b", 2, "n1", {"notes": ("suspects n3",)}),
        ("7b", 3, "n1", {"notes": ("marked as failed: n3",)}),
        ("7b", 3, "n3", {"trouble": "slow"}),
        (8, 2, "n2", {"notes": ("hint for n3: bread",)}),
        (10, 1, "n1", {"role": "leader", "values": ("$100",), "notes": ("term 1", "log: $100, $40")}),
        (10, 3, "n2", {"notes": ("term 0", "log: no writes")}),
    ],
)
def test_card_shows_what_the_level_is_about(number, moves, server, shows):
    (card,) = [card for card in solved(level(number)).positions[moves].picture.servers if card.name == server]
    assert {field: getattr(card, field) for field in shows} == shows


def test_customers_show_what_they_did_do_and_will_do():
    ann, ben = solved(level("5b")).positions[5].picture.customers
    assert [(errand.text, errand.state) for errand in (*ann.errands, *ben.errands)] == [
        ("writes bread at n2: 1 of 2 confirmed", "waiting"),
        ("read bread", "ok"),
        ("reads at n2", "later"),
    ]


def test_only_the_letters_of_the_last_move_are_new():
    picture = solved(level("5b")).positions[3].picture
    letters = [(letter.text, letter.new) for letter in picture.servers[2].inbox]
    assert letters == [("store bread", False), ("Ben's read", True)]
