"""Rules that follow the value: where it arrives, where it's dropped, and where it never gets."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import NamedTuple

from kvlab.design.disk.serialize import text_of
from kvlab.errors import listed
from kvlab.explain.analysis.causes import goes_back
from kvlab.explain.analysis.contradiction import node_of, value_of
from kvlab.explain.analysis.failure_facts import Findings, Served
from kvlab.explain.analysis.value_search import Presence
from kvlab.explain.recording.steps import (
    Assignment,
    CallMessage,
    NodeStep,
    StepKind,
    StepOrder,
    StepPhase,
    Transit,
)
from kvlab.explain.recording.value_snapshots import MISSING, contains, is_stored, is_whole, smaller
from kvlab.explain.rules.outcome import about_answer
from kvlab.explain.statement import CHANGES_MAX, Statement, about_changes, about_step
from kvlab.explain.text.words import name_of, occasion, short, where


def drops(findings: Findings) -> Iterator[Statement]:
    """Tell where the value disappears from a disk, and what else goes back in that step.

    n1 drops ('k', 'milk') and 2 more from disk.log (line 11).
    """
    for step, dropped in groupby(findings.drops, key=lambda change: change.step):
        back = [
            change for change in findings.changes_of[step] if change.variable.is_saved and goes_back(change)
        ]
        yield about_changes(findings, [*[*dropped][:CHANGES_MAX], *back[:1]])


def turned_away(findings: Findings) -> Iterator[Statement]:
    """Tell where a node gets the value in a message, looks at its disk, and keeps nothing.

    n2 gets keep('k', (2, 0), 'milk') from n1 and saves nothing. It finds (1, 0) in disk['version'] (line 10).
    The message is from line 6.
    """
    saved = findings.saved(findings.end)
    unsure = {(change.step.node, change.variable) for change in findings.changes if not is_whole(change.new)}
    with_the_value = set(_steps_with_the_value(findings))
    for message in findings.record.messages:
        if not findings.carries_the_value(message):
            continue
        for step in message.handled_by:
            if not findings.is_before_the_end(StepOrder(step.index)) or saved[step.node] is Presence.YES:
                continue
            may_have_saved = any((step.node, read) in unsure for read in step.reads if read.is_saved)
            if not may_have_saved and step not in with_the_value and _only_looks(step):
                yield _about_turning_away(findings, message, step)


def _steps_with_the_value(findings: Findings) -> Iterator[NodeStep]:
    """Yield the steps that begin while their node has the value in its store."""
    has_it: dict[str, bool] = {}
    for step, changes in findings.changes_of.items():
        if has_it.get(step.node):
            yield step
        for change in changes:
            if change.variable == findings.place:
                has_it[step.node] = findings.has_the_value(change)


def _starts_work(step: NodeStep) -> bool:
    has_inner_steps = step.last_index > step.index
    return step.spawns or has_inner_steps or any(message.question is None for message in step.sent)


def _only_looks(first: NodeStep) -> bool:
    """Return whether a method reads something saved, but saves nothing and doesn't pass the work on."""
    saves = any(change.variable.is_saved for step in first.with_later() for change in step.changes)
    passes_on = any(map(_starts_work, first.with_later()))
    return any(variable.is_saved for variable in first.reads) and not saves and not passes_on


def _about_turning_away(findings: Findings, message: CallMessage, step: NodeStep) -> Statement:
    """Name the last saved variable that the step has read. A plain counter says least, so it comes last."""
    variables = findings.state(StepOrder(step.index))[step.node]
    read = [variable for variable in step.reads if variable.is_saved]
    telling = [
        variable for variable in read if variable in variables and type(variables[variable]) is not int
    ]
    variable = telling[-1] if telling else read[-1]
    there, stack, sent_at = variables.get(variable, MISSING), step.reads[variable], message.stack[-1:]
    is_larger = type(there) is tuple and any(
        type(part) is tuple and smaller(part, there) for part in message.data
    )
    finds = f"{'the larger ' if is_larger else ''}{short(there)} in {name_of(variable)}{where(stack)}"
    what = "only what it already had" if any(one.assigns_a_row for one in step.with_later()) else "nothing"
    words = f"{occasion(step, with_arguments=True)}saves {what}. It finds {finds}."
    if sent_at:
        words += f" The message is from line {sent_at[0]}."
    return about_step(step, words, stack, sent_at)


def arrivals(findings: Findings) -> Iterator[Statement]:
    """Tell how the wrong value gets into a store, and then how the missed one does.

    n2 gets keep from n1 and sets store['k'] = 'milk' (line 18).
    """
    for change in dict.fromkeys(_arrivals(findings)):
        yield about_changes(findings, [change])


def _arrivals(findings: Findings) -> Iterator[Assignment]:
    by_the_nodes = [change for change in findings.changes if change.step.kind is not StepKind.ROT]
    stored = [
        change for change in by_the_nodes if change.variable == findings.place and not change.step.is_start
    ]
    found = MISSING if findings.found is None else findings.found
    if of_the_wrong := [
        change for change in stored if is_stored(found, change.new) and findings.is_cause(change)
    ]:
        yield of_the_wrong[-1]  # what the wrong read has found

    of_the_value = [change for change in stored if findings.has_the_value(change)]
    saved = [change for change in by_the_nodes if change.variable.is_saved and findings.has_the_value(change)]
    if of_the_value:
        yield of_the_value[0]
    if saved:
        yield saved[0]  # it may be in a log before it's in a store
    yield from of_the_value
    if not saved:
        yield from _saved_in_another_form(findings)


