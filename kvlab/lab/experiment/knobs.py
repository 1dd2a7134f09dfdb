"""What the load tab's keys can choose, and the lines of the scenario language for each choice."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from typing import TypeVar

from kvlab.config import BOOK_SERVICE_MS
from kvlab.lab.experiment.settings import Demand, Setting
from kvlab.stage import Stage

Number = TypeVar("Number", int, float)

RATES = (5, 10, 20, 50, 75, 100, 150, 200, 300, 400, 500, 750, 1000, 1500, 2000, 3000, 5000)
"""Requests a second."""
HOT_PERCENTS = (0.0, 30.0, 80.0)
RETRIES = (0, 2, 5)
SERVICE_TIMES_MS = (BOOK_SERVICE_MS, 2, 1)
ZONE_DELAY_MS = 40
LOAD_KEYS = 1000
LOAD_MINUTES = 10
RUSH_TIMES, RUSH_S = 3, 3
"""A rush multiplies the rate by this much, for this long."""


def first_demand(stage: Stage, servers: int) -> Demand:
    """Return a load that our stages serve with room to spare, at the book's service time."""
    if stage.elections:  # all messages pass through the leader
        rate = 20
    elif stage.replicated or stage.mirrored or stage.calls:
        rate = 75 if servers >= 5 else 50
    else:
        rate = 100
    return Demand(rate=rate, patience=500, reads=80, keys=LOAD_KEYS)


def stepped_rate(rate: int, by: int) -> int:
    """Return the next rate of the scale above this one, or below it. At an end of the scale, it stays."""
    if by > 0:
        return next((one for one in RATES if one > rate), rate)
    return next((one for one in reversed(RATES) if one < rate), rate)


def following(now: float, choices: Sequence[Number]) -> Number:
    """Return the choice after this one. After the last one, or any other number, that's the first."""
    later = [after for one, after in pairwise(choices) if one == now]
    return later[0] if later else choices[0]


def load_line(demand: Demand, length: str = f"{LOAD_MINUTES}m") -> str:
    words = [f"load {demand.rate}/s for {length} reads={demand.reads:g}% keys={demand.keys} arrivals=random"]
    words += [f"patience={demand.patience}ms"] if demand.patience else []
    words += [f"retries={demand.retries}"] if demand.retries else []
    words += [f"hot={demand.hot:g}%"] if demand.hot else []
    return " ".join(words)


def start_lines(setting: Setting, demand: Demand) -> str:
    """Return the lines that start this load. They turn the model on, if it's off."""
    model = "" if setting.service_ms else f"service-time {BOOK_SERVICE_MS}ms\n"
    return model + load_line(demand)


def lines_to_restore(old: Setting, fresh: Setting) -> list[str]:
    """Return the lines that give a fresh cluster the model, the quorums and the load of the old one."""
    lines = [f"service-time {old.service_ms}ms"] if old.service_ms != fresh.service_ms else []
    if old.quorums is not None and old.quorums != fresh.quorums:
        lines.append(f"quorum r={old.quorums[1]} w={old.quorums[0]}")
    return lines if old.demand is None else [*lines, load_line(old.demand)]
