"""Scenes: a view of everything that the lab can show."""

from __future__ import annotations

import msgspec

from kvlab.lab.demo.state_machine import REPEATS
from kvlab.lab.drivers.seek_targets import Moment
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import Scene, scene_of
from kvlab.lab.tabs.source_lines import parsed
from kvlab.lab.tabs.view_model import Narration, View
from kvlab.trace.events import NodeStarting
from tests.lab.sample_events import (
    CODE,
    births,
    conflict,
    cut,
    death,
    failure_noticed,
    hinted_write,
    late_put,
    loaded,
    messages_in_flight,
    mirrored,
    missed_write,
    put,
    repaired_get,
    tree_repair,
    view,
)  # fmt: skip

PAST = Moment(paused=True, in_past=True, at_ms=12_430.0, end_ms=15_600.0, place=16, end=328)

ASKS = Narration(
    place=2, of=9, question="One of its three replicas dies. Is the milk gone?", why_not_next="predict first"
)
ANSWERS = msgspec.structs.replace(
    ASKS, answer="No: two more nodes have it.", texts=("Three nodes store the milk.",), why_not_next=""
)
FALLS_SHORT = Narration(
    place=3, of=9, failed=("get cart:42 via n1 = milk", "nothing, and n1 says why"), again=REPEATS
)


def picture_of(seen: View) -> Scene:
    """Return what the first tab shows of this view, when nothing moves."""
    return scene_of(Film(seen.model))


def scenes() -> dict[str, View]:
    starting = [event for event in births() if isinstance(event, NodeStarting)]
    return {
        "starting": view(list(starting), ready=False),
        "written": view(births(), put()),
        "unknown": view(births(), put(), death("n3", 400), put("n1.0.2", 500, b"bread", silent="n3")),
        "cut": view(births(), put(), cut(400)),
        "help": view(births(), put(), help=1),
        "hashmap": view(births(1), stage=1, nodes=1),
        "operation": view(births(), put("n1.0.1", 250), late_put("n1.0.2"), stage=5, tab="operation"),
        "repaired": view(births(), repaired_get(), stage=5, tab="operation"),
        "silent": view(births(), death("n3", 290), put(silent="n3"), tab="operation"),
        "code": view(births(), late_put(), stage=5, tab="code", chosen=8, source=parsed("tiny.py", CODE)),
        "messages": view(
            births(),
            put(),
            messages_in_flight(),
            tab="messages",
            simulated=True,
            picked="n1.0.52",
            moment=Moment(kind="sim", paused=True, step=97, steps=97),
        ),
        "past-live": view(births(), put()[:6], moment=PAST, why_not_do="the past"),
        "past-sim": view(
            births(),
            put()[:6],
            simulated=True,
            moment=msgspec.structs.replace(PAST, kind="sim", step=41, steps=97),
        ),
        "replay": view(
            births(),
            put()[:6],
            moment=msgspec.structs.replace(PAST, kind="replay", speed=4.0),
            why_not_do="a recording",
        ),
        "load": view(births(), loaded(), tab="load"),
        "mirrors": view(births(3), mirrored(), stage=2, nodes=3),
        "beliefs": view(births(), put(), *failure_noticed(), stage=7, now_ms=3300.0),
        "hints": view(births(), put(), hinted_write(), stage=8, now_ms=2500.0),
        "data-mirrors": view(births(3), mirrored(), stage=2, nodes=3, tab="data"),
        "data-copies": view(births(), put(), stage=4, tab="data"),
        "data-versions": view(births(), put(), missed_write(), stage=5, tab="data"),
        "data-siblings": view(births(), put(), conflict(), stage=6, tab="data"),
        "data-hints": view(births(), put(), hinted_write(), stage=8, tab="data", now_ms=2500.0),
        "data-walk": view(births(), put(), conflict(), tree_repair(), stage=9, tab="data", now_ms=4200.0),
        "demo-asks": view(births(), put(), narration=ASKS),
        "demo-answers": view(births(), put(), death("n3", 400), narration=ANSWERS),
        "demo-falls-short": view(births(), put(), narration=FALLS_SHORT),
    }


SCENES = scenes()
"""Views never change, so all tests share them."""
