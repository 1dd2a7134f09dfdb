"""The recorded openings, with which a page answers before Python has loaded."""

from __future__ import annotations

import json
from contextlib import closing

import msgspec
import pytest

from kvlab.web.game import Game, new_play
from kvlab.web.publish.openings import record

pytestmark = pytest.mark.long


def value_at(parts, place):
    part = parts[place]
    if isinstance(part, dict):
        return {name: value_at(parts, inner) for name, inner in part.items()}
    return [value_at(parts, inner) for inner in part] if isinstance(part, list) else part


def choices_in(opening):
    """Yield each recorded choice, as the offers from the start up to it, with the turn that it leads to."""
    parts, after = opening["parts"], opening["after"]
    ways = {next(iter(after)): []}
    for before, choices in after.items():
        for offer, place in choices.items():
            way = [*ways[before], parts[int(offer)]]
            ways.setdefault(str(place), way)
            yield way, value_at(parts, place)


@pytest.mark.parametrize("number", [2, "stale-cache"])
def test_each_recorded_choice_leads_to_the_turn_of_the_live_game(number):
    recorded = list(choices_in(json.loads(record(new_play(number), budget=12_000))))
    assert {"hint", "undo", "again"} <= {way[-1] for way, _ in recorded}
    with closing(Game()) as live:
        for (*before, last), turn in recorded:
            live.open(number, choices=before)
            assert json.loads(msgspec.json.encode(live.choose(last))) == turn, (before, last)


def test_recording_stops_at_its_budget():
    assert 5_000 <= len(record(new_play(2), budget=5_000)) < 8_000
