"""Play a level at random, and check each picture on the way."""

import re
from itertools import pairwise
from random import Random

from msgspec.structs import replace

from kvlab.facts.message_labels import shown
from kvlab.game.controller import GameController

OFFERS_MAX = 9
"""Each has a digit as its key. Only a row of hashes has more."""
SAID_MAX = 4 * 78
"""Four lines of the smallest terminal."""


def assert_picture_is_true(game):
    board = game.board()
    world, picture = board.attempt.world, game.position.picture
    for card in picture.servers:
        assert card.up == (card.name in world.up())
        if card.hidden:
            assert (card.values, card.notes) == ((), ())
            continue
        item = world.host(card.name).node.store.get(board.key, world.now_ms()) if card.up else None
        assert card.values == tuple(map(shown, item.values if item else ()))
        waiting = [message for message in world.network.waiting() if message.to == card.name]
        assert sum(letter.count for letter in card.inbox) == len(waiting)


def assert_changes_are_told(game):
    """The sentence names each server whose card has changed, and the value that it has got."""
    for move, (before, after) in zip(game.made, pairwise(game.positions), strict=True):
        said = after.picture.said
        for old, new in zip(before.picture.servers, after.picture.servers, strict=False):
            is_healed = old.trouble and "the network works" in said.lower()
            if (
                replace(new, inbox=(), changed=False) != replace(old, inbox=(), changed=False)
                and not old.hidden
            ):
                assert new.name in said or is_healed, (move.line, game.scenario())
            if old.up and not old.hidden and new.values not in (old.values, ()):
                told = rf"{new.name}[^.]* stores? {re.escape(new.values[0])}"
                assert re.search(told, said), (move.line, game.scenario())


def random_game(level, seed):
    """Play as a person does: through the menus, and with an undo now and then."""
    random, play = Random(seed), GameController(level)
    while (view := play.view()).phase == "playing":
        assert 0 < len(view.offers) <= OFFERS_MAX or level.may.look
        assert len({offer.label for offer in view.offers}) == len(view.offers)
        assert 0 < len(view.picture.said) <= SAID_MAX
        assert_picture_is_true(play.game)
        play.choose("undo" if random.random() < 0.05 else random.choice(view.offers).id)
    assert_changes_are_told(play.game)
    return play.game
