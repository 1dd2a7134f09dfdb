"""The clock of each version of a key, and which versions it has replaced."""

import pytest

from kvlab.copies import Context, Dot
from kvlab.facts.version_clocks import Clocked, Versions, versions_of
from tests.facts.events import KEY, MILK, begins, model_of, siblings, stores


def clock(text):
    """Read "n1=2 n1+4": n1's writes up to the second, and its fourth."""
    pairs = [(word[:2], word[2], int(word[3:])) for word in text.split()]
    dots = tuple(Dot(actor, count) for actor, sign, count in pairs if sign == "+")
    return Context(tuple((actor, count) for actor, sign, count in pairs if sign == "="), dots)


def version(text, value=b""):
    return Clocked(value, clock(text))


@pytest.mark.parametrize(
    ("mine", "theirs", "dominates", "is_ahead"),
    [
        ("n1=2", "n1=1", True, True),
        ("n1=1", "n1=1", False, False),
        ("n1=1 n2=1", "n1=1", True, False),
        ("n1=1", "n2=1", False, True),
        ("n1=1 n1+3", "n1=2", False, True),
        ("n1=1 n1+3", "n1=3", False, False),
        ("n1=1 n1+3", "n1=1 n1+3", False, False),
        ("n1=1 n2+3", "n1=1", True, False),
    ],
)
def test_two_versions_are_compared_as_a_whole_and_by_each_actor(mine, theirs, dominates, is_ahead):
    mine, theirs = version(mine), version(theirs)
    assert (mine.dominates(theirs), mine.is_ahead(theirs, "n1")) == (dominates, is_ahead)


@pytest.mark.parametrize(
    ("writes", "seen", "clocks"),
    [
        ([("n1", 2, b"")], [("n2", 1)], ["n1=2 n2=1"]),
        ([("n1", 1, b""), ("n2", 2, b"")], [], ["n1=1 n2=1", "n2=2"]),
        ([("n1", 2, b""), ("n1", 4, b"")], [], ["n1=3", "n1=1 n1+3 n1+4"]),
    ],
)
def test_without_events_a_sibling_has_seen_all_but_the_other_siblings(writes, seen, clocks):
    found = versions_of(model_of(6), KEY, [None, siblings(*writes, seen=seen)])
    assert (found.stay, list(found.replaced)) == ([version(one) for one in clocks], [])


def test_a_copy_with_a_timestamp_has_no_versions():
    assert versions_of(model_of(5), KEY, [MILK, None]) == Versions()


def write(value, seen, copy, key=KEY):
    op = f"n1.0.{value.decode()}"
    return [begins(value=value, op=op, key=key, seen=seen), stores("n3", copy, key=key, op=op)]


def test_only_the_last_version_before_it_counts_as_replaced():
    copies = [siblings(("n1", count, b"%d" % count)) for count in (1, 2, 3)]
    elsewhere = write(b"x", clock(""), siblings(("n1", 2, b"x")), key=b"other")
    model = model_of(6, elsewhere, *(write(copy.values[0], None, copy) for copy in copies))
    assert versions_of(model, KEY, copies[-1:]) == Versions([version("n1=3", b"3")], [version("n1=2", b"2")])


@pytest.mark.parametrize(
    ("value", "stored", "expected"),
    [
        (b"a", [("n1", 3, b"a")], "n1+3"),
        (b"b", [("n1", 3, b"a")], "n1=3"),  # another client has written this one
        (b"a", [("n1", 3, b"a"), ("n1", 4, b"a")], "n1=3"),  # an earlier write of the same value
    ],
)
def test_a_version_has_seen_only_what_its_own_writer_had_seen(value, stored, expected):
    model = model_of(6, write(value, clock(""), copy := siblings(*stored)))
    assert versions_of(model, KEY, [copy]).stay[0] == version(expected, b"a")
