"""Turn the record of a failure into what its report shows: some lines with values, and notes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from kvlab.explain import violation as v
from kvlab.explain.analysis import anomalies
from kvlab.explain.analysis.call_choice import Choice, block_of, choose
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.analysis.line_ranking import MOVED, Earlier, costs_of, familiarity_of
from kvlab.explain.analysis.slicing_criterion import refusals_in, slice_of
from kvlab.explain.counterexample import Note, NoteKind, ShownCall, ShownLine
from kvlab.explain.events.request_clients import client_names
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.source_index import SourceStatement, StatementKind
from kvlab.explain.recording.steps import Call, CallEnd, Execution, NodeStep, StepKind
from kvlab.explain.text import notes
from kvlab.explain.text.executions import ExecutionWords
from kvlab.explain.text.words import as_python, call_as_python

NOTES_MAX = 2
HELPER_MAX = 600
"""The most characters of a helper's call and result."""
TRAFFIC_UNITS = ("messages", "bytes", "kB")
"""The units in which a method has a share of the measured number."""


class Excerpt(NamedTuple):
    calls: tuple[ShownCall, ...]
    notes: tuple[Note, ...]


def excerpt_of(
    record: Record, violation: v.Violation, findings: Findings | None, earlier: Earlier
) -> Excerpt:
    distances, failure, subject = sliced = slice_of(record, violation, findings)
    familiarity = familiarity_of(record.log.source, earlier)
    old = {statement for statement, value in familiarity.items() if value == 1}
    noted = [*_notes(record, violation, failure, old, distances)][:NOTES_MAX]
    required = [execution for _, execution in noted if execution]
    if failure and isinstance(violation, v.Crash | v.OverBudget | v.WrongReplicas | v.WrongMove):
        required.insert(0, failure)
    if findings is not None and isinstance(violation, v.BrokenPromise):
        required += refusals_in(record, findings)  # or an earlier turn of a retry loop would take their place
    costs = costs_of(record.log, sliced, familiarity)
    if any(note.kind is NoteKind.MISSING_AWAIT for note, _ in noted) and isinstance(violation, v.Crash):
        costs = {}  # we know the cause, and more lines would only hide it
    choice = choose(costs, required)
    constants = {name: one for name, one in record.log.source.constants.items() if familiarity[one] < MOVED}
    about = frozenset(filter(None, (subject.key, subject.peer, *subject.written)))
    words = ExecutionWords(record, client_names(record, findings), about)
    return Excerpt(
        (*_constants(choice, constants, words), *_calls(choice, words)),
        tuple(note for note, _ in noted),
    )


def _notes(
    record: Record,
    violation: v.Violation,
    failure: Execution | None,
    old: set[SourceStatement],
    distances: Iterable[Execution],
) -> Iterator[tuple[Note, Execution | None]]:
    """Yield each note, with the execution that it's about."""
    has_crashed = isinstance(violation, v.Crash)
    for missing in anomalies.missing_awaits(record.log, failure if has_crashed else None):
        yield notes.about_missing_await(missing), missing.execution
    for caught in anomalies.caught_errors(record.log):
        yield notes.about_caught_error(caught), caught.raised_in
    for lost in {one.statement: one for one in anomalies.lost_errors(record.log)}.values():
        is_the_crash = has_crashed and failure is not None and lost.statement is failure.statement
        if not is_the_crash and lost.statement.kind is not StatementKind.RAISE:
            yield notes.about_lost_error(lost), lost
    for sharing in anomalies.shared_values(record, distances):
        yield notes.about_shared_value(sharing), sharing
    if isinstance(violation, v.OverBudget):
        if violation.method and violation.unit in TRAFFIC_UNITS:
            yield notes.about_traffic(violation, failure), None
    elif not has_crashed and record.log.calls and record.steps[-1].ms > 0:  # otherwise, nothing had time to
        yield from (
            (notes.about_unused(function), None)
            for function in anomalies.never_ran(record.log, old, distances)
        )


def _constants(
    choice: Choice, constants: Mapping[str, SourceStatement], words: ExecutionWords
) -> Iterator[ShownCall]:
    """Yield those of these constants whose numbers the lines use, as one call without a heading."""
    ranks: dict[SourceStatement, int] = {}
    for rank, execution in enumerate(choice.shown, 1):
        for name, local in execution.used.items():
            is_global = local.by is None and name not in execution.call.arguments
            if name in constants and is_global and type(local.copy.value) in (int, float):
                ranks.setdefault(constants[name], rank)
    if lines := [ShownLine(number=one.line, code=words.code(one), rank=ranks[one]) for one in ranks]:
        yield ShownCall(0, -1, "", "", "", tuple(sorted(lines, key=lambda line: line.number)), -1)


def _calls(choice: Choice, words: ExecutionWords) -> Iterator[ShownCall]:
    """Divide each call at its waits, because the lines of other calls may have run there."""
    parts: dict[tuple[NodeStep, NodeStep], list[tuple[int, Execution]]] = defaultdict(list)
    for rank, execution in enumerate(choice.shown + choice.extra):
        parts[block_of(execution), _step_of(execution)].append((rank, execution))
    for (block, step), part in sorted(parts.items(), key=lambda entry: entry[0][1].index):
        part.sort(key=lambda ranked_execution: ranked_execution[1].index)
        root = part[0][1].call.root
        heading = words.heading(root, has_waited=step is not root.step)
        method = root.function.name if root.has_its_start else root.step.method
        lines = tuple(_line(execution, rank, words) for rank, execution in part)
        is_background, is_extra = root.step.kind is StepKind.BACKGROUND, part[0][1] in choice.extra
        yield ShownCall(
            step.ms, step.index, step.node, method, heading, lines, block.index, is_background, is_extra
        )


def _step_of(execution: Execution) -> NodeStep:
    """`self.cache[key] = await ...` has its effect only after the wait."""
    return execution.changes[-1].step if execution.changes else execution.step


def _line(execution: Execution, rank: int, words: ExecutionWords) -> ShownLine:
    statement = execution.statement
    stored = [
        call for call in execution.callees[-1:] if [call.result] == [one.new for one in execution.changes]
    ]
    return ShownLine(
        number=statement.line,
        code=words.code(statement),
        function=execution.call.function.name,
        outcome=words.outcome(execution),
        values=words.values(execution),
        needs=words.values_needed(execution),
        at_ms=execution.step.ms,
        execution=execution.index,
        helper=_helper(execution.call),
        stored=_helper(stored[0]) if stored else (),
        rank=rank,
    )


def _helper(call: Call) -> tuple[str, ...]:
    if call.caller is None or call.end is not CallEnd.RETURNED or call.result is None or not _is_pure(call):
        return ()
    called, result = call_as_python(call), as_python(call.result)
    return (called, result) if called and result and len(called + result) <= HELPER_MAX else ()


def _is_pure(call: Call) -> bool:
    """Return whether its arguments are all that a test needs to repeat it."""
    has_an_effect = any(one.reads or one.changes or one.sent or one.clocks for one in call.executions)
    callees = (callee for execution in call.executions for callee in execution.callees)
    return call.function.is_plain and not has_an_effect and all(map(_is_pure, callees))
