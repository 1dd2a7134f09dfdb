"""With only two values, each checker agrees with trying every write that each read may have found."""

from itertools import permutations, product
from random import Random

import pytest
from msgspec.structs import replace

from kvlab.check.durability import expired_is_gone, failed_is_failed, no_lost_writes, no_resurrection
from kvlab.check.history import Verdict
from kvlab.check.linearizability import linearizable
from kvlab.check.sessions import monotonic_reads, read_your_writes
from kvlab.check.siblings import all_siblings
from tests.check.histories import FAILED, OK, UNKNOWN, cas, delete, get, put

EMPTY = delete(-2, -1)


def drawn(random, *, may_find_failed):
    """Return writes and reads. Each read finds the value of some write that has begun."""
    writes, reads = [], []
    for start in range(0, 18, 2):
        end = start + random.choice([1, 1, 1, 2, 5])
        if start < 16 and random.random() < 0.55:
            value, outcome = random.choice([b"a", b"b"]), random.choice([OK] * 5 + [FAILED, UNKNOWN])
            plain = replace(put(value, start, end, outcome), expires_ms=start + 6)
            others = [delete(start, end, outcome), cas((), value, start, end, outcome=outcome)]
            writes.append(random.choice([plain, plain, *others]))
        else:
            value = random.choice([EMPTY, *(op for op in writes if may_find_failed or op.perhaps_done)]).value
            reads.append(get(start, end, *filter(None, [value])))
    return writes, reads


def last_read(checker):
    return lambda history: checker(history, {b"k": history[-1]})


BREAKS = {
    "monotonic": (
        monotonic_reads,
        lambda pairs, _: any(
            first.found and first.before(second) and old.before(new)
            for (first, new), (second, old) in permutations(pairs, 2)
        ),
    ),
    "own": (
        read_your_writes,
        lambda pairs, writes: any(old.before(op) and op.before(read) for read, old in pairs for op in writes),
    ),
    "deleted": (
        no_resurrection,
        lambda pairs, writes: any(
            read.found and op.kind == "delete" and old.before(op) and op.before(read)
            for (read, old), op in product(pairs, writes)
        ),
    ),
    "failed": (failed_is_failed, lambda pairs, _: any(op.outcome is FAILED for _, op in pairs)),
    "expired": (expired_is_gone, lambda pairs, _: any(op.expires_ms <= read.start_ms for read, op in pairs)),
    "lost": (
        last_read(no_lost_writes),
        lambda pairs, writes: any(op.outcome is OK and pairs[-1][1].before(op) for op in writes),
    ),
}
"""Each checker, and what breaks its promise if we know the write that each read has found."""


@pytest.mark.long
@pytest.mark.parametrize("name", BREAKS)
def test_history_is_illegal_exactly_if_every_choice_of_writes_breaks_the_promise(name):
    (checker, breaks), random, verdicts = BREAKS[name], Random(1), set()
    for _ in range(1000):
        writes, reads = drawn(random, may_find_failed=name == "failed")
        done = [op for op in [EMPTY, *writes] if op.perhaps_done or name == "failed"]
        choices = [
            [(read, op) for op in done if op.start_ms <= read.end_ms and op.value in (read.found or [None])]
            for read in reads
        ]
        is_illegal = all(breaks(pairs, writes) for pairs in product(*choices))
        verdict = checker([*writes, *reads]).verdict
        assert verdict is (Verdict.ILLEGAL if is_illegal else Verdict.OK), (writes, reads)
        verdicts.add(verdict)
    assert len(verdicts) == 2


def of_a_right_store_with_siblings(random):
    """Two clients each replace the versions that they have last read or written."""
    history, stored, seen = [], {}, {"n1": {}, "n2": {}}
    for ms in range(0, 20, 2):
        session, value = random.choice(["n1", "n2"]), random.choice([b"a", b"b", None])
        if ms == 18 or random.random() < 0.4:
            op, seen[session] = get(ms, ms + 1, *sorted({*stored.values()})), stored
        else:
            op = put(value, ms, ms + 1) if value else delete(ms, ms + 1)
            op, new = replace(op, replaces=(*seen[session].values(),)), {ms: value} if value else {}
            stored = {at: old for at, old in stored.items() if at not in seen[session]} | new
            seen[session] = new
        history.append(replace(op, session=session))
    return history


@pytest.mark.long
@pytest.mark.parametrize("name", [*BREAKS, "siblings"])
def test_equal_siblings_never_convict_a_right_store(name):
    checker, random = BREAKS[name][0] if name in BREAKS else last_read(all_siblings), Random(2)
    for _ in range(1000):
        history = of_a_right_store_with_siblings(random)
        assert checker(history).verdict is not Verdict.ILLEGAL, history


def test_refused_cas_whose_value_is_found_counts_as_failed():
    history = [cas((b"a",), b"b", 0, 1, mismatch=True), get(2, 3, b"b")]
    assert last_read(no_lost_writes)(history).sentence == "put k b failed, but a read found it"


def test_order_of_the_store_helps_if_each_value_is_written_twice():
    values = [b"%d" % i for i in range(30)]
    history = [put(value, ms, ms + 100 + i) for ms in (0, 400) for i, value in enumerate(values)]
    history += [get(300, 301, values[0]), get(700, 701, values[0]), put(values[0], 800, 801, UNKNOWN)]
    assert linearizable(history, {b"k": values[::-1] * 2}).verdict is Verdict.OK
