"""End a run: a client reads each key at every running server.

Each server must answer, with the last acknowledged write or one that may have come after it. And all must
give the same answer, unless a write was left half done in a store that doesn't promise `convergence`.

No task says how soon a design recovers. So a wrong end counts only if it's still wrong much later. The one
exception is an old value, in a store that doesn't promise `convergence`.
"""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.check.durability import is_stale, latest_acknowledged
from kvlab.check.history import Operation, by_key, known_to
from kvlab.copies import Key
from kvlab.course.engine.harness import CheckedCluster, CheckFailed, no_answer
from kvlab.errors import Outcome
from kvlab.explain import violation as v
from kvlab.fuzz.plan import PATIENCE_MS
from kvlab.promises import SAME
from kvlab.script.commands import Check, Expect, Get
from kvlab.script.conditions import GetIs, ResultIs
from kvlab.script.noderef import NodeName

WAITS_MS = (250, 500, 1000, 3000, PATIENCE_MS)
"""The waits between the tries. Time costs work, so the first ones are short."""


def read_at_every_server(shop: CheckedCluster) -> None:
    """Raises CheckFailed."""
    written = [key for key, ops in by_key(shop.session.history).items() if any(op.is_write for op in ops)]
    for wait_ms in WAITS_MS:
        if _stores_agree(shop, written) and _wrong_end(shop, written) is None:
            return
        shop.wait(wait_ms)
    if SAME in shop.requirements.promises and not _stores_agree(shop, written):
        shop.do(Check(SAME))
    if failure := _wrong_end(shop, written):
        raise failure


def _stores_agree(shop: CheckedCluster, keys: Sequence[Key]) -> bool:
    """Return whether all running servers store the same, or needn't."""
    if SAME not in shop.requirements.promises:
        return True
    return all(len({frozenset(value) for _node, value in shop.copies(key)}) <= 1 for key in keys)


def _wrong_end(shop: CheckedCluster, keys: Sequence[Key]) -> CheckFailed | None:
    """Return what more time might repair. Raises CheckFailed about what it can't."""
    converges = SAME in shop.requirements.promises
    for key in keys:
        reads: list[Operation] = []
        for node in shop.world.up():
            result = shop.ask(Get(key, NodeName(node)))
            if result.outcome is not Outcome.OK:
                return shop.failure(no_answer(result), Expect(ResultIs("=", "ok")), key=key)
            if (failure := old_read(shop)) and not converges:
                raise failure
            reads.append(shop.session.history[-1])
            differs = set(reads[-1].found) != set(reads[0].found)
            if not failure and differs and (converges or _is_settled(shop, key)):
                failure = _differs(shop, reads[0], reads[-1])
            if failure:
                return failure
    return None


def old_read(shop: CheckedCluster) -> CheckFailed | None:
    """Return the failure about the read that has just ended, if it has missed a write."""
    read = next(op for op in reversed(shop.session.history) if op.kind == "get")
    known = known_to(read, shop.session.all_begun())
    if not is_stale(read, known):
        return None
    right = [() if write.value is None else (v.text(write.value),) for write in latest_acknowledged(known)]
    wrong = v.WrongRead(
        key=v.text(read.key), node=read.via, found=v.texts(read.found), allowed=tuple(right or [()])
    )
    return _in_place_of_the_read(shop, wrong, GetIs(read.key, NodeName(read.via), "!=", read.found))


def _is_settled(shop: CheckedCluster, key: Key) -> bool:
    """Return whether each customer knows what became of their write."""
    return not any(op.is_write and op.outcome is Outcome.UNKNOWN for op in by_key(shop.session.history)[key])


def _differs(shop: CheckedCluster, one: Operation, other: Operation) -> CheckFailed:
    differs = v.DivergentReads(
        key=v.text(one.key),
        node=other.via,
        found=v.texts(other.found),
        other_node=one.via,
        other_found=v.texts(one.found),
    )
    return _in_place_of_the_read(shop, differs, GetIs(one.key, NodeName(other.via), "=", one.found))


def _in_place_of_the_read(shop: CheckedCluster, violation: v.Violation, condition: GetIs) -> CheckFailed:
    """The `expect` is the read of the last line. A second one might find it repaired."""
    failure = shop.failure(violation, key=condition.key)
    failure.lines = (*failure.lines[:-1], Expect(condition))
    return failure
