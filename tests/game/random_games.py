"""Play a level at random, and check each picture on the way."""

import re
from itertools import pairwise
from random import Random

from kvlab.facts.message_words import shown
from kvlab.game.play import Play
from kvlab.game.telling import LENGTH_MAX

OFFERS_MAX = 9
"""Each has a digit as its key."""


def assert_picture_is_true(game):
    board = game.board()
    world, picture = board.attempt.world, game.position.picture
    for card in picture.servers:
        assert card.up == (card.name in world.up())
        item = world.host(card.name).node.store.get(board.key, world.now_ms()) if card.up else None
        assert card.values == tuple(map(shown, item.values if item else ()))
        waiting = [message for message in world.network.waiting() if message.to == card.name]
        assert sum(letter.count for letter in card.inbox) == len(waiting)


def assert_new_values_are_told(game):
    """A server that has run before and after a move got its value in that move."""
    if "stage=10" in game.level.cluster:  # with a leader, the sentence is about the logs
        return
    for move, (before, after) in zip(game.made, pairwise(game.positions), strict=True):
        for old, new in zip(before.picture.servers, after.picture.servers, strict=False):
            if old.up and new.values not in (old.values, ()):
                told = rf"{new.name}[^.]* stores? {re.escape(new.values[0])}"
                assert re.search(told, after.picture.said), (move.line, game.scenario())


def random_game(level, seed):
    """Play as a person does: through the menus, and with an undo now and then."""
    random, play = Random(seed), Play(level)
    while (view := play.view()).phase == "playing":
        assert 0 < len(view.offers) <= OFFERS_MAX
        assert len({offer.label for offer in view.offers}) == len(view.offers)
        assert 0 < len(view.picture.said) <= LENGTH_MAX
        assert_picture_is_true(play.game)
        play.choose("undo" if random.random() < 0.05 else random.choice(view.offers).id)
    assert_new_values_are_told(play.game)
    return play.game
