"""How many operations ended in each quarter of a second, and how long they took."""

from __future__ import annotations

import pytest

from kvlab.trace.time_series import QUARTERS_MAX, Series


def test_a_quarter_counts_its_operations_and_empty_quarters_are_dropped() -> None:
    series = Series()
    for at_ms, outcome in ((10, "ok"), (249, "failed"), (250, "ok"), (251, "unknown"), (2000, "ok")):
        series.add(at_ms, outcome, 1.0)
    counted = [(q.number, q.ok, q.failed, q.unknown, q.latencies.ended) for q in series.quarters()]
    assert counted == [(0, 1, 1, 0, 2), (1, 1, 0, 1, 2), (8, 1, 0, 0, 1)]


@pytest.mark.parametrize("scale", [0.05, 1.0, 300.0])
def test_percentiles_are_accurate_to_five_percent(scale: float) -> None:
    series = Series()
    for i in range(1000, 0, -1):
        series.add(100.0, "ok", i * scale)
    (quarter,) = series.quarters()
    assert quarter.latencies.percentile_ms(0.5) == pytest.approx(500 * scale, rel=0.05)
    assert quarter.latencies.percentile_ms(0.99) == pytest.approx(990 * scale, rel=0.05)


def test_an_operation_that_took_no_time_counts() -> None:
    series = Series()
    series.add(0.0, "ok", 0.0)
    assert series.quarters()[0].latencies.percentile_ms(0.99) == 0


def test_a_late_event_counts_in_the_current_quarter() -> None:
    series = Series()
    for at_ms in (260.0, 240.0):
        series.add(at_ms, "ok", 1.0)
    assert [(q.number, q.ok) for q in series.quarters()] == [(1, 2)]


def test_exactly_one_minute_is_kept() -> None:
    series = Series()
    for i in range(QUARTERS_MAX * 3):
        series.add(i * 250.0, "ok", 1.0)
    assert len(series.quarters()) == QUARTERS_MAX + 1
    assert series.quarters()[-1].number == QUARTERS_MAX * 3 - 1


def test_a_copy_is_independent() -> None:
    series = Series()
    for i in range(3):
        series.add(i * 250.0, "ok", 1.0)
    before = series.quarters()
    again = series.copy()
    assert again.quarters() == before
    again.add(500.0, "failed", 2.0)
    again.add(900.0, "ok", 2.0)
    assert series.quarters() == before


def test_an_empty_series_has_no_quarters() -> None:
    assert Series().quarters() == ()
