"""What each node has of a key, and which copies are behind."""

import pytest

from kvlab.copies import Version
from kvlab.facts.stale_replicas import all_keys, copies_of, kept_hints, known_keys, values_on
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model, summary_events
from tests.facts.events import BREAD, KEY, MILK, begins, hint, kill, model_of, siblings, stores

GONE = Version(None, 3000)
A, B, A2 = ("n3", 1, b"milk"), ("n4", 1, b"bread"), ("n3", 2, b"eggs")


def told(model):
    """Return each node's standing, with a * if its value is old."""
    stored = copies_of(model, KEY).stored
    return " ".join(f"{one.node}:{one.standing}{'*' if one.old else ''}" for one in stored)


def on_replicas(*copies):
    return [stores(node, copy) for node, copy in zip(("n3", "n4", "n2"), copies, strict=False)]


@pytest.mark.parametrize(
    ("stage", "events", "standings", "newest"),
    [
        (5, [], "n3:none n4:none n2:none", ()),
        (5, on_replicas(MILK, BREAD), "n3:behind* n4:current n2:missing", (b"bread",)),
        (5, on_replicas(GONE, BREAD), "n3:current n4:behind* n2:missing", ()),
        (5, on_replicas(Version(None, 1), MILK, MILK), "n3:behind n4:current n2:current", (b"milk",)),
        (5, [stores("n3", MILK), stores("n1", BREAD)], "n3:behind* n4:missing n2:missing n1:extra",
         (b"bread",)),
        (5, [stores("n3", MILK), stores("n4", MILK, key=b"x", keys=2)], "n3:current n4:unknown n2:missing",
         (b"milk",)),
        (5, [stores("n3", MILK, keys=9), e.NodeStarting(3, "n4", "z1", 1)],
         "n3:current n4:unknown n2:missing", (b"milk",)),
        (5, [e.NodeLeft(3, "n4")], "n3:none n2:none", ()),
        (6, on_replicas(siblings(A), siblings(A2), siblings(A2, seen=[("n5", 7)])),
         "n3:behind* n4:current n2:current", (b"eggs",)),
        (6, on_replicas(siblings(A), siblings(B), siblings(A, B)), "n3:behind n4:behind n2:current",
         (b"milk", b"bread")),
        (4, on_replicas(b"milk", b"milk"), "n3:current n4:current n2:missing", (b"milk",)),
        (4, on_replicas(b"milk", b"bread"), "n3:differs n4:differs n2:missing", (b"milk", b"bread")),
        (8, [hint("n5", "n3", b"milk"), hint("n1", "n3", b"tea", key=b"x")],
         "n3:none n4:none n2:none n5:hint", ()),
    ],
)  # fmt: skip
def test_each_copy_is_compared_with_the_newest(stage, events, standings, newest):
    model = model_of(stage, events)
    assert (told(model), copies_of(model, KEY).values) == (standings, newest)


def test_without_versions_only_the_order_of_the_writes_says_which_value_is_old():
    def write(op, value, *nodes, key=KEY):
        return [begins(op=op, value=value, key=key), *(stores(node, value, key, op=op) for node in nodes)]

    writes = write("a", b"milk", "n3", "n4", "n2") + write("b", b"bread", "n4")
    never_stored, other_key = write("c", b"milk"), write("d", b"milk", "n1", key=b"x")
    overwritten = [*write("e", b"tea", "n3"), stores("n3", b"milk")]
    model = model_of(4, writes, never_stored, other_key, overwritten)
    assert told(model) == "n3:differs* n4:differs n2:differs*"


