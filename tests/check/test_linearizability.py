"""Compare the search for an order with brute force and with zones, on many small random histories.

python -m tests.check.test_linearizability 100000    this many histories of each kind, in about ten seconds
"""

from __future__ import annotations

import sys
from random import Random

import pytest

from kvlab.check.history import Operation, Verdict
from kvlab.check.linearizability import by_glance, by_search, linearizable
from kvlab.check.linearizability_zones import by_zones, suits
from tests.check.histories import OK, UNKNOWN, cas, delete, get, has_an_order, put, repeating, unique


def compare(count: int, seed: int) -> dict[bool, int]:
    """Judge `count` histories of each kind in both ways. Return how many have an order, and how many
    don't."""
    random = Random(seed)
    seen = {True: 0, False: 0}
    for _ in range(count):
        history = repeating(random)
        judgement, right = by_glance(history) or by_search(history), has_an_order(history)
        assert (judgement.verdict is Verdict.OK) == right, (judgement, history)
        seen[right] += 1
        history = unique(random)
        assert suits(history)
        judgement, zones = by_search(history), by_glance(history) or by_zones(history)
        assert judgement.verdict is zones.verdict, (judgement, zones, history)
    return seen


@pytest.mark.long
def test_the_search_agrees_with_brute_force_and_with_zones() -> None:
    seen = compare(4_000, seed=1)
    assert min(seen.values()) > 800  # otherwise the test would miss one of the two verdicts


MANY = [put(value, 0, 1) for value in (b"a", b"b") * 10]
"""Writes that overlap, so there are too many orders to try."""


@pytest.mark.parametrize(
    ("history", "verdict"),
    [
        ([put(b"a", 0, 1), put(b"a", 2, 3), get(4, 5, b"a")], "ok"),
        ([put(b"a", 0, 1), put(b"b", 2, 3), put(b"a", 4, 5), get(6, 7, b"a")], "ok"),
        ([put(b"a", 0, 1), put(b"b", 2, 3), get(4, 5, b"a")], "illegal"),
        ([put(b"a", 0, 1), delete(2, 3), get(4, 5)], "ok"),
        ([put(b"a", 0, 1), delete(2, 3), get(4, 5, b"a")], "illegal"),
        ([put(b"a", 0, 1), delete(2, 3, UNKNOWN), get(4, 5, b"a"), get(6, 7)], "ok"),
        ([put(b"a", 0, 1), delete(2, 3, UNKNOWN), get(4, 5), get(6, 7, b"a")], "illegal"),
        ([cas((), b"a", 0, 1), cas((), b"b", 0, 1, found=(b"a",)), get(2, 3, b"a")], "ok"),
        ([cas((), b"a", 0, 1), cas((), b"b", 0, 1)], "illegal"),  # both found nothing
        ([put(b"a", 0, 1), cas((b"a",), b"b", 2, 3, outcome=UNKNOWN), get(4, 5, b"b")], "ok"),
        ([put(b"c", 0, 1), cas((b"a",), b"b", 2, 3, outcome=UNKNOWN), get(4, 5, b"b")], "illegal"),
        ([put(b"c", 0, 1, UNKNOWN), cas((b"a",), b"b", 2, 3, found=(b"c",))], "ok"),
        ([put(b"a", 0, 1), cas((b"b",), b"c", 2, 3, mismatch=True), get(4, 5, b"a")], "ok"),
        ([put(b"a", 0, 1), cas((b"a",), b"c", 2, 3, mismatch=True)], "illegal"),
        ([put(b"a", 0, 1), put(b"b", 2, 3, UNKNOWN), cas((b"a",), b"c", 4, 5, mismatch=True)], "ok"),
        ([cas((), b"a", 0, 1, mismatch=True)], "illegal"),  # a register starts with nothing
        ([put(b"a", 0, 1), delete(0, 1), get(2, 3, b"a", b"b")], "undecided"),  # siblings
        ([*MANY, get(2, 3, b"c")], "illegal"),  # no client wrote it
        ([*MANY, get(2, 3, b"c"), put(b"c", 4, 5)], "illegal"),  # or only later
        ([*MANY, get(2, 3)], "illegal"),  # and no client deleted the key
        ([*MANY, get(0, 3), get(4, 5, b"a")], "ok"),
    ],
)
def test_registers_with_repeated_values(history: list[Operation], verdict: str) -> None:
    assert linearizable(history).verdict == verdict


def test_the_proof_is_the_operation_that_no_order_explains() -> None:
    history = [put(b"a", 0, 1), delete(2, 3), put(b"b", 4, 5), get(6, 7, b"b"), get(8, 9), get(10, 11, b"b")]
    judgement = linearizable(history)
    assert judgement.verdict is Verdict.ILLEGAL
    assert get(8, 9) in judgement.witness


