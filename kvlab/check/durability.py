"""Durability: acknowledged writes must still be there, and deleted or failed ones must not.

Invariant: only the latest acknowledged writes count: no other one started after they had ended. If there are
several, they were concurrent, and a store may keep any of them. An unknown write may be found or not.
Deviation: we require one of the concurrent writes, not all of them as siblings.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from operator import attrgetter

from kvlab.check.history import (
    Judgement,
    Operation,
    Verdict,
    by_key,
    combined,
    illegal,
    in_words,
    known_to,
    sources_of,
)
from kvlab.check.siblings import LOOK_ALIKE, covered_among, repeats_a_value, writers_of
from kvlab.copies import Key
from kvlab.errors import Outcome


def no_lost_writes(history: Sequence[Operation], final: Mapping[Key, Operation]) -> Judgement:
    """Judge the history by the last read of each key (`final`). O(n²) in the writes to one key."""
    judged = [_last_write_is_there(ops, final.get(key)) for key, ops in by_key(history).items()]
    return combined(judged, f"the last acknowledged write of every key is there (keys: {len(judged)})")


def stale_reads(history: Sequence[Operation]) -> list[Operation]:
    """Return the reads that found neither the last write acknowledged before them nor a later one.

    Such a write isn't lost: the next read may find it. O(n³) per key.
    """
    return [
        read for operations in by_key(history).values() for read in operations if is_stale(read, operations)
    ]


def is_stale(read: Operation, history: Sequence[Operation]) -> bool:
    """Return whether this operation is one of the `stale_reads`."""
    if read.kind != "get" or read.outcome is not Outcome.OK:
        return False
    return _last_write_is_there(known_to(read, history), read).verdict is Verdict.ILLEGAL


def latest_acknowledged(operations: Sequence[Operation]) -> list[Operation]:
    """Return the latest acknowledged writes: no other one started after they had ended.

    The one that started last comes first. It's the only one that certainly followed all older writes.
    """
    writes = [op for op in operations if op.is_write and op.outcome is Outcome.OK]
    newest_start = max((op.start_ms for op in writes), default=0.0)
    latest = [op for op in writes if op.end_ms >= newest_start]
    return sorted(latest, key=attrgetter("start_ms"), reverse=True)


def _last_write_is_there(operations: Sequence[Operation], last: Operation | None) -> Judgement:
    """Judge one key."""
    latest = latest_acknowledged(operations)
    perhaps = [op for op in operations if op.is_write and op.outcome is Outcome.UNKNOWN]
    if last is None or last.outcome is not Outcome.OK:
        if not latest:
            return Judgement(Verdict.OK)
        sentence = f"couldn't read {in_words([operations[0].key])} at the end"
        return Judgement(Verdict.UNDECIDED, sentence, (latest[0],))
    allowed = [*latest, *perhaps]
    if not last.found:
        may_be_gone = not latest or any(op.kind == "delete" or op.mortal for op in allowed)
        if may_be_gone:
            return Judgement(Verdict.OK)
        sentence = f"{_name(latest[0])} was acknowledged, but the key is missing"
        return illegal(sentence, wrong=last, missed=latest[0])
    if any(op.value in last.found for op in allowed) or _gone_with_context(operations, latest, allowed):
        return Judgement(Verdict.OK)
    may_have_ended = any(op.replaces and (op.kind == "delete" or op.mortal) for op in allowed)
    if may_have_ended and repeats_a_value(operations):
        return LOOK_ALIKE
    return _wrong_value(operations, latest, last)


def _wrong_value(operations: Sequence[Operation], latest: Sequence[Operation], last: Operation) -> Judgement:
    """Say where the value of the last read came from."""
    older = [op for op in operations if op.value in last.found]
    if done := [op for op in older if op.is_write and op.outcome is Outcome.OK]:
        sentence = f"{_name(latest[0])} was acknowledged, but the last read found {in_words(last.found)}"
        return illegal(sentence, done[-1], wrong=last, missed=latest[0])
    if older:
        return illegal(f"{_name(older[0])} failed, but a read found it", older[0], wrong=last)
    return illegal(f"a read found {in_words(last.found)}, which no client had written", wrong=last)


def _gone_with_context(
    operations: Sequence[Operation], latest: Sequence[Operation], allowed: Sequence[Operation]
) -> bool:
    """Return whether all of the last writes may have expired, or clients may have deleted or replaced them
    with a value that has expired.

    If a read still finds an older value, these clients may not have seen it, or `no_resurrection` judges it.
    """
    if not latest or all(op.replaces is None for op in operations):
        return False
    ended = [op for op in allowed if op.kind == "delete" or op.mortal]
    writers = writers_of(operations)
    seen = [None if op.replaces is None else covered_among(writers, op) for op in ended]
    return all(
        op.kind == "delete" or op.mortal or any(values is None or op.value in values for values in seen)
        for op in latest
    )


def _name(write: Operation) -> str:
    value = f" {in_words([write.value])}" if write.value is not None else ""
    return f"{write.verb} {in_words([write.key])}{value}"


def no_resurrection(history: Sequence[Operation]) -> Judgement:
    """Check that no read finds a value that was certainly deleted after all its writes. O(n²) per key."""
    judgement = Judgement(Verdict.OK, "no deleted value came back")
    for operations in by_key(history).values():
        deletes = [op for op in operations if op.kind == "delete" and op.outcome is Outcome.OK]
        deletes.sort(key=lambda delete: delete.start_ms)
        writers = writers_of(operations)
        took = [None if delete.replaces is None else covered_among(writers, delete) for delete in deletes]
        for read, value, writes in _found_values(operations):
            gone = [
                delete
                for delete, seen in zip(deletes, took, strict=True)
                if delete.before(read)
                and (seen is None or value in seen)  # a context protects what its client hadn't seen
                and all(write.before(delete) for write in writes)
            ]
            if gone and all(delete.replaces for delete in gone) and repeats_a_value(operations):
                judgement = LOOK_ALIKE
            elif gone:
                sentence = f"{in_words([value])} was deleted, but a read found it again"
                return illegal(sentence, writes[-1], wrong=read, missed=gone[-1])
    return judgement


def _found_values(operations: Sequence[Operation]) -> Iterator[tuple[Operation, bytes, list[Operation]]]:
    """Yield each read, each value that it found, and the writes that may have left this value, if any did."""
    for read in [op for op in operations if op.kind == "get" and op.outcome is Outcome.OK]:
        for value in read.found:
            if writes := sources_of(value, read, operations):
                yield read, value, writes


def failed_is_failed(history: Sequence[Operation]) -> Judgement:
    """Check that no read finds a write that was reported as failed. O(n²) per key.

    A client that hears "failed" may write again. If a node can't tell, it must answer "unknown".
    """
    for operations in by_key(history).values():
        writes = sorted((op for op in operations if op.is_write), key=attrgetter("start_ms"), reverse=True)
        failed = {op.value: op for op in writes if op.outcome is Outcome.FAILED}  # the first of each value
        for read in [op for op in operations if op.outcome is Outcome.OK]:
            for value in read.found:
                if value in failed and not sources_of(value, read, writes):
                    sentence = f"{_name(failed[value])} failed, but a read found it"
                    return illegal(sentence, failed[value], wrong=read)
    return Judgement(Verdict.OK, "no read found a write that was reported as failed")


def expired_is_gone(history: Sequence[Operation]) -> Judgement:
    """Check that no read finds a value after its time to live. O(n²) per key."""
    for operations in by_key(history).values():
        for read, value, writes in _found_values(operations):
            if all(write.expires_ms <= read.start_ms for write in writes):
                return illegal(
                    f"{in_words([value])} has expired, but a read found it", writes[-1], wrong=read
                )
    return Judgement(Verdict.OK, "no read found a value after its time to live")
