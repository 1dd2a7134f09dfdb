"""The values of a node's variables are copied, searched, compared and written in a few characters."""

import sys
from collections import defaultdict, deque
from enum import Enum

import pytest

from kvlab.design.disk.serialize import MODULE
from kvlab.explain.recording.steps import Assignment, Variable
from kvlab.explain.recording.value_snapshots import MISSING, PARTS_MAX, contains, copied, copy_of, smaller
from kvlab.explain.text.words import arguments, as_python, name_of, short, spelled
from kvlab.trace.events import preview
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


class MoreSlots(Slotted):
    __module__ = MODULE
    __slots__ = ("item",)

    def __init__(self):
        super().__init__()
        self.item = "milk"


class Touchy:
    __module__ = MODULE
    __slots__ = ("item", "unset")

    def __init__(self):
        self.item = "milk"

    def __getattr__(self, name):
        raise RuntimeError(name)


class Tagged(list):
    __module__ = MODULE

    def __init__(self, *items):
        super().__init__(items)
        self.tag = "new"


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
        (0.12345, "0.12345"),
        (100.0, "100.0"),
        (1192320000.033, "1192320000.033"),
        (START_MS + 33.001, "T+33.001"),
        (9_999_999, "9999999"),
        (10_000_000, "10000000"),
        (1 << 20_000, "<an int of 20,001 bits>"),
        (START_MS - 5, "T-5"),
        (START_MS + 999_999, "T+999999"),
        (START_MS + 10**10, f"{START_MS + 10**10:.0f}"),
        ("x" * 34, f"'{'x' * 34}'"),
        ("x" * 35, f"'{'x' * 35}'"),  # its length would take more room
        ("x" * 1200, f"'{'x' * 31}...' (1,200 characters)"),
        (b"\n" * 99, "b'" + "\\n" * 15 + "...' (99 bytes)"),
        (object(), "<object>"),
        ((1,), "(1,)"),
        ([1], "[1]"),
        (deque([1, 2]), "[1, 2]"),
        ({("n5", count) for count in range(14)}, "{..., ('n5', 11), ('n5', 12), ('n5', 13)}"),
        ({"k": (1, "a")}, "{'k': (1, 'a')}"),
        (["a" * 15] * 2, f"['{'a' * 15}', '{'a' * 15}']"),
        (["a" * 16, "b" * 16], f"[..., '{'b' * 16}']"),
        (["a" * 80], f"['{'a' * 31}...' (80 characters)]"),
        (tuple(range(1_000_000, 1_000_006)), "(..., 1000002, 1000003, 1000004, 1000005)"),
        (("a" * 16, "b" * 16), f"('{'a' * 16}', '{'b' * 16}')"),
        (Cart("milk"), "Cart(items=['milk'])"),
        (Slotted(), "Slotted(count=3)"),
        (Role.LEADER, "Role.LEADER"),
        (MoreSlots(), "MoreSlots(count=3, item='milk')"),
        (Touchy(), "Touchy(item='milk')"),
        (ValueError("no", 1), "ValueError('no', 1)"),
        (Tagged("milk"), "Tagged(entries=['milk'], tag='new')"),
        (list(range(PARTS_MAX)), "[..., 993, 994, 995, 996, 997, 998, 999]"),
        (dict.fromkeys(range(PARTS_MAX), 0), "{..., 996: 0, 997: 0, 998: 0, 999: 0}"),
        (set(range(PARTS_MAX)), "{...}"),
        ({Cart(), Cart()}, "{...}"),
        (nested(7), "[[[[[[...]]]]]]"),
    ],
    ids=range(40),
)
def test_value_is_written_as_in_python_but_short(value, text):
    assert short(copied(value)) == text


def test_a_long_dict_keeps_the_entries_that_matter_in_their_places():
    carts = {f"cart:{number}": "milk" for number in range(9)}
    text = short(carts, about=frozenset({"cart:0", "cart:4"}))
    assert text == "{'cart:0': 'milk', ..., 'cart:4': 'milk', ...}"


def test_a_value_that_no_call_would_make_again_has_no_python():
    others = [Cart("milk"), Slotted(), Tagged("milk"), object(), defaultdict(lambda: 0), 1 << 20_000, MISSING]
    assert {as_python(copied([value])) for value in others} == {None}
    assert (
        as_python(copied([Role.LEADER, float("-inf"), 2**2000])) == f"[Role.LEADER, float('-inf'), {2**2000}]"
    )


def test_a_row_is_named_as_in_the_code():
    names = [name_of(Variable("disk", key)) for key in ("k", ("k",), ("hint", "k"))]
    assert names == ["disk['k']", "disk[('k',)]", "disk['hint', 'k']"]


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
        (MoreSlots(), lambda value: setattr(value, "count", 4)),
        ({Cart()}, lambda value: next(iter(value)).items.append(1)),
        ([Role.LEADER], lambda value: value.append(1)),
        ([0] * PARTS_MAX, lambda value: value.append(1)),
        (dict.fromkeys(range(PARTS_MAX)), lambda value: value.popitem()),
    ],
)
def test_copy_is_the_same_until_the_value_changes_in_place(value, change):
    copy = copy_of(value)
    assert copy.can_change
    assert copy.pattern == value
    assert copy.value == copied(value)
    change(value)
    assert copy.pattern != value
    assert copy.value != copied(value)


def test_copy_ends_at_a_loop_and_at_a_great_depth():
    loop = [1]
    loop.append(loop)
    assert short(copied(loop)) == "[1, ...]"
    assert [contains(copied(nested(depth)), "milk") for depth in (21, 22)] == [True, False]


def test_copy_of_a_ring_of_objects_has_a_limited_size_and_is_equal_to_the_next_copy():
    carts = [Cart() for _ in range(12)]
    for cart in carts:
        cart.items += carts
    assert copy_of(carts).parts < 2 * PARTS_MAX
    assert copied(carts) == copied(carts)


def test_copy_holds_no_part_of_its_original():
    cart = Cart("milk")
    before = sys.getrefcount(cart), sys.getrefcount(cart.items), sys.getrefcount(vars(cart))
    copy = copy_of([cart])
    after = sys.getrefcount(cart), sys.getrefcount(cart.items), sys.getrefcount(vars(cart))
    assert (after, contains(copy.value, "milk")) == (before, True)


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


@pytest.mark.parametrize(
    ("variable", "old", "new", "removes"),
    [
        (Variable("disk", ("hint", "cart")), "milk", MISSING, True),
        (Variable("disk", "cart"), "milk", "eggs", False),
        (Variable("disk", "other"), "milk", MISSING, False),
        (Variable("self", "hints"), {"cart": 1, "other": 1}, {"other": 1}, True),
        (Variable("self", "hints"), {"cart": 1, "other": 1}, {"cart": 1}, False),
    ],
)
def test_a_change_removes_a_key_with_its_row_or_from_a_container(variable, old, new, removes):
    assert Assignment(None, variable, old, new).removes("cart") is removes


@pytest.mark.parametrize(
    ("value", "length"),
    [
        ("x" * 199, "199 characters"),
        ("x" * 3000, "200 characters or more"),
        ("ä" * 3000, "100 characters or more"),
    ],
    ids=["whole", "cut", "two bytes each"],
)
def test_value_that_an_event_has_cut_gets_no_exact_length(value, length):
    assert spelled(preview([value.encode()])).endswith(f"...' ({length})")
