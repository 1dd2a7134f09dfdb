"""Notice data that multiplies, and say which line makes it grow.

A design may be wasteful: it may log each message, or send all its keys at once. Such a value grows with what
happens in the cluster. So each cluster has an *allowance*, which rises with each `await`, message and write.
A value *runs away* if it has doubled again and again, and is larger than that. Even then the check goes on,
until the work on such values exceeds a budget.

A loop without an `await` has the step budget. But if each turn goes through a list that grows, as
`set(found)` does, its steps take ever longer. So such items are counted too.

Invariant: only counts decide. So a slow or busy machine gives the same verdict.
"""

from __future__ import annotations

from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from enum import Enum
from itertools import islice
from typing import Any, NamedTuple, TypeVar

from kvlab.design.disk.containers import DiskLog, NodeDisk, Values
from kvlab.design.disk.object_layout import FROZEN_DICTS
from kvlab.design.previews import briefly

T = TypeVar("T")

ALLOWANCE_BYTES = 100_000
"""The size that one value may always have."""
BYTES_PER_WAIT, BYTES_PER_WRITTEN_BYTE = 100, 10
"""How much the allowance rises with each `await` or message, and with each byte that a client writes."""
DOUBLINGS = 3
"""How often a value must have doubled, each time after an `await`. A table that is built once is fine."""
WORK_BYTES = 80_000_000
"""The bytes of runaway values that a cluster may build, send and save in all.

Less would give a quicker verdict. But a list that multiplies only during a fault passes a released task, and
one such file needs 48 MB.
"""
ROW_WORK_BYTES = 400
"""The work for a new entry of `store`, `disk` or its log. kvlab saves each of them by itself."""
PACKED_WORK_BYTES = 2
"""The work for each byte of a message or a saved value. Unpacked, it takes far more memory."""
BLAMED_WORK_BYTES = WORK_BYTES // 10
"""The work from which a runaway value is the reason that we give, if the check fails in another way first."""
VALUE_BYTES_MAX = 200_000_000
"""The size at which a value ends the check at once. The next doublings would fill the memory."""
SCANNED_ITEMS_MAX = 100_000_000
"""The items of ever longer sequences that Python may copy or search between two `await`s."""
SMALL_BYTES = 1000
"""The size below which we don't look at a value."""
CONTAINED_SHARE = 20
"""A runaway text or message may be this many times as large as the collection that makes it grow."""
SAMPLE_ITEMS = 10_000
"""The items among which we look for repeats."""


class Unit(Enum):
    """What a value's length counts."""

    ITEMS = "items", 10, 10, 0
    ROWS = "entries", 100, ROW_WORK_BYTES, 0
    CHARACTERS = "characters", 1, 1, 1
    BYTES = "bytes", 1, PACKED_WORK_BYTES, 2

    def __init__(self, word: str, bytes_each: int, work_each: int, rank: int) -> None:
        """Lengths of one `rank` can be compared. A lower rank may make the higher ones grow."""
        self.word, self.bytes_each, self.rank = word, bytes_each, rank
        self.work_each = work_each
        """What one of them counts against WORK_BYTES, in a value that runs away."""


