"""List what the scenario does to the servers and the network, and what it says."""

from __future__ import annotations

from bisect import bisect
from collections import defaultdict, deque
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import groupby
from typing import Any, NamedTuple

from msgspec.structs import asdict, replace

from kvlab.errors import listed
from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.events.event import Event, EventKind
from kvlab.explain.events.link_faults import link_faults
from kvlab.explain.events.node_events import error_of, name_of_request
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import RunIndex, Stop
from kvlab.explain.events.selection import Selection
from kvlab.explain.recording.replay import MARGIN_MS
from kvlab.explain.recording.steps import CLOCK, Position, StepOrder
from kvlab.explain.text import times
from kvlab.explain.text.client_names import has_made
from kvlab.script import commands as c
from kvlab.script.noderef import NodeName, Outside, ReplicaOf
from kvlab.script.step_result import Step
from kvlab.trace import events

FAULTS_MAX = 40
"""How many of the last faults get an event. The earlier ones are only counted."""


class _Fault(NamedTuple):
    position: Position
    node: str
    words: str
    of_several: str = ""
    """The words after the names of several nodes."""
    is_implied_by_a_restart: bool = False
    """A kill is, unless its node was paused. Then it costs the messages that wait there."""
    is_a_restart: bool = False


def fault_events(selection: Selection, index: RunIndex, state: NodeState) -> Iterator[Event]:
    lines = _lines_run(selection)
    faults = [*_of_servers(selection, lines, index), *_wrong_clocks(selection, index, state)]
    faults += _of_links(selection, lines, index, state)
    faults.sort(key=lambda event: event.stop.order)
    if not selection.shows_all and len(older := faults[:-FAULTS_MAX]) > 1:
        yield Event(EventKind.GAP, older[-1].stop, f"{len(older)} earlier faults", is_in_the_story=True)
        faults = faults[-FAULTS_MAX:]
    yield from faults
    yield from _held_up(selection, lines, index, state)
    for position, line in lines.items():
        if isinstance(line.command, c.Say):
            yield Event(EventKind.GAP, Stop(index.at(position)), line.command.text)


def _held_up(
    selection: Selection, lines: dict[Position, Step], index: RunIndex, state: NodeState
) -> Iterator[Event]:
    """Tell a request to a dead or a paused node as its client has seen it. The node has no step for it."""
    unmatched = dict(lines)  # equal lines can run in the same millisecond, and each makes one request
    for op in selection.held_up:
        assert selection.findings is not None
        position = next((position for position, line in unmatched.items() if has_made(line, op)), None)
        if position is not None:
            del unmatched[position]
        elif op.start_ms > selection.record.until_ms - 2 * MARGIN_MS and op != selection.findings.wrong:
            continue  # it may come right after the failure
        place = index.at(position or state.position_after(op.start_ms, selection.last_step))
        sending = f"{selection.findings.people.of(op)} sends a {name_of_request(op)} to {node_of(op)}"
        yield Event(EventKind.GAP, Stop(place.shifted(1)), sending + error_of(op), is_in_the_story=True)


def _lines_run(selection: Selection) -> dict[Position, Step]:
    """Return the scenario's lines by where they begin. The same line may run twice in a millisecond."""
    lines: dict[tuple[float, str], deque[Step]] = defaultdict(deque)
    for line in (selection.findings or selection.record).report.steps:
        if not line.skipped:
            lines[line.at_ms, str(line.command)].append(line)
    return {
        position: _with_names(same.popleft())
        for position, event in selection.up_to_the_end()
        if isinstance(event, events.ScriptLine) and (same := lines[event.at_ms, event.line])
    }


def _with_names(line: Step) -> Step:
    """Put the name of a node wherever the line has its place, such as cart:42#1."""
    names = dict(line.nodes)

    def named(part: Any) -> Any:
        is_a_place = isinstance(part, ReplicaOf | Outside) and str(part) in names
        return NodeName(names[str(part)]) if is_a_place else part

    fields = {name: named(part) for name, part in asdict(line.command).items()}
    return replace(line, command=replace(line.command, **fields)) if names else line


