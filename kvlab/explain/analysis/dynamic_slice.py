"""Compute a dynamic backward slice: the executions that a failure depends on, each with its distance.

An execution depends on those that gave it its values, on the conditions that let it run, and on those that
could have given it other values (potential_dependence.py). Messages and saved data carry that across nodes.
See Korel and Laski, "Dynamic Program Slicing" (1988).

Invariant: the slice has at most SLICE_MAX executions, the nearest ones.
"""

from __future__ import annotations

import heapq
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import NamedTuple

from kvlab.explain.analysis.potential_dependence import Candidate, PotentialDependence, Subject, any_write
from kvlab.explain.analysis.side_effects import Write, name_in_code
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.source_index import Function, SourceStatement
from kvlab.explain.recording.steps import Assignment, Call, Execution, Variable
from kvlab.explain.recording.value_snapshots import MISSING, ObjectCopy, changed_part

SLICE_MAX, REPEATS_MAX = 1500, 30
"""The most executions in a slice, and of one statement. So one long loop can't fill it."""
SEARCHES_MAX = 40
"""For how many variables, the nearest first, we look for a missing change. A search reads the whole run."""
HISTORY_MAX = 200
"""How far we look back for a condition in a call, or for the change of one entry of a dict."""

RESULT, LOCAL, ARGUMENT, STATE, CONTROL, POTENTIAL = 0.5, 1.0, 1.0, 1.0, 1.5, 2.0
"""The distance across each kind of dependence."""


class Dependence(NamedTuple):
    on: Execution
    distance: float


