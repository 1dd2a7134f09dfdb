"""Rules that pick the remarkable ones among the many changes on which the failure depends."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from kvlab.explain.analysis.causes import goes_back
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.analysis.value_search import Presence
from kvlab.explain.recording.steps import LABEL, Assignment, Stack, StepOrder
from kvlab.explain.recording.value_snapshots import smaller
from kvlab.explain.statement import Statement, about_cause, about_changes
from kvlab.explain.text.words import short

DISTANCE_MAX = 3
"""How many variables may lie between a rare change and the failure."""
RARE_TIMES_MAX = 5
"""A line that changes something more often than this on one node is routine."""


def roles(findings: Findings) -> Iterator[Statement]:
    """Tell the last roles that nodes showed with `self.show`, each with the change that has led to it.

    n2 sets self.boss = True (line 12), then shows 'boss' (line 14). Its disk has no 'milk'.
    """
    for label in reversed(findings.changes):
        step = label.step
        if label.variable != LABEL or not label.new or step not in findings.distance_of_step:
            continue
        read = [cause for cause in step.inputs[: label.inputs_seen] if isinstance(cause, Assignment)]
        own = {change.variable for change in read if change.step is step}
        reasons = [change for change in findings.changes_of[step] if change.variable in own]
        statement = about_changes(findings, [*reasons[:1], label])
        is_after_the_write = findings.missed is not None and step.ms > findings.missed.end_ms
        if is_after_the_write and findings.saved(StepOrder(step.index))[step.node] is Presence.NO:
            statement.text += f" Its disk has no {short(findings.value)}."
        yield statement


def going_back(findings: Findings) -> Iterator[Statement]:
    """Tell where something saved gets smaller or is cleared, once for each line.

    A step that also raises another counter doesn't count: a new term clears the vote. Nor does a restart,
    which has a rule of its own.

    n1 runs lower and changes disk['round'] from 5 to 2 (line 10).
    """
    saved = [change for change in findings.changes if change.variable.is_saved]
    raising = {change.step for change in saved if smaller(change.old, change.new)}
    drops = set(findings.drops)
    back = [
        change for change in saved if findings.is_cause(change) and goes_back(change) and change not in drops
    ]
    told: set[Stack] = set()
    for change in sorted(back, key=findings.distance):
        if change.step not in raising and not change.step.is_start and change.stack not in told:
            told.add(change.stack)
            yield about_changes(findings, [change])


def rare_changes(findings: Findings) -> Iterator[Statement]:
    """Fill the page with the nearest causes, but leave out the routine.

    n2 gets second from n1 and sets disk['b'] = 2 (line 14).
    """
    times = Counter((change.step.node, change.stack) for change in findings.changes)
    rare = [
        change
        for change in findings.changes
        if findings.is_cause(change)
        and findings.distance(change) <= DISTANCE_MAX
        and times[change.step.node, change.stack] <= RARE_TIMES_MAX
        and not change.step.is_start
    ]
    rare.sort(key=lambda change: (not change.variable.is_saved, findings.distance(change)))
    for step in dict.fromkeys(change.step for change in rare):
        if statement := about_cause(findings, step):
            yield statement
