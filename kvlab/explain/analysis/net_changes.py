"""Say what the changes of one step amount to."""

from __future__ import annotations

from dataclasses import replace

from kvlab.explain.recording.steps import Assignment, NodeStep, Variable
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, smaller


def net_changes(step: NodeStep) -> list[Assignment]:
    """Return one change for each variable, from its first value to its last, by the last line that set it."""
    merged: dict[Variable, Assignment] = {}
    for change in step.changes:
        merged[change.variable] = replace(change, old=merged.pop(change.variable, change).old)
    return [change for change in merged.values() if change.old != change.new]


def goes_back(change: Assignment) -> bool:
    """Return whether a counter gets smaller, a list loses entries, or a variable is cleared."""
    old, new = change.old, change.new
    if isinstance(old, list) and isinstance(new, list):
        return UNSEEN not in new and new[: len(old)] != old
    return smaller(new, old) or (_is_empty(new) and not _is_empty(old))


def _is_empty(value: object) -> bool:
    return value is None or value is MISSING
