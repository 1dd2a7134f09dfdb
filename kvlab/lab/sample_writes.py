"""What a customer writes next: a cart that grows, such as `milk,bread`, or a gift card that pays."""

from __future__ import annotations

import re
from collections.abc import Sequence

from kvlab.copies import Key

CART = b"cart:42"
GROCERIES = ("milk", "bread", "eggs", "butter")
BENS_GROCERIES = ("eggs", "butter", "bread", "milk")
PRICE, BENS_PRICE, LOAD = 10, 20, 100
"""Dollars."""
AMOUNT = re.compile(rb"(\$?)(\d{1,6})")
CARD = b"card:"


def dollars(key: Key, values: tuple[bytes, ...]) -> int | None:
    """Return the amount, if these are one value such as $40. Under a key such as card:7, 40 is one too."""
    found = AMOUNT.fullmatch(values[0]) if len(values) == 1 else None
    return int(found[2]) if found and (found[1] or key.startswith(CARD)) else None


def is_a_card(key: bytes, values: Sequence[bytes]) -> bool:
    return key.startswith(CARD) or any(dollars(key, (value,)) is not None for value in values)


def next_value(
    key: bytes,
    known: Sequence[bytes],
    everywhere: Sequence[bytes] = (),
    *,
    is_ben: bool = False,
    merges: bool = False,
) -> str:
    """Return the next cart, or what is left on a gift card after one more payment. An empty one is loaded.

    The customer has `known` these values. If they `merge`, siblings become one cart, with nothing new.
    """
    if is_a_card(key, known):
        sign = "" if any(value.isdigit() for value in known) else "$"
        price = BENS_PRICE if is_ben else PRICE
        return f"{sign}{_left(_amounts(key, known), _amounts(key, everywhere), price)}"
    has = _items(known)
    if has.isdisjoint(GROCERIES) and not (merges and len(known) > 1):  # it's no cart, so begin one
        has = set()
    if merges and has and all(_items([value]) != has for value in known):
        return _cart(has)
    wanted = BENS_GROCERIES if is_ben else GROCERIES
    taken = _items(everywhere)
    # Something that no server has comes first, so you can tell the two sides of a cut apart.
    new = sorted((item for item in wanted if item not in has), key=lambda item: item in taken)
    return _cart({*has, new[0]}) if new else wanted[0]


def balance(key: Key, values: Sequence[bytes]) -> bytes | None:
    """Return the value that `next_value` pays from, or None if these are no gift card."""
    amounts = {value: amount for value in values if (amount := dollars(key, (value,))) is not None}
    return min(amounts, key=amounts.__getitem__, default=None)


def _amounts(key: Key, values: Sequence[bytes]) -> list[int]:
    return [amount for value in values if (amount := dollars(key, (value,))) is not None]


def _left(known: list[int], everywhere: list[int], price: int) -> int:
    """Pay less if a server has that amount already, or the two sides of a cut would seem to agree."""
    if not (before := min(known, default=0)):
        return LOAD
    return max(0, before - (price // 2 if before - price in everywhere else price))


def _items(values: Sequence[bytes]) -> set[str]:
    return {item for value in values for item in value.decode(errors="replace").split(",")} - {""}


def _cart(items: set[str]) -> str:
    return ",".join([*(item for item in GROCERIES if item in items), *sorted(items - {*GROCERIES})])
