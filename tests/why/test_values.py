"""The values of a node's variables are copied, searched, compared and written in a few characters."""

from collections import deque
from enum import Enum

import pytest

from kvlab.design.packing import MODULE
from kvlab.why.values import MISSING, arguments, contains, copied, same, short, smaller
from kvlab.world.sim import START_MS


class Cart:
    __module__ = MODULE

    def __init__(self, *items):
        self.items = list(items)


class Slotted:
    __module__ = MODULE
    __slots__ = ("count", "unset")

    def __init__(self):
        self.count = 3


class Role(Enum):
    __module__ = MODULE
    LEADER = 1


def nested(depth):
    return [nested(depth - 1)] if depth else "milk"


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (MISSING, "nothing"),
        (None, "None"),
        (True, "True"),
        (0.12345, "0.123"),
        (99.94, "99.9"),
        (100.0, "100"),
        (1234.5678, "1235"),
        (9_999_999, "9999999"),
        (10_000_000, "1e07"),
        (10**400, f"1{'0' * 32}..."),
        (START_MS - 5, "T-5"),
        (START_MS + 999_999, "T+999999"),
        (START_MS + 1_000_000, f"{START_MS + 1_000_000:.3g}".replace("+", "")),
        ("x" * 34, f"'{'x' * 34}'"),
        ("x" * 35, f"'{'x' * 32}..."),
        (object(), "<object>"),
        ((1,), "(1,)"),
        ([1], "[1]"),
        (deque([1, 2]), "[1, 2]"),
        ({8, 1}, "{1, 8}"),
        ({"k": (1, "a")}, "{'k': (1, 'a')}"),
        (["a" * 15] * 2, f"['{'a' * 15}', '{'a' * 15}']"),
        (["a" * 16, "b" * 16], f"[..., '{'b' * 16}']"),
        (["a" * 40], f"['{'a' * 32}...]"),
        (tuple(range(1_000_000, 1_000_006)), "(..., 1000002, 1000003, 1000004, 1000005)"),
        (("a" * 16, "b" * 16), f"('{'a' * 16}', '{'b' * 16}')"),
        (Cart("milk"), "Cart(['milk'])"),
        (Slotted(), "Slotted(3, None)"),
        (Role.LEADER, "Role.LEADER"),
    ],
    ids=range(29),
)
def test_value_is_written_as_in_python_but_short(value, text):
    assert short(value) == text


def test_single_argument_has_no_comma():
    assert [arguments(values, 36) for values in ((), ("k",), ("k", 1))] == ["()", "('k')", "('k', 1)"]


@pytest.mark.parametrize(
    ("value", "change"),
    [
        ({"k": []}, lambda value: value["k"].append(1)),
        (([],), lambda value: value[0].append(1)),
        (deque([[]]), lambda value: value[0].append(1)),
        ({0}, lambda value: value.add(1)),
        (Cart(), lambda value: value.items.append(1)),
    ],
)
def test_copy_is_the_same_until_the_value_changes_in_place(value, change):
    copy = copied(value)
    assert same(copy, value)
    assert same(copy, copied(value))
    change(value)
    assert not same(copy, value)


def test_copy_ends_at_a_loop_and_at_a_great_depth():
    loop = [1]
    loop.append(loop)
    assert short(copied(loop)) == "[1, ...]"
    assert [contains(copied(nested(depth)), "milk") for depth in (21, 22)] == [True, False]


def test_value_that_cant_be_compared_counts_as_changed():
    class Picky:
        __hash__ = None

        def __eq__(self, other):
            raise TypeError

    picky = Picky()
    assert (same(picky, picky), same(picky, Picky())) == (True, False)


@pytest.mark.parametrize("data", ["milk", {"milk": 1}, {1: ("milk",)}, [{"milk"}], copied(Cart("milk"))])
def test_text_is_found_anywhere_but_only_whole(data):
    assert [contains(data, text) for text in ("milk", "mil", None)] == [True, False, False]


def test_missing_value_is_never_found():
    assert not contains([None], None)


def test_only_numbers_and_tuples_that_begin_with_one_are_smaller():
    assert smaller(1, 1.5)
    assert smaller((1, "n1"), (1, "n2"))
    others = [(1, 1), (2, 1), ("a", "b"), (("a",), ("b",)), (False, True), ((), (1,)), (1, (2,)), (None, 1)]
    assert [pair for pair in others if smaller(*pair)] == []