class Slicer:
    def __init__(self, record: Record, subject: Subject, trusted: set[Function]) -> None:
        """The slice doesn't enter the `trusted` functions."""
        self._subject, self._trusted = subject, trusted
        self._potential = PotentialDependence(record, subject)
        self._requests = [call for call in record.log.calls if call.serves_a_client]
        self._followed_calls: dict[Function, list[Call]] = defaultdict(list)
        for call in reversed(record.log.calls):
            if call.executions and len(self._followed_calls[call.function]) < HISTORY_MAX:
                self._followed_calls[call.function].append(call)
        self._changed_entries: dict[Assignment, set[object]] = {}
        self._searched: set[tuple[object, object]] = set()  # the variables whose potential writes we have
        self._searches_left = SEARCHES_MAX

    def slice(self, seeds: Iterable[Dependence]) -> dict[Execution, float]:
        """Return the executions with their distances, the nearest first. This is Dijkstra's algorithm."""
        distances: dict[Execution, float] = {}
        counts: Counter[SourceStatement] = Counter()
        known: dict[int, Execution] = {}
        ahead: list[tuple[float, int]] = []

        def reach(execution: Execution, distance: float) -> None:
            if execution.call.function in self._trusted:
                return
            known[execution.index] = execution
            heapq.heappush(ahead, (distance, -execution.index))  # of two that are as near, the later one

        for seed in seeds:
            reach(*seed)
        while ahead and len(distances) < SLICE_MAX:
            distance, index = heapq.heappop(ahead)
            execution = known[-index]
            if execution not in distances and counts[execution.statement] < REPEATS_MAX:
                counts[execution.statement] += 1
                distances[execution] = distance
                for on, further in self._dependences(execution):
                    reach(on, distance + further)
        return distances

    def unwritten(
        self, node: str, variable: Variable, span: range, removes: bool | None = None
    ) -> Iterator[Dependence]:
        """Yield what could have changed a variable in this span of executions, and didn't.

        `removes`: whether the missing change is a removal. None if we don't know.
        """
        if (node, variable) not in self._searched and self._searches_left:
            self._searched.add((node, variable))
            self._searches_left -= 1
            name = name_in_code(variable)
            wanted = any_write(name) if removes is None else {Write(name, removes)}
            yield from _potential(self._potential.of_attribute(wanted, node, span))

    def _dependences(self, execution: Execution) -> Iterator[Dependence]:
        yield from self._on_locals(execution)
        yield from self._on_state(execution)
        for callee in execution.callees[-HISTORY_MAX:]:
            yield from (Dependence(last, RESULT) for last in self._followed(callee).executions[-1:])
        yield from (Dependence(answer.by, RESULT) for answer in execution.heard if answer.by)
        if (decider := _decider_of(execution)) is not None:
            yield Dependence(decider, CONTROL)

    def _followed(self, call: Call) -> Call:
        """If the record lacks a call's lines, return another call with the same arguments and result."""
        twins = self._followed_calls[call.function] if not call.executions else ()
        same = (one for one in twins if (one.arguments, one.result) == (call.arguments, call.result))
        return next(same, call)

    def _on_locals(self, execution: Execution) -> Iterator[Dependence]:
        call = execution.call
        if execution.loop_start is not None:  # only the first turn evaluates what the loop goes through
            yield Dependence(execution.loop_start, 0)
            return
        for name, local in execution.used.items():
            if local.by is not None:
                yield Dependence(local.by, LOCAL)
            elif name in call.arguments and (sender := call.origin or self._giver_of_the_context(call, name)):
                yield Dependence(sender, ARGUMENT)
            if (call, name) not in self._searched:
                self._searched.add((call, name))
                since = local.by.place + 1 if local.by is not None else 0
                yield from _potential(
                    self._potential.of_local(name, call.executions[since : execution.place])
                )

    def _on_state(self, execution: Execution) -> Iterator[Dependence]:
        if execution.is_later_turn:
            return
        for variable, latest in execution.reads.items():
            if variable.is_saved and variable.key in self._subject.other_keys and self._subject.key:
                continue
            changes = self._changes_read(execution, latest) if latest else []
            yield from (Dependence(change.by, STATE) for change in changes if change.by)
            since = min((change.index for change in changes), default=0)
            is_empty = latest is None or latest.new is MISSING or latest.new in ({}, [], set())
            span = range(since, execution.index)
            yield from self.unwritten(execution.node, variable, span, removes=False if is_empty else None)

    def _changes_read(self, execution: Execution, latest: Assignment) -> list[Assignment]:
        """Of a dict, also one inside an object, return the last change of each entry that this is about."""
        if latest.variable.place != "self" or not isinstance(latest.new, dict | ObjectCopy):
            return [latest]
        own = [local.copy.value for local in execution.used.values() if type(local.copy.value) is str]
        entries = own or [*filter(None, (self._subject.key, self._subject.peer))]
        return [*filter(None, (self._last_change_of(entry, latest) for entry in entries))] or [latest]

    def _last_change_of(self, entry: str, latest: Assignment) -> Assignment | None:
        for change in islice(latest.with_earlier(), HISTORY_MAX):
            if change not in self._changed_entries:
                self._changed_entries[change] = _changed_entries(change)
            if entry in self._changed_entries[change]:
                return change
        return None

    def _giver_of_the_context(self, call: Call, name: str) -> Execution | None:
        """A client hands back the context that an earlier request has returned."""
        context = call.arguments[name]
        if not call.serves_a_client or context is None or type(context) is str:
            return None
        for earlier in reversed(self._requests):
            result = earlier.result
            gave_it = result == context or (isinstance(result, tuple) and result[-1:] == (context,))
            if gave_it and earlier.step.index < call.step.index and earlier.executions:
                return earlier.executions[-1]
        return None


def _potential(candidates: Iterable[Candidate]) -> Iterator[Dependence]:
    return (Dependence(execution, POTENTIAL + doubt) for execution, doubt in candidates)


def _decider_of(execution: Execution) -> Execution | None:
    """Return the nearest condition that has let this run, or else the statement that has begun its call."""
    if guards := execution.statement.guards:
        start = max(0, execution.place - HISTORY_MAX)
        for earlier in reversed(execution.call.executions[start : execution.place]):
            if earlier.statement in guards:
                return earlier
    return execution.call.origin


def _changed_entries(change: Assignment) -> set[object]:
    path, old, new = changed_part(change.old, change.new)
    before = old if isinstance(old, dict) else {}
    differing = [key for key in new if before.get(key, MISSING) != new[key]] if isinstance(new, dict) else []
    return {*path, *differing}
