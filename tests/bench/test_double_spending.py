"""The benchmark with one card notices a dollar that is spent twice, or lost."""

from bench.card import DOLLARS, Payment, spent_twice, unexplained
from kvlab.errors import Outcome


def payment(before, price, outcome=Outcome.OK):
    return Payment(DOLLARS - before, DOLLARS - before - price, outcome)


def test_two_payments_from_the_same_balance_share_dollars() -> None:
    assert spent_twice([payment(0, 60), payment(0, 70)]) == 60
    assert spent_twice([payment(0, 60), payment(60, 70), payment(0, 70, Outcome.FAILED)]) == 0


def test_only_an_unknown_payment_explains_missing_dollars() -> None:
    assert unexplained([payment(0, 60), payment(60, 5, Outcome.UNKNOWN)], DOLLARS - 65) == 0
    assert unexplained([payment(0, 60), payment(60, 5, Outcome.FAILED)], DOLLARS - 65) == 1
    assert unexplained([payment(0, 60)], DOLLARS) == 1  # the payment is lost
