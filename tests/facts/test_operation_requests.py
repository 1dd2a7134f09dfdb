"""The requests of one operation, and which answers it waited for."""

import pytest

from kvlab.facts.operation_requests import decisive_request, end_of, requests_of, timed_out
from kvlab.trace import events as e
from tests.facts.events import KEY, MILK, OP, asks, begins, ends, model_of, stores

YES, NO = e.RaftMessage(yes=True), e.RaftMessage(yes=False)


def operation(*events, kind="put"):
    return model_of(5, begins(kind), *events).operations[OP]


def test_a_request_has_the_times_of_its_first_arrival_and_its_first_answer():
    _, there, _, back = events = asks("n2", at_ms=2, answered_ms=6)
    twice = [e.Delivered(9, one.node, one.msg, one.sender, one.kind, OP) for one in (there, back)]
    [one] = requests_of(operation(events, twice))
    assert (one.by, one.node, one.kind, one.reply, one.owner) == ("n1", "n2", "Keep", "Kept", None)
    assert (one.asked_ms, one.arrived_ms, one.replied_ms, one.answered_ms, one.last_ms()) == (2, 4, 4, 6, 6)
    assert (one.answered_by(6), one.answered_by(5.9), one.local) == (True, False, False)


@pytest.mark.parametrize("messages", [1, 3], ids=["request", "answer"])
def test_a_request_says_why_it_was_lost(messages):
    events = asks("n2", answered_ms=2)[:messages]
    lost = e.MessageDropped(3, "n1", events[-1].msg, "n2", "Keep", "loss", OP)
    [one] = requests_of(operation(events, lost))
    assert (one.lost_ms, one.lost, one.answered_by(9)) == (3, "loss", False)


def test_the_last_copy_that_a_peer_got_has_repaired_it():
    sent = asks("n2", "Fetch") + asks("n2", at_ms=1) + asks("n3", at_ms=2)
    requests = requests_of(operation(sent, e.Repaired(3, "n1", KEY, "n2", "read", OP), kind="get"))
    assert [one.repair for one in requests] == [False, True, False]


@pytest.mark.parametrize(
    ("kind", "events", "own"),
    [
        ("put", [e.AnsweredItself(1, "n1", "Kept", (), OP), stores("n1", MILK, op=OP)], [("n1", "Kept")]),
        ("put", [*asks("n3", "Forward"), *asks("n1", by="n3"), stores("n1", MILK, op=OP)], []),
        ("get", [stores("n1", MILK, op=OP)], []),
        ("get", [*asks("n2", "Heartbeat"), e.AnsweredItself(3, "n1", "Fetched", (), OP)],
         [("n1", "Followed")]),
        ("put", asks("n2", "Append") + asks("n3", "Append") + asks("n3", "Heartbeat", by="n2"),
         [("n1", "Appended")]),
        ("get", asks("n2", "Read") + asks("n3", "Heartbeat", by="n2"), [("n2", "Followed")]),
        ("put", [*asks("n2", "Submit"), e.Logged(1, "n2", e.LogEntry(1, 1), OP), stores("n1", MILK, op=OP)],
         []),
    ],
)  # fmt: skip
def test_what_a_node_at_work_does_itself_is_a_request_to_itself(kind, events, own):
    assert [(one.node, one.reply) for one in requests_of(operation(events, kind=kind)) if one.local] == own


def answers(*times_ms, kind="Keep", reply="Kept", **more):
    """n2 answers at the first time, n3 at the second, ..."""
    asked = (asks(f"n{i}", kind, reply, answered_ms=at_ms, **more) for i, at_ms in enumerate(times_ms, 2))
    return [event for events in asked for event in events]


