"""Find the acknowledged write that a read has missed, or whose replaced value it has brought back."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.check.durability import no_lost_writes, no_resurrection
from kvlab.check.history import Judgement, Operation, known_to, sources_of
from kvlab.check.siblings import all_siblings, repeats_a_value
from kvlab.errors import Outcome


class Anomaly(NamedTuple):
    write: Operation
    """The acknowledged write that the read disagrees with."""
    revived: bytes | None = None
    """A value that this write has replaced, and that the read has found next to all that it had to."""


def anomaly_of(read: Operation, writes: Sequence[Operation], *, is_whole: bool) -> Anomaly | None:
    """Judge a read that has got an ok. `writes` must have every value that it has found.

    `is_whole`: no write came before these. Otherwise, a value may be that of an earlier write.
    """
    known = known_to(read, writes)
    if (write := missed_write(read, known)) is not None:
        return Anomaly(write)
    if not is_whole or repeats_a_value(known) or all(write.replaces is None for write in known):
        return None
    for judgement in (all_siblings(known, {read.key: read}), no_resurrection([*known, read])):
        if judgement.missed is not None:
            return Anomaly(judgement.missed, _revived_value(judgement))
    return None


def may_be_revived(read: Operation, writes: Sequence[Operation], *, is_whole: bool) -> bool:
    """Return whether the read may have found a replaced value, which `anomaly_of` can't tell for certain."""
    known = known_to(read, writes)
    if is_whole and not repeats_a_value(known):
        return False
    acknowledged = [write for write in known if write.outcome is Outcome.OK]
    return any(
        all(
            any(_replaces(later, source) for later in acknowledged)
            for source in sources_of(value, read, known)
        )
        for value in read.found
    )


def _replaces(later: Operation, write: Operation) -> bool:
    return write.value in (later.replaces or ()) and write.start_ms < later.start_ms


def missed_write(read: Operation, known: Sequence[Operation]) -> Operation | None:
    """Return a write that the read had to find, but hasn't. `known` is as `known_to` returns it."""
    if (write := no_lost_writes(known, {read.key: read}).missed) is not None:
        return write
    if all(write.replaces is None for write in known):
        return None
    numbered = [_numbered(place, known) for place in range(len(known))]
    found = _numbers_of(read.found, read.end_ms, known)
    judgement = all_siblings(numbered, {read.key: replace(read, found=found)})
    if judgement.missed is None or _revived_value(judgement) is not None:
        return None
    return known[numbered.index(judgement.missed)]


def _revived_value(judgement: Judgement) -> bytes | None:
    """Return the value that is back, if any. Only then, the proof has a third operation: its write."""
    others = (op for op in judgement.witness if op not in (judgement.wrong, judgement.missed))
    return next((write.value for write in others), None)


def _numbered(place: int, known: Sequence[Operation]) -> Operation:
    """Give a write its place as its value, because the checker of siblings needs unique values.

    Shoppers write `milk` again and again. A client that has seen `milk` may have seen any of these writes.
    So it counts as replacing them all, and a read as finding them all. That can only excuse a missing one,
    but it proves nothing about a value that is back.
    """
    write = known[place]
    value = None if write.value is None else b"%d" % place
    if write.replaces is None:
        return replace(write, value=value)
    seen_until_ms = write.end_ms if write.kind == "delete" else write.start_ms  # a delete may read first
    replaces = tuple(one for one in _numbers_of(write.replaces, seen_until_ms, known) if one != value)
    return replace(write, value=value, replaces=replaces)


def _numbers_of(values: tuple[bytes, ...], until_ms: float, known: Sequence[Operation]) -> tuple[bytes, ...]:
    writes = enumerate(known)
    return tuple(b"%d" % at for at, write in writes if write.value in values and write.start_ms <= until_ms)
