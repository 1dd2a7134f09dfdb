"""Sentences for cases that the tours and the random runs of test_against_events.py don't reach."""

import msgspec
import pytest

from kvlab.facts.stale_replicas import copies_of
from kvlab.lab.captions.outcome import outcome
from kvlab.lab.captions.scene_caption import repair_advice, sentence
from kvlab.lab.captions.words import COLUMNS, ROWS
from kvlab.lab.drawing.format_values import wrapped
from kvlab.lab.picture.animation import Film
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import (
    Hinted,
    NodeDied,
    NodeFault,
    NodeKilled,
    NodeLeft,
    OpEnded,
    OpStarted,
    Removed,
    RingChanged,
)
from tests.facts.events import MILK, OP, asks, begins, ends, model_of, stores
from tests.lab.headless_lab import Reader
from tests.lab.sample_events import KEY, births, config, put


def film_of(*events, stage=5):
    film = Film(Model(config(stage)))
    for event in (*births(), *events):
        film.show(event)
    return film


def said(*events, stage=5):
    text = sentence(film_of(*events, stage=stage))
    assert len(wrapped(text, COLUMNS)) <= ROWS
    return text


def after(stage, *lines, **settings):
    """Return the sentence after these lines."""
    with Reader(stage, **settings) as reader:
        for line in lines:
            reader.do(line)
        return reader.watch()


def test_a_killed_node_loses_its_data_only_without_a_disk():
    lines = ("put cart:42 milk", "kill n1")
    assert "was only in memory" in after(1, *lines)
    assert after(1, *lines, durable=True) == "n1 is dead. Every write that n1 confirmed is still on its disk."


@pytest.mark.parametrize(
    ("settings", "wait", "expected"),
    [
        ({}, "1s", "was only in memory"),
        ({"durable": True}, "1s", "n1 has lost its power. Its last writes are lost"),
        ({"durable": True}, "31s", "had already put all its writes on the disk"),
        ({"sync": True}, "1s", "no write that it confirmed is lost"),
    ],
)
def test_a_power_failure_says_what_is_left_on_the_disk(settings, wait, expected):
    assert expected in after(1, "put cart:42 milk", f"wait {wait}", "blackout", **settings)


def test_a_power_failure_of_a_real_process_is_called_a_kill():
    film = Film(Model(msgspec.structs.replace(config(5), durable=True)))
    for event in (*births(), NodeKilled(300, "n1", power=True, unsynced=None)):
        film.show(event)
    assert sentence(film).startswith("n1 is only killed")


def test_a_server_without_the_cart_loses_nothing():
    assert after(9, "put cart:42 milk", "kill n1") == "n1 is dead, but Ann's cart belongs on other servers."


def test_an_empty_answer_is_explained_if_other_servers_have_the_cart():
    assert after(4, "put cart:42 milk ttl=60s", "kill n3", "restart n3", "get cart:42") == (
        "Ann gets nothing, although n2 and n4 have milk: the answer came from n3. "
        "The lab couldn't check this answer."
    )


def test_a_node_with_tombstones_that_it_has_not_reported_may_have_the_key():
    """So the lab doesn't say that it's missing there."""

    def known(tombstones):
        model = film_of(Removed(400, "n3", b"other", "reaped", 0, 0, tombstones=tombstones)).model
        return next(one.known for one in copies_of(model, KEY).stored if one.node == "n3")

    assert (known(0), known(1)) == (True, False)


@pytest.mark.parametrize(
    ("what", "words"),
    [("expired", "it was too old"), ("refused", "no room"), ("moved", "now for another server")],
)
def test_each_end_of_a_hint_has_its_own_sentence(what, words):
    assert words in said(Hinted(900, "n5", "n3", KEY, what, 0), stage=8)


def test_a_node_that_never_joined_hands_over_no_keys():
    assert said(NodeLeft(1000, "n3", handed_over=False)) == "n3 is not a member of the ring."


def test_long_and_strange_texts_fit_and_cannot_move_the_cursor():
    key, value = b"k\x1b[2J" * 50, b"\xff\n" * 100
    started = OpStarted(300, "n1", "n1.0.1", "put", key, value, client="x" * 40)
    ended = OpEnded(301, "n1", "n1.0.1", "put", key, "unknown", 1.0, (), "Busy", "no\x1b[2J\n" * 90)
    for text in (said(started), said(started, ended), said(NodeDied(300, "n1", "a\x1b" * 300))):
        assert text.isprintable()


# -- the reader's own code -------------------------------------------------------------------------

