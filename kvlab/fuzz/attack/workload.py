"""Workload: the keys and values that the clients of one run use, and when they read.

Many stores are right as long as each value is new, and all keys look alike. Real customers order milk twice.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from enum import StrEnum, auto
from random import Random

import msgspec

from kvlab.copies import Key
from kvlab.fuzz.probabilities import PROBABILITIES
from kvlab.promises import ONWARDS

VALUES = range(100, 1000)
"""A run draws them in any order: a design must not take the greater one for the newer one."""
KEY_PREFIXES = (b"cart:", b"cart:", b"Cart:", b"user/", b"order:7:", b"a", b"z-", b"")
"""A number follows. So some keys begin with another key, or differ from it only in a capital letter."""


class Repeat(StrEnum):
    """Which value a client writes once more."""

    LAST = auto()  # of this key
    EARLIER = auto()  # any that this key has had
    OF_OTHER_KEY = auto()
    OF_OTHER_CLIENT = auto()  # both send the same write at once, through different nodes


class Workload(msgspec.Struct, frozen=True, kw_only=True):
    repeats: tuple[Repeat, ...] = ()
    varied_keys: bool = False
    """Otherwise, they are k1, k2, and so on."""
    reads_around_writes: bool = False
    """A client's read may still run when it writes, and it may read again after the ok."""
    reads_each_change: bool = False
    """As if a client at each node kept reloading the page. So it sees if a value goes back in time."""
    reads_all_keys: bool = False
    """At the end. Otherwise, clients read a few."""


def draw_workload(random: Random, promises: Collection[str], *, contexts: bool = False) -> Workload:
    """With `contexts`, no value repeats: no check could tell which of two equal ones a write replaces."""
    repeats = []
    if random.random() < PROBABILITIES.run_with_repeats and not contexts:
        repeats = random.sample([*Repeat], random.randint(1, len(Repeat)))
    return Workload(
        repeats=tuple(repeats),
        varied_keys=random.random() < PROBABILITIES.varied_keys,
        reads_around_writes=random.random() < PROBABILITIES.reads_around_writes,
        reads_each_change=ONWARDS in promises and random.random() < PROBABILITIES.reads_each_change,
        reads_all_keys=random.random() < PROBABILITIES.reads_all_keys,
    )


class Supply:
    """Makes up keys and values. `written` has the values of each key so far, the newest last."""

    def __init__(self, workload: Workload, random: Random, written: Mapping[Key, Sequence[bytes]]) -> None:
        self._workload, self._random, self._written = workload, random, written
        self._used: set[int] = set()

    def new_key(self) -> Key:
        if not self._workload.varied_keys:
            return b"k%d" % (len(self._written) + 1)
        while True:
            number = self._random.randrange(self._random.choice([3, 30, 10_000]))
            key = b"%b%d" % (self._random.choice(KEY_PREFIXES), number)
            if key not in self._written:
                return key

    def repeat(self) -> Repeat | None:
        """Draw whether the next write repeats a value."""
        if self._workload.repeats and self._random.random() < PROBABILITIES.value_repeats:
            return self._random.choice(self._workload.repeats)
        return None

    def value(self, key: Key, repeat: Repeat | None) -> bytes:
        """Return a value to repeat, or a new one if there is none."""
        old: Sequence[bytes] = ()
        match repeat:
            case Repeat.LAST:
                old = self._written[key][-1:]
            case Repeat.EARLIER:
                old = self._written[key][:-1]
            case Repeat.OF_OTHER_KEY:
                old = [values[-1] for other, values in self._written.items() if values and other != key]
        return self._random.choice(old) if old else self._new_value()

    def _new_value(self) -> bytes:
        if len(self._used) == len(VALUES):
            self._used.clear()
        while (number := self._random.choice(VALUES)) in self._used:
            continue
        self._used.add(number)
        return b"v%d" % number
