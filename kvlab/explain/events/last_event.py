"""The last event of a run, unless that's a wrong answer: a crash, the check's look, or the present."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.explain import violation as v
from kvlab.explain.events.event import Copy, Event, EventKind, copy_text
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import RunIndex, Stop
from kvlab.explain.events.selection import Recording, Selection
from kvlab.explain.recording.steps import Variable
from kvlab.explain.recording.value_snapshots import MISSING


def last_event(recording: Recording, shown: Selection, index: RunIndex, state: NodeState) -> Iterator[Event]:
    record, _, found = recording
    stop = Stop(index.at(state.position_after(record.until_ms, shown.last_step)).shifted(2))
    if found is None:
        yield from [Event(EventKind.GAP, stop, "now")] if shown.shows_all else ()
    elif isinstance(crash := found.violation, v.Crash):
        label = f"{crash.node or 'A server'} {'is stuck' if crash.is_endless else 'crashes'}"
        raising = (one for one in index.suspects[:1] if one.raised is not MISSING and not crash.is_endless)
        stop = next((Stop(index.after(execution)) for execution in raising), stop)
        yield Event(EventKind.VERDICT, stop, label, crash.node, is_wrong=True, is_in_the_story=True)
    elif shown.wrong is None:
        is_local = found.violation.node and not isinstance(found.violation, v.OverBudget | v.TooManyCopies)
        node = found.violation.node if is_local else ""
        known = state.at(stop.place.moment) if shown.key and not record.is_partial else {}
        rows = {server: own.get(Variable("store", shown.key), MISSING) for server, own in known.items()}
        copies = [Copy(server, shown.key, copy_text(row), stop) for server, row in rows.items()]
        label = f"The check fails at {node}" if node else "The check fails"
        yield Event(EventKind.VERDICT, stop, label, node, copies=copies, is_wrong=True)