UNWRITTEN = NodeFault(300, "n1", "quorum.py, line 83: put is not written yet", "quorum.py", 83, True)
BUG = NodeFault(900, "n2", "quorum.py, line 90: KeyError: 'n9'", "quorum.py", 90)


@pytest.mark.parametrize(
    ("kind", "outcome", "data"),
    [
        ("put", "failed", "Nothing was written."),
        ("put", "unknown", "It may be written, or not."),
        ("get", "unknown", "Nothing was read."),
    ],
)
@pytest.mark.parametrize("fault_first", [True, False])
def test_missing_code_is_named_with_what_became_of_the_data(kind, outcome, data, fault_first):
    ended = OpEnded(300, "n1", "n1.0.1", kind, KEY, outcome, 0.0, (), "NotWritten", UNWRITTEN.error)
    last = [UNWRITTEN, ended] if fault_first else [ended, UNWRITTEN]
    assert said(OpStarted(300, "n1", "n1.0.1", kind, KEY), *last) == f"Your {UNWRITTEN.error}. {data}"


def test_a_bug_in_your_code_is_not_confused_with_one_in_ours():
    ours = NodeFault(900, "n2", "KeyError: 'quorum.py is not written yet'")
    assert said(*put(), BUG).startswith(f"n2 failed in your {BUG.error}.")
    assert "your" not in said(*put(), ours)
    write, fix, nothing = (repair_advice(film_of(fault).model) for fault in (UNWRITTEN, BUG, ours))
    assert (write.split()[0], fix.split()[0], nothing) == ("Write", "Fix", "")
    assert "kvlab check 5" in fix
    assert len(write) <= COLUMNS


@pytest.mark.parametrize(
    ("node", "at_ms", "blamed"),
    [("n2", 301, True), ("n3", 301, False), ("n2", 200, False), ("n1", 900, False)],
)
def test_your_code_is_blamed_only_if_it_failed_in_this_operation(node, at_ms, blamed):
    refused = asks("n2", reply="Refused", at_ms=300, answered_ms=302)
    ended = OpEnded(302, "n1", "n1.0.1", "put", KEY, "unknown", 2.0, (), "ReplicasMissing", "n2 refused")
    fault = NodeFault(at_ms, node, BUG.error, BUG.file)
    text = said(OpStarted(300, "n1", "n1.0.1", "put", KEY), *refused, fault, ended)
    assert text.startswith("Your quorum.py") == blamed


@pytest.mark.parametrize("before_the_end", [False, True])
def test_an_answer_that_was_not_needed_does_not_change_how_a_read_is_told(before_the_end):
    """While time stands still, all events have the same time."""
    needed, other = (asks(node, "Fetch", "Fetched", answered_ms=0, values=()) for node in ("n4", "n2"))
    last = [other[3], ends(0, "get")] if before_the_end else [ends(0, "get"), other[3]]
    read = begins("get", needs=1), other[:3], needed, last
    model = model_of(5, stores("n3", MILK), *read)
    assert outcome(model, model.operations[OP]).endswith("n3 has milk: the answer came from n4.")


def test_node_that_installs_a_ring_late_does_not_hide_a_kill():
    ring = msgspec.structs.replace(film_of().model.ring, epoch=1)
    first, late = RingChanged(10, "n1", ring, "installed"), RingChanged(12, "n2", ring, "installed")
    assert said(first, NodeKilled(11, "n3"), late).startswith("n3 is dead")
    assert said(NodeKilled(9, "n3"), first, late).startswith("The ring now has")


def test_a_replica_that_confirms_but_keeps_a_later_timestamp_is_not_called_missing():
    lines = ("skew n2 +1h", "partition n2 | others", "put cart:42 tea via n2", "heal", "put cart:42 eggs")
    assert after(5, *lines) == "Saved: n3 and n4 have eggs. But n2 keeps a copy with a later timestamp."
    repaired = after(5, "put cart:42 milk", *lines, "get cart:42")
    assert repaired == "Ann gets eggs. After the read's repair, n3 and n4 have tea."


def test_a_clock_that_is_right_again_may_still_give_timestamps_that_run_ahead():
    lines = ("skew n4 +1h", "put other a via n4", "skew n4 0s")
    assert "they stay ahead" in after(5, *lines)
    assert after(6, *lines) == "The clock of n4 is right again."


@pytest.mark.long
def test_a_sloppy_quorum_needs_no_replica():
    kills = ("kill n2", "kill n3", "kill n4", "kill n5", "wait 20s")
    assert after(8, *kills, "get cart:42").endswith("a read needs 2 replicas or stand-ins.")
