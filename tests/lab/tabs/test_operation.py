"""The operation tab: requests, answers, the result, and which answers the client waited for."""

from __future__ import annotations

import msgspec
import pytest

from kvlab.errors import WritesLocked
from kvlab.facts.operation_requests import RoundTrip, decisive_request, requests_of
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.screen.compose import compose
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.event_rows import window
from kvlab.lab.tabs.view_model import View
from kvlab.lab.tabs.waterfall import Axis
from kvlab.messages import NodeId, OpId
from kvlab.trace.events import (
    AnyEvent,
    Delivered,
    Hinted,
    MessageDropped,
    OpEnded,
    OpStarted,
    Repaired,
    Sent,
    Stored,
)
from tests.lab.headless_lab import Reader
from tests.lab.sample_events import KEY, births, late_put, put, repaired_get, view

N1, N2, N3, N4, N5 = (NodeId(f"n{i}") for i in range(1, 6))


def drawn(seen: View, size: tuple[int, int] = (120, 40)) -> list[str]:
    return compose(msgspec.structs.replace(seen, tab="operation"), size, Theme()).text()


def words(lines: list[str]) -> str:
    """Return everything to the left of the list of operations, as one text."""
    return " ".join(" ".join(line[:81] for line in lines).split())


def row(lines: list[str], *words: str) -> str:
    """Return the only row with these words."""
    found = [line for line in lines if all(word in line for word in words)]
    assert len(found) == 1, (words, found)
    return found[0]


def by_node(seen: View) -> dict[NodeId, RoundTrip]:
    assert seen.op is not None
    return {request.node: request for request in requests_of(seen.op)}


def test_a_request_has_the_times_of_both_its_messages() -> None:
    request = by_node(view(births(), put()))[N4]
    assert (request.asked_ms, request.arrived_ms) == (300.2, 302)
    assert request.replied_ms == pytest.approx(302.2)
    assert (request.answered_ms, request.reply) == (303, "Kept")


def test_the_decisive_answer_is_marked_and_later_ones_are_late() -> None:
    seen = view(births(), late_put(), stage=5)
    assert seen.op is not None
    last = decisive_request(seen.op, requests_of(seen.op), None)
    assert last is not None
    assert last.node == N4
    lines = drawn(seen)
    assert "enough" in row(lines, "n4  Keep ", "█")
    assert "late" in row(lines, "n2  Keep ", "█")
    assert "It didn't wait for n2" in words(lines)


def test_the_result_is_drawn_between_the_decisive_and_the_late_answers() -> None:
    lines = drawn(view(births(), repaired_get(), stage=5))
    result = row(lines, "the client hears ok").index("▲")
    assert row(lines, "n4  Fetch ", "█").rindex("─") < result < row(lines, "n2  Fetch ", "█").rindex("─")
    assert {row(lines, f"{node}  Fetch ", "█")[result] for node in ("n3", "n4")} == {"│"}


def test_a_node_that_caused_a_second_round_did_delay_the_client() -> None:
    """The coordinator asked the stand-in only after n3 stayed silent. So n3 did delay the client."""
    op = OpId("n1.0.1")
    second: list[AnyEvent] = [
        Sent(300.1, N1, "a", N3, "Keep", 60, op),
        Sent(1800, N1, "b", N5, "KeepHint", 60, op),
        Delivered(1801, N5, "b", N1, "KeepHint", op),
        Sent(1802, N5, "c", N1, "Kept", 20, op, "b"),
        Delivered(1803, N1, "c", N5, "Kept", op),
        OpEnded(1804, N1, op, "put", KEY, "ok", 1504.0),
    ]
    lines = drawn(view(births(), second, stage=8))
    assert "1504 ms. It waited for n3 until the timeout" in words(lines)
    assert "It didn't wait" not in words(lines)


def test_all_siblings_in_a_write_are_named() -> None:
    both: list[AnyEvent] = [Stored(301, N3, KEY, b"milk", 1, 75, OpId("n1.0.1"), (b"bread",))]
    assert row(drawn(view(births(), both, stage=6)), "n3", "milk and bread")


def test_a_request_without_an_answer_stays_open() -> None:
    lines = drawn(view(births(), put(silent="n3")))
    assert "✗ no connection" in row(lines, "n3  Keep ", "┈")
    assert "unknown, maybe written, maybe not" in words(lines)
    until = {ms: [event for event in late_put() if event.at_ms < ms] for ms in (303, 800)}
    assert "no answer yet" in row(drawn(view(births(), until[303], stage=5)), "n2  Keep ", "┈")
    assert "no answer so far" in row(drawn(view(births(), until[800], stage=5)), "n2  Keep ", "┈")


