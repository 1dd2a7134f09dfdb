"""Selection: what the reader has chosen to look at: an operation, an event of it, a key, a message. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeVar

import msgspec

from kvlab.copies import Key
from kvlab.lab.tabs.view_model import View
from kvlab.messages import OpId

T = TypeVar("T")


class Selection(msgspec.Struct):
    """What was chosen. What wasn't follows the cluster."""

    op: OpId | None = None  # None is the newest operation
    event: int = -1  # -1 is the newest event of the operation
    key: Key | None = None  # None is the key of the operation
    message: str = ""  # "" is the oldest message
    message_row: int = 0  # where it was last seen
    newest: OpId | None = None
    place: int = 0

    def follow(self, newest: OpId | None, place: int) -> None:
        """Select a new operation when it begins. Call this at each place of the log, with the newest one."""
        if newest != self.newest and place > self.place:  # not while you go back in time
            self.op, self.event, self.key = None, -1, None
        self.newest, self.place = newest, place

    def move_op(self, view: View, by: int) -> None:
        """Choose an earlier or later operation. After the last one, always choose the newest."""
        assert view.op is not None
        names = list(view.model.operations)
        chosen = _beside(names, view.op.op, by)
        self.op, self.event, self.key = None if chosen == names[-1] else chosen, -1, None

    def move_event(self, view: View, by: int) -> None:
        """Choose an earlier or later event of the operation. After the last one, always choose the newest."""
        assert view.op is not None
        last = len(view.op.events) - 1
        at = max(0, (last if self.event < 0 else self.event) + by)
        self.event = at if at < last else -1

    def move_key(self, view: View, by: int) -> None:
        """Choose the key above or below."""
        self.key = _beside([row.key for row in view.keys], view.key, by)

    def move_message(self, view: View, by: int) -> None:
        """Choose the message above or below."""
        self.message = _beside([row.name for row in view.wire_shown], view.message, by)
        self.keep_row(view)

    def keep_row(self, view: View) -> None:
        """Stay with the chosen message. Once it's gone, choose the one that has moved up into its row."""
        names = [row.name for row in view.wire_shown]
        if not names or not self.message:
            self.message, self.message_row = "", 0
        elif self.message in names:
            self.message_row = names.index(self.message)
        else:
            self.message_row = min(self.message_row, len(names) - 1)
            self.message = names[self.message_row]


def _beside(names: Sequence[T], name: T, by: int) -> T:
    """Return the name `by` places after this one, or the last one. If this one is gone, return the first."""
    at = names.index(name) + by if name in names else 0
    return names[min(max(0, at), len(names) - 1)]
