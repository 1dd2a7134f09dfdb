"""Times read as people say them."""

import pytest

from kvlab.explain.text import times
from kvlab.world.sim import START_MS

DAY_MS = 86_400_000


@pytest.mark.parametrize(
    ("ms", "words", "in_a_column"),
    [
        (503.2, "503 ms", "+503 ms"),
        (999.7, "a second", "+1 s"),
        (1500, "1.5 seconds", "+1.5 s"),
        (12_400, "12 seconds", "+12 s"),
        (600_000, "10 minutes", "+10 min"),
        (3_600_000, "an hour", "+1 h"),
        (86_461_013, "a day", "+1 day"),
        (3 * DAY_MS, "3 days", "+3 days"),
    ],
)
def test_a_duration_has_the_unit_that_suits_it(ms, words, in_a_column):
    assert times.spoken(ms) == words
    assert times.in_a_column(DAY_MS + ms, above_ms=DAY_MS) == in_a_column


def test_a_timestamp_keeps_its_ms_however_late_it_is():
    said = [times.time_of_day(START_MS + ms) for ms in (80, DAY_MS + 80, -DAY_MS, 7_200_001, 1_500_000)]
    assert said == ["T+80", "T+1d+80", "T-1d+0", "T+2h+1", "T+25min+0"]
    assert times.time_of_day(5) == times.time_of_day(float("nan")) == ""