def test_a_refusal_is_marked() -> None:
    op = OpId("n1.0.1")
    events: list[AnyEvent] = [
        Sent(300.1, N1, "a", N3, "Keep", 60, op),
        Delivered(301, N3, "a", N1, "Keep", op),
        Sent(301.5, N3, "b", N1, "Refused", 20, op, "a"),
        Delivered(302, N1, "b", N3, "Refused", op),
    ]
    seen = view(births(), events)
    assert by_node(seen)[N3].refused
    assert "✗ refused" in row(drawn(seen), "n3  Keep ", "█")


def test_a_repair_is_drawn_after_the_result() -> None:
    lines = drawn(view(births(), repaired_get(), stage=5))
    assert "repaired" in row(lines, "n2  Keep ", "█")
    assert row(lines, "◉ repaired n2")


def test_a_request_to_a_stand_in_names_the_replica() -> None:
    op = OpId("n1.0.1")
    events: list[AnyEvent] = [
        Sent(300.1, N1, "a", N5, "KeepHint", 60, op, owner=N3),
        Delivered(301, N5, "a", N1, "KeepHint", op),
        Hinted(301.1, N5, N3, KEY, "kept", 1, op),
        Sent(301.5, N5, "b", N1, "Kept", 20, op, "a"),
        Delivered(302, N1, "b", N5, "Kept", op),
    ]
    assert "for n3" in row(drawn(view(births(), events, stage=8)), "n5 ", "█")


def test_a_forwarded_request_names_the_node_that_sent_it() -> None:
    op, n11 = OpId("n1.0.1"), NodeId("n11")
    events: list[AnyEvent] = [
        Sent(300.1, N1, "a", n11, "Forward", 60, op),
        Delivered(300.9, n11, "a", N1, "Forward", op),
        Sent(301.1, n11, "c", N3, "KeepHint", 60, op, owner=NodeId("n10")),
        Delivered(302, N3, "c", n11, "KeepHint", op),
        Hinted(302.1, N3, NodeId("n10"), KEY, "kept", 1, op),
        Sent(302.5, N3, "d", n11, "Kept", 20, op, "c"),
        Delivered(303, n11, "d", N3, "Kept", op),
    ]
    assert "for n10 by n11" in row(drawn(view(births(12), events, stage=8, nodes=12), (80, 24)), "n3 ", "█")


def test_a_coordinator_that_is_a_replica_asks_itself() -> None:
    events = [event for event in put() if not isinstance(event, Stored)]
    mine: list[AnyEvent] = [Stored(300.3, N1, KEY, b"milk", 1, 75, OpId("n1.0.1"))]
    lines = drawn(view(births(), sorted([*events, *mine], key=lambda event: event.at_ms)))
    assert "itself" in row(lines, "n1  itself", "█")
    assert "itself" not in " ".join(drawn(view(births(), repaired_get(), stage=5)))


def test_a_lost_answer_is_marked_as_lost() -> None:
    op = OpId("n1.0.1")
    events: list[AnyEvent] = [
        Sent(300.1, N1, "a", N3, "Keep", 60, op),
        Delivered(301, N3, "a", N1, "Keep", op),
        Sent(301.5, N3, "b", N1, "Kept", 20, op, "a"),
        MessageDropped(302, N3, "b", N1, "Kept", "loss", op),
    ]
    assert "✗ loss" in row(drawn(view(births(), events)), "n3  Keep ", "┈")


def test_the_last_copy_sent_to_a_peer_is_the_one_that_repaired_it() -> None:
    op = OpId("n1.0.1")
    events: list[AnyEvent] = [
        Sent(300.1, N1, "a", N3, "Fetch", 60, op),
        Sent(301.1, N1, "b", N3, "Keep", 60, op),
        Repaired(303, N1, KEY, N3, "read", op),
    ]
    seen = view(births(), events)
    assert seen.op is not None
    assert [(request.kind, request.repair) for request in requests_of(seen.op)] == [
        ("Fetch", False),
        ("Keep", True),
    ]


def test_every_node_of_an_operation_has_a_lane() -> None:
    head = row(drawn(view(births(), put(silent="n3"))), "ms n1", "WHAT HAPPENED")
    assert head.split()[1:5] == ["n1", "n3", "n4", "n2"]


