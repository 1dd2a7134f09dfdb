"""Put into words what a run hides (analysis/anomalies.py), and where its traffic comes from."""

from __future__ import annotations

from kvlab.explain.analysis.anomalies import CaughtError, MissingAwait
from kvlab.explain.counterexample import Note, NoteKind
from kvlab.explain.recording.source_index import Function
from kvlab.explain.recording.steps import Execution
from kvlab.explain.text.words import short
from kvlab.explain.violation import OverBudget

ERROR_ROOM = 110


def about_missing_await(missing: MissingAwait) -> Note:
    line = missing.execution.statement.line
    where = {"": "it returns", None: "it gets"}.get(missing.variable, f"`{missing.variable}` has")
    text = f"An `await` is missing in line {line}, so {where} a coroutine that never runs."
    return Note(NoteKind.MISSING_AWAIT, line, text)


def about_caught_error(caught: CaughtError) -> Note:
    line, error = caught.raised_in.statement.line, short(caught.raised_in.raised, ERROR_ROOM)
    often = " again and again" if caught.times > 2 else ""
    text = f"Your line {caught.handler.line} hides an error{often}: line {line} raises {error}."
    return Note(NoteKind.CAUGHT_ERROR, line, text)


def about_lost_error(raised_in: Execution) -> Note:
    line, error = raised_in.statement.line, short(raised_in.raised, ERROR_ROOM)
    return Note(NoteKind.CAUGHT_ERROR, line, f"A task ends with an error: line {line} raises {error}.")


def about_shared_value(execution: Execution) -> Note:
    line = execution.statement.line
    text = f"All entries that line {line} makes are one object, so a change of one changes all."
    return Note(NoteKind.SHARED_VALUE, line, text)


def about_unused(function: Function) -> Note:
    line = function.tree.lineno
    return Note(NoteKind.NEVER_RAN, line, f"`{function.name}` (line {line}) hasn't run on any server.")


def about_traffic(budget: OverBudget, sender: Execution | None) -> Note:
    what = f"{'Answers' if budget.is_answer else 'Calls'} of `{budget.method}`"
    text = f"{what} cause {budget.share:.0%} of the measured {budget.cost}."
    return Note(NoteKind.TRAFFIC, sender.statement.line if sender else 0, text)
