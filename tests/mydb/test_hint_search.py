"""A check finds a hint in a table of any shape, and doesn't take other notes for one."""

import json
from collections import defaultdict, deque, namedtuple
from dataclasses import dataclass

import pytest

from kvlab.course.mydb.hint_search import has_entry
from kvlab.design.disk.object_layout import MODULE


@dataclass(slots=True)
class Hint:
    key: str
    copy: object


Hint.__module__ = MODULE
Row = namedtuple("Row", "copy key")

SHAPES = {
    "by pair": lambda carts: {"hints": {("n2", key): copy for key, copy in carts}},
    "by replica": lambda carts: {"hints": defaultdict(dict, n2=dict(carts))},
    "by cart": lambda carts: {"hints": {key: {"n2": copy} for key, copy in carts}},
    "a row each": lambda carts: {f"hint:{key}:n2": copy for key, copy in carts},
    "a queue": lambda carts: {"hints": deque(["n2", key, copy] for key, copy in carts)},
    "records": lambda carts: {"hints": [{"key": key, "copy": copy} for key, copy in carts]},
    "objects": lambda carts: {"hints": [Hint(key, copy) for key, copy in carts]},
    "a tuple of rows": lambda carts: {"hints": tuple(Row(copy, key) for key, copy in carts)},
    "JSON": lambda carts: {("hint", key): json.dumps(copy) for key, copy in carts},
}


@pytest.mark.parametrize("value", ["milk", ""])
@pytest.mark.parametrize("shape", SHAPES)
def test_search_finds_a_value_only_under_its_own_key(shape, value):
    disk = SHAPES[shape]([("cart:4", [(value, {"n1": 1})]), ("cart:42", [("eggs", {"n1": 1})])])
    assert has_entry(disk, "cart:4", value)
    assert not has_entry(disk, "cart:4", "eggs")
    assert not has_entry(disk, "cart:42", value)


def test_counter_next_to_another_cart_is_not_a_hint():
    state = {"counts": {"cart:42": 1}, "carts": {"cart:7": ["milk"]}}
    state["itself"] = state
    assert not has_entry({"state": state}, "cart:42", "milk")


def test_note_with_the_last_key_does_not_claim_the_carts_next_to_it():
    state = {"last": "cart:42", "hints": {"cart:7": "milk"}}
    assert [has_entry(state, key, "milk") for key in ("cart:42", "cart:7")] == [False, True]
