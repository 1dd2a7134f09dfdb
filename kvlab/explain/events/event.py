"""Event: one row of a run, such as a request, a message or a kill."""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass, field
from enum import StrEnum
from typing import NamedTuple

import msgspec

from kvlab.errors import listed
from kvlab.explain.events.run_index import Stop
from kvlab.explain.recording.requests import Request
from kvlab.explain.recording.steps import Assignment
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN
from kvlab.explain.text.words import short
from kvlab.facts.message_labels import shown

NO_COPY, GONE = "no copy", "gone"


class EventKind(StrEnum):
    REQUEST = "request"  # from a client to `node`
    REPLY = "reply"  # from `node` to a client
    MESSAGE = "message"  # from `node` to the `ends`
    ANSWER = "answer"  # the same, for an answer that is lost, late or an error
    WORK = "work"  # of `node`, without a message
    FAULT = "fault"
    GAP = "gap"  # only words: what the list leaves out, time that passes, or a remark
    VERDICT = "verdict"  # a crash, or the check's look at the servers


class Fate(StrEnum):
    ARRIVES = "arrives"
    LATE = "late"
    LOST = "lost"
    IN_FLIGHT = "in flight"  # when the run ends


class Receiver(msgspec.Struct, frozen=True):
    node: str
    fate: Fate = Fate.ARRIVES


class Copy(NamedTuple):
    """What a node has at one stop. The `key` is one of `store`, or else the name of an attribute."""

    node: str
    key: str
    text: str
    stop: Stop
    change: Assignment | None = None
    """None if the node only looks at it."""

    @property
    def is_change(self) -> bool:
        return self.change is not None


@dataclass(eq=False)
class Event:
    kind: EventKind
    stop: Stop
    label: str
    node: str = ""
    receivers: list[Receiver] = field(default_factory=list)
    copies: list[Copy] = field(default_factory=list)
    group: Hashable = None
    """Events of one group share a row, if no other event comes between them."""
    is_wrong: bool = False
    is_a_start: bool = False
    is_optional: bool = False
    """It gets no row of its own."""
    request: Request | None = None
    """The one that it begins, answers or works for."""
    is_a_loss: bool = False
    """This fault only says what becomes of a message that has just been sent."""
    is_in_the_story: bool = False
    """A report tells this gap, answer or verdict."""

    @property
    def ms(self) -> float:
        return self.stop.place.moment.position.ms

    @property
    def changes(self) -> list[Assignment]:
        return [copy.change for copy in self.copies if copy.change]


def sentence_of(event: Event) -> str:
    """Say all that the row of this event shows."""
    fates = {Fate.ARRIVES: "", Fate.IN_FLIGHT: " (not there by the end)"}
    receivers = (
        listed(end.node + fates.get(end.fate, f" ({end.fate})") for end in event.receivers)
        if event.receivers
        else ""
    )
    sentence = {
        EventKind.REQUEST: f"{event.label} at {event.node}",
        EventKind.REPLY: f"{event.label} from {event.node}",
        EventKind.MESSAGE: f"{event.node} to {receivers or 'no server'}: {event.label}",
        EventKind.ANSWER: f"{event.node} to {receivers}: {event.label}",
    }.get(event.kind, event.label)
    return sentence if sentence.endswith((".", "?", "!")) else f"{sentence}."


def copy_text(row: object) -> str:
    """Write a row of `store`. Each sibling gets a line."""
    siblings = (repr(one) if one in (NO_COPY, GONE) else one for one in siblings_in(row))
    return "\n".join(siblings) or (NO_COPY if row is MISSING else short(row))


def siblings_in(row: object) -> tuple[str, ...]:
    """Return the siblings in a row of a store."""
    if row is MISSING or row is UNSEEN:
        return () if row is MISSING else ("?",)
    parts = row if isinstance(row, tuple) else (row,)
    return tuple(
        shown(part.encode(errors="surrogateescape")) if isinstance(part, str) else short(part)
        for part in parts
    )
