"""The key table in the data tab."""

from __future__ import annotations

import msgspec
import pytest
from textual.pilot import Pilot

from kvlab.facts.stale_replicas import KeyCopies, Standing, all_keys
from kvlab.lab.app import LabApp
from kvlab.lab.tabs import data
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model, summary_events
from kvlab.trace.events import AnyEvent, Hinted, Stored
from tests.lab.pilot import did, ended, lab, shows, sim, type_line
from tests.lab.sample_events import (
    KEY,
    births,
    conflict,
    copy_of,
    death,
    hinted_write,
    mirrored,
    missed_write,
    model_of,
    panel,
    put,
    stores,
    written,
)


def row(model: Model, key: bytes = KEY) -> KeyCopies:
    return next(row for row in all_keys(model) if row.key == key)


def standings(model: Model, key: bytes = KEY) -> dict[str, Standing]:
    return {str(node): standing for node, standing in row(model, key).standings.items()}


def of(key: bytes, event: AnyEvent) -> AnyEvent:
    """Return the same event for another key."""
    assert isinstance(event, Stored)
    return msgspec.structs.replace(event, key=key)


def drawn(model: Model, size: tuple[int, int] = (80, 20), key: bytes | None = None) -> list[str]:
    seen: View = msgspec.structs.replace(view_of(model, chosen=key), keys=all_keys(model), tab="data")
    return panel(data.draw, size, seen)


def test_a_replica_has_the_current_copy_an_older_one_or_none() -> None:
    at_five = model_of(births(), missed_write(), stage=5)
    assert standings(at_five) == {"n3": "current", "n4": "current", "n2": "behind"}
    at_six = model_of(births(), conflict()[1:], stage=6)
    assert standings(at_six) == {"n3": "current", "n4": "current", "n2": "missing"}
    assert row(at_six).values == (b"milk", b"bread")
    assert row(at_six).notable


def test_a_key_with_siblings_is_notable() -> None:
    both = copy_of(written("n3", 1, b"milk"), written("n4", 1, b"bread"), seen="n3:1 n4:1")
    everywhere = model_of(births(), [stores(node, both, 400) for node in ("n2", "n3", "n4")], stage=6)
    assert set(standings(everywhere).values()) == {"current"}
    assert any(line.strip() == "KEYS  1 key, 1 with siblings" for line in drawn(everywhere))
    assert row(everywhere).notable


def test_seeing_more_writes_does_not_make_a_copy_newer() -> None:
    milk = written("n3", 1, b"milk")
    seen = [stores("n3", copy_of(milk, seen="n3:1 n4:7"), 400), stores("n4", copy_of(milk, seen="n3:1"), 401)]
    assert standings(model_of(births(), seen, stage=6))["n4"] == "current"


def test_without_versions_copies_only_differ() -> None:
    alike = model_of(births(), put(), stage=4)
    assert standings(alike) == {"n3": "current", "n4": "current", "n2": "current"}
    other: list[AnyEvent] = [Stored(900, NodeId("n2"), KEY, b"tea", 1, 75)]
    out_of_sync = model_of(births(), put(), other, stage=4)
    assert standings(out_of_sync) == {"n3": "differs", "n4": "differs", "n2": "differs"}


def test_a_dead_replica_is_down_and_not_missing() -> None:
    model = model_of(births(), hinted_write(), stage=8)
    assert standings(model) == {"n3": "down", "n4": "current", "n2": "current", "n5": "hint"}


def test_a_copy_outside_the_replicas_is_extra() -> None:
    stranger: list[AnyEvent] = [Stored(900, NodeId("n5"), KEY, b"milk", 1, 75)]
    assert standings(model_of(births(), put(), stranger, stage=4))["n5"] == "extra"


def test_a_copy_that_a_node_has_not_reported_is_unknown() -> None:
    """After a restart, it has keys on its disk that it hasn't reported one by one."""
    kept = [msgspec.structs.replace(event, kept_keys=9) for event in births()[5:]]
    model = model_of(births()[:5], list(kept), missed_write()[:2], stage=5)
    assert standings(model)["n2"] == "unknown"


def test_a_hint_alone_puts_a_key_in_the_table() -> None:
    hint: list[AnyEvent] = [Hinted(500, NodeId("n5"), NodeId("n3"), b"only", "kept", 1)]
    assert row(model_of(births(), death("n3", 400), hint, stage=8), b"only").values == ()


def test_keys_out_of_sync_come_first() -> None:
    milk = copy_of(written("n3", 1, b"milk"), seen="n3:1")
    plain = [
        of(b"key:%d" % i, stores(node, milk, 400))
        for i in (10, 9, 8)
        for node in ("n1", "n2", "n3", "n4", "n5")
    ]
    lost = [of(b"z", stores("n1", milk, 500))]
    keys = [row.key for row in all_keys(model_of(births(), plain, lost, stage=6))]
    assert keys == [b"z", b"key:8", b"key:9", b"key:10"]


def test_without_a_ring_each_node_has_a_standing() -> None:
    model = model_of(births(3), mirrored(), stage=2, nodes=3)
    assert standings(model) == {"n1": "behind", "n2": "current", "n3": "current"}


def test_each_standing_has_its_own_sign_and_an_explanation() -> None:
    lines = drawn(model_of(births(), conflict(), stage=6))
    table = lines[
        next(i for i, line in enumerate(lines) if "KEYS  1 key, 1 with siblings, 1 out of sync" in line) :
    ]
    assert table[1].split() == ["KEY", "VALUE", "n1", "n2", "n3", "n4", "n5"]
    assert table[2].split() == ["▶", "cart:42", "milk", "and", "bread", "□", "■", "■"]
    assert table[3].split("   ")[1:] == ["■ current copy", "□ older copy"]


def test_the_chosen_key_is_always_on_the_screen() -> None:
    many = [
        of(b"key:%d" % i, stores("n3", copy_of(written("n3", 1, b"x"), seen="n3:1"), 400)) for i in range(60)
    ]
    lines = drawn(model_of(births(), many, stage=6), key=b"key:57")
    assert any(line.startswith("▶  key:57") for line in lines)


@pytest.mark.long
def test_arrows_choose_a_key_and_w_writes_it() -> None:
    async def choose(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await type_line(pilot, "put a:1 one")
        await type_line(pilot, "put b:2 two")
        await ended(pilot, app, "put", "two")
        await pilot.press("3")
        await shows(pilot, app, "DATA  b:2", "▶  b:2")
        await pilot.press("up")
        await shows(pilot, app, "DATA  a:1", "▶  a:1")
        await pilot.press("up")
        await shows(pilot, app, "▶  a:1")
        await pilot.press("w")
        await did(pilot, app, "put a:1 milk")
        await type_line(pilot, "get b:2")
        await shows(pilot, app, "DATA  b:2")

    lab(choose, sim(5), first_put=False)


def test_the_table_can_be_made_after_each_event_of_a_summary() -> None:
    """The recording of a long session begins with one. It has a node's keys before the next node's birth."""
    whole = model_of(births(), put())
    events = list(summary_events(whole))
    tables = [all_keys(model_of(events[: count + 1])) for count in range(len(events))]
    assert tables[-1] == all_keys(whole)
