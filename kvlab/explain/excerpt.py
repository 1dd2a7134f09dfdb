"""Turn the record of a failure into what its report shows: some lines with values, and notes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from kvlab.explain import violation as v
from kvlab.explain.analysis import anomalies
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.analysis.line_ranking import Earlier, Pick, block_of, familiarity_of, ranked
from kvlab.explain.analysis.slicing_criterion import slice_of
from kvlab.explain.counterexample import Note, NoteKind, ShownCall, ShownLine
from kvlab.explain.events.selection import client_names
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.source_index import SourceStatement, StatementKind
from kvlab.explain.recording.steps import Execution, NodeStep, StepKind
from kvlab.explain.text import notes
from kvlab.explain.text.executions import ExecutionWords

NOTES_MAX = 2


class Excerpt(NamedTuple):
    calls: tuple[ShownCall, ...]
    notes: tuple[Note, ...]


def excerpt_of(
    record: Record, violation: v.Violation, findings: Findings | None, earlier: Earlier
) -> Excerpt:
    distances, failure, subject = slice_of(record, violation, findings)
    familiarity = familiarity_of(record.log.source, earlier)
    old = {statement for statement, value in familiarity.items() if value == 1}
    noted = [*_notes(record, violation, failure, old, distances)][:NOTES_MAX]
    required = [*filter(None, [failure, *(execution for _, execution in noted)])]
    if any(note.kind is NoteKind.MISSING_AWAIT for note, _ in noted) and isinstance(violation, v.Crash):
        distances = {}  # we know the cause, and more lines would only hide it
    picks = ranked(record.log, distances, required, familiarity, subject)
    about = frozenset(filter(None, (subject.key, subject.peer, *subject.written)))
    words = ExecutionWords(record, client_names(record, findings), about)
    return Excerpt(
        tuple(sorted(_calls(picks, words), key=lambda call: call.step)),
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
        if violation.method:
            yield notes.about_traffic(violation, failure), None
    elif not has_crashed and record.log.calls and record.steps[-1].ms > 0:  # otherwise, nothing had time to
        yield from (
            (notes.about_unused(function), None)
            for function in anomalies.never_ran(record.log, old, distances)
        )


def _calls(picks: Sequence[Pick], words: ExecutionWords) -> Iterator[ShownCall]:
    """Divide each call at its waits, because the lines of other calls may have run there."""
    parts: dict[tuple[NodeStep, NodeStep], list[tuple[int, Execution]]] = defaultdict(list)
    constants = []
    for rank, (statement, execution) in enumerate(picks):
        if statement.function is None:
            constants.append(ShownLine(number=statement.line, code=words.code(statement), rank=rank))
        else:
            parts[block_of(execution), _step_of(execution)].append((rank, execution))
    if constants:
        yield ShownCall(0, -1, "", "", "", tuple(sorted(constants, key=lambda line: line.number)), -1)
    for (block, step), part in parts.items():
        part.sort(key=lambda ranked_execution: ranked_execution[1].index)
        root = part[0][1].call.root
        heading = words.heading(root, has_waited=step is not root.step)
        method = root.function.name if root.has_its_start else root.step.method
        lines = tuple(_line(execution, rank, words) for rank, execution in part)
        is_background = root.step.kind is StepKind.BACKGROUND
        yield ShownCall(step.ms, step.index, step.node, method, heading, lines, block.index, is_background)


def _step_of(execution: Execution) -> NodeStep:
    """`self.cache[key] = await ...` has its effect only after the wait."""
    return execution.changes[-1].step if execution.changes else execution.step


def _line(execution: Execution, rank: int, words: ExecutionWords) -> ShownLine:
    statement = execution.statement
    return ShownLine(
        number=statement.line,
        code=words.code(statement),
        function=execution.call.function.name,
        outcome=words.outcome(execution),
        values=words.values(execution),
        needs=words.values_needed(execution),
        at_ms=execution.step.ms,
        execution=execution.index,
        rank=rank,
    )
