"""Helpers to play the levels: their solutions, every other phase, and seeded random games."""

from contextlib import closing
from functools import cache
from random import Random

from kvlab.course.catalog import find_exercise
from kvlab.game.controller import GameController
from kvlab.game.level import level_of
from kvlab.lab.game.draw_context import OFFER_KEYS
from kvlab.lab.game.level_navigation import EXITS, SECOND_LEVEL, Levels
from kvlab.lab.progress.reader_progress import NOT_KEPT


@cache
def solution(number, second=False):
    """Return the id and the key of each choice that wins this level, with the menus on the way."""
    steps = []
    with closing(GameController(level_of(find_exercise(number), second=second))) as play:
        for line in play.level.solution:
            move = play.game.find(line)
            for wanted in (f"menu {move.kind}", move.line):
                if wanted in (ids := [offer.id for offer in play.view().offers]):
                    steps.append((wanted, OFFER_KEYS[ids.index(wanted)]))
                    play.choose(wanted)
    return steps


def digits(number, second=False):
    return [digit for _, digit in solution(number, second)]


def opened(number, second=False):
    """Return the level. NOT_KEPT is the longest thing to say about a win."""
    return closing(Levels(find_exercise(number), lambda *_: NOT_KEPT, second=second))


@cache
def solved_views(number, second=False):
    """Return the view at the start, and after each choice of the solution."""
    with opened(number, second) as levels:
        views = [levels.view()]
        for offer, _ in solution(number, second):
            levels.choose(offer)
            views.append(levels.view())
    return views


def after(levels, *offers):
    """Choose each offer, and let kvlab finish its searches. Returns the view."""
    for offer in offers:
        levels.choose(offer)
        while levels.view().phase == "searching":
            levels.work()
    return levels.view()


def win(levels, second=False):
    return after(levels, *(offer for offer, _ in solution(levels.chapter.key, second)))


def _to_the_last_step(levels):
    yield (view := levels.view())
    while "next" in [offer.id for offer in view.offers]:
        levels.choose("next")
        yield (view := levels.view())


def guided_views(number, second=False):
    """Yield each view of the solution without a hint and with each one, of its cure, and of watching it."""
    with opened(number, second) as levels:
        for hints in range(4):
            yield levels.view()
            for offer, _ in solution(number, second):
                levels.choose(offer)
                yield levels.view()
            if not hints:  # a cure never shows one
                levels.choose("cure")
                yield from _to_the_last_step(levels)
                if levels.view().defense is not None:
                    levels.choose("undo")
            levels.choose("again")
            if hints:
                levels.choose("hint")  # the one that the win has closed comes first
            levels.choose("hint")
        yield from _to_the_last_step(levels)


def random_views(number, seed, choices=40, second=False):
    """Yield the views of a player who chooses blindly, and now and then asks for a hint."""
    random = Random(seed)
    with opened(number, second) as levels:
        for _ in range(choices):
            yield (view := levels.view())
            offers = [offer.id for offer in view.offers if offer.id not in (SECOND_LEVEL, *EXITS)]
            levels.choose("hint" if random.random() < 0.08 else random.choice(offers or ["undo"]))
