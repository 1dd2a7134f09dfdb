"""InstantReplay: the last request once more, slowly. It's only a film of the log, so nothing is sent."""

from __future__ import annotations

from kvlab.errors import UserError
from kvlab.lab.drivers.event_log import Timeline
from kvlab.lab.picture.animation import Film
from kvlab.trace.events import OpStarted

RATE = 0.5
"""Seconds of film per second."""
RESULT_S = 1.0
"""Seconds of film for which the last frame stays."""


class InstantReplay:
    """A film from the first event of the last request to its late replies. The caller passes the time."""

    def __init__(self, log: Timeline) -> None:
        """Raises UserError if the log no longer has the whole request. There must be one that has ended."""
        op = next(reversed(log.model.operations.values()))
        until_ms = op.started_ms + op.took_ms + log.model.config.timeout_ms
        events = ((place, log.event(place)) for place in range(log.first, log.at))
        its = {at: one for at, one in events if getattr(one, "op", "") == op.op and one.at_ms <= until_ms}
        if not any(isinstance(event, OpStarted) for event in its.values()):
            raise UserError("The last request was too long ago: its events are gone. Make a new one")
        self.film = Film.still(log, min(its))
        self.film.scripted = True
        self.film.read(log, max(its) + 1)
        self.paused = False
        self._rested_s = 0.0

    @property
    def is_over(self) -> bool:
        return self._rested_s >= RESULT_S

    def advance(self, seconds: float) -> None:
        self.film.advance(seconds * RATE)
        self._rested_s = 0.0 if self.film.busy else self._rested_s + seconds * RATE
