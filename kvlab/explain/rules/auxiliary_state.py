"""Rules about what a node has besides its store: a cache with the wrong answer, and what a repair adds."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.explain.analysis.causes import is_timer
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.steps import Assignment, NodeStep
from kvlab.explain.recording.value_snapshots import contains
from kvlab.explain.statement import CHANGES_MAX, Statement, about_changes, about_step
from kvlab.explain.text.words import MORE_ROOM, cited, name_of, occasion, short, where

GUARDS_MAX = 2
"""How many attributes to name that a step has read before it kept the wrong answer."""


def kept_answer(findings: Findings) -> Iterator[Statement]:
    """Tell how the wrong answer gets into an attribute, and then which node has sent it.

    n2 hears n1 answer read, and sets self.cache = {'k': 'milk'} (line 14). First, it finds False in
    self.dirty (line 13).
    """
    if (kept := findings.kept) is None:
        return
    statement = about_changes(findings, [kept])
    for number, guard in enumerate(_guards(kept)):
        stack, lead = kept.step.first_read[guard], "Next, it" if number else "First, it"
        statement.text += f" {lead} finds {short(guard.new)} in {name_of(guard.variable)}{where(stack)}."
        statement.lines = [*statement.lines, *cited(stack)]
    yield statement
    for answer in kept.step.heard:
        is_from_a_peer = answer.step.node != kept.step.node and not answer.step.earlier
        if is_from_a_peer and (contains(answer.data, findings.found) or answer.data == findings.found):
            words = f"{occasion(answer.step)}answers {short(answer.data, MORE_ROOM)}{where(answer.stack)}."
            yield about_step(answer.step, words, answer.stack)


def guards(findings: Findings) -> Iterator[Statement]:
    """Tell how the attributes that this step has read got their values while its method ran, the last first.

    n2 gets forget from n1 and sets self.dirty = True (line 17).
    """
    if (kept := findings.kept) is None:
        return
    variables, first = {guard.variable for guard in _guards(kept)}, kept.step
    while first.earlier is not None:
        first = first.earlier
    for step in reversed(findings.steps[first.index : kept.step.index]):
        changes = [change for change in findings.changes_of[step] if change.variable in variables]
        if changes and step.node == kept.step.node:
            yield about_changes(findings, changes)


def added(findings: Findings) -> Iterator[Statement]:
    """Tell where the variables change that the starter doesn't have: the nearest causes, then the last ones.

    n2 sets self.dirty = False (line 11).
    """
    changes = [
        change
        for change in findings.changes
        if findings.added.has(change.variable) and not change.step.is_start
    ]
    causes = sorted(filter(findings.is_cause, changes), key=findings.distance)
    steps: dict[NodeStep, list[Assignment]] = {}
    since_the_write = [change for change in reversed(changes) if change.step.ms >= findings.since_ms]
    for change in dict.fromkeys([*causes, *since_the_write]):
        steps.setdefault(change.step, []).append(change)
    for of_the_step in steps.values():
        yield about_changes(findings, of_the_step[:CHANGES_MAX])


def _guards(kept: Assignment) -> list[Assignment]:
    """Return the changes that gave other attributes the values which the step had read by then."""
    read = [cause for cause in kept.step.inputs[: kept.inputs_seen] if isinstance(cause, Assignment)]
    others = [cause for cause in read if cause.variable.place == "self" and cause.variable != kept.variable]
    return [cause for cause in others if cause.step is not kept.step and not is_timer(cause)][-GUARDS_MAX:]
