"""A player who does what a level's last hint says, and nothing else, wins."""

import tomllib
from fnmatch import fnmatchcase
from itertools import chain, permutations, product

import pytest

from kvlab.course.chapters import chapters
from kvlab.course.exercises import our_cases
from kvlab.game.game import Game
from kvlab.game.level import level_of
from tests.advice import FOLDER

EXERCISES = chapters() | our_cases()
MOVES = tomllib.loads((FOLDER / "last_hints.toml").read_text(encoding="utf-8"))


@pytest.mark.long
@pytest.mark.parametrize("name", EXERCISES)
def test_last_hint_wins_word_for_word(name):
    level, steps = level_of(EXERCISES[name]), MOVES[str(name)]
    assert level.hints[-1] == " ".join(steps)
    orders = [permutations(moves) if "any order" in words else [moves] for words, moves in steps.items()]
    for order in product(*orders):
        game = Game(level)
        for label in chain.from_iterable(order):
            (move,) = [move for move in game.position.moves if fnmatchcase(move.label, label)]
            game.make(move)
        assert game.position.won, order
