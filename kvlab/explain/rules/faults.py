"""What the scenario did, and what that did to the causes of the failure."""

from __future__ import annotations

import math
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator
from itertools import groupby

from kvlab.errors import listed
from kvlab.explain.analysis.causes import is_timer
from kvlab.explain.analysis.describe_faults import FaultSpan
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.steps import (
    CLOCK,
    Assignment,
    CallMessage,
    NodeStep,
    StepKind,
    StepOrder,
    StepPhase,
)
from kvlab.explain.recording.value_snapshots import MISSING, contains
from kvlab.explain.statement import Statement, about_cause, about_step
from kvlab.explain.text import times
from kvlab.explain.text.words import is_late, look_the_same, name_of, occasion, short, was_and_is, where
from kvlab.script.commands import Restart
from kvlab.script.run import Report
from kvlab.trace import events

FORGOTTEN_MAX = 3
"""How many variables the sentence about a restart names."""


def lines_of_the_scenario(findings: Findings) -> Iterator[Statement]:
    """Tell the faults themselves: first those that hit the value, and then the later ones.

    A partition cuts n3 off, until 22 ms. At 17 ms, that hits keep with 'eggs' from n2 to n3.
    """

    def weight(fault: FaultSpan) -> tuple[bool, float]:
        return any(contains(transit.message.data, findings.value) for transit in fault.hit), fault.ms

    orders: dict[int | None, StepOrder] = {
        line: findings.record.events[event][0] for line, event in findings.event_of_line.items()
    }
    for fault in sorted(findings.faults, key=weight, reverse=True):
        order = orders.get(fault.line) or _order_by_time(findings, fault)
        if findings.is_before_the_end(order):
            text = fault.text + fault.detail
            yield Statement(fault.ms, order, fault.node, text, fault=fault, scenario_line=fault.line)


def _order_by_time(findings: Findings, fault: FaultSpan) -> StepOrder:
    """A fault that begins with a message comes after the step that sends it."""
    before = bisect_left(findings.steps, fault.ms, key=lambda step: step.ms) - 1
    if fault.line is None:
        before = max(before, fault.hit[0].message.step.index)
    return StepOrder(before, StepPhase.MESSAGE)


def rot(findings: Findings) -> Iterator[Statement]:
    """Tell where a bad disk changes the failure's key.

    n1 has a bad disk: store['k'] was 'milk', and is now 'milj'.
    """
    for change in findings.changes:
        if change.step.kind is StepKind.ROT and change.variable == findings.place:
            words = f"has a bad disk: {name_of(change.variable)} {was_and_is(change)}."
            yield about_step(change.step, words, changes=[change])


def restarts(findings: Findings) -> Iterator[Statement]:
    """Tell the restarts of each moment, the last first, with what the main node has forgotten.

    n1 restarts from its backup. store['k'] was 'eggs', and is now 'milk'.
    """
    for starts in reversed(_restarts_by_moment(findings)):
        each = [_about_restart(findings, start) for start in starts]
        told = max(each, key=lambda statement: _weight(findings, statement))
        if others := sorted({start.node for start in starts} - {told.node}):
            told.text += f" {listed(others)} {'restart' if len(others) > 1 else 'restarts'} too."
            told.text += _same_loss(told, each)
        told.order, told.restarts = each[0].order, starts
        yield told


def _restarts_by_moment(findings: Findings) -> list[list[NodeStep]]:
    """Restarts belong together if they are of one kind, and neither time nor a request lies between them."""
    steps = (step for step in findings.steps if step.kind is StepKind.RESTART or step.op)

    def moment(step: NodeStep) -> tuple[float, str] | None:
        return (step.ms, with_which_disk(findings.report, step)) if step.is_start else None

    return [[*starts] for shared, starts in groupby(steps, moment) if shared]


def _about_restart(findings: Findings, start: NodeStep) -> Statement:
    changes = _forgotten(findings, start)
    words = f"restarts{with_which_disk(findings.report, start)}."
    for change in changes:
        words += f" {name_of(change.variable)} {was_and_is(change)}{where(change.stack)}."
    return about_step(start, words, *(change.stack for change in changes), changes=changes)


def _same_loss(told: Statement, each: list[Statement]) -> str:
    """Name the other nodes whose restart changes the variable that is told first."""
    if not told.changes or is_timer(told.changes[0]):
        return ""
    variable = told.changes[0].variable
    nodes = {one.node for one in each for change in one.changes if change.variable == variable} - {told.node}
    return f" {name_of(variable)} also changes on {listed(sorted(nodes))}." if nodes else ""


