"""Write times as people say them. Early in a run, that's the ms since its start. A day is "a day"."""

from __future__ import annotations

from kvlab.world.sim import START_MS

COUNTED_UNTIL_MS = 60_000
"""Up to here, a moment is a number of ms. A later one is told by how long after another it comes."""
NEAR_MS = 1e6
"""The most ms in a time of day. A longer time begins with a larger unit."""
TIME_OF_DAY_WITHIN_MS = 1e10
"""A number this near to the start of the run is a time of day. That's about four months."""

_UNITS = (
    (86_400_000, "a day", "days", "d"),
    (3_600_000, "an hour", "hours", "h"),
    (60_000, "a minute", "minutes", "min"),
    (1000, "a second", "seconds", "s"),
)
"""Each has its ms, its words for one and for several, and its short name."""


def spoken(ms: float) -> str:
    """Round a duration: "503 ms", "1.5 seconds", "a day"."""
    for unit_ms, one, several, _ in _UNITS:
        if round(ms) >= unit_ms:
            count = _rounded(ms / unit_ms)
            return one if count == "1" else f"{count} {several}"
    return f"{ms:.0f} ms"


def _rounded(count: float) -> str:
    return f"{round(count, 1):g}" if count < 10 else f"{count:.0f}"


def until(end_ms: float, now_ms: float) -> str:
    """Say how long something lasts that begins at `now_ms`: ", until 196 ms", or " for a day"."""
    if round(end_ms) == round(now_ms):
        return " for a moment"
    return f", until {end_ms:.0f} ms" if end_ms < COUNTED_UNTIL_MS else f" for {spoken(end_ms - now_ms)}"


def in_a_column(ms: float, above_ms: float) -> str:
    """Write a moment below another one: "196", or "+1 day"."""
    if ms < COUNTED_UNTIL_MS:
        return f"{ms:.0f}"
    for unit_ms, _, _, name in _UNITS:
        if round(ms - above_ms) >= unit_ms:
            return f"+{_with_unit(_rounded((ms - above_ms) / unit_ms), name)}"
    return f"+{max(0, ms - above_ms):.0f} ms"


def _with_unit(count: str, name: str) -> str:
    if name == "d":
        return f"{count} day" if count == "1" else f"{count} days"
    return f"{count} {name}"


def time_of_day(number: float) -> str:
    """Write what a clock shows as ms from T, the start of the run: T+80, or T+1d+80. "" if it's no time.

    This rounds only to a microsecond, because the reader has to see which of two timestamps is larger.
    """
    since_ms = number - START_MS
    if not abs(since_ms) < TIME_OF_DAY_WITHIN_MS:  # also for nan
        return ""
    if abs(since_ms) < NEAR_MS:
        return f"T{round(since_ms, 3):+z.9g}"
    splits = ((round(since_ms / unit_ms), unit_ms, name) for unit_ms, _, _, name in _UNITS)
    count, unit_ms, name = next(split for split in splits if abs(since_ms - split[0] * split[1]) < NEAR_MS)
    return f"T{count:+}{name}{round(since_ms - count * unit_ms, 3):+z.9g}"
