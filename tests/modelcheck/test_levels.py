"""The opponent on our levels. Each commit has the small ones, and the sweep has all."""

from contextlib import closing

import pytest

from kvlab.game.defense.configuration import Choice
from kvlab.game.defense.model import LevelTable, search_on
from kvlab.game.game import MOVES_MAX, Game
from kvlab.modelcheck.search import Search
from tests.game.builtin_levels import ALL, ANSWERS, after, level
from tests.helpers import seeds

QUICK = ["1", "2", "3b", "stale-cache"]
SMALL = [*QUICK, "3", "4", "5", "7b", "all-gone", "moving-day", "never-agree", "dropped-write", "still-down"]
POSITIONS_MAX = {"9": 20, "two-owners": 3000}
"""Each new game of level 9 loads a thousand carts, and each second of two-owners has many heartbeats."""


def in_the_sweep(names, otherwise):
    return lambda test: pytest.mark.sweep(
        pytest.mark.parametrize("name", names if seeds.FIRST else otherwise)(test)
    )


class PlayersTable:
    """The game that a person plays. It shares no rule with the opponent's own table."""

    def __init__(self, of):
        self.game = Game(of)

    def start(self):
        self.game.go_back_to(0)

    def make(self, move):
        self.game.make(self.game.find(move.line))

    def is_won(self):
        return self.game.position.won

    def moves(self):
        return self.game.position.moves


def attack(of, positions_max):
    with closing(LevelTable(of)) as table:
        search = search_on(table)
        while not search.is_done and search.tried < positions_max:
            search.try_one()
    return search


def assert_agrees_with_a_search_that_merges_nothing(of):
    ours, plain = attack(of, 10_000), Search(PlayersTable(of), MOVES_MAX, merges=False)
    while not plain.is_done:
        plain.try_one()
    assert ours.is_done
    assert len(ours.shortest or ()) == len(plain.shortest or ())


@pytest.mark.long
@in_the_sweep(ALL, QUICK)
def test_opponent_wins_and_never_below_par(name):
    search = attack(level(name), POSITIONS_MAX.get(name, 10_000))
    assert search.shortest is not None
    lines = [move.line for move in search.shortest]
    assert len(lines) >= level(name).par, lines
    assert len(lines) == level(name).par or not search.is_done
    assert after(name, *lines).position.won


@pytest.mark.long
@in_the_sweep(SMALL, ["1", "3b"])
def test_merging_hides_no_shorter_win(name):
    assert_agrees_with_a_search_that_merges_nothing(level(name))


@pytest.mark.long
@in_the_sweep(ANSWERS, ["2"])
def test_merging_hides_no_attack_on_a_defense(name):
    for choice in Choice.each(level(name)):
        for requirement in level(name).defense.wishes:
            assert_agrees_with_a_search_that_merges_nothing(choice.level_for(requirement))


def key_after(name, *lines):
    with closing(LevelTable(level(name))) as table:
        table.start()
        for line in lines:
            table.make(next(move for move in table.moves() if move.line == line))
        return table.key()


PUT, GET = "begin put card:7 $40 via n2 as ann", "begin get card:7 via n3 as ben"
DELETE, WAIT = "begin del cart:42 via n1 as ann", "wait 1s"
READ, WRITE = "begin get cart:42 via n2 as ben", "begin put cart:42 bread via n1 as ann"
FORGET, ANSWER = "deliver forget from n1 to n2", "deliver read_ok from n1 to n2"


def test_order_of_moves_at_different_servers_doesnt_matter():
    assert key_after("4", "kill n1", "kill n2") == key_after("4", "kill n2", "kill n1")
    assert key_after("4", "kill n1", "kill n2") != key_after("4", "kill n1", "kill n3")


@pytest.mark.parametrize(
    ("name", "one", "other"),
    [
        pytest.param("zombie", [DELETE, WAIT], [WAIT, DELETE], id="the age of a tombstone"),
        pytest.param("2", [PUT, GET], [GET, PUT], id="the order of two requests"),
        pytest.param(
            "stale-cache", [READ, WRITE, FORGET, ANSWER], [READ, WRITE, ANSWER, FORGET], id="a race"
        ),
        pytest.param("2", [PUT, "lose Keep from n2 to n1"], [PUT, "lose Keep from n2 to n3"], id="a loss"),
    ],
)
def test_positions_differ_by(name, one, other):
    assert key_after(name, *one) != key_after(name, *other)
