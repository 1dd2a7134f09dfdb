"""Does one order of all operations explain every read?

Each operation takes effect at some moment between its call and its response. An unknown write may take effect
at any later time, or never. If all values are unique, linearizability_zones.py decides at once. If values
repeat, this file searches the possible orders. Values repeat after deletes (no value is left after any of
them) and with compare-and-set. While a cluster has no leader, dozens of writes overlap, and that search can
take too long.
But the store may say in which order it has carried them out. That order is tried first, and never trusted.

Source: Wing and Gong 1993, "Testing and Verifying Concurrent Objects": take any operation that doesn't have
    to come after another one, and go on with the rest. Lowe 2017, "Testing for linearizability": if another
    path took the same operations and left the same value, don't try it again.
Invariant: ok and illegal are certain. A search that takes too many steps ends undecided.
Deviation: the search skips orders that can't explain more than another one does (`_next`).
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import inf
from sys import float_info
from typing import TypeAlias

import msgspec

from kvlab.check.history import Judgement, Operation, Verdict, by_key, combined, illegal, in_words
from kvlab.check.linearizability_zones import by_zones, suits
from kvlab.check.minimal_violation import prove
from kvlab.copies import Key
from kvlab.errors import Outcome

STEPS_MAX = 300_000
"""Steps of a search, about two seconds' worth."""

TRIED_BYTES_MAX = 200_000_000
"""Memory for the orders that led nowhere. Each takes one bit per call."""

State: TypeAlias = "bytes | None"
"""The register's value. None: nothing."""


def linearizable(history: Sequence[Operation], orders: Mapping[Key, Iterable[bytes]] = {}) -> Judgement:
    """Judge each key by itself. That is enough (Herlihy and Wing 1990, locality).

    `orders` has the values of some keys, in the order in which the store says that it has written them.
    """
    judged = [_one_register(operations, orders.get(key)) for key, operations in by_key(history).items()]
    return combined(judged, "one order of all operations respects real time and explains every read")


def _one_register(operations: Sequence[Operation], order: Iterable[bytes] | None) -> Judgement:
    for op in operations:
        if len(op.found) > 1:
            return Judgement(Verdict.UNDECIDED, "a read found siblings, but a register has one value", (op,))
        if op.perhaps_done and op.mortal:
            return Judgement(Verdict.UNDECIDED, "a value expires, and no operation says when", (op,))
    if order is not None and _search(_in_order(_calls(operations), order), STEPS_MAX) is Verdict.OK:
        return Judgement(Verdict.OK)
    return by_glance(operations) or (by_zones if suits(operations) else by_search)(operations)


def _has_read(op: Operation) -> bool:
    return op.kind in ("get", "cas") and op.outcome is Outcome.OK and not op.mismatch


def by_glance(operations: Sequence[Operation]) -> Judgement | None:
    """Judge the first operation that found what no write can have left by then. None if there is none.

    Zones don't notice it, and a search would try all orders of the writes first.
    """
    writes = sorted((op for op in operations if op.perhaps_done), key=lambda op: op.start_ms, reverse=True)
    first = {op.value: op for op in writes}  # the earliest write of each value
    done = min((op for op in writes if op.outcome is Outcome.OK), key=lambda op: op.end_ms, default=None)
    for op in sorted(filter(_has_read, operations), key=lambda op: op.end_ms):
        source = first.get(_state(op.found))
        if source is not None and source.start_ms <= op.end_ms:
            continue
        reader = "a read" if op.kind == "get" else "a write with an `if`"
        if source is not None and op.found:
            return illegal(f"{in_words(op.found)} was read before it was written", source, wrong=op)
        if op.found:
            failed = next((write for write in operations if write.value == op.found[0]), None)
            why = "whose write failed" if failed else "which no client wrote"
            return illegal(f"{reader} found {in_words(op.found)}, {why}", failed, wrong=op)
        if done is not None and done.before(op):
            return illegal(
                f"{reader} found nothing, but no client had deleted the key", wrong=op, missed=done
            )
    return None


def by_search(operations: Sequence[Operation], steps_max: int = STEPS_MAX) -> Judgement:
    """Judge one register by trying orders. At worst exponential in the number of overlapping calls."""
    verdict = _search(_calls(operations), steps_max)
    if verdict is Verdict.ILLEGAL:
        return _explained(operations, steps_max)
    if verdict is Verdict.UNDECIDED:
        return Judgement(verdict, f"gave up after {steps_max} steps: found no order, and no proof")
    return Judgement(Verdict.OK)


# -- the search ----------------------------------------------------------------------------------


class Call(msgspec.Struct, frozen=True):
    """An operation as the search sees it: when it may happen, what it needs, and what it leaves."""

    start: float
    end: float  # infinity: it may happen late, or never
    needs: tuple[State] | None  # the state that it must find. None: any
    leaves: tuple[State] | None  # the state after it. None: it changes nothing
    mismatch: bool = False  # it needs any state but that one
    behind: int = 0  # a bit for each call that has to be taken first

    @property
    def unknown(self) -> bool:
        return self.end == inf

    def possible(self, state: State) -> bool:
        return self.needs is None or (self.needs[0] == state) is not self.mismatch


