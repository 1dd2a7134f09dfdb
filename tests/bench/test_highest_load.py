"""The benchmark `load` finds the highest rate that a cluster serves, and knows the formula for M/D/1."""

import pytest

from bench.load import PRECISION, highest_rate, md1_latency_ms


@pytest.mark.parametrize("limit", [0, 1, 30, 64, 65, 200, 5000])
def test_search_ends_just_below_the_limit(limit):
    assert limit / PRECISION <= highest_rate(lambda rate: rate <= limit) <= limit


@pytest.mark.parametrize(("utilization", "latency_ms"), [(0, 2), (0.5, 3), (0.8, 6), (0.9, 11)])
def test_formula_gives_the_latencies_of_the_textbook(utilization, latency_ms):
    assert md1_latency_ms(2, utilization) == pytest.approx(latency_ms)