def _of_servers(selection: Selection, lines: dict[Position, Step], index: RunIndex) -> Iterator[Event]:
    """Servers that die together share a sentence, unless a request lies between them."""
    starts = [request.start.events for request in selection.all_requests]
    starts += [at.events for at, line in lines.items() if any(has_made(line, op) for op in selection.held_up)]
    starts.sort()

    def moment(fault: _Fault) -> tuple[float, int]:
        return fault.position.ms, bisect(starts, fault.position.events)

    faults = [*_faults(selection, lines)]
    restarts = {(one.node, moment(one)): at for at, one in enumerate(faults) if one.is_a_restart}
    told = (
        one
        for at, one in enumerate(faults)
        if not one.is_implied_by_a_restart or restarts.get((one.node, moment(one)), 0) <= at
    )
    for _, group in groupby(told, lambda fault: (moment(fault), fault.of_several or fault)):
        *_, last = together = [*group]
        others = {fault.node for fault in together} - {last.node}
        nodes = listed(sorted([*others, last.node]))
        label = f"{nodes} {last.of_several if others else last.words}" if last.node else last.words
        stop = Stop(index.at(last.position))
        yield Event(EventKind.FAULT, stop, label, "" if others else last.node, group=last.position.ms)


def _faults(selection: Selection, lines: dict[Position, Step]) -> Iterator[_Fault]:
    members, has_begun, is_split = set[str](), False, False
    paused: set[str] = set()
    disks: dict[str, str] = {}  # for the next start of each node
    for position, event in selection.up_to_the_end():
        fault = partial(_Fault, position, event.node)
        has_begun |= isinstance(event, events.ScriptLine)
        match lines[position].command if position in lines else event:
            case c.Backup(node):
                yield _Fault(position, str(node), "gets a backup of its disk")
            case c.Restart(node, empty, backup) if (empty or backup) and not lines[position].trouble:
                disks[str(node)] = " from its backup" if backup else " with an empty disk"
            case events.NodeKilled(power=True):
                yield fault("loses power", "lose power")
            case events.NodeKilled():
                yield fault("is killed", "are killed", is_implied_by_a_restart=event.node not in paused)
            case events.NodeDied():
                yield fault("stops", "stop")
            case events.NodeStarting() if event.node in members:
                disk = disks.pop(event.node, "")
                paused.discard(event.node)
                yield fault(f"restarts{disk}", "" if disk else "restart", is_a_restart=True)
            case events.NodeStarting():
                members.add(event.node)
                yield from [fault("joins")] if has_begun else ()
            case events.NodeLeft():
                members.discard(event.node)
                yield fault("is removed", "are removed")
            case events.NodePaused():
                paused.add(event.node)
                yield fault("is paused", "are paused")
            case events.NodeResumed():
                paused.discard(event.node)
                yield fault("goes on", "go on")
            case events.Partitioned(groups=groups) if len(groups) > 1:
                yield fault(_cut(sorted(groups, key=len), is_split))
                is_split = True
            case events.Partitioned() if is_split:
                is_split = False
                yield fault("The cut heals")


def _cut(groups: Sequence[Sequence[str]], replaces_one: bool) -> str:
    if len(groups) == 2 and len(groups[0]) == 1:
        return f"{'Now only ' if replaces_one else ''}{groups[0][0]} is cut off"
    return f"{'Now the' if replaces_one else 'A'} cut separates {' from '.join(map(listed, groups))}"


def _wrong_clocks(selection: Selection, index: RunIndex, state: NodeState) -> Iterator[Event]:
    for change in selection.record.changes:
        if change.variable == CLOCK and change.step.index <= selection.last_step:
            step, way = change.step, "ahead" if change.new > 0 else "behind"
            wrong_by = f"{times.spoken(abs(change.new))} {way}" if change.new else "right"
            stop = Stop(index.at(state.position_of(step)))
            yield Event(EventKind.FAULT, stop, f"{step.node}'s clock is {wrong_by}", step.node, group=step.ms)


def _of_links(
    selection: Selection, lines: dict[Position, Step], index: RunIndex, state: NodeState
) -> Iterator[Event]:
    record, positions = selection.record, [*lines]
    for fault in link_faults([*lines.values()], [*record.transits.values()], record.until_ms):
        sender = fault.first_hit.message.step
        if fault.line is not None:
            position = positions[fault.line]
            yield Event(EventKind.FAULT, Stop(index.at(position)), fault.text, group=position.ms)
        elif sender.index <= selection.last_step:
            position = state.position_of(sender)._replace(order=StepOrder(sender.last_index))
            yield Event(EventKind.FAULT, Stop(index.at(position)), fault.text, is_a_loss=True)
