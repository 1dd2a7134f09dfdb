"""List the stops of the slider: the diagram's events, and between them the lines of the calls that it shows.

Like "step over" in a debugger, it passes a helper in one stop, unless a line in there matters.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from kvlab.explain.events.run_index import Phase, RunIndex, Stop
from kvlab.explain.recording.steps import Call, Execution, NodeStep

LINES_MAX = 24
"""For one call in one step: the first and the last half of these. A loop can have thousands."""


def stops_of(
    index: RunIndex, events: Collection[Stop], steps: Iterable[NodeStep], lines: Collection[Execution]
) -> list[Stop]:
    """Return the `events`, these `lines`, and the others that run in the same calls or in these `steps`."""
    lines = {*lines, *filter(None, (stop.place.execution for stop in events))}
    callers = {caller for execution in lines for caller in _callers(execution)}
    entered = {execution.call for execution in (*lines, *callers)}
    shown = {*lines, *callers}
    for step in {*steps, *(execution.step for execution in lines)}:
        by_call: dict[Call, list[Execution]] = {}
        for execution in index.by_step.get(step.index, ()):
            if execution.call.caller is None or execution.call in entered:
                by_call.setdefault(execution.call, []).append(execution)
        for executions in by_call.values():
            shown.update(executions[: LINES_MAX // 2], executions[-LINES_MAX // 2 :])
    ended = {stop.place.execution for stop in events if stop.phase is Phase.END}
    stops = {*events, *(Stop(index.after(execution)) for execution in shown - ended)}
    stops |= {Stop(index.before(execution), Phase.START) for execution in callers}
    return sorted(stops, key=lambda stop: (stop.order, stop.phase.value, stop.place.execution is None))


def _callers(execution: Execution) -> Iterator[Execution]:
    while (caller := execution.call.caller) is not None:
        yield (execution := caller)
