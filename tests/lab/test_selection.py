"""Selection: what you choose stays on the screen until something new begins."""

from __future__ import annotations

from kvlab.lab.selection import Selection
from kvlab.messages import OpId
from tests.lab.sample_events import births, messages_in_flight, put, view

TWO = view(births(), put("n1.0.1"), put("n1.0.2", 400), tab="data")


def test_a_new_operation_is_chosen_unless_you_go_back_in_time() -> None:
    chosen = Selection()
    chosen.follow(OpId("n1.0.2"), 50)
    chosen.move_op(TWO, -1)
    assert chosen.op == "n1.0.1"
    chosen.follow(OpId("n1.0.1"), 30)
    assert chosen.op == "n1.0.1"
    chosen.follow(OpId("n1.0.3"), 60)
    assert chosen.op is None


def test_the_last_choice_moves_on_with_new_events() -> None:
    chosen = Selection(op=OpId("n1.0.1"))
    chosen.move_op(TWO, +1)
    assert chosen.op is None
    chosen.move_event(TWO, -1)
    assert TWO.op is not None
    assert chosen.event == len(TWO.op.events) - 2
    chosen.move_event(TWO, +1)
    assert chosen.event == -1


def test_a_choice_stops_at_the_ends_of_the_list() -> None:
    chosen = Selection()
    chosen.move_key(TWO, -1)
    assert chosen.key == TWO.keys[0].key
    flying = view(births(), messages_in_flight(), tab="messages")
    chosen.move_message(flying, +9)
    assert chosen.message == flying.wire_shown[-1].name
