"""The checker on our levels. Each commit has the small ones, and the sweep has all."""

from contextlib import closing

import pytest

from kvlab.game.defense.configuration import Configuration
from kvlab.game.defense.level_model import LevelModel, checker_for
from kvlab.game.move_history import MOVES_MAX, Game
from kvlab.modelcheck.search import ModelChecker
from tests.game.builtin_levels import ALL, ANSWERS, after, level
from tests.helpers import seeds

QUICK = ["1", "2", "3b", "stale-cache"]
SMALL = [*QUICK, "3", "4", "5", "7b", "all-gone", "moving-day", "never-agree", "dropped-write", "still-down"]
STATES_MAX = {"9": 20, "two-owners": 3000}
"""Each new game of level 9 loads a thousand carts, and each second of two-owners has many heartbeats."""


def in_the_sweep(names, otherwise):
    return lambda test: pytest.mark.sweep(
        pytest.mark.parametrize("name", names if seeds.FIRST else otherwise)(test)
    )


class PlayersModel:
    """The game that a person plays. It shares no rule with the checker's own model."""

    def __init__(self, of):
        self.game = Game(of)

    def reset(self):
        self.game.go_back_to(0)

    def apply(self, move):
        self.game.make(self.game.find(move.line))

    def violates_invariant(self):
        return self.game.position.won

    def transitions(self):
        return self.game.position.moves


def attack(of, states_max):
    with closing(LevelModel(of)) as model:
        checker = checker_for(model)
        while not checker.is_exhausted and checker.states_explored < states_max:
            checker.step()
    return checker


def assert_agrees_with_a_search_without_fingerprints(of):
    ours, plain = attack(of, 10_000), ModelChecker(PlayersModel(of), MOVES_MAX, skips_visited=False)
    while not plain.is_exhausted:
        plain.step()
    assert ours.is_exhausted
    assert len(ours.counterexample or ()) == len(plain.counterexample or ())


@pytest.mark.long
@pytest.mark.corpus
@in_the_sweep(ALL, QUICK)
def test_checker_wins_and_never_below_par(name):
    checker = attack(level(name), STATES_MAX.get(name, 10_000))
    assert checker.counterexample is not None
    lines = [move.line for move in checker.counterexample]
    assert len(lines) >= level(name).par, lines
    assert len(lines) == level(name).par or not checker.is_exhausted
    assert after(name, *lines).position.won


@pytest.mark.long
@in_the_sweep(SMALL, ["1", "3b"])
def test_fingerprints_hide_no_shorter_win(name):
    assert_agrees_with_a_search_without_fingerprints(level(name))


@pytest.mark.long
@in_the_sweep(ANSWERS, ["2"])
def test_fingerprints_hide_no_attack_on_a_defense(name):
    for choice in Configuration.each(level(name)):
        for requirement in level(name).defense.wishes:
            assert_agrees_with_a_search_without_fingerprints(choice.level_for(requirement))


def fingerprint_after(name, *lines):
    with closing(LevelModel(level(name))) as model:
        model.reset()
        for line in lines:
            model.apply(next(move for move in model.transitions() if move.line == line))
        return model.fingerprint()


PUT, GET = "begin put card:7 $40 via n2 as ann", "begin get card:7 via n3 as ben"
DELETE, WAIT = "begin del cart:42 via n1 as ann", "wait 1s"
READ, WRITE = "begin get cart:42 via n2 as ben", "begin put cart:42 bread via n1 as ann"
FORGET, ANSWER = "deliver forget from n1 to n2", "deliver read_ok from n1 to n2"


def test_order_of_moves_at_different_servers_doesnt_matter():
    assert fingerprint_after("4", "kill n1", "kill n2") == fingerprint_after("4", "kill n2", "kill n1")
    assert fingerprint_after("4", "kill n1", "kill n2") != fingerprint_after("4", "kill n1", "kill n3")


@pytest.mark.long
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
def test_states_differ_by(name, one, other):
    assert fingerprint_after(name, *one) != fingerprint_after(name, *other)
