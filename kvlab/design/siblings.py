"""Give the siblings of a design the shape that the rest of kvlab knows from stage 6.

Only the design knows what they mean. So these dots say nothing about the order of writes.
"""

from __future__ import annotations

from collections.abc import Iterable

from kvlab.copies import NOTHING, Actor, Context, Dot, Sibling, Siblings
from kvlab.text.script_words import to_bytes


def siblings_of(values: Iterable[str], context: Context = NOTHING) -> Siblings:
    numbered = enumerate(values, start=1)
    return Siblings(context, tuple(Sibling(Dot(Actor(""), at), to_bytes(one), 0) for at, one in numbered))
