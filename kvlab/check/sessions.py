"""Session guarantees: what one client can rely on, whatever others see.

Source: Terry et al. 1994, "Session Guarantees for Weakly Consistent Replicated Data".
    read-your-writes   a session never reads a value older than one that it wrote
    monotonic-reads    a session never reads a value older than one that it has already read
Deviation: we judge "older" by time alone, without looking at versions. If the session knows a write W, a
    read is a violation if all writes of the value that it found had ended before W began.
    If a value was written twice, a session knows the earliest of these writes that its reads so far allow.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from operator import attrgetter

from kvlab.check.history import (
    Judgement,
    Operation,
    by_key,
    certainly_older,
    combined,
    illegal,
    in_words,
    sources_of,
)
from kvlab.check.siblings import LOOK_ALIKE, covered_among, repeats_a_value, writers_of
from kvlab.errors import Outcome

Known = Callable[[Sequence[Operation], Operation, Operation | None], Operation | None]
"""Takes a key's operations, one of the session's own, and the newest write that the session knew before it.
Returns the write that this one made or read."""


def read_your_writes(history: Sequence[Operation]) -> Judgement:
    """Check that each session finds its own acknowledged writes, or newer ones. O(n²) per key and session."""

    def written(_: Sequence[Operation], own: Operation, _newest: Operation | None) -> Operation | None:
        return own if own.is_write and not own.mortal else None

    return _judge(history, written, "wrote")


def monotonic_reads(history: Sequence[Operation]) -> Judgement:
    """Check that no session reads backwards: each read is as new as the one before, or newer."""

    def read(operations: Sequence[Operation], own: Operation, newest: Operation | None) -> Operation | None:
        if own.kind != "get" or len(own.found) != 1:
            return None
        writes = sources_of(own.found[0], own, operations)
        if not writes:  # it was read before it was written, but the session knows it all the same
            writes = [op for op in operations if op.value == own.found[0] and op.perhaps_done]
        if any(write.mortal for write in writes):
            return None
        allowed = [write for write in writes if newest is None or not write.before(newest)]
        return min(allowed, key=attrgetter("start_ms"), default=None)

    return _judge(history, read, "had read")


def _judge(history: Sequence[Operation], known: Known, how: str) -> Judgement:
    judged = [found for ops in by_key(history).values() for found in _violations(ops, known, how)]
    return combined(judged, "no session saw anything older than what it knew")


def _violations(operations: Sequence[Operation], known: Known, how: str) -> Iterator[Judgement]:
    """Yield the reads of one key that found something older than what their session knew."""
    sessions: dict[str, list[Operation]] = defaultdict(list)
    for operation in operations:
        if operation.outcome is Outcome.OK:
            sessions[operation.session].append(operation)
    for own in sessions.values():
        knowledge: list[tuple[Operation, Operation]] = []
        for op in sorted(own, key=attrgetter("end_ms")):
            past = [(earlier, write) for earlier, write in knowledge if earlier.before(op)]
            source, newest = max(past, key=lambda pair: pair[1].start_ms, default=(None, None))
            if (write := known(operations, op, newest)) is not None:
                knowledge.append((op, write))
            if op.kind != "get" or newest is None or not _found_older(operations, op, newest):
                continue
            if any(other.replaces is not None for other in operations) and repeats_a_value(operations):
                yield LOOK_ALIKE
            elif newest.replaces is None or _replaced(operations, newest, op):
                what = in_words([newest.value] if newest.value is not None else [])
                sentence = f"{op.client} {how} {what} via {op.via}, but then found {in_words(op.found)} there"
                yield illegal(sentence, source, wrong=op, missed=newest)


def _found_older(operations: Sequence[Operation], read: Operation, than: Operation) -> bool:
    begun = [op for op in operations if op.start_ms <= read.end_ms]
    return all(certainly_older(begun, value, than) for value in read.found or (None,))


def _replaced(operations: Sequence[Operation], newest: Operation, read: Operation) -> bool:
    """Return whether this read had to find `newest` instead of what it found. For writes with contexts.

    It didn't have to if the two are siblings, or if `newest` is a delete or may have been replaced by then.
    """
    writers = writers_of(operations)
    if covered_among(writers, newest) & set(read.found):
        return True
    others = [op for op in operations if op.perhaps_done and op is not newest and op.start_ms <= read.end_ms]
    replaced = any(op.replaces is None or newest.value in covered_among(writers, op) for op in others)
    return newest.value is not None and not replaced
