"""Find the key and the operations that a failure is about."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.check.durability import latest_acknowledged
from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.script.commands import At, Expect, Then, WaitUntil
from kvlab.script.conditions import Condition, Existed, GetIs, ResultIs
from kvlab.script.parse import Scenario
from kvlab.script.run import Report


class Contradiction(NamedTuple):
    """Without a `wrong` operation, the run ends in a crash, or the nodes store the wrong thing for `key`."""

    key: bytes = b""
    ops: tuple[Operation, ...] = ()
    """Those of the headline, by their start. But the wrong one comes last."""
    wrong: Operation | None = None
    missed: Operation | None = None
    """The operation whose value the wrong one should have found."""


def contradiction_in(scenario: Scenario, report: Report) -> Contradiction:
    history = {identity(op): op for op in report.history}

    def as_it_ended(op: Operation) -> Operation:
        """A checker may have called an operation unknown, because it hadn't ended at some moment."""
        return history.get(identity(op), op) if op.outcome == "unknown" else op

    wrong, key = wrong_operation(scenario, report), key_in_question(scenario, report)
    missed = _missed_sibling(report, wrong, failed_condition(scenario, report)) or _missed(report, key, wrong)
    missed = missed and as_it_ended(missed)
    proof = report.failure.witness if report.failure and report.failure.wrong else ()
    others = [op for op in dict.fromkeys([*map(as_it_ended, proof), missed]) if op and op != wrong]
    ops = sorted(others, key=lambda op: op.start_ms)
    return Contradiction(key, (*ops, wrong) if wrong else tuple(ops), wrong, missed)


def wrong_operation(scenario: Scenario, report: Report) -> Operation | None:
    """Return the operation that a checker blames, or else the last one, if the failing line is about that."""
    if report.failure and not isinstance(failed_condition(scenario, report), GetIs | ResultIs | Existed):
        return report.failure.wrong
    return report.history[-1] if report.history else None


def key_in_question(scenario: Scenario, report: Report) -> bytes:
    """Return the key of the wrong operation, or the one that the failing line or its check names."""
    if wrong := wrong_operation(scenario, report):
        return wrong.key
    of_the_check = report.failure.key if report.failure else b""
    return getattr(failed_condition(scenario, report), "key", of_the_check)


def value_of(op: Operation | None) -> str | None:
    """Return what an operation has written or found. Of siblings, that's only the first."""
    if op is None:
        return None
    value = op.value if op.is_write else next(iter(op.found), None)
    return None if value is None else text_of(value)


def node_of(op: Operation) -> str:
    """Return the node that the client has asked."""
    return op.session.partition(" ")[0]


def identity(op: Operation) -> tuple[object, ...]:
    """Return what stays the same if a checker calls the operation unknown."""
    return op.kind, op.key, op.value, op.session, op.start_ms


def failed_condition(scenario: Scenario, report: Report) -> Condition | None:
    """Return what the line that fails has asked for."""
    for line in scenario.lines:
        command = line.command.command if isinstance(line.command, At | Then) else line.command
        if report.failure and line.number == report.failure.line and isinstance(command, Expect | WaitUntil):
            return command.condition
    return None


def _missed_sibling(report: Report, wrong: Operation | None, condition: Condition | None) -> Operation | None:
    """If a line expects siblings, return the write of one that the read hasn't found."""
    if wrong is None or not isinstance(condition, GetIs) or condition.op != "=" or len(condition.values) < 2:
        return None
    lacking = set(condition.values) - set(wrong.found)
    writes = [op for op in report.history if op.key == wrong.key and op.outcome == "ok"]
    return next((op for op in reversed(writes) if op.value in lacking), None)


def _missed(report: Report, key: bytes, wrong: Operation | None) -> Operation | None:
    """Return the write that a checker has named, or else the last one that a client has heard ok for."""
    if report.failure is None:
        return None
    if report.failure.wrong or (wrong and (wrong.outcome != "ok" or wrong.kind == "put")):
        return report.failure.missed
    latest = latest_acknowledged([op for op in report.history if op.key == key and op is not wrong])
    shown = {value_of(wrong), *map(text_of, wrong.found)} if wrong else set()
    return next((op for op in reversed(latest) if value_of(op) not in shown), None)