def _calls(operations: Sequence[Operation]) -> list[Call]:
    """Return the operations that matter, by start: all acknowledged ones, and the unknown writes."""
    calls = []
    for op in operations:
        sure = op.outcome is Outcome.OK
        if sure or op.perhaps_done:
            end, leaves = op.end_ms if sure else inf, (op.value,) if op.is_write else None
            calls.append(Call(op.start_ms, end, _needs(op), leaves, sure and op.mismatch))
    if not any(call.mismatch for call in calls):  # a mismatch can need any write
        needed = {call.needs for call in calls}
        calls = [call for call in calls if not call.unknown or call.leaves in needed]
    return sorted(calls, key=lambda call: (call.start, call.end))


def _in_order(calls: Sequence[Call], order: Iterable[bytes]) -> list[Call]:
    """Let the writes of these values happen in this order, and no unknown write of another value.

    That only takes choices away. So an order that explains these calls also explains the original ones.
    """
    written = [(value,) for value in order]
    times = Counter(written)
    kept = [call for call in calls if not call.unknown or call.leaves == (None,) or call.leaves in times]
    places: dict[tuple[State] | None, list[int]] = defaultdict(list)
    for at, call in enumerate(kept):
        places[call.leaves].append(at)
    turns = {value: _turns(kept, places[value], count) for value, count in times.items()}
    behind = 0
    for value in written:
        if not turns[value]:
            continue
        at = turns[value].pop(0)
        kept[at] = msgspec.structs.replace(kept[at], end=min(kept[at].end, float_info.max), behind=behind)
        behind = 1 << at
    return kept


def _turns(calls: Sequence[Call], places: Sequence[int], times: int) -> list[int]:
    """Guess which writes of one value the store means, first to last, if it names the value so many times.

    The search is free to place the others.
    """
    if len(places) > times:
        places = [at for at in places if not calls[at].unknown]
        if len(places) != times:
            return []
    return sorted(places, key=lambda at: calls[at].start if calls[at].unknown else calls[at].end)


def _state(values: Sequence[bytes]) -> State:
    return values[0] if values else None


def _needs(op: Operation) -> tuple[State] | None:
    if op.mismatch or (op.kind == "cas" and op.outcome is Outcome.UNKNOWN):
        return (_state(op.expected),)  # an unknown cas that finds another value changes nothing: ignore it
    return (_state(op.found),) if op.kind in ("get", "cas") else None


class Reached(msgspec.Struct, frozen=True):
    """How far one order has come. Two orders that took the same calls and left the same state are equal."""

    taken: int  # a bit for each call
    state: State
    unused: bool = False  # the last call was an unknown write, which no call has needed yet


def _search(calls: Sequence[Call], steps_max: int) -> Verdict:
    """Search depth first, without recursion: an order may be 10,000 calls long."""
    needed = sum(1 << at for at, call in enumerate(calls) if not call.unknown)
    if not needed:
        return Verdict.OK
    begun = Reached(0, None)
    tried = {begun}
    ways = [_next(calls, begun)]
    for _ in range(min(steps_max, TRIED_BYTES_MAX // (len(calls) // 8 + 200))):
        reached = next(ways[-1], None)
        if reached is None:
            ways.pop()
            if not ways:
                return Verdict.ILLEGAL
        elif reached.taken & needed == needed:
            return Verdict.OK
        elif reached not in tried:
            tried.add(reached)
            ways.append(_next(calls, reached))
    return Verdict.UNDECIDED


def _next(calls: Sequence[Call], reached: Reached) -> Iterator[Reached]:
    """Yield where each possible next call leads, but skip calls that can't explain more than others.

    If a read is possible now, try only that: it can't block another call. An unknown write may as well never
    happen, unless the very next call needs its value. Of calls that need and leave the same, try the one that
    ends first.
    """
    possible = [at for at in _may_come_next(calls, reached) if calls[at].possible(reached.state)]
    if reached.unused:
        possible = [at for at in possible if calls[at].needs]
    reads = [at for at in possible if calls[at].leaves is None]
    tried = set()
    for at in reads[:1] or sorted(possible, key=lambda at: calls[at].end):
        call = calls[at]
        same = (call.needs, call.leaves, call.unknown)
        if same not in tried:
            tried.add(same)
            state = reached.state if call.leaves is None else call.leaves[0]
            yield Reached(reached.taken | 1 << at, state, call.unknown)


def _may_come_next(calls: Sequence[Call], reached: Reached) -> list[int]:
    """Return the calls that may come next. Of those not taken yet, none ended before these started."""
    found: list[int] = []
    earliest_end = inf
    free = ~reached.taken  # a bit for each call not taken yet. Above the last call, all bits are 1
    while True:
        at = (free & -free).bit_length() - 1
        if at >= len(calls) or calls[at].start > earliest_end:
            return found
        earliest_end = min(earliest_end, calls[at].end)
        if not calls[at].behind & ~reached.taken:
            found.append(at)
        free &= free - 1


# -- saying why ----------------------------------------------------------------------------------


def _explained(operations: Sequence[Operation], steps_max: int) -> Judgement:
    proof = prove(operations, lambda history: _search(_calls(history), steps_max) is Verdict.ILLEGAL)
    sentence = f"no order of the operations explains {_named(proof.wrong)}"
    return Judgement(Verdict.ILLEGAL, sentence, proof.witness, proof.wrong, proof.missed)


def _named(op: Operation) -> str:
    if op.kind == "cas":
        found = f"didn't find {in_words(op.expected)}" if op.mismatch else f"found {in_words(op.found)}"
        return f"that put {in_words([op.key])} {in_words([op.value or b''])} {found}"
    return f"this {op.kind} of {in_words([op.value or b''] if op.kind == 'put' else op.found)}"
