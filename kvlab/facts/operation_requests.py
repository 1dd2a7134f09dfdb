"""The requests of one operation: which node asked which, and which answers it waited for.

They come from the events alone. A request is a message that answers no other, and its answer names it. If the
node that asks is a replica itself, it needs no message. We count that as a request to itself.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from math import inf

import msgspec

from kvlab.messages import NodeId
from kvlab.trace import events as e
from kvlab.trace.operation import TracedOperation, causal_order

REFUSALS = ("Refused", "StaleRing")
PASSES_ON = ("Forward", "Submit", "Read")
"""Requests that make another node do the whole operation."""
CONFIRMS = ("Kept", "Dropped", "Appended")
FINDS = ("Fetched", "FoundHint", "Followed")
"""Answers that count toward what a write needs, and toward what a read needs."""
SAME_TURN_MS = 1.0
"""Answers this close together may all arrive before the coordinator acts on the first of them."""


class RoundTrip(msgspec.Struct):
    """One request and its answer. Times are in ms since the cluster started. None: not yet."""

    node: NodeId  # the node that was asked
    by: NodeId
    kind: str
    asked_ms: float
    arrived_ms: float | None = None
    replied_ms: float | None = None
    answered_ms: float | None = None
    in_time: bool = False  # its answer came before the operation ended
    turn: int = 0  # orders answers with the same time: while time stands still, all have the same
    reply: str = ""  # the type of the answer
    lost_ms: float | None = None
    lost: str = ""  # why the request, or its answer, never arrives
    owner: NodeId | None = None  # the replica that the hint is for, if the node is a stand-in
    repair: bool = False  # it repaired a replica after a read
    counts: bool = True  # False: the answer is a no, or a stand-in has nothing (core/quorum.py)
    values: tuple[bytes, ...] = ()  # in the answer

    @property
    def refused(self) -> bool:
        return self.reply in REFUSALS

    @property
    def local(self) -> bool:
        return self.node == self.by

    def answered_by(self, at_ms: float) -> bool:
        return self.answered_ms is not None and self.answered_ms <= at_ms

    def last_ms(self) -> float:
        """Return the time of the last thing that happened to it."""
        times = (self.asked_ms, self.arrived_ms, self.replied_ms, self.answered_ms, self.lost_ms)
        return max(time for time in times if time is not None)

    def arrival(self) -> tuple[float, int]:
        """Return what sorts requests by the arrival of their answers."""
        return self.last_ms(), self.turn


def requests_of(op: TracedOperation) -> list[RoundTrip]:
    """Return the requests, oldest first."""
    events = causal_order(op.events)
    asked: dict[str, RoundTrip] = {}
    replies: dict[str, RoundTrip] = {}
    end_ms, running = end_of(op) if op.outcome else inf, True
    for turn, event in enumerate(events):
        match event:
            case e.OpEnded():
                running = False
            case e.Sent(answers=""):
                owner = event.owner or None
                asked[event.msg] = RoundTrip(event.to, event.node, event.kind, event.at_ms, owner=owner)
            case e.Sent() if event.answers in asked:
                request = replies[event.msg] = asked[event.answers]
                request.replied_ms, request.reply = event.at_ms, event.kind
                request.values = event.values or ()
                request.counts = _counts(event.kind, event.values) and (
                    not event.raft or bool(event.raft.yes)
                )
            case e.Delivered() if event.msg in asked:
                request = asked[event.msg]
                request.arrived_ms = request.arrived_ms or event.at_ms
            case e.Delivered() if event.msg in replies and replies[event.msg].answered_ms is None:
                request = replies[event.msg]
                request.answered_ms, request.turn = event.at_ms, turn
                request.in_time = running and event.at_ms <= end_ms
            case e.MessageDropped() if found := asked.get(event.msg) or replies.get(event.msg):
                found.lost_ms, found.lost = event.at_ms, event.why
            case e.Repaired():  # by the last copy that the peer got
                sent_to = [one for one in asked.values() if (one.by, one.node) == (event.node, event.peer)]
                for request in sent_to[-1:]:
                    request.repair = True
    sent = list(asked.values())
    own = list(_own_answers(op, events, sent))
    for request in own:
        request.in_time = request.answered_by(end_ms)
    return sorted([*own, *sent], key=lambda request: request.asked_ms)


def _counts(reply: str, values: tuple[bytes, ...] | None) -> bool:
    return reply not in REFUSALS and (reply != "FoundHint" or bool(values))


def _own_answers(op: TracedOperation, events: list[e.AnyEvent], sent: list[RoundTrip]) -> Iterable[RoundTrip]:
    """Return what the nodes at work have done themselves, each thing once."""
    own: dict[tuple[NodeId, bool], RoundTrip] = {}

    def note(node: NodeId, at_ms: float, reply: str, values: tuple[bytes, ...] = ()) -> None:
        request = RoundTrip(node, node, "", at_ms, answered_ms=at_ms, reply=reply, values=values)
        request.counts = _counts(reply, values)
        own.setdefault((node, reply in FINDS), request)

    reads = op.kind == "get"
    for one in sent:  # a leader counts itself at once, and not when it has the result
        if one.kind == ("Heartbeat" if reads else "Append"):
            note(one.by, one.asked_ms, "Followed" if reads else "Appended")
    for answer in op.own_answers:
        note(answer.node, answer.at_ms, answer.kind, answer.values)
    if not reads and not any(isinstance(event, e.Logged) for event in events):
        at_work = {op.via, *(one.node for one in sent if one.kind in PASSES_ON)}
        at_work -= {one.node for one in sent if one.kind not in PASSES_ON}
        for event in events:
            if isinstance(event, e.Stored | e.Removed) and event.node in at_work:
                note(event.node, event.at_ms, "Kept")
    return own.values()


def answers_to(node: NodeId, requests: Iterable[RoundTrip], replies: Sequence[str]) -> list[RoundTrip]:
    """Return this node's requests that got one of these answers and count, in the order of the answers."""
    counted = [one for one in requests if one.by == node and one.reply in replies and one.counts]
    return sorted((one for one in counted if one.answered_ms is not None), key=RoundTrip.arrival)


