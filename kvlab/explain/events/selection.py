"""Choose the requests, messages and changes that get an event. A run can have thousands of each."""

from __future__ import annotations

import math
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from itertools import groupby, islice
from typing import NamedTuple

from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.explain import violation as v
from kvlab.explain.analysis.contradiction import value_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.events.request_clients import client_names
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.requests import Request, positions_in, requests_in
from kvlab.explain.recording.steps import (
    LABEL,
    Assignment,
    CallMessage,
    Execution,
    NodeStep,
    Position,
    Transit,
    Variable,
)
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, contains
from kvlab.explain.text.client_names import OF_AN_OPERATION
from kvlab.explain.text.words import short
from kvlab.facts import message_labels
from kvlab.trace import events

REQUESTS_MAX = 8
"""Of a failure: how many of the key's last ones we show, besides those that it needs."""
MESSAGES_MAX = 5
"""For each request: the first broadcasts, besides those that change a copy or run a marked line."""
BACKGROUND_CHANGES_MAX, BACKGROUND_LOSSES_MAX = 12, 2
"""The last changes of a copy, and the last lost messages with the key, that belong to no shown request."""
_ABOUT_COPIES = (v.WrongCopy, v.WrongRead, v.DivergentReads, v.BrokenPromise)
"""For these, even a partial record follows each step that saves the key."""


class Recording(NamedTuple):
    """All that a debugger needs of a run."""

    record: Record
    findings: Findings | None = None
    """None if no line of the scenario shows the violation."""
    found: Counterexample | None = None
    """None unless it fails."""


