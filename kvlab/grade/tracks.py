"""The two tracks: in chapters 1 to 9, a student writes a piece, or a step of their own database (mydb).

Each has its own checks and points. Where both are graded, they are alternatives: one of the two is enough.
"""

from collections.abc import Collection, Mapping, Sequence

from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.registry import MYDB
from kvlab.course.verdict import Key

ALL_OF_MYDB = "mydb"
"""What you type for all nine steps."""

OTHER_WAY: dict[Key, Key] = {one: other for pair in enumerate(MYDB, 1) for one, other in (pair, pair[::-1])}
"""3 for mydb-3, and mydb-3 for 3."""


def required(named: Sequence[Exercise], done: Collection[Key]) -> list[Exercise]:
    """Return these exercises without each one that a student has replaced by its alternative."""
    return [of for of in named if of.key in done or OTHER_WAY.get(of.key) not in done]


def one_for_each_chapter(named: Sequence[Exercise]) -> list[Exercise]:
    """Return these exercises, but of two alternatives only the piece."""
    keys = {of.key for of in named}
    return [of for of in named if not (of.is_design and OTHER_WAY.get(of.key) in keys)]


def best_score(of: Exercise, named: Sequence[Exercise], scores: Mapping[Key, float]) -> float | None:
    """Return the points for an exercise, or for its alternative if that has the larger share.

    With 5 of ring.py's 18 points and 3 of mydb-3's 6, that's 9 for the piece. None: neither has a score.
    """
    ways = [one for one in named if one.key in (of.key, OTHER_WAY.get(of.key)) and one.key in scores]
    return max((scores[one.key] * (of.points / one.points) for one in ways), default=None)
