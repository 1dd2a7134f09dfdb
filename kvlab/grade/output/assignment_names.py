"""Assignment names: tell from a column's name in a gradebook which exercise it's for."""

import re

from kvlab.course.catalog import short_label
from kvlab.course.chapters import chapters
from kvlab.course.exercise_interface import Exercise
from kvlab.grade.roster.lookup import words

_ADDED = re.compile(r"^Assignment: |(\(\d+\)|\(Real\)|\[Total Pts.*|\|\d+|Points Grade.*)$")
"""What Moodle, Canvas, Blackboard and Brightspace add to the name of an assignment."""


def mentions(head: str, of: Exercise) -> bool:
    """Return whether a column has a name of this exercise in it, as `Ring quiz` has for chapter 3."""
    return re.search(_any_name(of), _name_in(head)) is not None


def is_named_after(head: str, of: Exercise) -> bool:
    """Return whether a column has no other words than names of this exercise.

    `3. Ring` and `Chapter 3: Ring` fit the piece and mydb-3. `mydb-3` doesn't fit the piece.
    """
    return mentions(head, of) and not re.sub(_any_name(of), "", _name_in(head)).strip()


def has_own_name(head: str, of: Exercise) -> bool:
    """Return whether a column has a name that no other exercise shares, such as mydb-3 or ring.py."""
    return re.search(_one_of(_own_names(of)), _name_in(head)) is not None


def _name_in(head: str) -> str:
    """Return the assignment's words, without capitals, signs and leading zeros. mydb03 becomes `mydb 3`."""
    return _plain(_ADDED.sub("", head))


def _plain(name: str) -> str:
    return " ".join(words(re.sub(r"(?<=[^\W\d_])(?=\d)", " ", name)))


def _own_names(of: Exercise) -> list[str]:
    return [of.piece, short_label(of.key)] if of.is_design else [of.piece]


def _any_name(of: Exercise) -> str:
    names = [*_own_names(of), of.title]
    if (number := of.build_chapter) is not None:
        title = chapters()[number].title
        names += [title, f"{number}. {title}", f"chapter {number}"]
    else:
        names += [f"{kind} {name}" for kind in ("project", "case") for name in names]
    return _one_of(names)


def _one_of(names: list[str]) -> str:
    longest_first = sorted(filter(None, map(_plain, names)), key=len, reverse=True)
    return rf"\b({'|'.join(map(re.escape, longest_first))})\b"
