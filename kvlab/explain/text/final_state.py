"""The table below an explanation: what the nodes have at the end."""

from __future__ import annotations

from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.analysis.value_search import Presence
from kvlab.explain.explanation import fits_whole
from kvlab.explain.recording.steps import LABEL, LOG, StepKind, Variable
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, contains
from kvlab.explain.text.words import name_of, short
from kvlab.trace.events import NodeLeft

NOTHING, UNKNOWN = "-", "?"
OWN_ROWS_MAX = 3
"""How many rows show variables that only this design has."""


def ending_of(findings: Findings) -> tuple[tuple[str, ...], ...]:
    """Show the failure's key. Show the roles and the logs only if the nodes differ in them."""
    state, down = findings.state(findings.end), findings.down(findings.end)
    stored = [_cell(variables.get(findings.place, MISSING)) for variables in state.values()]
    labels = [_cell(variables.get(LABEL) or MISSING) for variables in state.values()]
    logs = [variables.get(LOG, MISSING) for variables in state.values()]
    rows = [(name_of(findings.place), *stored)] if findings.key else []
    if findings.replicas and len(findings.replicas) < len(state):
        rows.append(("its replicas", *("yes" if node in findings.replicas else "no" for node in state)))
    if len(set(labels)) > 1:
        rows.append((name_of(LABEL), *labels))
    if findings.value is None:
        cells = [_cell(log) for log in logs]
    elif any(contains(log, findings.value) for log in logs):
        cells = [_whether_it_has_the_value(findings, log) for log in logs]
    else:
        cells = []
    if len(set(cells)) > 1:
        rows.append((name_of(LOG), *cells))
    heading = ("At the end", *(_titled(node, down.get(node)) for node in state))
    rows_max = len(rows) + OWN_ROWS_MAX
    for variable in _of_the_reader(findings):
        row = (name_of(variable), *(_cell(own.get(variable, MISSING)) for own in state.values()))
        if (findings.kept and findings.kept.variable == variable) or fits_whole([heading, *rows, row]):
            rows.append(row)
    return (heading, *rows[:rows_max]) if rows else ()


def _titled(node: str, stop: object) -> str:
    if stop is None:
        return node
    return f"{node} ({'removed' if isinstance(stop, NodeLeft) else 'dead'})"


def _of_the_reader(findings: Findings) -> list[Variable]:
    """Return the attribute with the wrong answer. Then, for a repair, the key's row of the disk, and the new
    variables that have changed since the first start, the causes first."""
    later = [change for change in reversed(findings.changes) if change.step.kind is not StepKind.FIRST_START]
    added = [change for change in later if findings.added.has(change.variable)]
    added.sort(key=lambda change: not findings.is_cause(change))
    row = Variable("disk", findings.place.key)
    saved = [change for change in later if findings.has_a_starter and change.variable == row]
    return [*dict.fromkeys(change.variable for change in (findings.kept, *saved, *added) if change)]


def _cell(value: object) -> str:
    if value is UNSEEN:
        return UNKNOWN
    return NOTHING if value is MISSING else short(value)


def _whether_it_has_the_value(findings: Findings, log: object) -> str:
    if contains(log, findings.value):
        return f"has {short(findings.value)}"
    return f"no {short(findings.value)}" if findings.search.within(log) is Presence.NO else UNKNOWN
