"""The timeline: when you go back to a place, you see the same cluster as before."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from kvlab.lab.drivers import event_log as module
from kvlab.lab.drivers.event_log import Timeline
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model, summary_events
from kvlab.trace.events import (
    AnyEvent,
    ClockSkewed,
    Hinted,
    LineFailed,
    MessageDropped,
    NodePaused,
    Said,
    Sent,
    Stored,
    Used,
)
from kvlab.trace.operation import TracedOperation
from kvlab.trace.time_series import Series
from tests.lab.sample_events import (
    KEY,
    births,
    config,
    cut,
    death,
    failure_noticed,
    hinted_write,
    mirrored,
    put,
)

WORLD = NodeId("")


def full_story() -> list[AnyEvent]:
    """Return a story that changes every part of a model."""
    hint = [
        Hinted(700.0 + i, NodeId("n1"), NodeId("n3"), KEY, what, 1)
        for i, what in enumerate(("kept", "released"))
    ]
    failed: list[AnyEvent] = [LineFailed(450.0, WORLD, "kill n3", 400.0, "not done")]
    late = put("n1.0.3", 800, b"tea", silent="n4")
    return [
        *births(),
        *put(),
        *death("n3", 400),
        *failed,
        *cut(500),
        *put("n2.0.1", 600, b"eggs"),
        *hint,
        *late,
        *(Used(2500.0 + i, NodeId("n2"), 5.0, 1) for i in range(2)),
        *(
            MessageDropped(2600.0, NodeId("n1"), f"n1.0.9{i}", NodeId("n2"), "Gossip", "loss")
            for i in range(2)
        ),
    ]


STORY = full_story()


def comparable(value: Any) -> Any:
    """Return everything that a model knows, in a form that can be compared."""
    match value:
        case Model() | Series():
            return {name: comparable(one) for name, one in vars(value).items()}
        case TracedOperation():
            return {name: comparable(getattr(value, name)) for name in TracedOperation.__slots__}
        case dict():
            return [(key, comparable(one)) for key, one in value.items()]
        case _:
            return value


def folded(events: list[AnyEvent]) -> Model:
    model = Model(config())
    for event in events:
        model.apply(event)
    return model


def timeline(events: list[AnyEvent], limit: int = 10_000) -> Timeline:
    found = Timeline(config(), limit)
    for step, event in enumerate(events):
        found.append(event, step // 2)
    return found


@pytest.mark.long
@given(st.lists(st.integers(0, len(STORY)), max_size=8), st.integers(1, 9), st.integers(0, len(STORY)))
def test_the_model_at_a_place_has_all_events_before_it(places: list[int], chunk: int, hold_at: int) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(module, "CHUNK", chunk)
        looked = timeline(STORY[:hold_at])
        looked.pause()
        for event in STORY[hold_at:]:
            looked.append(event)
        assert comparable(looked.model) == comparable(folded(STORY[:hold_at]))
        for place in places:
            looked.seek(place)
            assert looked.at == place
            assert comparable(looked.model) == comparable(folded(STORY[:place]))
        looked.follow()
        assert comparable(looked.model) == comparable(folded(STORY))


@pytest.mark.long
@given(st.integers(1, 7), st.integers(1, 40))
def test_a_full_log_drops_and_counts_its_oldest_events(chunk: int, limit: int) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(module, "CHUNK", chunk)
        looked = timeline(STORY, limit)
        kept = list(looked)
        assert len(kept) <= limit + chunk
        assert kept == STORY[looked.first :]
        assert looked.end == len(STORY)
        looked.seek(0)
        assert looked.at == looked.first
        assert comparable(looked.model) == comparable(folded(STORY[: looked.first]))
        for place in range(looked.first, looked.end):
            looked.seek(place)
            assert looked.event(place) is STORY[place]
            assert comparable(looked.model) == comparable(folded(STORY[:place]))


def test_a_dropped_place_stays_on_the_screen(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "CHUNK", 4)
    looked = timeline(STORY[:10], limit=8)
    looked.pause()
    for event in STORY[10:]:
        looked.append(event)
    assert looked.first > 10
    assert comparable(looked.model) == comparable(folded(STORY[:10]))
    looked.play_to(float("inf"))
    assert comparable(looked.model) == comparable(folded(STORY))


def test_the_log_plays_up_to_a_moment() -> None:
    looked = timeline(STORY)
    looked.seek(0)
    looked.play_to(402.0)
    assert comparable(looked.model) == comparable(folded([event for event in STORY if event.at_ms <= 402.0]))
    assert looked.paused


def test_an_event_that_comes_late_does_not_bring_later_ones_with_it() -> None:
    """Each real node reports its own events, and a busy one reports them late."""
    looked = timeline([Said(at_ms, WORLD, "") for at_ms in (100.0, 500.0, 110.0, 120.0, 130.0, 600.0)])
    assert [looked.place_at(at_ms) for at_ms in (99.0, 105.0, 499.0, 500.0, 600.0)] == [0, 1, 1, 5, 6]


def test_a_place_is_found_by_step_and_by_event() -> None:
    looked = timeline(STORY)
    assert looked.place_of(0) == 2
    assert looked.place_of(7) == 16
    assert looked.place_of(100_000) == looked.end
    assert [looked.step_at(place) for place in (0, 1, 2, 3, 16)] == [0, 0, 0, 1, 7]
    stores = [i + 1 for i, event in enumerate(STORY) if isinstance(event, Stored)]
    assert looked.after(0, lambda event: isinstance(event, Stored)) == stores[0]
    assert looked.after(stores[0], lambda event: isinstance(event, Stored)) == stores[1]
    assert looked.before(stores[1], lambda event: isinstance(event, Stored)) == stores[0]
    assert looked.before(stores[0], lambda event: isinstance(event, Stored)) is None
    assert looked.after(0, lambda event: isinstance(event, Said)) is None


@pytest.mark.long
def test_a_seek_applies_less_than_one_chunk(monkeypatch: pytest.MonkeyPatch) -> None:
    looked = Timeline(config(), limit=100_000)
    for i in range(20_000):
        looked.append(Sent(float(i), NodeId("n1"), f"n1.0.{i}", NodeId("n2"), "Ping", 20))
    applied: list[AnyEvent] = []
    apply = Model.apply

    def counted(model: Model, event: AnyEvent) -> None:
        applied.append(event)
        apply(model, event)

    monkeypatch.setattr(Model, "apply", counted)
    for place in (13_999, 13_998, 13_999, 12_001):
        applied.clear()
        looked.seek(place)
        assert looked.model.count == place
        assert 0 < len(applied) < module.CHUNK


def test_a_shortened_log_still_explains_itself(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "CHUNK", 4)
    looked = timeline(STORY, limit=8)
    assert looked.first > 10
    again = folded(list(looked.with_summary()))
    for name in ("nodes", "groups", "links", "items", "copies", "ring", "phase"):
        assert getattr(again, name) == getattr(looked.model, name), name
    whole = timeline(STORY)
    assert list(whole.with_summary()) == STORY


@pytest.mark.parametrize(
    "story", [mirrored(), hinted_write(), [*failure_noticed()[0], *failure_noticed()[1]]]
)
def test_summary_events_give_a_new_model_the_same_knowledge(story: list[AnyEvent]) -> None:
    first = folded(
        [*births(), *story, NodePaused(9000.0, NodeId("n5")), ClockSkewed(9001.0, NodeId("n1"), 70)]
    )
    again = folded(summary_events(first))
    for node, known_of in first.nodes.items():
        expected = msgspec.structs.replace(known_of, hints={}, trouble="")
        assert msgspec.structs.replace(again.nodes[node], trouble="") == expected
    assert (again.items, again.copies, again.groups) == (first.items, first.copies, first.groups)
