"""The recorded openings, with which a page answers before Python has loaded."""

from __future__ import annotations

import json
from contextlib import closing

import msgspec
import pytest

from kvlab.web.game import Game, new_play
from kvlab.web.publish.bundle.game_openings import record
from tests.web.recorded import choices_in

pytestmark = pytest.mark.long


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
