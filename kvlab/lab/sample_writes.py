"""What Ann writes next: a cart that grows, such as `milk,bread`, or a gift card that pays."""

from __future__ import annotations

from collections.abc import Iterable

from kvlab.lab.picture.gift_card import CARD, dollars

CART = b"cart:42"
GROCERIES = ("milk", "bread", "eggs", "butter")
PRICE, LOAD = 10, 100
"""Dollars."""


def next_value(key: bytes, values: list[bytes]) -> str:
    """Return the next cart, or what is left on a gift card after one more payment. Then load it again."""
    amounts = [amount for value in values if (amount := dollars(key, (value,))) is not None]
    if not amounts and not key.startswith(CARD):
        return next_cart(values)
    left = min(amounts, default=0) - PRICE
    sign = "" if any(value.isdigit() for value in values) else "$"
    return f"{sign}{left if left >= 0 else LOAD}"


def next_cart(values: Iterable[bytes]) -> str:
    """Return a cart with the groceries of all these values, and one more. After a full cart, start over."""
    has = {item for value in values for item in value.decode(errors="replace").split(",")}
    new = next((item for item in GROCERIES if item not in has), None)
    return ",".join(item for item in GROCERIES if item in has or item == new) if new else GROCERIES[0]
