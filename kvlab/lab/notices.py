"""Notices: what the lab itself says below the tab, one at a time. Pure: the caller passes the time."""

from __future__ import annotations

from collections import deque

from kvlab.trace import events as e

STAYS_S = 3.0
"""Seconds that a notice stays at least."""
URGENT_S = 10.0
"""The same for a failure or a warning, which has more words."""
KEPT = 8
"""Notices that can be read again."""
BACKGROUND = (e.Believed, e.Hinted, e.Repaired, e.Exchanged, e.RingChanged, e.RoleChanged, e.Labeled, e.Said)
"""News that the servers make by themselves."""


class Notices:
    """The notice on the screen, those that wait for their turn, and the last ones.

    Results of slow commands come late. One about an older line than the notice on the screen waits: what
    the reader just did matters more. A notice leaves when time is up and something newer has happened.
    The reason for a failure outlasts what the servers do by themselves, until the reader's next line.
    """

    def __init__(self) -> None:
        self.text = ""  # the notice on the screen, or "" if there is none
        self._is_of_a_line = False
        self.kept: deque[str] = deque(maxlen=KEPT)  # the last notices, newest first
        self._since_s = 0.0
        self._urgent = ""  # a result that no picture shows
        self._stays = False  # it says why the last line has failed
        self._latest: object = None
        self._line = self._lines = 0
        self._waiting: deque[str] = deque()

    @property
    def is_result(self) -> bool:
        """Whether the notice would give away the end of its line's film, so it should wait for that."""
        return self._is_of_a_line and self.text != self._urgent

    def next_line(self) -> int:
        """Number a line that begins, for `say`."""
        self._lines += 1
        self._stays = False
        return self._lines

    def say(self, text: str, now_s: float, latest: object, line: int | None = None) -> None:
        """Show a notice about this line, or without one, about this moment. "" clears the screen.

        `latest` is the newest event: as long as it stays the newest, so does the notice.
        """
        if text:
            self.kept.appendleft(text)
        if line is not None and line < self._line and self.text:
            self._waiting.append(text)
            return
        self._line = self._lines if line is None else line
        self._is_of_a_line = line is not None
        self._show(text, now_s, latest)

    def mark_urgent(self, text: str, is_failure: bool) -> None:
        """Show this result at once, and for longer: it's the reason for a failure, or a warning."""
        self._urgent, self._stays = text, is_failure

    def tick(self, now_s: float, latest: object) -> bool:
        """Replace a notice whose time is up. Returns whether the screen changes."""
        is_urgent = self.text == self._urgent
        if self.text and now_s <= self._since_s + (URGENT_S if is_urgent else STAYS_S):
            return False
        if self._waiting:
            self._show(self._waiting.popleft(), now_s, latest)
        elif is_urgent and self._stays and isinstance(latest, BACKGROUND):
            return False
        elif self.text and latest is not self._latest:
            self.say("", now_s, latest)
        else:
            return False
        return True

    def _show(self, text: str, now_s: float, latest: object) -> None:
        self.text, self._since_s, self._latest = text, now_s, latest
