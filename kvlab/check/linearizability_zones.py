"""Zones: decide fast whether a register is linearizable, if no value was written twice.

Source: Gibbons and Korach 1997, "Testing Shared Memories". Each value has a zone: from the first response to
the last call among its write and its reads.
Invariant: with unique values, a history is linearizable exactly if each read comes after its write started,
and no two zones conflict. O(n log n): 10,000 operations take milliseconds.
Deviation: an unknown write has no response. If its value was read, it counts as ending at infinity. If not,
it's ignored, and so is an unknown read. If values repeat, check/linearizability.py searches instead.
"""

from __future__ import annotations

import itertools
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Sequence
from math import inf
from operator import attrgetter

import msgspec

from kvlab.check.history import Judgement, Operation, Verdict, in_words
from kvlab.check.minimal_violation import prove
from kvlab.errors import Outcome

BEFORE_ALL = Operation("delete", b"", "", -inf, -inf)
"""What leaves the register empty at the start."""

_start, _end, _first = attrgetter("start_ms"), attrgetter("end_ms"), attrgetter("ended_first.end_ms")


class Zone(msgspec.Struct, frozen=True, gc=False):
    """A write and its reads. `first` is their earliest response, `last` their latest call.

    If first < last, it's a forward zone: the register certainly had this value all that time. Otherwise it's
    a backward zone: all the operations can happen at one moment between `last` and `first`.
    """

    write: Operation
    ended_first: Operation
    called_last: Operation

    @property
    def first(self) -> float:
        return self.ended_first.end_ms

    @property
    def last(self) -> float:
        return self.called_last.start_ms


def suits(operations: Sequence[Operation]) -> bool:
    """Return whether each value of this register was written only once and never deleted."""
    written = [op.value for op in operations if op.perhaps_done]
    once = None not in written and len(set(written)) == len(written)
    return once and not any(op.kind == "cas" for op in operations)


def by_zones(operations: Sequence[Operation]) -> Judgement:
    """Judge one register. It must pass `suits`, and each read must have found one value that was written by
    then, or none."""
    if not _has_conflict(operations):
        return Judgement(Verdict.OK)
    proof = prove(operations, _has_conflict)
    assert proof.missed is not None  # the other zone's write
    found, missed = proof.wrong.found, in_words([proof.missed.value or b""])
    sentence = (
        f"a read found {in_words(found)}, but {missed} had {'replaced it' if found else 'been written'}"
    )
    return Judgement(Verdict.ILLEGAL, sentence, proof.witness, proof.wrong, proof.missed)


def _zones(operations: Sequence[Operation]) -> list[Zone]:
    ok = Outcome.OK
    reads: dict[bytes | None, list[Operation]] = defaultdict(list)
    writes = [BEFORE_ALL]
    for op in operations:
        if op.kind == "get":
            if op.outcome is ok:
                reads[op.found[0] if op.found else None].append(op)
        elif op.perhaps_done:
            writes.append(op)
    zones = []
    for write in writes:
        if found := reads.get(write.value):
            together = [*found, write]
            ended = together if write.outcome is ok else found
            zones.append(Zone(write, min(ended, key=_end), max(together, key=_start)))
        elif write.outcome is ok:
            zones.append(Zone(write, write, write))
    return zones


def _has_conflict(operations: Sequence[Operation]) -> bool:
    """Return whether two forward zones overlap, or a backward zone is inside a forward one."""
    forward: list[Zone] = []
    backward: list[Zone] = []
    for zone in _zones(operations):
        (forward if zone.first < zone.last else backward).append(zone)
    forward.sort(key=_first)
    starts = list(map(_first, forward))
    for one, next_one in itertools.pairwise(forward):
        if next_one.first < one.last:
            return True
    for zone in backward:
        at = bisect_left(starts, zone.last) - 1  # the last forward zone that begins before this one
        if at >= 0 and zone.first < forward[at].last:
            return True
    return False
