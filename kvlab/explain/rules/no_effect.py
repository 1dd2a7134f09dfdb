"""Rules about what did not happen: a message changes nothing, or it never leaves the inbox."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.analysis.describe_faults import named
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.steps import NodeStep, StepKind, StepOrder, StepPhase
from kvlab.explain.recording.value_snapshots import is_whole
from kvlab.explain.rules.value_flow import gaps_of
from kvlab.explain.statement import Statement, about_step
from kvlab.explain.text.words import name_of, occasion, short, where

TABLE_ROOM = 66
"""Characters for the arguments, and for what the node has. The reader needs all of both to compare them."""


def idle_messages(findings: Findings) -> Iterator[Statement]:
    """Tell where a message arrives and changes nothing, though it might have prevented the failure.

    n2 gets forget('k') from n1 and changes nothing. It finds {} in self.cache (line 17).
    """
    if findings.has_data_elsewhere or findings.record.unfollowed:
        return
    for step in (*_of_the_missed_write(findings), *_from_a_node_that_is_left_out(findings)):
        if not _is_idle(step):
            continue
        variables = findings.state(StepOrder(step.index))[step.node]
        read = [variable for variable in step.reads if variable in variables]
        if not all(is_whole(variables[variable]) for variable in read):
            continue  # a change could have escaped us
        words = f"{occasion(step, with_arguments=True, room=TABLE_ROOM)}changes nothing."
        stack = step.reads[read[0]] if read else ()
        if read:
            words += f" It finds {short(variables[read[0]], TABLE_ROOM)} in {name_of(read[0])}{where(stack)}."
        yield about_step(step, words, stack)


def still_in_an_inbox(findings: Findings) -> Iterator[Statement]:
    """Tell which messages of the missed write a scenario with `inbox` hasn't delivered.

    The message keep with 'milk' from n1 to n3 waits in its inbox from here on.
    """
    if findings.wrong is None or (first := _start_of_the_missed_write(findings)) is None:
        return
    for transit in findings.record.transits.values():
        step, sent = transit.message.step, transit.sent
        is_of_the_write = step.op == first.op and first.index <= step.index < len(findings.steps)
        ends_ms = [*transit.arrivals_ms, transit.lost.at_ms] if transit.lost else transit.arrivals_ms
        has_left = any(ms <= findings.wrong.end_ms for ms in ends_ms)
        if is_of_the_write and sent.kind in findings.inbox and not has_left:
            text = f"The message {named(transit, findings.value)} waits in its inbox from here on."
            yield Statement(sent.at_ms, StepOrder(step.last_index, StepPhase.MESSAGE), "", text)


def _start_of_the_missed_write(findings: Findings) -> NodeStep | None:
    steps = findings.steps_of(findings.missed) if findings.missed and findings.missed.is_write else []
    return steps[0] if steps else None


def _of_the_missed_write(findings: Findings) -> list[NodeStep]:
    """Return the steps that this write's messages begin on the node that gives the wrong answer."""
    if findings.wrong is None or (first := _start_of_the_missed_write(findings)) is None:
        return []
    node = findings.kept.step.node if findings.kept else node_of(findings.wrong)
    steps = [step for step in findings.steps[first.index :] if (step.node, step.op) == (node, first.op)]
    return [step for step in steps if not _looks_at_its_disk(findings, step)]


def _looks_at_its_disk(findings: Findings, step: NodeStep) -> bool:
    """The rule `turned_away` tells such a step, if its message has the value."""
    has_the_value = step.trigger is not None and findings.carries_the_value(step.trigger)
    return has_the_value and any(variable.is_saved for variable in step.reads)


def _from_a_node_that_is_left_out(findings: Findings) -> Iterator[NodeStep]:
    """If those with the write send nothing to a restarted node, yield what its last message begins there."""
    restarts = {step.node: step.index for step in findings.steps if step.kind is StepKind.RESTART}
    for gap in gaps_of(findings):
        if gap.arrived or gap.node not in restarts:
            continue
        since = findings.steps[restarts[gap.node] : gap.write.order.step]
        before = [step for step in since if step.node in gap.holders]
        yield from [step for step in before if step.trigger and step.trigger.step.node == gap.node][-1:]


def _is_idle(step: NodeStep) -> bool:
    """Return whether a message runs a method to its end, and that changes, starts and returns nothing."""
    if step.trigger is None or step.earlier or step.waits or step.spawns or step.changes:
        return False
    return all(message.question is not None and message.data is None for message in step.sent)
