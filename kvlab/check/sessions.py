"""Session guarantees: what one client can rely on, whatever others see.

Source: Terry et al. 1994, "Session Guarantees for Weakly Consistent Replicated Data".
    read-your-writes   a session never reads a value older than one that it wrote
    monotonic-reads    a session never reads a value older than one that it has already read
Deviation: we judge "older" by time alone, without looking at versions. If the session knows a write W, a
    read is a violation if all writes of the value that it found had ended before W began.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence

from kvlab.check.history import Judgement, Operation, by_key, certainly_older, combined, illegal, in_words
from kvlab.check.siblings import covered_among, writers_of
from kvlab.errors import Outcome

Known = Callable[[Sequence[Operation], Operation], Operation | None]
"""Takes a key's operations, and one of the session's own. Returns the write that this one made or read."""


def read_your_writes(history: Sequence[Operation]) -> Judgement:
    """Check that each session finds its own acknowledged writes, or newer ones. O(n²) per key and session."""

    def written(_: Sequence[Operation], own: Operation) -> Operation | None:
        return own if own.is_write and not own.mortal else None

    return _judge(history, written, "wrote")


def monotonic_reads(history: Sequence[Operation]) -> Judgement:
    """Check that no session reads backwards: each read is as new as the one before, or newer."""

    def read(operations: Sequence[Operation], own: Operation) -> Operation | None:
        if own.kind != "get" or len(own.found) != 1:
            return None
        writes = [op for op in operations if op.value == own.found[0] and op.perhaps_done]
        return writes[0] if len(writes) == 1 and not writes[0].mortal else None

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
    for session, own in sessions.items():
        knowledge = [(op, write) for op in own if (write := known(operations, op)) is not None]
        for read in own:
            if read.kind != "get":
                continue
            past = [(op, write) for op, write in knowledge if op.before(read)]
            if not past:
                continue
            source, newest = max(past, key=lambda pair: pair[1].start_ms)
            if newest.replaces is not None and not _replaced(operations, newest, read):
                continue
            if all(certainly_older(operations, value, newest) for value in read.found or (None,)):
                what = in_words([newest.value] if newest.value is not None else [])
                sentence = f"{session} {how} {what}, but then found {in_words(read.found)}"
                yield illegal(sentence, source, wrong=read, missed=newest)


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
