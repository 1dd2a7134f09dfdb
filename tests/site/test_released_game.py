"""A game that an earlier release stored in the browser goes on."""

import json
from pathlib import Path

from tests.released.asking import is_within
from tests.site.game_page import wait

STORED = Path(__file__).parents[1] / "released" / "browser-bb8ca54e.json"


def test_half_played_game_opens_with_its_moves_and_its_defense(page):
    entries = json.loads(STORED.read_bytes())
    page.goto("start/")
    page.evaluate("entries => Object.assign(localStorage, entries)", entries)
    page.goto("game/?level=5")
    wait(page)
    then, now = json.loads(entries["kvlab-game-5"]), json.loads(page.evaluate("history.state.checkpoint"))
    del then["format"]
    assert is_within(then, now)