def _weight(findings: Findings, restart: Statement) -> tuple[bool, float, bool, bool]:
    """First comes a node that forgets the value, then a near cause, then anything while it has the value."""
    changes = [one for one in restart.changes if findings.had_the_value(one) or not is_timer(one)]
    nearest = min(map(findings.distance, filter(findings.is_cause, changes)), default=math.inf)
    stored = findings.state(restart.order)[restart.node].get(findings.place) if changes else None
    return (
        any(map(findings.had_the_value, changes)),
        -nearest,
        contains(stored, findings.value),
        bool(restart.changes),
    )


def _forgotten(findings: Findings, start: NodeStep) -> list[Assignment]:
    """Return first what `__init__` does to the disk, then what had the value, and then the nearest causes."""
    # An object with a new bound method in it is unequal to the old one, although its data is the same.
    changes = [one for one in findings.changes_of[start] if not look_the_same(one.old, one.new)]
    by_a_line = [change for change in changes if change.variable.is_saved and change.stack]
    lost = [
        change
        for change in changes
        if change.old is not MISSING and (findings.had_the_value(change) or findings.is_cause(change))
    ]
    lost.sort(
        key=lambda change: (not findings.had_the_value(change), is_timer(change), findings.distance(change))
    )
    added = [
        change for change in changes if change.old is not MISSING and findings.added.has(change.variable)
    ]
    return [*dict.fromkeys([*by_a_line[:1], *(lost or added[:1])])][:FORGOTTEN_MAX]


def with_which_disk(report: Report, start: NodeStep) -> str:
    for line in report.steps:
        command = line.command
        if not isinstance(command, Restart) or line.at_ms != start.ms:
            continue
        if dict(line.nodes).get(str(command.node), str(command.node)) == start.node:
            if command.backup:
                return " from its backup"
            if command.empty:
                return " with an empty disk"
    return ""


def wrong_clocks(findings: Findings) -> Iterator[Statement]:
    """Tell where a clock goes wrong, if a cause of the failure has read it.

    n1 now has a clock that is 5 seconds ahead. It reads it at 9 ms (line 4).
    """
    readers: dict[Assignment, list[NodeStep]] = defaultdict(list)
    for step in findings.steps:
        if step in findings.distance_of_step:
            for read in step.inputs:
                if isinstance(read, Assignment) and read.variable == CLOCK and read.new:
                    readers[read].append(step)
    for skew in sorted(readers, key=lambda skew: -skew.step.index):
        if skew.step in findings.distance_of_step:
            reader = min(readers[skew], key=findings.distance_of_step.__getitem__)
            stack, how = reader.reads[CLOCK], "ahead" if skew.new > 0 else "behind"
            words = f"now has a clock that is {times.spoken(abs(skew.new))} {how}."
            words += f" It reads it {times.at(reader.ms, skew.step.ms)}"
            yield about_step(skew.step, f"{words}{where(stack)}.", stack)


def first_answers(findings: Findings) -> Iterator[Statement]:
    """Tell the first answer that a node gives after a restart or a pause, if the failure depends on it.

    n1 gets read from n2 and answers 'milk' (line 8).
    """
    answers_of: dict[str, list[CallMessage]] = defaultdict(list)
    for message in findings.record.messages:
        is_to_a_peer = message.question is not None and message.question.step.node != message.step.node
        if is_to_a_peer and message in findings.causes and not message.is_error and not message.step.earlier:
            answers_of[message.step.node].append(message)
    for order, event in reversed(findings.record.events):
        if not isinstance(event, events.NodeStarting | events.NodeResumed) or event.at_ms == 0:
            continue
        answers = answers_of[event.node]
        first = bisect_right(answers, order.step, key=lambda answer: answer.step.index)
        if first < len(answers) and findings.is_before_the_end(StepOrder(answers[first].step.index)):
            answer = answers[first]
            words = f"{occasion(answer.step)}answers {short(answer.data)}{where(answer.stack)}."
            yield about_cause(findings, answer.step) or about_step(answer.step, words, answer.stack)


def late_or_repeated(findings: Findings) -> Iterator[Statement]:
    """Tell what a repeated or late message has changed, if the failure depends on that.

    n1 gets keep from n2 again (sent 103 ms ago) and changes store['k'] from 'eggs' to 'milk' (line 10).
    It had stored that before, at 1 ms.
    """
    steps = [step for step in findings.steps if step in findings.distance_of_step]
    steps = [step for step in steps if step.is_repeat or is_late(step)]
    for step in sorted(steps, key=lambda step: (not step.is_repeat, findings.distance_of_step[step])):
        if statement := about_cause(findings, step):
            yield statement
