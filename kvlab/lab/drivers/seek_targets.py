"""Moments of the log: how people write a time, and at which events they stop.

They stop at events worth looking at, never at heartbeats, which are most of them.
"""

from __future__ import annotations

import re
from typing import Literal

import msgspec

from kvlab.lab.drawing.format_values import printable
from kvlab.lab.drivers.event_log import Timeline
from kvlab.trace.cluster_state import ALWAYS_NEWS
from kvlab.trace.events import (
    AnyEvent,
    Believed,
    Exchanged,
    Hinted,
    LinkChanged,
)  # fmt: skip

UNITS_MS = {"ms": 1.0, "s": 1000.0, "": 1000.0, "m": 60_000.0}


def time_of(text: str, now_ms: float) -> float | None:
    """Return the time that this text means, such as `12.4s`, `1:05` or `+2s`. None: it isn't a time."""
    if found := re.fullmatch(r"(?:(\d+):)?(\d+):(\d\d(?:\.\d+)?)", text):
        hours, minutes, seconds = (float(part or 0) for part in found.groups())
        return ((hours * 60 + minutes) * 60 + seconds) * 1000
    if found := re.fullmatch(r"([+-]?)(\d+(?:\.\d+)?) ?(ms|s|m|)", text):
        ms = float(found[2]) * UNITS_MS[found[3]]
        return {"": ms, "+": now_ms + ms, "-": now_ms - ms}[found[1]]
    return None


def is_news(log: Timeline, place: int) -> bool:
    """Whether a person would mention the event before this place. Links that change together are one."""
    event = log.event(place - 1)
    match event:
        case LinkChanged():
            return place - 2 < log.first or not isinstance(log.event(place - 2), LinkChanged)
        case Exchanged():
            return event.keys > 0
    return type(event) in ALWAYS_NEWS or isinstance(event, Believed | Hinted)


def description(event: AnyEvent) -> str:
    """Describe an event for a search: its line, or else its type, node, peer, key and value."""
    for field in ("line", "text"):
        if isinstance(text := getattr(event, field, None), str) and text:
            return text
    words = [type(event).__name__, event.node, getattr(event, "kind", ""), getattr(event, "peer", "")]
    words += [printable(value) for field in ("key", "value") if (value := getattr(event, field, None))]
    return " ".join(str(word) for word in words if word)


def clock(at_ms: float) -> str:
    """Format a time as 00:12.4, with hours if there are any."""
    tenths = int(at_ms // 100)
    hours, minutes = divmod(tenths // 600, 60)
    seconds = f"{minutes:02}:{tenths // 10 % 60:02}.{tenths % 10}"
    return f"{hours}:{seconds}" if hours else seconds


class Moment(msgspec.Struct, frozen=True, kw_only=True):
    """Where in time the screen is."""

    kind: Literal["live", "sim", "replay"] = "live"
    paused: bool = False  # only the picture, if the nodes are real
    in_past: bool = False  # the picture shows the past
    at_ms: float = 0.0
    first_ms: float = 0.0  # the start of the log
    end_ms: float = 0.0
    place: int = 0  # events of the log before this point
    end: int = 0
    step: int = 0  # of the simulator, of `steps`
    steps: int = 0
    again: int | None = None  # steps repeated so far, while a branch is made
    speed: float = 1.0
    slowdown: float = 1.0  # time passes this many times slower than that, because the machine can't keep up

    @property
    def badge(self) -> str:
        """Say it in the header."""
        speed = f" x{self.speed:g}" if self.speed != 1.0 else ""
        match self.kind:
            case "live":
                return f"PAUSED +{self.end - self.place}" if self.paused else "real processes"
            case "sim" if self.again is not None:
                return f"SIM again {self.again} of {self.step}, Esc: stop"
            case "sim" if self.in_past:
                return f"SIM step {self.step} of {self.steps}"
            case "sim" if self.slowdown > 1 and not self.paused:
                return f"simulated{speed}, {self.slowdown:.{1 if self.slowdown < 10 else 0}f}x too slow"
            case "sim":
                return f"SIM step {self.steps}{speed} PAUSED" if self.paused else f"simulated{speed}"
            case "replay":
                how = "" if not self.paused else " END" if self.place == self.end else " PAUSED"
                return f"REPLAY {clock(self.at_ms)}{speed}{how}"