@pytest.mark.parametrize(
    ("committed", "values", "standings"),
    [
        ((2, 3, 3), (b"milk", b"bread", b"bread"), "n1:behind* n2:current n3:current"),
        ((3, 2, 1), (b"milk", b"milk", None), "n1:current n2:current n3:missing"),
        ((3, 2, 3), (None, b"milk", None), "n1:none n2:behind* n3:none"),
        ((3, 3, 3), (b"milk", b"bread", b"milk"), "n1:current n2:differs* n3:current"),
    ],
)
def test_the_log_says_which_copy_is_newer(committed, values, standings):
    events = [e.Committed(1, f"n{i}", index) for i, index in enumerate(committed, 1)]
    events += [stores(f"n{i}", value) for i, value in enumerate(values, 1) if value]
    assert told(model_of(10, events, nodes=3)) == standings


def test_a_node_that_has_not_reported_the_key_is_not_taken_for_the_one_ahead():
    ahead = [e.Committed(1, "n1", 9), stores("n1", b"tea", key=b"x", keys=2)]
    copies = copies_of(model_of(10, ahead, e.Committed(1, "n2", 3), stores("n2", b"milk"), nodes=3), KEY)
    assert (copies.ahead, copies.values) == ("n2", (b"milk",))


@pytest.mark.parametrize(
    ("durable", "unsynced", "standings", "on_disk"),
    [
        (False, 0, "n3:down n4:current n2:missing", [((), True)]),
        (True, 0, "n3:down n4:behind* n2:missing n3:down", [((b"bread",), True), ((b"tea",), True)]),
        (True, 1, "n3:down n4:current n2:missing", [((), False)]),
    ],
)
def test_a_dead_node_has_what_its_disk_has(durable, unsynced, standings, on_disk):
    died = [hint("n3", "n2", b"tea"), kill("n3", unsynced=unsynced), e.NodeDied(6, "n3", "again")]
    model = model_of(8, on_replicas(BREAD, MILK), died, durable=durable)
    assert told(model) == standings
    assert [(one.values, one.known) for one in copies_of(model, KEY).stored if one.node == "n3"] == on_disk
    assert (values_on(model, "n3", KEY), values_on(model, "n4", KEY)) == ((), (b"milk",))
    assert kept_hints(model) == []


@pytest.mark.parametrize("start", [e.NodeStarting(7, "n3", "z1", 1), e.NodeReady(7, "n3", 1)])
def test_a_node_that_is_back_has_only_what_it_reports_again(start):
    model = model_of(5, stores("n3", MILK), kill("n3"), start, e.NodeReady(8, "n3", 1), durable=True)
    assert told(model) == "n3:none n4:none n2:none"


def test_a_summary_tells_what_a_dead_node_had():
    first = model_of(5, stores("n3", MILK), kill("n3"), durable=True)
    again = Model(first.config)
    for event in summary_events(first):
        again.apply(event)
    assert again.had == first.had


def test_a_hint_without_its_value_is_unknown():
    assert not copies_of(model_of(8, hint("n5", "n3")), KEY).stored[-1].known


def test_only_a_stage_with_copies_misses_one():
    assert told(model_of(2, stores("n2", MILK), nodes=3)) == "n1:missing n2:current n3:missing"
    assert told(model_of(3, stores("n1", b"milk"))) == "n3:missing n1:extra"


def test_notable_keys_come_first_and_then_all_by_number():
    def everywhere(key, copy):
        return [stores(f"n{i}", copy, key) for i in range(1, 6)]

    plain = [event for key in (b"k10", b"k9", b"k") for event in everywhere(key, siblings(A))]
    notable = [*everywhere(b"y", siblings(A, B)), hint("n1", "n2", b"tea", key=b"z")]
    keys = all_keys(model_of(8, plain, notable))
    assert [(one.key, one.out_of_sync) for one in keys[:2]] == [(b"y", False), (b"z", True)]
    assert [one.key for one in keys[2:]] == [b"k", b"k9", b"k10"]


def test_values_and_tombstones_are_known_keys():
    assert known_keys(model_of(5, stores("n1", b"milk", b"a"), stores("n2", GONE, b"b"))) == [b"a", b"b"]
