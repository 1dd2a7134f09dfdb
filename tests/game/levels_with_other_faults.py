"""Our levels, with a cut and a wrong clock in the place of their own faults."""

from contextlib import closing

from msgspec.structs import replace

from kvlab.course.exercise_interface import Break
from kvlab.game.controller import GameController
from kvlab.game.level import Allowed, May
from tests.game.builtin_levels import level

CUT, SKEW = "partition n3 | others", "skew n2 -1s"


def view_after(name, *offers, **changes):
    with closing(GameController(replace(level(name), **changes))) as play:
        for offer in offers:
            play.choose(offer)
        return play.view()


def faulty_view(name, *offers, repair=True):
    may = May(cut=Allowed(nodes=("n3",)), skew=Allowed(nodes=("n2",)), repair=repair)
    return view_after(name, *offers, may=may, breaks=Break(level(name).breaks.guarantee))