@pytest.mark.parametrize(
    ("events", "needs", "node"),
    [
        (answers(2, 4, 9), 2, "n3"),
        (answers(2, 3, 4), 2, "n3"),  # the third came before the coordinator acted
        (answers(1, 2, 4), 2, "n4"),  # too late for that, so the request needed three
        (answers(3, 3.5), None, "n3"),
        (answers(3, 3), None, "n3"),
        (answers(2, 9), 2, None),
        (answers(9), 1, None),
        ([*answers(3, 3.5), e.AnsweredItself(0, "n1", "Kept", (), OP)], 2, "n2"),
        (answers(2) + asks("n3", reply="Refused", answered_ms=4), None, "n2"),
        (answers(3, kind="Forward", reply="Forwarded") + asks("n3", by="n2", answered_ms=3.5), 2, "n2"),
        (answers(3, 3.5, kind="Append", reply="Appended", raft=YES), 2, "n2"),
        (answers(3, 3.5, kind="Append", reply="Appended", raft=NO), 2, None),
    ],
)
def test_the_answer_with_the_needed_number_is_decisive(events, needs, node):
    op = operation(events, ends(4))
    decisive = decisive_request(op, requests_of(op), needs)
    assert (decisive and decisive.node) == node


def test_a_read_that_repairs_its_own_copy_has_not_waited_for_that():
    fetched = answers(2, 2.1, kind="Fetch", reply="Fetched")
    own = e.AnsweredItself(0, "n1", "Fetched", (), OP), e.AnsweredItself(2.5, "n1", "Kept", (), OP)
    op = operation(fetched, *own, ends(3, "get"), kind="get")
    assert decisive_request(op, requests_of(op), 2).node == "n2"


def test_no_answer_is_decisive_without_an_ok():
    op = operation(answers(2), ends(4, outcome="unknown"))
    assert decisive_request(op, requests_of(op), 1) is None


@pytest.mark.parametrize(
    ("events", "end_ms", "nodes"),
    [
        (answers(2, None), 1500, ["n3"]),
        (answers(None), 1499, ["n2"]),
        (answers(None), 1498, []),
        (answers(None) + asks("n3", at_ms=1500, answered_ms=1502), 1502, ["n2"]),
        (answers(None, 1600), 1600, []),  # that answer made it go on
        (answers(None, 1700), 1600, ["n2", "n3"]),
        (answers(None) + asks("n3", at_ms=1500), 4, []),  # a hint, after the ok
        (answers(None) + asks("n3", at_ms=1500), 1500, ["n2"]),
        ([*answers(None), e.AnsweredItself(1500, "n1", "Kept", (), OP)], 1500, ["n2"]),
        (asks("n3", by="n2"), 1500, []),
    ],
)
def test_the_coordinator_waited_in_vain_if_it_went_on_only_at_the_timeout(events, end_ms, nodes):
    op = operation(events, ends(end_ms))
    assert [one.node for one in timed_out(op, requests_of(op), 1500)] == nodes


def test_an_operation_whose_node_died_has_ended_then():
    assert end_of(operation(e.NodeKilled(7, "n1"))) == 7


def test_an_answer_after_the_end_is_late_even_if_no_time_has_passed():
    first, second = asks("n2", answered_ms=0), asks("n3", answered_ms=0)
    op = operation(first[:3], second[:3], second[3], ends(0), first[3])
    assert {request.node: request.in_time for request in requests_of(op)} == {"n2": False, "n3": True}
    assert decisive_request(op, requests_of(op), None).node == "n3"


def test_of_answers_at_the_same_moment_the_first_to_arrive_is_decisive():
    first, second = asks("n2", answered_ms=0), asks("n3", answered_ms=0)
    op = operation(first[:3], second, first[3], ends(0))
    assert decisive_request(op, requests_of(op), 1).node == "n3"


def test_an_answer_after_the_death_of_the_coordinator_is_late():
    op = operation(e.NodeKilled(7, "n1"), asks("n2", answered_ms=9), asks("n3", answered_ms=6))
    assert [request.in_time for request in requests_of(op)] == [False, True]