def end_of(op: TracedOperation) -> float:
    """Return when the coordinator answered. Start plus duration is rounded, and can miss the last answer."""
    ends = (event.at_ms for event in op.events if isinstance(event, e.OpEnded))
    return next(ends, op.started_ms + op.took_ms)


def timed_out(op: TracedOperation, requests: Sequence[RoundTrip], timeout_ms: float) -> list[RoundTrip]:
    """Return the requests that the coordinator waited for in vain: it went on only at their timeout."""
    mine = [one for one in requests if one.by == op.via and not one.local and one.asked_ms <= end_of(op)]
    went_on = [*(one.asked_ms for one in mine), end_of(op)]
    answers = [one.answered_ms for one in mine if one.answered_ms is not None]
    waited = []
    for one in mine:
        due_ms = one.asked_ms + timeout_ms - SAME_TURN_MS
        next_ms = min((at_ms for at_ms in went_on if at_ms >= due_ms), default=None)
        if next_ms is None or one.answered_by(due_ms):
            continue
        if not any(due_ms <= at_ms <= next_ms for at_ms in answers):  # or that answer made it go on
            waited.append(one)
    return waited


def decisive_request(
    op: TracedOperation, requests: Sequence[RoundTrip], needs: int | None
) -> RoundTrip | None:
    """Return the request whose answer completed the operation, or None if there is none, or we can't tell.

    If it `needs` a number of answers, then the answer with that number was decisive, even if others came at
    the same moment. A recording of format 1 lacks a request's own number, so `needs` can be wrong.
    """
    heard = [one for one in requests if one.by == op.via and one.in_time and not one.refused]
    if op.outcome != "ok" or not heard:
        return None
    if op.kind == "get" and not any(one.reply in CONFIRMS and not one.local for one in heard):
        heard = [one for one in heard if one.reply not in CONFIRMS] or heard  # it has only repaired itself
    last = max(reversed(heard), key=RoundTrip.arrival)
    alike = next((replies for replies in (CONFIRMS, FINDS) if last.reply in replies), ())
    counted = answers_to(op.via, heard, alike)
    if needs is None or not alike:
        return last
    if needs > len(counted):
        return None  # answers to other messages have completed it, or events are lost
    decisive = counted[needs - 1]
    return decisive if last.last_ms() - decisive.last_ms() <= SAME_TURN_MS else last
