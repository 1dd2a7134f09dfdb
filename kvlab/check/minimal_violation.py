"""Find a minimal violation: the few operations of a register's history that contradict each other.

An operation that a proof leaves out proves nothing: it counts as if its client had never heard an answer.
Only the writes of the values that the proof's reads have found always keep their answers.

Source: Junker 2004, "QuickXplain": find each member of a smallest conflict with a binary search.
Invariant: no order explains a proof. Its wrong operation is the first answer that makes it so.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Collection, Sequence
from operator import attrgetter
from typing import TypeAlias

import msgspec

from kvlab.check.history import WITNESS_MAX, Operation
from kvlab.errors import Outcome

CONFLICT_MAX = 8
"""The most operations that a proof may need. No one can follow a longer one."""

HasNoOrder: TypeAlias = Callable[[Sequence[Operation]], bool]
"""Returns True only if it's certain that no order explains these operations."""


class Proof(msgspec.Struct, frozen=True):
    """The parts of a `Judgement`. If the conflict is too long to read, `witness` has only `wrong`."""

    witness: tuple[Operation, ...]
    wrong: Operation
    missed: Operation | None = None


def prove(operations: Sequence[Operation], has_no_order: HasNoOrder) -> Proof:
    """Return the proof for a register's operations, which no order explains."""
    answered = sorted((op for op in operations if op.outcome is Outcome.OK), key=attrgetter("end_ms"))
    count = bisect_left(
        range(len(answered)), True, key=lambda count: has_no_order(_if_only(operations, answered[:count]))
    )
    *earlier, wrong = answered[:count]
    so_far = _if_only(operations, answered[:count])
    others = _in_conflict_with(wrong, earlier, so_far, has_no_order)
    if others is None:
        return Proof((wrong,), wrong)
    missed = _missed(wrong, others, operations)
    witness = [wrong, *others]
    for helpful in (missed, *(_last_source(op, operations) for op in witness)):
        if helpful is not None and helpful not in witness and len(witness) < WITNESS_MAX:
            witness.append(helpful)
    return Proof(tuple(sorted(witness, key=attrgetter("start_ms", "end_ms"))), wrong, missed)


def _in_conflict_with(
    wrong: Operation, earlier: Sequence[Operation], operations: Sequence[Operation], has_no_order: HasNoOrder
) -> list[Operation] | None:
    """Return some of the `earlier` operations that contradict `wrong`, with none to spare. None: too many.

    Writes are easier to follow than reads, so they are tried first, the latest before the others.
    """
    needed: list[Operation] = []
    candidates = sorted(reversed(earlier), key=lambda op: not op.is_write)

    def is_enough(count: int) -> bool:
        named = [wrong, *needed, *candidates[:count]]
        answers = [op for op in named if op.kind in ("get", "cas")]
        sources = [op for op in operations if any(_could_explain(op, answer) for answer in answers)]
        return has_no_order(_if_only(operations, [*named, *sources]))

    while count := bisect_left(range(len(candidates)), True, key=is_enough):
        if len(needed) + 1 == CONFLICT_MAX:
            return None
        *candidates, last = candidates[:count]
        needed.append(last)
    return needed


def _if_only(operations: Sequence[Operation], certain: Collection[Operation]) -> list[Operation]:
    """Return the history as if only these operations had got an answer. It can only have more orders."""
    kept = {id(op) for op in certain}  # two operations can be equal
    history = []
    for op in operations:
        if id(op) in kept:
            history.append(op)
        elif op.perhaps_done:
            history.append(msgspec.structs.replace(op, outcome=Outcome.UNKNOWN, found=()))
    return history


def _could_explain(write: Operation, answer: Operation) -> bool:
    """Return whether a read or a write with an `if` would get its answer right after this write."""
    if not write.perhaps_done:
        return False
    return _agrees(() if write.value is None else (write.value,), answer)


def _agrees(values: tuple[bytes, ...], answer: Operation) -> bool:
    return values != answer.expected if answer.mismatch else values == answer.found


def _last_source(answer: Operation, operations: Sequence[Operation]) -> Operation | None:
    """Return the last write that may have left the value that this operation has found."""
    if not answer.found:
        return None
    begun = [op for op in operations if op is not answer and op.start_ms <= answer.end_ms]
    sources = [op for op in begun if _could_explain(op, answer)]
    return max(sources, key=attrgetter("start_ms"), default=None)


def _missed(
    wrong: Operation, others: Sequence[Operation], operations: Sequence[Operation]
) -> Operation | None:
    """Return the write that `wrong` had to find: one of the others, or one that they have read."""
    for op in others:
        write = op if op.is_write else _last_source(op, operations)
        if write is not None and not _could_explain(write, wrong):
            return write
    return None
