"""Explain what never happened: find the executions that could have written a variable, and didn't.

Such an execution is a condition whose other branch may write it, a write or a message that had no effect,
or an `await` that still waits.
See "relevant slicing" in Agrawal, Horgan, Krauser and London, "Incremental Regression Testing" (1993).
Of each statement, we take only the execution that is most about the failure's key and nodes.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from kvlab.explain.analysis.side_effects import SideEffects, Write, Writes
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.source_index import SourceStatement, StatementKind
from kvlab.explain.recording.steps import Execution
from kvlab.explain.recording.value_snapshots import MISSING

EXECUTIONS_SEARCHED = 400
"""How many executions of one statement we look at, from the last one backward."""
OTHER_KEY, OTHER_NODE, BEFORE_THE_WRITE = 6, 3, 3
NO_HOLDER, NO_HOLDER_IN_A_REQUEST, BEFORE_A_RESTART, NOTHING_TO_DO = 4, 1, 3, 1
"""How much each hint adds to the doubt."""
BLOCKED_MS = 1000
"""From how long on a wait counts as the reason why a function has done nothing."""
DOUBT_MAX = 6
"""From this doubt on, an execution explains no attribute."""
LOOK_BACK = 6
"""How many executions before a statement may say which peer it is about."""


class Subject(NamedTuple):
    """What a failure is about. Each field may be empty."""

    key: str = ""
    node: str = ""
    peer: str = ""
    lacking: tuple[str, ...] = ()
    """The values that should be there, and aren't."""
    holders: frozenset[str] = frozenset()
    """The nodes that store one of those."""
    other_keys: frozenset[str] = frozenset()
    written: frozenset[str] = frozenset()
    """All values that clients have written to the key."""
    since_ms: float = 0
    """When the write began that should have had an effect."""


class Candidate(NamedTuple):
    execution: Execution
    doubt: int
    """0 if it's clearly about the subject. Each hint that it isn't adds to this."""


class PotentialDependence:
    def __init__(self, record: Record, subject: Subject) -> None:
        self._subject, self._nodes = subject, set(record.watches)
        self._last_starts = {step.node: step.index for step in record.steps if step.is_start}
        self._effects = SideEffects(record.log)
        self._executions: dict[SourceStatement, list[Execution]] = defaultdict(list)
        for execution in record.log.executions:
            self._executions[execution.statement].append(execution)
        end_ms = record.events[-1][1].at_ms if record.events else 0
        last = (call.executions[-1] for call in record.log.calls if call.executions)
        self._blocked = [
            (execution, self._effects.of_block(execution.call.function.tree.body))
            for execution in last
            if execution.step.ms <= end_ms - BLOCKED_MS and record.still_waits(execution)
        ]
        """Each statement that has long waited at the end, with what its function might do."""
        self._unrealized = {statement: self._by_outcome(statement) for statement in self._executions}

    def of_attribute(self, wanted: set[Write], node: str, span: range) -> Iterator[Candidate]:
        """Yield what kept such a write from this node, among the executions with these indexes."""
        for execution, missed in self._blocked:
            if execution.node == node and wanted & missed.here:
                yield Candidate(execution, 0)
            elif wanted & missed.remote:
                may_have_it = not self._subject.holders or execution.node in self._subject.holders
                yield Candidate(execution, 0 if may_have_it else NO_HOLDER)
        for statement, executions in self._executions.items():
            if not any(wanted & (one.here | one.remote) for one in self._unrealized[statement].values()):
                continue
            first, end = (bisect_left(executions, at, key=_index) for at in (span.start, span.stop))
            recent = executions[max(first, end - EXECUTIONS_SEARCHED) : end]
            doubts = ((self._doubt(one, wanted, node), one) for one in reversed(recent))
            candidates = [
                Candidate(one, doubt) for doubt, one in doubts if doubt is not None and doubt < DOUBT_MAX
            ]
            if candidates:
                yield min(candidates, key=lambda candidate: candidate.doubt)

    def of_local(self, name: str, earlier: Sequence[Execution]) -> Iterator[Candidate]:
        """Yield what kept a local variable as it was, among these executions of its call."""
        best: dict[SourceStatement, Candidate] = {}
        for execution in reversed(earlier[-EXECUTIONS_SEARCHED:]):
            if any_write(name) & self._missed_by(execution).here:
                candidate = Candidate(execution, self._distraction(execution, ""))
                known = best.setdefault(execution.statement, candidate)
                if candidate.doubt < known.doubt:
                    best[execution.statement] = candidate
        return iter(best.values())

    def _by_outcome(self, statement: SourceStatement) -> dict[bool | str | None, Writes]:
        """Return what a statement may have failed to write, by its `enters`, or if it has raised an error."""
        return {
            None: self._effects.of_statement(statement),
            "raised": self._effects.of_block(statement.rest),
            **{enters: self._effects.of_block(block) for enters, block in statement.skipped.items()},
        }

    def _missed_by(self, execution: Execution) -> Writes:
        outcome = execution.enters if execution.raised is MISSING else "raised"
        if outcome is None:
            remote = self._effects.of_methods(frozenset(message.method for message in execution.sent))
            return Writes(self._unrealized[execution.statement][None].here, remote)
        return self._unrealized[execution.statement][outcome]

    def _doubt(self, execution: Execution, wanted: set[Write], node: str) -> int | None:
        """Return None if this execution has nothing to do with that node's attribute."""
        missed = self._missed_by(execution)
        if execution.node == node and wanted & missed.here:
            return self._distraction(execution, self._subject.peer)
        if not wanted & missed.remote:
            return None
        doubt = self._distraction(execution, node)
        if self._subject.holders and execution.node not in self._subject.holders:
            doubt += NO_HOLDER_IN_A_REQUEST if execution.step.op else NO_HOLDER
        if any(change and change.new in ({}, [], set()) for change in execution.reads.values()):
            doubt += NOTHING_TO_DO  # another node may have come nearer to sending it
        if execution.step.index < self._last_starts.get(node, 0):
            doubt += BEFORE_A_RESTART
        return doubt

    def _distraction(self, execution: Execution, node: str) -> int:
        """Count the hints that this execution is about another key, or about another node than this one."""
        names = _texts_in(execution)
        earlier = reversed(execution.call.executions[max(0, execution.place - LOOK_BACK) : execution.place])
        recent = (texts & self._nodes for texts in chain([names], map(_texts_in, earlier))) if node else ()
        peers = next(filter(None, recent), set())
        doubt = BEFORE_THE_WRITE if execution.step.ms < self._subject.since_ms else 0
        if self._subject.key not in names and not names.isdisjoint(self._subject.other_keys):
            doubt += OTHER_KEY
        if peers and node not in peers:
            doubt += OTHER_NODE
        return doubt


def _texts_in(execution: Execution) -> set[str]:
    values = [*(local.copy.value for local in execution.used.values()), *execution.call.arguments.values()]
    if execution.statement.kind is StatementKind.CONDITION:
        values += execution.assigned.values()  # by `:=`
    return {value for value in values if type(value) is str}


def any_write(variable: str) -> set[Write]:
    return {Write(variable), Write(variable, removes=True)}


def _index(execution: Execution) -> int:
    return execution.index
