"""Which message has brought a copy. See also tests/lab/picture/test_message_payloads.py."""

import pytest
from msgspec.structs import replace

from kvlab.facts.delivered_copies import STORING_MS, Deliveries, Payload, payload_of
from kvlab.trace import events as e
from kvlab.trace.cluster_state import IN_FLIGHT_MAX

SENT = e.Sent(1.0, "n1", "n1.0.1", "n2", "Swapped", 1, key=b"k", values=(b"milk",), copies=1)
ARRIVAL = e.Delivered(2.0, "n2", SENT.msg, "n1", "Swapped")
STORED = e.Stored(2.0 + STORING_MS, "n2", b"k", b"milk", 1, 9, siblings=(b"bread",))
MILK = Payload(1, b"k", (b"milk",))


def after(*events, in_flight=(), calls=False):
    deliveries = Deliveries(in_flight, calls=calls)
    for event in events:
        deliveries.follow(event)
    return deliveries


def test_a_copy_has_no_values_of_another_key():
    assert [payload_of(SENT).values_of(key) for key in (b"k", b"other")] == [(b"milk",), ()]


def test_a_message_keeps_its_payload_if_it_comes_twice_or_left_before_we_looked():
    assert after(SENT, ARRIVAL, ARRIVAL).before(STORED) == (ARRIVAL, MILK)
    assert after(ARRIVAL, in_flight=[SENT]).before(STORED) == (ARRIVAL, MILK)


def test_a_message_without_copies_brings_none_but_any_call_may():
    asks = e.Delivered(2.0, "n2", "n3.0.1", "n3", "GetHashes")
    assert after(SENT, ARRIVAL, asks).before(STORED).arrival is ARRIVAL
    assert after(SENT, ARRIVAL, asks, calls=True).before(STORED) == (asks, (0, None, ()))


@pytest.mark.parametrize("other", [{"key": b"other"}, {"op": "n1.0.1"}, {"at_ms": 53.0}, {"node": "n3"}])
def test_a_message_does_not_explain_what_is_stored_for_another_reason(other):
    assert after(SENT, ARRIVAL).before(replace(STORED, **other)) is None


def test_the_payload_of_the_oldest_message_is_forgotten():
    others = [replace(SENT, msg=str(number)) for number in range(IN_FLIGHT_MAX)]
    assert after(SENT, *others[1:], ARRIVAL).before(STORED).payload == MILK
    assert after(SENT, *others, ARRIVAL).before(STORED).payload == Payload()
