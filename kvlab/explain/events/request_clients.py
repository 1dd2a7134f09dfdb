"""Name the client of each request, so the story, the calls and the debuggers all use the same name."""

from __future__ import annotations

from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.record import Record
from kvlab.explain.text.client_names import OF_AN_OPERATION
from kvlab.trace import events

CLIENTS_NAMED = 20
"""For how many of the key's last requests we look up the client in the scenario."""


def client_names(record: Record, findings: Findings | None) -> dict[str, str]:
    """Return the name of the client of each operation that has one."""
    names = {}
    for _, event in record.events:
        if isinstance(event, events.OpStarted):
            is_named = event.client and not OF_AN_OPERATION.fullmatch(event.client)
            made_up = findings.people.made_up.get(event.node, "") if findings else ""
            names[str(event.op)] = (event.client if is_named else made_up).capitalize()
    if findings is not None:
        ops = [op for op in findings.report.history if findings.is_followed(op.key)][-CLIENTS_NAMED:]
        for op in (*ops, *findings.ops):
            if request := findings.request_for(op):
                names[request.started.op] = findings.people.of(op)
    return names
