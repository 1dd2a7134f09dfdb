"""A player who does what a level's last hint says, and nothing else, wins."""

import tomllib
from fnmatch import fnmatchcase
from itertools import chain, permutations, product

import pytest

from kvlab.game.move_history import Game
from tests.advice import FOLDER
from tests.game import builtin_levels

MOVES = tomllib.loads((FOLDER / "last_hints.toml").read_text(encoding="utf-8"))


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("name", builtin_levels.ALL)
def test_last_hint_wins_word_for_word(name):
    level, steps = builtin_levels.level(name), MOVES[name]
    assert level.hints[-1] == " ".join(steps)
    orders = [permutations(moves) if "any order" in words else [moves] for words, moves in steps.items()]
    for order in product(*orders):
        game = Game(level)
        for label in chain.from_iterable(order):
            (move,) = [move for move in game.position.moves if fnmatchcase(move.label, label)]
            game.make(move)
        assert game.position.won, order