class Selection:
    """`key` is the one in question. With `shows_all`, each request is shown, whatever its key."""

    def __init__(
        self, recording: Recording, key: str, marked: Sequence[Execution], *, shows_all: bool = False
    ) -> None:
        self.record, findings, found = recording
        self.key, self.marked, self.shows_all = key, marked, shows_all
        self.clients = client_names(self.record, findings)
        self.last_step = findings.end.step if findings else len(self.record.steps) - 1
        self.transits: dict[CallMessage, list[Transit]] = defaultdict(list)
        for transit in self.record.transits.values():
            self.transits[transit.message].append(transit)
        requests = findings.requests if findings else requests_in(self.record)
        self.all_requests = [one for one in requests if one.start.order.step <= self.last_step]
        self.findings = findings
        held_up = _held_up(self.all_requests, findings.report.history if findings else ())
        held_up = [op for op in held_up if text_of(op.key) == key and op.start_ms <= self.record.until_ms]
        self.held_up = sorted(held_up, key=lambda op: op.start_ms)[-REQUESTS_MAX:]
        """The key's last operations that have met a dead or a paused node."""
        self._by_op: dict[str, list[Request]] = defaultdict(list)
        for request in self.all_requests:
            self._by_op[request.started.op].append(request)

        writes = (one.started.value for one in self.all_requests if one.key == key)
        self._written = [*dict.fromkeys(filter(None, writes))]

        violation = found.violation if found else None
        self._blamed = violation.node if violation else ""
        self.keys = {key, *(violation.evicted if isinstance(violation, v.WrongEviction) else ())}
        self.wrong = findings.served(findings.wrong) if findings else None
        present, self.lacking = _values_in_question(violation, findings)
        self.in_the_headline = self._in_the_headline(findings, present | self.lacking)
        self.knows_the_copies = not self.record.is_partial or (
            findings is not None and isinstance(violation, _ABOUT_COPIES)
        )
        self.requests = self.all_requests if shows_all else self._requests()
        self.keys |= {request.key for request in self.requests}
        if len(self.record.watches) == 1 and not key:  # then the failure is about which keys it has
            stored = [change for change in self.record.changes if change.variable.place == "store"]
            self.keys |= {one.variable.key for one in stored if self.request_of(one.step) in self.requests}
        self.changes = self._changes()
        self.broadcasts = self._broadcasts()
        """The first call of each call's broadcast."""
        self.messages, self.left_out = self._messages()

    def request_of(self, step: NodeStep) -> Request | None:
        """A scenario can use the name of an operation twice."""
        named = self._by_op.get(step.op, [])
        at = bisect_right(named, step.index, key=lambda request: request.start.order.step)
        return named[at - 1] if at else None

    def keeps_its_copies(self, after_ms: float, before_ms: float) -> bool:
        """Return whether the key has been in a `store`, and certainly changes in none between these times."""
        row = Variable("store", self.key)
        changes_ms = [change.step.ms for change in self.record.changes if change.variable == row]
        return (
            self.knows_the_copies
            and max((ms for ms in changes_ms if ms < before_ms), default=math.inf) <= after_ms
        )

    def up_to_the_end(self) -> Iterator[tuple[Position, events.AnyEvent]]:
        end = self.wrong and self.wrong.end  # a fault may follow the wrong answer in the same step
        for position, event in islice(positions_in(self.record), end.events if end else None):
            if position.order.step <= self.last_step and position.ms <= self.record.until_ms:
                yield position, event

    def _in_the_headline(self, findings: Findings | None, values: set[str]) -> set[Request]:
        """Return the requests that contradict each other, and the last write of each value in question."""
        requests = {*map(findings.request_for, findings.ops)} if findings else set()
        writes = {one.started.value: one for one in self.all_requests if one.key == self.key}
        requests.update(writes.get(value.encode()[: events.PREVIEW]) for value in values)
        return {*filter(None, requests)}

    def _requests(self) -> list[Request]:
        of_the_keys = [one for one in self.all_requests if one.key in self.keys]
        shown = {*self.in_the_headline, *(self.request_of(execution.step) for execution in self.marked)}
        shown.update({one.key: one for one in of_the_keys}.values())
        changing = [self.request_of(change.step) for change in self._changes_of(self.keys)]
        shown.update(changing[-REQUESTS_MAX:])  # a request for another key may push this one out
        shown.update([*_without_repeated_reads(of_the_keys)][-REQUESTS_MAX:])
        return [request for request in self.all_requests if request in shown]

    def _changes_of(self, keys: Collection[str]) -> list[Assignment]:
        """A partial record notices the changes of other steps late, so it can't say when they happened."""
        return [
            change
            for change in self.record.changes
            if change.variable.place == "store"
            and change.variable.key in keys
            and change.step.index <= self.last_step
            and (change.by is not None or not self.record.is_partial)
        ]

    def _changes(self) -> list[Assignment]:
        shown, changes = {*self.requests}, self._changes_of(self.keys)
        changes = sorted([*changes, *self._changes_of_attributes(changes)], key=lambda one: one.step.index)
        others = [one for one in changes if not self.request_of(one.step)]
        others = [
            one
            for one in others
            if one.variable.place != "store" or one.variable.key == self.key or self.shows_all
        ]
        last = {*others[-BACKGROUND_CHANGES_MAX:]}
        return [one for one in changes if one in last or self.request_of(one.step) in shown]

    def _changes_of_attributes(self, of_the_store: Sequence[Assignment]) -> Iterator[Assignment]:
        """Yield each new label, and where a marked line's attribute, such as a cache, gets another value."""
        used = {change.variable for one in self.marked for change in one.changes}
        used |= {variable for one in self.marked for variable in one.reads}
        storing = {change.step for change in of_the_store}
        for change in () if self.record.is_partial else self.record.changes:
            is_used = change.variable.place == "self" and change.variable in used
            is_news = change.step not in storing and change.step.index <= self.last_step
            if is_news and (
                (is_used and self._changes_a_value(change)) or (change.variable == LABEL and change.new)
            ):
                yield change

    def _changes_a_value(self, change: Assignment) -> bool:
        old, new = (self._entry_of(attribute) for attribute in (change.old, change.new))
        has_a_value = bool(self.values_in(old) or self.values_in(new))
        return has_a_value and new is not UNSEEN and self.values_in(old) != self.values_in(new)

    def entry_text(self, attribute: object) -> str | None:
        """Write what an attribute has under the key. None: nothing."""
        entry = self._entry_of(attribute)
        return None if entry is MISSING else "\n".join(self.values_in(entry)) or short(entry)

    def _entry_of(self, attribute: object) -> object:
        """Of a dict that is too large to copy, or of another kind of value, we may not know it."""
        if not isinstance(attribute, dict):
            return MISSING if attribute is MISSING or attribute is None else UNSEEN
        return attribute.get(self.key, UNSEEN if UNSEEN in attribute else MISSING)

    def values_in(self, entry: object) -> list[str]:
        """Return the clients' values for the key that are somewhere in this copy of an object."""
        return [message_labels.shown(value) for value in self._written if contains(entry, text_of(value))]

    # -- messages ----------------------------------------------------------------------------------

    def _broadcasts(self) -> dict[CallMessage, CallMessage]:
        """A loop that sends the same to each peer counts as one `each`."""
        firsts: dict[CallMessage, CallMessage] = {}
        first: CallMessage | None = None
        reached: set[str] = set()
        for call in self.record.messages:
            if call.question or call.step.index > self.last_step:
                continue
            receivers = {transit.sent.to for transit in self.transits.get(call, ())}
            is_the_same = first and (first.step, first.method, first.data) == (
                call.step,
                call.method,
                call.data,
            )
            if first is None or not is_the_same or receivers & reached:
                first, reached = call, set()
            firsts[call] = first
            reached |= receivers
        return firsts

    def _messages(self) -> tuple[list[CallMessage], dict[Request, list[CallMessage]]]:
        """Return the calls to show, in the order of the run, and the other broadcasts of each request."""
        needed = [change.step.trigger for change in self.changes]
        needed += [execution.step.trigger for execution in self.marked]
        needed += [call for execution in self.marked for call in execution.sent]
        lost = sorted(filter(self._is_a_lost_repair, self.broadcasts), key=self._is_for_the_blamed_node)
        needed += lost[-BACKGROUND_LOSSES_MAX:]
        shown = {self.broadcasts[call] for call in needed if call in self.broadcasts}
        of_request: dict[Request | None, list[CallMessage]] = defaultdict(list)
        for first in dict.fromkeys(self.broadcasts.values()):
            of_request[self.request_of(first.step)].append(first)
        left_out = {}
        for request in self.requests:
            shown.update(of_request[request][:MESSAGES_MAX])
            left_out[request] = [first for first in of_request[request] if first not in shown]
        return [call for call, first in self.broadcasts.items() if first in shown], left_out

    def _is_for_the_blamed_node(self, call: CallMessage) -> bool:
        return any(transit.sent.to == self._blamed for transit in self.transits[call])

    def _is_a_lost_repair(self, call: CallMessage) -> bool:
        is_lost = any(transit.lost for transit in self.transits.get(call, ()))
        return is_lost and not call.step.op and bool(self.key) and contains(call.data, self.key)