def _saved_in_another_form(findings: Findings) -> Iterator[Assignment]:
    """Yield what a step saves after it gets the value in a message. That may be the value, as JSON."""
    for step, changes in findings.changes_of.items():
        saved = [change for change in changes if change.variable.is_saved]
        if saved and step.trigger and findings.carries_the_value(step.trigger):
            yield max(saved, key=lambda change: change.variable == findings.place)


def other_writes(findings: Findings) -> Iterator[Statement]:
    """Tell where a value comes from that was read or stays stored, if the headline doesn't have its write.

    n3 sets store['k'] = 'bread' (line 4).
    """
    values = [value_of(op) for op in reversed(findings.ops)]
    if findings.wrong is None:
        for variables in findings.state(findings.end).values():
            row = variables.get(findings.place)
            values += row if type(row) is tuple else [row]
    else:
        values += map(text_of, findings.wrong.found)
    in_the_headline = {value_of(op) for op in findings.ops if op.is_write}
    for value in dict.fromkeys(values):
        if value is None or value in in_the_headline:
            continue
        writes = [op for op in findings.report.history if op.key == findings.key and op.is_write]
        writes = [op for op in writes if value_of(op) == value]
        if not writes:
            continue
        kept = (
            change
            for change in findings.changes
            if (change.variable == findings.place or change.variable.place != "store")
            and contains(change.new, value)
        )
        if first := next(kept, None):
            yield about_changes(findings, [first])
        elif answer := about_answer(findings, writes[0]):
            yield answer


def missing_exchange(findings: Findings) -> Iterator[Statement]:
    """Tell that the nodes which have the missed write never pass it on to a node that lacks it.

    n3 gets no message from n1 or n2 from here on.
    """
    for gap in gaps_of(findings):
        if not gap.arrived:
            words = f"gets no message from {listed(gap.holders, 'or')} from here on"
        elif _all_lack_the_value(findings, gap.arrived):
            words = (
                f"gets no message with {short(findings.value)} from {listed(gap.holders, 'or')} from here on"
            )
        else:
            continue
        order = StepOrder(gap.write.order.step, StepPhase.MESSAGE)
        yield Statement(gap.write.ended.at_ms, order, gap.node, f"{gap.node} {words}.")


def idle_background(findings: Findings) -> Iterator[Statement]:
    """Tell why that exchange doesn't come: the background task of a node with the write sleeps, or has ended.

    n1 waits in run from here on (line 11).
    """
    gap = next((gap for gap in gaps_of(findings) if not gap.arrived), None)
    if gap is None:
        return
    in_the_background = (step for step in findings.steps if step.kind is StepKind.BACKGROUND)
    last_steps = {(step.node, step.method): step for step in in_the_background if step.node in gap.holders}
    for step in last_steps.values():
        never_woke_up = step.earlier is None or step.ms <= gap.write.ended.at_ms
        if step.waits and never_woke_up and findings.is_alive(step):
            words = f"waits in {step.method} from here on{where(step.last_stack)}."
            yield about_step(step, words, step.last_stack)
        elif not step.waits and step.method == "run":
            yield about_step(step, f"returns from run{where(step.last_stack)}.", step.last_stack)


class Gap(NamedTuple):
    """A node that lacks the missed write, and what it has got from the `holders` since the write's ok."""

    node: str
    holders: list[str]
    write: Served
    arrived: list[Transit]
    was_sent_anything: bool


def gaps_of(findings: Findings) -> list[Gap]:
    """Return the gaps that matter: that of the node with the wrong read, or without such a read, all."""
    missed, wrong = findings.missed, findings.wrong
    write = findings.served(missed) if missed and missed.is_write else None
    if write is None or not findings.is_before_the_end(write.order):
        return []
    gaps = list(_gaps_after(write, findings))
    if wrong is None:
        return gaps
    if not any(step.kind is StepKind.BACKGROUND for step in findings.steps):
        return []  # no exchange was to come
    # If the holders have sent anything since, it was lost, and its fault says so.
    return [gap for gap in gaps if gap.node == node_of(wrong) and not gap.was_sent_anything]


def _gaps_after(write: Served, findings: Findings) -> Iterator[Gap]:
    """Yield a gap for each running replica that has never had the missed value, if another node has it."""
    value, since_ms = value_of(findings.missed), write.ended.at_ms
    state, down = findings.state(findings.end), findings.down(findings.end)
    holders = [node for node in findings.nodes if is_stored(value, state[node].get(findings.place))]
    ever_had_it = {change.step.node for change in findings.changes if findings.has_the_value(change)}
    for node in findings.replicas or findings.nodes:
        if not holders or node in holders or node in down or (value and node in ever_had_it):
            continue
        transits = findings.record.transits.values()
        theirs = [transit for transit in transits if transit.sent.to == node and transit.sent.node in holders]
        arrived = [transit for transit in theirs if max(transit.arrivals_ms, default=-1) >= since_ms]
        yield Gap(node, holders, write, arrived, any(transit.sent.at_ms >= since_ms for transit in theirs))


def _all_lack_the_value(findings: Findings, transits: list[Transit]) -> bool:
    messages = [transit.message.data for transit in transits]
    return findings.value is not None and findings.search.within(messages) is Presence.NO