_UNITS: dict[type, Unit] = {
    **dict.fromkeys(
        (list, tuple, set, frozenset, dict, deque, defaultdict, OrderedDict, Counter, *FROZEN_DICTS),
        Unit.ITEMS,
    ),
    **dict.fromkeys((Values, NodeDisk, DiskLog), Unit.ROWS),
    **dict.fromkeys((bytes, bytearray), Unit.BYTES),
    str: Unit.CHARACTERS,
}
_SEQUENCES = (list, tuple, deque)
_SMALL_LENGTHS = {kind: SMALL_BYTES // unit.bytes_each for kind, unit in _UNITS.items()}


class Site(NamedTuple):
    """A place at which a value can grow."""

    line: int
    """0 if no line of the design is at work, as when kvlab saves a value that has changed."""
    name: str
    """What a report calls the value, such as "`self.hints`"."""
    is_in_place: bool = False
    """The line adds to the value. Otherwise it builds a new one, and all of that counts as work."""


@dataclass(slots=True)
class _History:
    """The lengths that a site has seen."""

    unit: Unit
    first: int
    largest: int = 0
    doubled_to: int = 0
    doubled_at_wait: int = -1
    doublings: int = -1  # the first length isn't one
    doublings_at_once: int = 0
    """Those that have followed the last one of `doublings`, with no `await` in between."""
    has_run_away: bool = False
    excess: int = 0
    """By how much this site has beaten the cluster's longest values. A line that only copies gets none."""
    repeated: str = ""
    """A sentence about the most frequent item, if the value had few different ones when it last doubled."""

    @property
    def largest_bytes(self) -> int:
        return self.largest * self.unit.bytes_each

    @property
    def keeps_doubling(self) -> bool:
        return self.doublings >= DOUBLINGS


class Growth(NamedTuple):
    """A value that keeps growing, in words. `line` is 0 if we don't know it."""

    line: int
    text: str


class GrowthMeter:
    """The sizes of the values of one cluster."""

    def __init__(self, count_waits: Callable[[], int], on_runaway: Callable[[Growth], object]) -> None:
        """`count_waits` returns a running count of `await`s and messages. `on_runaway` must end the check."""
        self._count_waits, self._on_runaway = count_waits, on_runaway
        self._waits_at_start = count_waits()
        self._histories: dict[tuple[int, str, bool], _History] = {}
        self._longest = {unit.rank: 0 for unit in Unit}
        self._written_bytes = 0
        self.work_bytes = 0
        """What counts against WORK_BYTES so far."""
        self._runaway_bytes = 0  # the largest value that has run away
        self._scanned_items, self._longest_scanned, self._scanned_at_wait = 0, 0, -1

    def allow_write(self, size: int) -> None:
        """Raise the allowance, because a client writes a key and a value of this many bytes."""
        self._written_bytes += size

    def measure(self, value: T, site: tuple[int, str, bool]) -> T:
        """Note the size of a value, and return that value. `site` has the fields of a Site, as a constant."""
        small = _SMALL_LENGTHS.get(type(value))
        if small is not None and len(value) >= small:  # type: ignore[arg-type]
            self._note(value, site)
        return value

    def scan(self, value: T) -> T:
        """Note that Python goes through this value in one step, and return that value."""
        if type(value) in _SEQUENCES:
            self._count_scanned(len(value))  # type: ignore[arg-type]
        return value

    def growing_at_once(self) -> Growth | None:
        """Return a large value that has doubled again and again since the last `await`."""
        waits = self._count_waits() - self._waits_at_start
        return self._cause_among(
            lambda history: (
                history.doubled_at_wait == waits
                and history.doublings_at_once >= DOUBLINGS
                and history.largest_bytes > ALLOWANCE_BYTES
            )
        )

    def runaway(self) -> Growth | None:
        """Return a value that has run away for a while, or None. If several have, return their cause.

        If it's full of repeats, it needn't have run away for long.
        """
        if self.work_bytes < BLAMED_WORK_BYTES:
            return self._cause_among(lambda history: history.has_run_away and bool(history.repeated))
        size = self._runaway_bytes // CONTAINED_SHARE
        return self._cause_among(lambda history: history.keeps_doubling and history.largest_bytes >= size)

    def memory_hog(self) -> Growth | None:
        """Return a value that is large enough to be the reason why the memory is full."""
        return self._cause_among(lambda history: history.largest_bytes >= BLAMED_WORK_BYTES)

    def repeating(self) -> Growth | None:
        """Return a sequence that keeps getting the same items, even if it's within its allowance."""
        return self._cause_among(lambda history: history.keeps_doubling and bool(history.repeated))

    def _count_scanned(self, items: int) -> None:
        """Count a sequence if it's the longest since the last `await`. End the check if that's too much.

        A table of constant size counts only once, however many keys are looked up in it.
        """
        if (waits := self._count_waits()) != self._scanned_at_wait:
            self._scanned_items, self._longest_scanned, self._scanned_at_wait = 0, 0, waits
        if items > self._longest_scanned:
            self._scanned_items, self._longest_scanned = self._scanned_items + items, items
        if self._scanned_items > SCANNED_ITEMS_MAX:
            self._scanned_items = 0
            if growth := self.growing_at_once():
                self._on_runaway(growth._replace(text=f"{growth.text} Is it in an endless loop?"))

    def _note(self, value: Any, site: tuple[int, str, bool]) -> None:
        """Add a value that isn't small to the history of its site, and charge it if it runs away.

        A loop that appends calls this millions of times, so it builds no object and avoids calls.
        """
        (_, _, is_in_place), unit, length = site, _UNITS[type(value)], len(value)
        if (history := self._histories.get(site)) is None or history.unit is not unit:
            history = self._histories[site] = _History(unit, first=length)
        if (added := length - history.largest) > 0:
            history.largest = length
            if (excess := length - self._longest[unit.rank]) > 0:
                history.excess += excess
                self._longest[unit.rank] = length
        if length >= 2 * history.doubled_to:
            waits = self._count_waits() - self._waits_at_start
            if waits != history.doubled_at_wait:
                history.doublings, history.doublings_at_once = history.doublings + 1, 0
            else:
                history.doublings_at_once += 1
            has_doubled_often = max(history.doublings, history.doublings_at_once) >= DOUBLINGS
            history.repeated = _repeats_in(value) if has_doubled_often else ""
            history.doubled_to, history.doubled_at_wait = length, waits
        if not is_in_place and unit is Unit.ITEMS:
            self._count_scanned(length)
        if (size := length * unit.bytes_each) <= ALLOWANCE_BYTES:
            return
        waits = self._count_waits() - self._waits_at_start
        allowance = ALLOWANCE_BYTES + BYTES_PER_WAIT * waits + BYTES_PER_WRITTEN_BYTE * self._written_bytes
        # kvlab saves each row by itself, so rows are work even if one loop has made them all.
        doublings = history.doublings + (history.doublings_at_once if unit is Unit.ROWS else 0)
        if size > allowance and doublings >= DOUBLINGS:
            history.has_run_away = True
            if size > self._runaway_bytes:
                self._runaway_bytes = size
            self.work_bytes += unit.work_each * ((added if added > 0 else 1) if is_in_place else length)
            if self.work_bytes > WORK_BYTES:
                self._on_runaway(self.runaway() or _described(Site(*site), history))
        if size > VALUE_BYTES_MAX:
            self._on_runaway(_described(Site(*site), history))

    def _cause_among(self, fits: Callable[[_History], bool]) -> Growth | None:
        """Among the values that fit, return the one that made the others grow."""
        grown = [(Site(*site), history) for site, history in self._histories.items() if fits(history)]
        if not grown:
            return None
        return _described(*min(grown, key=lambda one: (one[1].unit.rank, not one[0].line, -one[1].excess)))


def _described(site: Site, history: _History) -> Growth:
    """Say how much the value at this site has grown."""
    since = f" from {history.first:,}" if history.first < history.largest else ""
    text = f"{site.name} has grown{since} to {history.largest:,} {history.unit.word}."
    return Growth(site.line, f"{text} {history.repeated}".strip())


def _repeats_in(value: Iterable[object]) -> str:
    """Return a sentence that names an item of a sequence, if most of its items are repeats. Otherwise ""."""
    if not isinstance(value, _SEQUENCES):
        return ""
    sample = [*islice(list.__iter__(value) if isinstance(value, list) else value, SAMPLE_ITEMS)]
    if not all(map(_is_short_and_plain, sample)):  # so no code of the design runs, and it takes little time
        return ""
    counts = Counter(sample)
    ((item, _),) = counts.most_common(1)
    if 2 * len(counts) > len(sample):
        return ""
    return f"It has the same items again and again, such as {briefly(item)}."


def _is_short_and_plain(item: object, depth: int = 3) -> bool:
    """Return whether an item is a number, a text, or a small tuple of such."""
    if type(item) is tuple:
        return depth > 0 and len(item) < 10 and all(_is_short_and_plain(part, depth - 1) for part in item)
    return item is None or type(item) in (int, float, bool, str, bytes)
