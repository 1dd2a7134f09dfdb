"""The data tab says no more about a design's copies than its stores show."""

import pytest
from msgspec.structs import replace

from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.facts.stale_replicas import all_keys
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.screen.compose import compose
from kvlab.lab.tabs.build_view import view_of
from tests.lab.filming import filmed

pytestmark = pytest.mark.long


def keys_after(*lines):
    """Return the heading of the table of keys, and the cart's row."""
    film, _ = filmed(declared(example("dynamo")), "put cart:42 milk as ann", *lines, nodes=3, vnodes=None)
    view = replace(view_of(film.model), tab="data", keys=all_keys(film.model))
    rows = [" ".join(row.split()) for row in compose(view, (80, 24), Theme()).text()]
    at = next(y for y, row in enumerate(rows) if row.startswith("KEYS"))
    return rows[at].removeprefix("KEYS "), rows[at + 2].removeprefix("▶ cart:42 ")


def test_an_old_value_on_a_dead_replica_is_no_sibling():
    assert keys_after("kill n3", "put cart:42 bread via n1 as ann") == ("1 key", "bread ■ ■ -")


def test_an_old_value_behind_a_cut_is_no_sibling():
    heading, row = keys_after("partition n1 n2 | n3", "put cart:42 bread via n1 as ann")
    assert heading == "1 key, 1 out of sync"
    assert row in ("bread or milk ! ! !", "milk or bread ! ! !")


def test_a_copy_is_not_current_if_only_dead_replicas_have_the_last_write():
    heading, row = keys_after("partition n1 n2 | n3", "put cart:42 bread via n1 as ann", "kill n1", "kill n2")
    assert (heading, row[-5:]) == ("1 key, 1 out of sync", "- - !")


def test_values_side_by_side_in_one_store_are_siblings():
    heading, row = keys_after("kill n3", "put cart:42 eggs via n1 as ben")
    assert heading == "1 key, 1 with siblings"
    assert row in ("milk and eggs ■ ■ -", "eggs and milk ■ ■ -")


def test_an_old_value_is_no_third_sibling():
    writes = "put cart:42 a via n1 as ann", "put cart:42 b via n1 as ben"
    _, row = keys_after("partition n1 n2 | n3", *writes)
    assert sorted(row.removesuffix(" ! ! !").split(" or ")) == ["a and b", "milk"]
