"""List the faults of a run as events of its diagram."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from itertools import groupby, islice
from typing import NamedTuple

from kvlab.errors import listed
from kvlab.explain.analysis.describe_faults import OF_A_NODE, Harm, fault_spans
from kvlab.explain.events.event import Event, EventKind
from kvlab.explain.events.node_state import NodeState, Position
from kvlab.explain.events.run_index import RunIndex, Stop
from kvlab.explain.events.selection import Selection, positions_in
from kvlab.explain.recording.steps import CLOCK, StepKind
from kvlab.explain.rules.faults import with_which_disk
from kvlab.explain.text import times
from kvlab.trace import events

FAULTS_MAX, LINK_FAULTS_MAX = 24, 2
"""The last ones of each kind."""
_HAVE_AN_EVENT = {harm.plural for harm in (*OF_A_NODE, Harm.PARTITION)}


class _Fault(NamedTuple):
    position: Position
    node: str
    words: str
    of_several: str = ""
    """The words after the names of several nodes."""


def fault_events(selection: Selection, index: RunIndex, state: NodeState) -> Iterator[Event]:
    faults = [*_of_servers(selection, index), *_wrong_clocks(selection, index, state)]
    faults.sort(key=lambda event: event.stop.order)
    if not selection.shows_all and (older := faults[:-FAULTS_MAX]):
        yield Event(EventKind.GAP, older[-1].stop, f"{len(older)} earlier faults")
        faults = faults[-FAULTS_MAX:]
    yield from faults
    yield from [*_of_links(selection, index, state)][-LINK_FAULTS_MAX:]


def _of_servers(selection: Selection, index: RunIndex) -> Iterator[Event]:
    """Servers that die together share a sentence."""
    for _, group in groupby(_faults(selection), lambda fault: (fault.position.ms, fault.of_several or fault)):
        *others, last = together = [*group]
        nodes = listed(sorted(fault.node for fault in together))
        label = f"{nodes} {last.of_several if others else last.words}" if last.node else last.words
        node = "" if others else last.node
        yield Event(
            EventKind.FAULT,
            Stop(index.at(last.position)),
            label,
            node,
            group=last.position.ms,
        )


def _faults(selection: Selection) -> Iterator[_Fault]:
    record, has_stopped, is_split = selection.record, set[str](), False
    restarts = {(step.node, step.ms): step for step in record.steps if step.kind is StepKind.RESTART}
    end = selection.wrong and selection.wrong.end  # a fault may follow the wrong answer in the same step
    for position, event in islice(positions_in(record), end.events if end else None):
        if position.order.step > selection.last_step or position.ms > record.until_ms:
            return
        fault = partial(_Fault, position, event.node)
        match event:
            case events.NodeKilled(power=power):
                has_stopped.add(event.node)
                yield fault("loses power", "lose power") if power else fault("is killed", "are killed")
            case events.NodeDied():
                has_stopped.add(event.node)
                yield fault("stops", "stop")
            case events.NodeStarting() if event.node in has_stopped:
                step = restarts.get((event.node, event.at_ms))
                disk = with_which_disk(record.report, step) if step else ""
                yield fault(f"restarts{disk}", "" if disk else "restart")
            case events.NodeLeft():
                has_stopped.discard(event.node)
                yield fault("is removed", "are removed")
            case events.NodePaused():
                yield fault("is paused", "are paused")
            case events.NodeResumed():
                yield fault("goes on", "go on")
            case events.Partitioned(groups=groups) if len(groups) > 1:
                is_split = True
                yield fault(f"A cut separates {' from '.join(map(listed, sorted(groups, key=len)))}")
            case events.Partitioned() if is_split:
                is_split = False
                yield fault("The network heals")


def _wrong_clocks(selection: Selection, index: RunIndex, state: NodeState) -> Iterator[Event]:
    for change in selection.record.changes:
        if change.variable == CLOCK and change.step.index <= selection.last_step:
            step, way = change.step, "ahead" if change.new > 0 else "behind"
            wrong_by = f"{times.spoken(abs(change.new))} {way}" if change.new else "right"
            stop = Stop(index.at(state.position_of(step)))
            yield Event(EventKind.FAULT, stop, f"{step.node}'s clock is {wrong_by}", step.node, group=step.ms)


def _of_links(selection: Selection, index: RunIndex, state: NodeState) -> Iterator[Event]:
    """Tell a bad link in words only if none of the diagram's messages shows it."""
    record, shown = selection.record, {*selection.messages}
    for fault in fault_spans(record.report.steps, [*record.transits.values()], record.until_ms, None):
        hit = [transit.message for transit in fault.hit]
        is_drawn = any((message.question or message) in shown for message in hit)
        if fault.plural not in _HAVE_AN_EVENT and len(hit) > 1 and not is_drawn:
            place = index.before_step(min((message.step for message in hit), key=lambda step: step.index))
            yield Event(EventKind.FAULT, Stop(place), fault.text.removesuffix("."))
