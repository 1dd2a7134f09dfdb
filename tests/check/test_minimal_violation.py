"""Hold each checker's proofs against a search by brute force, on many small random histories.

python -m tests.check.test_minimal_violation 100000 this many histories of each kind
"""

import sys
from random import Random

import pytest
from msgspec.structs import replace

from kvlab.check.durability import failed_is_failed, no_lost_writes, no_resurrection
from kvlab.check.history import WITNESS_MAX, Verdict, known_to
from kvlab.check.linearizability import by_glance, linearizable
from kvlab.check.sessions import monotonic_reads, read_your_writes
from tests.check.histories import OK, UNKNOWN, cas, delete, get, has_an_order, put, repeating, unique


def without_an_if(random):
    return [op for op in repeating(random) if op.kind != "cas"]


def one_wrong_answer(random):
    """Return a run of one server with up to ten overlapping operations, in which one read may be wrong."""
    history, state, written = [], (), [()]
    for moment in range(0, 3 * random.randint(3, 10), 3):
        start, end = moment - random.choice([0, 1, 4, 9]), moment + random.choice([0, 1, 4, 9])
        if random.random() < 0.4:
            state = (b"%d" % moment,)
            written.append(state)
            history.append(put(*state, start, end, random.choice([OK, OK, UNKNOWN])))
        else:
            history.append(get(start, end, *state))
    at = random.randrange(len(history))
    if history[at].kind == "get":
        history[at] = replace(history[at], found=random.choice(written))
    return history


def by_the_last_read(history):
    reads = [op for op in history if op.kind == "get"]
    if not reads:
        return no_lost_writes(history, {})
    last = max(reads, key=lambda op: op.end_ms)
    return no_lost_writes(known_to(last, history), {last.key: last})


WEAKER = [read_your_writes, monotonic_reads, no_resurrection, failed_is_failed, by_the_last_read]
"""A linearizable store keeps all of these promises."""


def could_explain(write, answer):
    if answer.mismatch:
        return answer.expected != (() if write.value is None else (write.value,))
    return answer.kind in ("get", "cas") and answer.found == (() if write.value is None else (write.value,))


def if_only(history, named):
    """Keep the named operations, and the writes of what they found. Any other write may have been lost."""
    kept = []
    for op in history:
        if op in named or (op.is_write and any(could_explain(op, answer) for answer in named)):
            kept.append(op)
        elif op.perhaps_done:
            kept.append(replace(op, outcome=UNKNOWN))
    return kept


def as_it_stood_before(history, wrong):
    """Return the history just before this operation ended."""
    ended = [op for op in history if op.end_ms < wrong.end_ms]
    running = [replace(op, outcome=UNKNOWN) for op in history if op not in ended and op.perhaps_done]
    return ended + running


def may_be_newer(history, found, missed):
    """Return whether one order of these operations has `missed` before the write of what was found.

    Two reads that follow each other, at any time, must then be able to see them in that order.
    """
    times = sorted({time + 0.25 for op in history for time in (op.start_ms, op.end_ms)})
    return any(
        has_an_order([*history, get(-99, time, missed.value), get(time + 0.25, 99, *found)]) for time in times
    )


def judge_linearizable(history):
    judgement = linearizable(history)
    assert (judgement.verdict is Verdict.OK) == has_an_order(history), (judgement, history)
    if judgement.verdict is Verdict.OK:
        return False
    wrong, missed = judgement.wrong, judgement.missed
    assert not has_an_order(if_only(history, judgement.witness)), (judgement, history)
    assert wrong in judgement.witness
    others = [op for op in judgement.witness if op != wrong]
    if by_glance(history) is None:
        assert has_an_order(as_it_stood_before(if_only(history, others), wrong)), (judgement, history)
    if "had replaced it" in judgement.sentence:
        as_if_right = [op for op in history if op.is_write or (op in others and op != wrong)]
        assert not may_be_newer(as_if_right, wrong.found, missed), (judgement, history)
    if missed is not None:
        assert missed.perhaps_done
        assert not could_explain(missed, wrong), (judgement, history)
    return True


def judge_weaker(history):
    found = False
    for check in WEAKER:
        judgement = check(history)
        if judgement.verdict is Verdict.ILLEGAL:
            found = True
            assert not has_an_order(if_only(history, judgement.witness)), (check, judgement, history)
    return found


def illegal_among(count, make, judge):
    random = Random(1)
    return sum(judge(make(random)) for _ in range(count))


@pytest.mark.long
@pytest.mark.parametrize("make", [repeating, unique, one_wrong_answer])
def test_a_proof_against_linearizable_names_operations_that_contradict_each_other(make):
    assert illegal_among(1000, make, judge_linearizable) > 100


@pytest.mark.long
@pytest.mark.parametrize("make", [without_an_if, unique, one_wrong_answer])
def test_a_proof_against_a_weaker_promise_names_operations_that_contradict_each_other(make):
    assert illegal_among(1000, make, judge_weaker) > 100


def test_a_slow_read_of_the_old_value_is_wrong_and_the_read_of_the_new_one_is_right():
    milk, eggs, slow = put(b"milk", 0, 1), put(b"eggs", 2, 3), get(4, 100, b"milk")
    judgement = linearizable([milk, eggs, get(10, 11, b"eggs"), slow])
    assert judgement.sentence == "a read found milk, but eggs had replaced it"
    assert (judgement.witness, judgement.wrong, judgement.missed) == ((milk, eggs, slow), slow, eggs)


def test_a_proof_needs_no_delete_that_came_before_the_missed_write():
    gone, milk, read = delete(0, 1), put(b"milk", 2, 3), get(4, 5)
    assert linearizable([gone, milk, read]).witness == (milk, read)


def refused_writes(count):
    """Return overlapping writes, and then a write with an `if` for each, which doesn't find its value."""
    values = [b"%d" % number for number in range(count)]
    writes = [put(value, 0, 1) for value in values]
    return writes + [cas((value,), b"new", 2, 3 + at, mismatch=True) for at, value in enumerate(values)]


@pytest.mark.long
def test_a_proof_has_more_than_four_operations_if_it_needs_them():
    history = refused_writes(5)
    assert len(linearizable(history).witness) > WITNESS_MAX
    assert judge_linearizable(history)


@pytest.mark.long
def test_a_proof_that_is_too_long_to_read_names_only_the_first_wrong_answer():
    history = refused_writes(10)
    judgement = linearizable(history)
    assert (judgement.verdict, judgement.witness) == (Verdict.ILLEGAL, (history[-1],))


if __name__ == "__main__":
    for kind in (repeating, unique, one_wrong_answer):
        print(kind.__name__, illegal_among(int(sys.argv[1]), kind, judge_linearizable))
    for kind in (without_an_if, unique, one_wrong_answer):
        print(kind.__name__, illegal_among(int(sys.argv[1]), kind, judge_weaker))
