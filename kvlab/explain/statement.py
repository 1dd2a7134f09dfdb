"""What a rule yields: one sentence or a few, with their place in the run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from kvlab.explain.analysis.causes import is_timer
from kvlab.explain.analysis.describe_faults import FaultSpan
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.steps import Assignment, NodeStep, Stack, StepOrder
from kvlab.explain.recording.value_snapshots import MISSING
from kvlab.explain.text import times
from kvlab.explain.text.words import cited, deeds, occasion

CHANGES_MAX = 2
"""How many changes of one step a sentence names."""


@dataclass(eq=False)
class Statement:
    """`text` begins with the name of `node`, unless it's about the network."""

    ms: float
    order: StepOrder
    node: str
    text: str
    lines: Sequence[int] = ()
    """The lines of the reader's file that the text cites, the main one first."""
    step: NodeStep | None = None
    changes: Sequence[Assignment] = ()
    """Those that the text names."""
    fault: FaultSpan | None = None
    scenario_line: int | None = None
    """If it tells a line of the scenario: its index in `lines_run`."""
    restarts: Sequence[NodeStep] = ()
    """All restarts that the text names. `order` is that of the first one."""

    @property
    def last_order(self) -> StepOrder:
        return StepOrder(self.restarts[-1].index) if self.restarts else self.order


def about_step(step: NodeStep, words: str, *stacks: Stack, changes: Sequence[Assignment] = ()) -> Statement:
    """Return "n1 " and these words. `stacks` are those whose lines the words cite."""
    lines = [line for stack in stacks for line in cited(stack)]
    return Statement(step.ms, StepOrder(step.index), step.node, f"{step.node} {words}", lines, step, changes)


def about_changes(findings: Findings, changes: Sequence[Assignment]) -> Statement:
    """Tell some changes of one step: "n2 gets keep from n1 and sets store['k'] = 'milk' (line 8)."."""
    step = changes[0].step
    added = [change for change in findings.changes_of[step] if findings.added.has(change.variable)]
    told = {*changes, *added[:CHANGES_MAX]}  # a page tells of each step only once
    changes = [change for change in findings.changes_of[step] if change in told]  # in the order of lines
    words = f"{occasion(step, inputs_seen=changes[0].inputs_seen)}{deeds(changes, findings.value)}."
    for change in changes:
        if earlier := _stored_before(findings, change):
            words += f" It had stored that before, {times.at(earlier.ms, step.ms)}."
    return about_step(step, words, *(change.stack for change in changes), changes=changes)


def about_cause(findings: Findings, step: NodeStep) -> Statement | None:
    """Tell this step's changes on which the failure depends most. None if it has none, or only timers."""
    causes = [
        change for change in findings.changes_of[step] if findings.is_cause(change) and not is_timer(change)
    ]
    causes.sort(key=lambda change: (not change.variable.is_saved, findings.distance(change)))
    return about_changes(findings, causes[:CHANGES_MAX]) if causes else None


def _stored_before(findings: Findings, change: Assignment) -> NodeStep | None:
    """Return the first step in which this node had the same value for the failure's key."""
    if change.variable != findings.place or change.new is MISSING:
        return None
    if findings.is_repeated(change.new, change.step.ms):
        return None  # that may have been another write
    for earlier in findings.changes:
        if earlier.step.index >= change.step.index:
            break
        is_same_place = earlier.step.node == change.step.node and earlier.variable == change.variable
        if is_same_place and earlier.new == change.new:
            return earlier.step
    return None
