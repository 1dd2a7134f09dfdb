"""Our own levels, by the names that the site's addresses have: 5, 5b, zombie."""

from functools import cache

from kvlab.course.chapters import chapters
from kvlab.course.exercises import exercise, our_cases
from kvlab.game.game import Game
from kvlab.game.level import level_of

FIRST = [str(number) for number in chapters()]
SECOND = [f"{number}b" for number, of in chapters().items() if of.has_second_level]
OF_CHAPTERS = [*FIRST, *SECOND]
ALL = [*OF_CHAPTERS, *our_cases()]


def exercise_of(name):
    return exercise(name.removesuffix("b") if name in SECOND else str(name))


@cache
def level(name):
    return level_of(exercise_of(name), second=name in SECOND)


def after(name, *lines):
    """Return a game of this level in which these moves are made."""
    game = Game(level(name))
    for line in lines:
        game.make(game.find(line))
    return game