def key_of(recording: Recording) -> str:
    """Return the key that a run is about, or "". For a crash, that's the one of its request."""
    record, findings, found = recording
    if key := (findings and findings.place.key) or (found and found.violation.key):
        return key
    op = findings.last_step.op if findings and findings.last_step else ""
    return next((one.key for one in reversed(requests_in(record)) if one.started.op == op), "")


def _held_up(requests: Sequence[Request], history: Sequence[Operation]) -> list[Operation]:
    """Return the operations that have reached their node late, or have failed without reaching it."""
    arrived = {id(request.op) for request in requests}  # two operations can be equal
    late = [request.op for request in requests if request.op and request.is_late]
    return late + [op for op in history if op.outcome != "ok" and id(op) not in arrived]


def _values_in_question(
    violation: v.Violation | None, findings: Findings | None
) -> tuple[set[str], set[str]]:
    """Return the values that were found, and the others that should have been."""
    match violation:
        case v.WrongRead(found=found, allowed=allowed):
            return {*found}, {value for values in allowed for value in values} - {*found}
        case v.WrongCopy(found=found, expected=others) | v.DivergentReads(found=found, other_found=others):
            return {*found}, {*others} - {*found}
        case v.BrokenPromise() if findings is not None:
            read = {v.text(value) for op in findings.ops for value in op.found}
            return read, {*filter(None, [value_of(findings.missed)])}
    return set(), set()


def _without_repeated_reads(requests: Sequence[Request]) -> Iterator[Request]:
    """A check often reads at each server in turn. The first of those reads stands for all that agree."""

    def answer(request: Request) -> object:
        if not request.is_a_read or request.ended is None or request.is_late:
            return request
        client = "" if OF_AN_OPERATION.fullmatch(request.started.client) else request.started.client
        return client, request.key, request.ended.outcome, request.ended.values

    return (next(same) for _, same in groupby(requests, answer))
