"""A chapter's first level can be won only with its idea, and its own goal judges it."""

import re
from itertools import combinations, product
from random import Random

import pytest

from kvlab.course.breaking import Became
from kvlab.course.chapters import chapter
from kvlab.errors import UserError
from kvlab.game.controller import GameController
from kvlab.game.level import read_level
from kvlab.game.move_history import Game
from tests.game.builtin_levels import ALL, FIRST, after, level
from tests.helpers.seeds import each_seed

GAMES = 300


def with_the_reads(game):
    while reads := [move for move in game.position.moves if move.kind == "errand"]:
        game.make(reads[0])
    return game


@pytest.mark.parametrize("name", ALL)
def test_rule_is_two_sentences_at_most(name):
    assert len(re.findall(r"[.?!](?: |$)", level(name).rule)) <= 2


@pytest.mark.long
@pytest.mark.corpus
@each_seed(3, fixed=())  # the tests below try all moves that matter
@pytest.mark.parametrize("name", [name for name in FIRST if name not in ("1", "2", "9")])
def test_random_player_wins_one_game_in_ten_at_most(name, seed):
    random, game, wins = Random(seed), Game(level(name)), 0
    for _ in range(GAMES):
        game.go_back_to(0)
        while game.position.moves:
            game.make(random.choice(game.position.moves))
        wins += game.position.won
    assert wins <= GAMES / 10


@pytest.mark.long
def test_random_player_wins_level_2_less_than_once_in_ten():
    """That's too near the limit for a sample, so this goes through all games."""

    def chance(game):
        moves, made, sum_of_all = game.position.moves, len(game.made), 0
        for move in moves:
            game.make(move)
            sum_of_all += chance(game)
            game.go_back_to(made)
        return sum_of_all / len(moves) if moves else game.position.won

    assert 0 < chance(Game(level("2"))) < 0.1


@pytest.mark.long
def test_only_the_token_between_the_carts_wins_the_ring():
    ways = [(add, kill) for add in ("n4", "n6", "n8") for kill in ("n1", "n2", "n3", add)]
    won = [way for way in ways if with_the_reads(after("3", f"add {way[0]}", f"kill {way[1]}")).position.won]
    assert won == [("n8", "n1")]


def test_ben_cant_read_before_the_kill_to_keep_his_cart():
    game = after("3", "begin get cart:27 via n1 as ben")
    assert [move.label for move in game.position.moves] == ["Ann reads at n1"]


def test_no_server_joins_or_restarts_after_the_kill():
    assert {move.kind for move in after("3", "kill n1").position.moves} == {"errand"}


def test_game_that_loses_both_carts_says_what_the_goal_lacks():
    play = GameController(level("3"))
    for offer in (
        "menu kill",
        "kill n1",
        "begin get cart:42 via n2 as ann",
        "begin get cart:27 via n2 as ben",
    ):
        play.choose(offer)
    view = play.view()
    assert (view.phase, view.picture.broken) == ("lost", "")
    assert (
        "Ann's cart belongs to n1. Ben's cart belongs to n1. For the goal, Ben must read bread." in view.text
    )


def test_game_that_misses_a_copy_says_how_the_walk_went():
    play = GameController(level("4"))
    play.choose("begin get cart:42 via n1 as ann")
    assert "n3, n4 and n2. The walk skips n1, because a data center gets only one copy." in play.view().text


@pytest.mark.long
def test_only_the_walk_that_skips_a_data_center_finds_the_copies():
    kills = combinations(["n1", "n2", "n3", "n4", "n5", "n6"], 3)
    won = [three for three in kills if with_the_reads(after("4", *map("kill {}".format, three))).position.won]
    assert won == [("n2", "n3", "n4")]


@pytest.mark.long
def test_only_a_read_and_a_write_that_share_no_replica_win_the_quorum():
    replicas = ("n1", "n3", "n4")
    for wrote, answered in product(replicas, combinations(replicas, 2)):
        write = "begin put cart:42 bread via n2 as ann", f"deliver Keep from n2 to {wrote}"
        read = "begin get cart:42 via n2 as ann", *(f"deliver Fetch from n2 to {node}" for node in answered)
        position = after("5", *write, *read).position
        assert position.won == (wrote not in answered) == (position.picture.sketch.both == ())


