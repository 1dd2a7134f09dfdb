"""EventBatches: when a node's process sends its events to the supervisor.

Most leave in the next turn of the loop, because a kill takes those that wait. But an idle design sends
messages all the time, and a report for each would cost more than the message. So their events wait a little.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from kvlab.errors import FrameTooLong
from kvlab.trace.events import BATCH_MS, AnyEvent, Delivered, EventsLost, MessageDropped, Sent
from kvlab.world.control_messages import Told

EVENTS_PER_FRAME_MAX = 1000
"""The most events in one frame. Flushing a million keys makes a million events."""

MESSAGE_EVENTS = frozenset({Sent, Delivered, MessageDropped})


class EventBatches:
    def __init__(self, send: Callable[[Told], bool]) -> None:
        """`send` returns False if the supervisor has too much to read."""
        self.is_design = False
        self._send = send
        self._waiting: list[AnyEvent] = []
        self._timer: asyncio.TimerHandle | None = None
        self._flushes_soon = False
        self._lost = 0

    def add(self, event: AnyEvent) -> None:
        self._waiting.append(event)
        if self._flushes_soon:
            return
        if not self._can_wait(event):
            self._flushes_soon = True
            asyncio.get_running_loop().call_soon(self.flush)
        elif self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(BATCH_MS / 1000, self.flush)

    def _can_wait(self, event: AnyEvent) -> bool:
        """To wake up for the timer costs more than a batch. So a batch leaves early, with a later event."""
        is_background = type(event) in MESSAGE_EVENTS and not getattr(event, "op", "")
        return self.is_design and is_background and event.at_ms - self._waiting[0].at_ms < BATCH_MS / 2

    def flush(self) -> None:
        """Send all events that wait."""
        if self._timer is not None:
            self._timer.cancel()
        self._timer, self._flushes_soon = None, False
        events, self._waiting = self._waiting, []
        for start in range(0, len(events), EVENTS_PER_FRAME_MAX):
            self._send_frame(events[start : start + EVENTS_PER_FRAME_MAX])

    def _send_frame(self, events: list[AnyEvent]) -> None:
        """If the supervisor can't take these events, count them as lost."""
        lost = [EventsLost(events[0].at_ms, events[0].node, self._lost)] if self._lost else []
        try:
            is_taken = self._send(Told((*lost, *events)))
        except FrameTooLong:  # some keys have megabytes
            is_taken = False
        self._lost = 0 if is_taken else self._lost + len(events)
