"""Conflict resolution: what a read returns when it finds siblings.

Source: DeCandia et al. 2007, section 4.4. A store can only offer "last write wins". The application knows
    what its values mean, and can merge them: the paper's cart keeps every item that was added.
Invariant: a resolved read returns one value and the whole context. It writes nothing. A client that writes
    the value back with this context replaces the siblings forever.
Deviation: in Dynamo the client merges. Here the coordinator can do it too, with your own function.

    siblings            Return all of them. The client decides.
    newest              Return the one with the latest timestamp, as in stage 5.
    union               Treat values as sets of words, separated by commas, and return all words.
    module:function     Call your own function. It takes a list of values (bytes), in the same order on
                        every node, and returns one.
"""

from __future__ import annotations

import importlib
from collections.abc import Callable
from typing import TypeAlias

from kvlab.copies import Sibling, Siblings
from kvlab.errors import MergeFailed, UserError

Resolve: TypeAlias = Callable[[Siblings], Siblings]
Merge: TypeAlias = Callable[[list[bytes]], bytes]

EXPECTED = "siblings, newest, union, or your own function as module:name"


def siblings(copy: Siblings) -> Siblings:
    """Keep all siblings."""
    return copy


def newest(copy: Siblings) -> Siblings:
    """Keep the last write, by the clocks. Of equal timestamps, keep a tombstone, or the greater value."""
    last = max(copy.siblings, key=lambda s: (s.timestamp_ms, s.value is None, s.value or b"", s.dot))
    return Siblings(copy.context, (last,))


def union(values: list[bytes]) -> bytes:
    """Return all words of these sets, sorted. A deleted word comes back if another client wrote at the same
    time. The paper's cart has this problem too."""
    words = {word.strip() for value in values for word in value.split(b",")}
    return b",".join(sorted(words - {b""}))


def load(name: str) -> Resolve:
    """Return the resolution of this name. Raises UserError if there is none, or if yours can't be loaded."""
    match name:
        case "siblings":
            return siblings
        case "newest":
            return lambda copy: newest(copy) if len(copy.siblings) > 1 else copy
        case "union":
            return by(union, name)
        case _:
            return by(_function(name), name)


def by(merge: Merge, name: str) -> Resolve:
    """Make a resolution from a function that merges values. It gets no tombstones, so unseen values stay."""

    def resolve(copy: Siblings) -> Siblings:
        if len(copy.values) < 2:
            return copy
        last = copy.siblings[-1]
        timestamp_ms = max(sibling.timestamp_ms for sibling in copy.siblings)
        one = Sibling(last.dot, _merged(merge, name, copy), timestamp_ms, copy.expires_ms)
        return Siblings(copy.context, (one,))

    return resolve


def _merged(merge: Merge, name: str, copy: Siblings) -> bytes:
    values = list(copy.values)
    try:
        value = merge(values)
    except Exception as error:  # an application's function can raise anything
        raise MergeFailed(
            f"{name} got {values!r} and raised {error!r}. The siblings are still there. Fix the function, or "
            "read with resolve=siblings"
        ) from error
    if not isinstance(value, bytes):
        raise MergeFailed(f"{name} got {values!r} and returned {value!r}, which isn't bytes")
    return value


def _function(name: str) -> Merge:
    module, colon, function = name.partition(":")
    if not (module and colon and function):
        raise UserError(f"there is no resolution {name!r}. Choose {EXPECTED}")
    try:
        found: object = getattr(importlib.import_module(module), function, None)
    except Exception as error:  # not found, or a mistake in it
        raise UserError(
            f"cannot import {module} for the resolution {name}: {type(error).__name__}: {error}. "
            "Python has to find the module: set PYTHONPATH to its folder"
        ) from error
    if not callable(found):
        raise UserError(f"{module} has no function {function}, which the resolution {name} asks for")
    merge: Merge = found
    return merge
