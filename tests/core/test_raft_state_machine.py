"""What a ledger remembers about clients, and its limits."""

from __future__ import annotations

import msgspec
import pytest

from kvlab.core.raft_state_machine import ANSWER_BYTES_MAX, STARTS_MAX, Ledger, Session, error_of
from kvlab.core.store import Store
from kvlab.errors import Outcome
from kvlab.messages import Decided, Order, Verdict, Write

LARGE = b"x" * (ANSWER_BYTES_MAX // 4)


@pytest.fixture
def ledger() -> Ledger:
    ledger = Ledger(Store())
    ledger.carry_out(Order(Write(b"k", LARGE), "n1.a"))
    return ledger


def remembered_bytes(ledger: Ledger) -> int:
    return len(next(ledger.snapshot()))


def test_a_refused_write_is_remembered_without_the_value_that_was_in_its_way(ledger) -> None:
    orders = [Order(Write(b"k", b"mine", only_if=()), "n2.a", number) for number in range(80)]
    assert {ledger.carry_out(order) for order in orders} == {Decided(Verdict.REFUSED, LARGE)}
    assert {ledger.carry_out(order).verdict for order in orders} == {Verdict.REFUSED}
    assert remembered_bytes(ledger) < 10_000


@pytest.mark.parametrize("only_if", [None, ()], ids=["done", "refused"])
def test_above_the_limit_the_oldest_values_go_and_no_write_happens_twice(ledger, only_if) -> None:
    write = Write(b"k", LARGE, only_if, returns_old=True)
    orders = [Order(write, f"n2.{number % 2}", number) for number in range(7)]
    assert [ledger.carry_out(order).value for order in orders] == [LARGE] * 7
    ledger.carry_out(Order(Write(b"k", b"later"), "n3.a"))
    again = [ledger.carry_out(order) for order in orders]
    assert [answer.value for answer in again] == [None] * 3 + [LARGE] * 4
    assert error_of(again[0]).outcome is Outcome.UNKNOWN
    assert ledger.store.get(b"k", 0).value == b"later"


def test_large_answers_that_no_node_waits_for_are_gone_for_good(ledger) -> None:
    for number in range(7):
        ledger.carry_out(Order(Write(b"k", LARGE, returns_old=True), "n2.a", number, oldest=number))
    assert list(ledger.sessions["n2.a"].answers) == [6]


def test_the_limit_also_holds_for_the_snapshot_of_an_earlier_kvlab(ledger) -> None:
    answers = dict.fromkeys(range(8), Decided(Verdict.REFUSED, LARGE))
    for _ in range(2):
        ledger.become([msgspec.msgpack.encode({"n1.a": Session(0, answers)})])
        assert remembered_bytes(ledger) == pytest.approx(ANSWER_BYTES_MAX, abs=1000)
    assert all(ledger.is_repeated(Order(Write(b"k", None), "n1.a", number)) for number in answers)


def test_only_the_last_starts_of_each_node_are_remembered(ledger) -> None:
    starts = [f"n2.{start}" for start in range(STARTS_MAX + 3)]
    for session in starts:
        ledger.carry_out(Order(Write(b"other", b"v"), session))
    assert list(ledger.sessions) == ["n1.a", *starts[3:]]
