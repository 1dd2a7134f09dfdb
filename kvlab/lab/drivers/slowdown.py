"""Slowdown: how far simulated time falls behind when the machine can't keep up. Pure: the caller measures."""

from __future__ import annotations

WINDOW_S = 1.0
"""Real seconds over which the speed is measured."""
SHORTFALL_MIN = 0.1
"""A smaller share of lost time isn't worth a word."""


class Slowdown:
    """Compares the simulated time that was due with the time that had to be left out."""

    def __init__(self) -> None:
        self.factor = 1.0
        """How many times slower than wanted the last window was. 1 if the machine has kept up."""
        self._real_s = self._due_ms = self._lost_ms = 0.0

    def note(self, real_s: float, due_ms: float, lost_ms: float) -> None:
        """Count `real_s` seconds, in which `due_ms` were to be simulated, and `lost_ms` were given up."""
        self._real_s += real_s
        self._due_ms += due_ms
        self._lost_ms += lost_ms
        if self._real_s < WINDOW_S:
            return
        is_behind = self._lost_ms > SHORTFALL_MIN * self._due_ms
        self.factor = self._due_ms / max(1.0, self._due_ms - self._lost_ms) if is_behind else 1.0
        self._real_s = self._due_ms = self._lost_ms = 0.0