@pytest.mark.parametrize(
    ("seen", "reads"), [(0, "bread,butter,eggs,milk"), (1, "bread,eggs,milk"), (2, "bread,milk")]
)
def test_what_ben_has_seen_decides_what_comes_back(seen, reads):
    game = Game(level("6"))

    def make(words):
        game.make(next(move for move in game.position.moves if words in move.label))

    make("butter out")
    make("eggs out")
    for cart in ["eggs,milk", "milk"][:seen]:
        make(f'"store {cart}" to n3')
    for words in ("Ben reads", "Ben adds", "to n1", "Ann reads"):
        make(words)
    picture = game.position.picture
    assert (picture.customers[0].errands[-1].text, game.position.won) == (f"read {reads}", seen == 1)
    assert (picture.sketch.verdict == "neither dominates") == (seen < 2)


@pytest.mark.long
def test_only_the_last_two_cables_of_a_server_win_the_gossip():
    cables = [move.line for move in Game(level("7")).position.moves if move.kind == "snip"]
    won = []
    for cuts in [(), *combinations(cables, 1), *combinations(cables, 2)]:
        game = after("7", *cuts)
        while wait := game.find("wait 1s"):
            game.make(wait)
        won += [cuts] if game.position.won else []
    assert (len(cables), won) == (7, [("lose n3 n4 100%", "lose n4 n5 100%")])


@pytest.mark.long
def test_trees_lead_to_the_old_cart_only_through_the_pairs_that_differ():
    game, chance = Game(level("9")), 1.0
    first_board = game.board()
    for _ in range(4):
        row = game.position.picture.sketch.rows[-1]
        (differs,) = [branch for branch in row if len(set(branch.hashes)) > 1]
        chance /= len(game.position.moves)
        for equal in [branch for branch in row if branch.offer and branch != differs][:1]:
            game.make(game.find(equal.offer))
            assert game.position.picture.said.endswith("so everything below it is equal too.")
            assert all(len(set(branch.hashes)) == 1 for branch in game.position.picture.sketch.rows[-1])
            game.go_back_to(len(game.made) - 1)
        assert not [move for move in game.position.moves if move.kind == "errand"]
        game.make(game.find(differs.offer))
    assert [move.label for move in game.position.moves] == ["Ben reads cart:417 at n2", "Let a second pass"]
    assert (chance < 0.001, game.board() is first_board, game.position.picture.sketch.keys) == (
        True,
        True,
        1000,
    )

    game.make(game.find("wait 1s"))
    assert (
        game.position.picture.said == "A second passes. n2 gets the newer cart:417, because the trees differ."
    )
    assert all(len(set(branch.hashes)) == 1 for row in game.position.picture.sketch.rows for branch in row)
    assert with_the_reads(game).position.verdict.became is Became.ASTRAY


@pytest.mark.parametrize(
    ("number", "right", "wrong", "error"),
    [
        (9, '["n1", "n2"]', '["n1", "n7"]', "`look` names n7"),
        (9, 'picture = "trees"', "", 'needs picture = "trees"'),
        (9, 'look = ["n1", "n2"]', "", "only find with `look`"),
        (7, '"heartbeats"', '"ring"', 'needs picture = "heartbeats"'),
        (3, 'picture = "ring"', "", 'needs picture = "ring"'),
        (6, "take butter from", "take butter out of", "`take ITEM from KEY`"),
    ],
)
def test_copy_of_a_level_that_cant_be_played_is_refused(tmp_path, number, right, wrong, error):
    text = chapter(number).file("level.toml").read_text(encoding="utf-8").replace("10000/s", "100/s")
    (tmp_path / "level.toml").write_text(text.replace(right, wrong), encoding="utf-8")
    with pytest.raises(UserError, match=error):
        Game(read_level(tmp_path / "level.toml", chapter(number).breaks))