def overlapping(clients: int, each: int, random: Random) -> list[Operation]:
    """A history with an order. Its clients write, read and delete all the time."""
    operations: list[Operation] = []
    state: tuple[bytes, ...] = ()
    free = [0.0] * clients
    for i in range(clients * each):
        moment = i * 1.0
        client = random.randrange(clients)
        start = max(free[client], moment - random.uniform(0, clients))
        if start > moment:
            continue
        end = moment + random.uniform(0.1, clients)
        free[client] = end + 0.01
        kind = random.choice(["put", "get", "delete"])
        if kind == "get":
            operations.append(get(start, end, *state))
        elif kind == "put":
            value = b"%d" % random.randrange(5)
            state = (value,)
            operations.append(put(value, start, end, random.choice([OK, OK, OK, UNKNOWN])))
        else:
            state = ()
            operations.append(delete(start, end))
    return operations


@pytest.mark.long
def test_a_long_history_of_ten_clients_is_decided() -> None:
    history = overlapping(10, 200, Random(3))
    assert len(history) > 800
    assert by_search(history).verdict is Verdict.OK


def late_writes(random: Random, reads_too_many: int = 0) -> list[Operation]:
    """77 operations: 19 unknown writes of three values, and 29 later reads that each find one of them."""
    values = [random.choice([b"a", b"b", b"c"]) for _ in range(19)]
    operations = [put(value, 0, 1 + i, UNKNOWN) for i, value in enumerate(values)]
    late: list[bytes | None] = [*values, *values[:reads_too_many]]
    late += [None] * (29 - len(late))
    random.shuffle(late)
    for i, value in enumerate(late):
        written, now = random.choice([b"a", b"b", b"c"]), 100 + 10 * i
        while written == value:
            written = random.choice([b"a", b"b", b"c"])
        operations += [put(written, now, now + 1), get(now + 2, now + 3, value or written)]
    return operations


@pytest.mark.long
@pytest.mark.parametrize("seed", range(5))
def test_a_history_with_many_unknown_writes_of_equal_values_is_decided(seed: int) -> None:
    history = late_writes(Random(seed))
    assert len(history) == 77
    assert by_search(history).verdict is Verdict.OK
    assert by_search(late_writes(Random(seed), reads_too_many=1)).verdict is Verdict.ILLEGAL


@pytest.mark.long
def test_the_order_that_a_store_claims_never_changes_a_verdict() -> None:
    random = Random(3)
    for _ in range(1000):
        history, order = repeating(random), random.sample([b"a", b"b", b"c"], random.randint(0, 3))
        assert linearizable(history, {b"k": order}).verdict is linearizable(history).verdict, (history, order)


def test_the_order_of_the_store_decides_what_a_search_gives_up_on() -> None:
    """Thirty writes wait for a leader. The one that ends first was carried out last."""
    values = [b"%d" % i for i in range(30)]
    history = [put(value, 0, 100 + i) for i, value in enumerate(values)]
    history += [delete(0, 200), get(300, 301, values[0]), get(0, 1)]
    assert by_search(history, 5000).verdict is Verdict.UNDECIDED
    assert linearizable(history, {b"k": values[::-1]}).verdict is Verdict.OK


def test_a_put_with_an_if_is_written_as_it_is_typed() -> None:
    assert str(cas((b"100",), b"40", 0, 1, (b"100",))).endswith("put k 40 via n1 if 100  ok")
    refused = cas((b"100",), b"40", 0, 1, mismatch=True)
    assert str(refused).endswith("put k 40 via n1 if 100  failed: the value was another one")
    assert str(cas((), b"40", 0, 1, outcome=UNKNOWN)).endswith("put k 40 via n1 if missing  unknown")


def test_a_mismatch_names_the_value_that_was_not_there() -> None:
    judgement = linearizable([put(b"a", 0, 1), cas((b"a",), b"c", 2, 3, mismatch=True)])
    assert judgement.sentence == "no order of the operations explains that put k c didn't find a"
    assert judgement.witness[-1].mismatch


def test_a_search_that_gives_up_says_so() -> None:
    hard = [put(b"%d" % (i % 3), 0, 100) for i in range(40)] + [get(101, 102)]
    judgement = by_search(hard, steps_max=50)
    assert judgement.verdict is Verdict.UNDECIDED
    assert "50 steps" in judgement.sentence


if __name__ == "__main__":
    print(compare(int(sys.argv[1]), seed=2))
