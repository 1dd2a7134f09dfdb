"""The table below an explanation: what the nodes have at the end."""

from __future__ import annotations

from kvlab.why.findings import Findings
from kvlab.why.presence import Presence
from kvlab.why.steps import LABEL, LOG, Variable
from kvlab.why.values import MISSING, UNSEEN, contains
from kvlab.why.words import name_of, short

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
    for variable in _of_the_reader(findings):
        rows.append((name_of(variable), *(_cell(own.get(variable, MISSING)) for own in state.values())))
    heading = ("At the end", *(f"{node} (dead)" if node in down else node for node in state))
    return (heading, *rows) if rows else ()


def _of_the_reader(findings: Findings) -> list[Variable]:
    """Return the attribute with the wrong answer, and then what a repair adds, the causes first."""
    added = [change for change in reversed(findings.changes) if findings.added.has(change.variable)]
    added.sort(key=lambda change: not findings.is_cause(change))
    changes = [findings.kept, *added] if findings.kept else added
    return [*dict.fromkeys(change.variable for change in changes)][:OWN_ROWS_MAX]


def _cell(value: object) -> str:
    if value is UNSEEN:
        return UNKNOWN
    return NOTHING if value is MISSING else short(value)


def _whether_it_has_the_value(findings: Findings, log: object) -> str:
    if contains(log, findings.value):
        return f"has {short(findings.value)}"
    return f"no {short(findings.value)}" if findings.search.within(log) is Presence.NO else UNKNOWN
