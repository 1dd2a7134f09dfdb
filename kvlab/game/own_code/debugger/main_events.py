"""Find the places of a run's main events, between which the terminal's debugger jumps."""

from __future__ import annotations

from kvlab.explain.recording.steps import StepPhase
from kvlab.game.own_code.debugger.run_index import Place, RunIndex
from kvlab.game.own_code.failure_playback import RunEvent, events_of, start_event
from kvlab.game.own_code.recorded_run import RecordedRun

BEGINS = "The run begins."


def main_events(run: RecordedRun, index: RunIndex) -> list[Place]:
    """Return those of the board, and one for each call of the report that they lack."""
    start = start_event(run)
    events = (start._replace(text=start.text or BEGINS), *events_of(run))
    places = [_place_of(event, index) for event in events]
    told = {place.execution.call.root for place in places if place.execution}
    for execution in index.suspects:
        if execution.call.root not in told:
            told.add(execution.call.root)
            places.append(index.after(execution))
    return sorted(places, key=lambda place: place.order)


def _place_of(event: RunEvent, index: RunIndex) -> Place:
    executions = index.by_step.get(event.step.index, []) if event.step else []
    if not executions:
        return index.at(event.position, event.text)
    line = event.ran.line if event.ran else 0
    cited = [one for one in executions if one.statement.line <= line <= one.statement.last_line]
    if event.position.order.phase is StepPhase.ANSWER and not (event.ran and event.ran.node):
        cited = []  # an answer comes with the last line, whichever one its sentence cites
    return max((index.after(one, event.text) for one in cited or executions), key=lambda one: one.order)