def test_a_narrow_window_has_no_lanes() -> None:
    all_nodes: list[AnyEvent] = [
        Sent(300.1, N1, f"a{i}", NodeId(f"n{i}"), "Keep", 60, OpId("n1.0.1")) for i in range(2, 13)
    ]
    lines = drawn(view(births(12), all_nodes, nodes=12), (80, 24))
    assert not any("╎" in line for line in lines)
    assert any("n1  → n" in line for line in lines)


@pytest.mark.long
def test_the_chosen_event_is_on_the_screen_and_marked() -> None:
    seen = view(births(), late_put(), stage=5)
    assert seen.op is not None
    sizes: list[tuple[int, int]] = [(80, 24), (120, 40)]
    for size in sizes:
        for at in range(len(seen.op.events)):
            lines = drawn(msgspec.structs.replace(seen, chosen=at), size)
            marked = [line for line in lines if line.startswith("▶")]
            assert len(marked) == 1
            assert seen.op.events[at].node in marked[0]
            if size[1] == 40:  # there is a row for each
                assert f"{seen.op.events[at].at_ms - seen.op.started_ms:.1f}" in marked[0]


def test_the_visible_rows_include_the_chosen_one() -> None:
    assert window(5, 4, 10) == (0, 5)
    assert window(100, 50, 10) == (45, 55)
    assert window(100, 99, 10) == (90, 100)
    assert window(100, 0, 10) == (0, 10)


def test_the_axis_has_round_numbers() -> None:
    assert Axis(0, 40, 300, 304.5).ticks() == [0, 1, 2, 3, 4]
    assert Axis(0, 40, 0, 1500).ticks() == [0, 500, 1000, 1500]
    assert Axis(0, 40, 0, 0).ticks()[0] == 0
    assert (Axis(10, 41, 300, 340).column(300), Axis(10, 41, 300, 340).column(340)) == (10, 50)


def test_the_last_operations_are_listed_with_their_results() -> None:
    lines = drawn(view(births(), put(), put("n1.0.2", 500, b"bread", silent="n3")))
    assert "✓" in row(lines, "1 put cart:42 = milk")
    assert "unknown" in row(lines, "│▶  2 put cart:42 = bread")


def test_only_one_of_two_simultaneous_answers_is_decisive() -> None:
    """W=2: the third answer arrives before the coordinator acts on the second. It still didn't count."""
    events = sorted(put(), key=lambda event: event.at_ms)
    together = [
        msgspec.structs.replace(event, at_ms=303.3)
        if isinstance(event, Delivered) and event.node == N1 and event.sender == N2
        else event
        for event in events
    ]
    seen = view(births(), sorted(together, key=lambda event: event.at_ms), stage=5)
    assert seen.op is not None
    requests = requests_of(seen.op)
    needed, waited_for = decisive_request(seen.op, requests, 2), decisive_request(seen.op, requests, 3)
    assert needed is not None
    assert waited_for is not None
    assert (needed.node, waited_for.node) == (N4, N2)
    assert "It didn't wait for n2" not in words(drawn(seen))
    assert "4.5 ms. The last answer that counted was from n4" in words(drawn(seen))


def test_a_request_with_its_own_w_waits_for_more_answers() -> None:
    """Someone typed: put ... w=3."""
    seen = view(births(), put(), stage=5)
    assert seen.op is not None
    waited_for = decisive_request(seen.op, requests_of(seen.op), 1)
    assert waited_for is not None
    assert waited_for.node == N2


def test_a_write_refused_by_a_node_that_reaches_all_others_names_none() -> None:
    assert str(WritesLocked("n1", [])).startswith("n1 isn't ready, so it takes no writes.")


def test_the_reason_of_a_failure_is_never_cut_if_there_is_room() -> None:
    """The reason says what happened to the data, and what to do next."""
    op = OpId("n1.0.1")
    why = str(WritesLocked("n1", ["n2", "n3"]))
    events: list[AnyEvent] = [
        OpStarted(300.0, N1, op, "put", KEY, b"milk"),
        OpEnded(300.0, N1, op, "put", KEY, "failed", 0.0, (), "WritesLocked", why),
    ]
    lines = drawn(view(births(3), events, stage=2, nodes=3), (80, 24))
    assert why in " ".join(" ".join(lines).split())


def test_a_read_that_asked_one_replica_after_the_other_waited_for_the_first():
    with Reader(4) as reader:
        for line in ("put cart:42 milk", "kill n3", "get cart:42"):
            reader.do(line)
        assert "It waited for n3 until the timeout" in words(drawn(view_of(reader.model)))
