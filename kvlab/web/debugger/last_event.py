"""The last event of a diagram, unless that's a wrong answer: a crash, the check's look, or the present."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.explain import violation as v
from kvlab.explain.pipeline import Recording
from kvlab.explain.recording.steps import StepOrder, StepPhase
from kvlab.explain.recording.value_snapshots import MISSING
from kvlab.explain.timeline import Position, end_of
from kvlab.game.own_code.debugger.run_index import RunIndex
from kvlab.game.own_code.node_state import NodeState
from kvlab.web.debugger.diagram_events import Copy, Event
from kvlab.web.debugger.event_selection import Selection
from kvlab.web.debugger.schema import RowKind
from kvlab.web.debugger.server_state import servers_at
from kvlab.web.debugger.stepping import Stop


def last_event(recording: Recording, shown: Selection, index: RunIndex, state: NodeState) -> Iterator[Event]:
    record, findings, found = recording
    order = StepOrder(shown.last_step, StepPhase.MESSAGE)
    position = end_of(findings) if findings else Position(record.until_ms, order, len(record.events))
    stop = Stop(index.at(position._replace(events=position.events + 1)))  # so it's after each other stop
    if found is None:
        yield from [Event(RowKind.GAP, stop, "now")] if shown.shows_all else ()
    elif isinstance(crash := found.violation, v.Crash):
        label = f"{crash.node or 'A server'} {'is stuck' if crash.is_endless else 'crashes'}"
        raising = (one for one in index.suspects[:1] if one.raised is not MISSING and not crash.is_endless)
        stop = next((Stop(index.after(execution)) for execution in raising), stop)
        yield Event(RowKind.VERDICT, stop, label, crash.node, is_wrong=True)
    elif shown.wrong is None:
        is_local = found.violation.node and not isinstance(found.violation, v.OverBudget | v.TooManyCopies)
        node = found.violation.node if is_local else ""
        servers = servers_at(record, state, stop.place, shown.key)
        copies = [Copy(server.node, shown.key, server.copy, False, stop) for server in servers if server.copy]
        label = f"The check fails at {node}" if node else "The check fails"
        yield Event(RowKind.VERDICT, stop, label, node, copies=copies, is_wrong=True)
