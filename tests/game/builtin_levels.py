"""Our own levels, by the names that the site's addresses have: 5, 5b, zombie."""

from functools import cache

from kvlab.course.catalog import find_exercise, our_cases
from kvlab.course.chapters import chapters
from kvlab.game.defense.configuration import Configuration
from kvlab.game.level import Cure, level_of
from kvlab.game.move_history import Game

FIRST = [str(number) for number in chapters()]
SECOND = [f"{number}b" for number, of in chapters().items() if of.has_second_level]
OF_CHAPTERS = [*FIRST, *SECOND]
ALL = [*OF_CHAPTERS, *our_cases()]

ANSWERS = {
    "2": [[("two (CP)",)], [("one (AP)",)]],
    "4": [[("4", "one"), ("6", "one")]],
    "5": [[("2", "2")]],
    "7": [[("4 s", "200 ms"), ("4 s", "500 ms")]],
    "8": [[("off", "2")], [("on", "1")]],
}
"""For each boss of a defense, all settings with which kvlab finds no attack."""


def exercise_of(name):
    return find_exercise(name.removesuffix("b") if name in SECOND else str(name))


@cache
def level(name):
    return level_of(exercise_of(name), second=name in SECOND)


def cure_of(name):
    """Return a level's cure, or the first answer to its defense in the place of one."""
    if level(name).defense is None:
        return level(name).cure
    rounds = level(name).defense.rounds
    text = " ".join(text for boss in rounds for text in (boss.text, *(extra.why for extra in boss.extras)))
    answer = Configuration(level(name), ANSWERS[name][0][0])
    return Cure(text, answer.name, cluster=answer.cluster)


def after(name, *lines):
    """Return a game of this level in which these moves are made."""
    game = Game(level(name))
    for line in lines:
        game.make(game.find(line))
    return game
