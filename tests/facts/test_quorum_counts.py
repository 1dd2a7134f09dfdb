"""What an operation needs, and which answers have counted."""

from pathlib import Path

import pytest

from kvlab.design.loader import declared
from kvlab.facts.quorum_counts import answers_needed, copies_of_entry, count_of, votes_for
from kvlab.trace import events as e
from tests.facts.events import MILK, OP, asks, begins, model_of, stores


@pytest.mark.parametrize(
    ("stage", "settings", "write", "read"),
    [
        (1, {"nodes": 1}, 1, 1),
        (2, {"nodes": 3, "choice": "cp"}, 3, 1),
        (2, {"nodes": 3, "choice": "ap"}, 1, 1),
        (3, {}, 1, 1),
        (4, {}, 3, 1),
        (4, {"w": 1}, 1, 1),
        (5, {"r": 3, "w": 2}, 2, 3),
        (10, {"nodes": 4}, 3, 3),
    ],
)
def test_each_stage_needs_its_number_of_answers(stage, settings, write, read):
    model = model_of(stage, begins(op="w"), begins("get", op="r"), **settings)
    needed = [answers_needed(model, op) for op in (None, *model.operations.values())]
    assert needed == [write, write, read]


def test_a_request_can_need_its_own_number():
    model = model_of(5, begins(needs=3))
    assert answers_needed(model, model.operations[OP]) == 3


def test_nothing_is_counted_for_a_stage_that_says_nothing():
    model = model_of(declared(Path(__file__).parents[1] / "stages" / "eleventh.py"), begins())
    assert (answers_needed(model), count_of(model, model.operations[OP])) == (None, None)


def itself(kind, *values, node="n1", at_ms=1):
    return [e.AnsweredItself(at_ms, node, kind, values, OP)]


@pytest.mark.parametrize(
    ("kind", "events", "at", "got"),
    [
        ("put", asks("n2", answered_ms=3) + asks("n3", answered_ms=2) + asks("n4"), "n1", "n3 n2"),
        ("put", asks("n2", answered_ms=2)[:-1] + asks("n3", reply="Refused", answered_ms=2), "n1", ""),
        ("put", asks("n2", answered_ms=2) + asks("n2", answered_ms=3) + itself("Kept"), "n1", "n1 n2"),
        ("put", [stores("n1", MILK, op=OP), stores("n2", MILK, op=OP)], "n1", "n1"),
        ("put", [x for i in "2345" for x in asks(f"n{i}", answered_ms=int(i))], "n1", "n2 n3 n4"),
        ("put", [*asks("n3", "Forward"), stores("n3", MILK, op=OP), *asks("n4", by="n3", answered_ms=2)],
         "n3", "n3 n4"),
        ("put", [*asks("n3", "Forward"), *asks("n1", by="n3"), stores("n1", MILK, op=OP)], "n3", ""),
        ("put", asks("n3", "Forward") + asks("n4", "Forward", at_ms=9) + asks("n2", by="n3", answered_ms=2),
         "n4", ""),
        ("delete", asks("n2", "Drop", "Dropped", answered_ms=2), "n1", "n2"),
        ("get", asks("n2", "Fetch", "Fetched", answered_ms=2) + asks("n3", answered_ms=4) + itself("Kept"),
         "n1", "n2"),
        ("get", itself("Kept") + itself("Fetched"), "n1", "n1"),
        ("get", asks("n5", "FindHint", "FoundHint", answered_ms=2, values=()) + itself("FoundHint"), "n1",
         ""),
        ("get", asks("n5", "FindHint", "FoundHint", answered_ms=2, values=(b"x",))
         + itself("FoundHint", b"x"), "n1", "n1 n5"),
    ],
)  # fmt: skip
def test_the_node_at_work_counts_each_replica_once_and_itself_too(kind, events, at, got):
    model = model_of(8, begins(kind), events)
    count = count_of(model, model.operations[OP])
    assert (count.at, " ".join(count.got), count.of, count.needs) == (at, got, 3, 2)
    assert count.what == ("answered" if kind == "get" else "confirmed")


# -- a leader --------------------------------------------------------------------------------------

RUNS = e.RoleChanged(1, "n1", "candidate", 2, "n1")
LEADS = e.RoleChanged(2, "n1", "leader", 2, "n1", "n1")


def says(node, kind, **raft):
    return asks(
        node, "Append", kind, answered_ms=2, op="", raft=e.RaftMessage(**{"term": 2, "yes": True} | raft)
    )


def dropped(events):
    return [*events[:-2], e.MessageDropped(2, "n2", events[-2].msg, "n1", "Voted", "loss"), events[-2]]


@pytest.mark.parametrize(
    ("events", "got"),
    [
        (says("n3", "Voted") + says("n2", "Voted") + says("n3", "Voted") + [LEADS], "n1 n3 n2"),
        (says("n2", "Voted", yes=False) + says("n3", "Voted", trial=True) + says("n4", "Voted", term=1),
         "n1"),
        (says("n2", "Appended") + says("n3", "Voted")[:-1] + dropped(says("n4", "Voted")), "n1"),
        (says("n2", "Voted")[::-1], "n1 n2"),
        ([*says("n2", "Voted"), e.RoleChanged(3, "n1", "candidate", 3, "n1")], "n1"),
        ([e.RoleChanged(3, "n1", "follower", 3), *says("n2", "Voted", term=3)], ""),
    ],
)  # fmt: skip
def test_a_candidate_counts_the_votes_of_its_term_that_have_arrived(events, got):
    model = model_of(10, RUNS, events)
    count = votes_for(model, model.nodes["n1"])
    assert (" ".join(count.got), count.of, count.needs) == (got, 5, 3)


@pytest.mark.parametrize(
    ("events", "got"),
    [
        (says("n2", "Appended", index=4), "n1"),  # the answer to an older entry
        (says("n2", "Appended", index=5) + says("n3", "Followed", index=6), "n1 n2 n3"),
        (says("n2", "Appended", index=5) + says("n2", "Appended", index=4), "n1 n2"),
        (says("n2", "Appended", index=5, yes=False) + says("n3", "Appended", index=5, term=1), "n1"),
        ([*says("n2", "Appended", index=5), e.RoleChanged(3, "n1", "leader", 4, "n1")], "n1"),
    ],
)
def test_a_leader_counts_the_followers_that_have_this_entry(events, got):
    model = model_of(10, RUNS, LEADS, events)
    assert " ".join(copies_of_entry(model, model.nodes["n1"], 5).got) == got
