"""Walk back from an answer, through all that it has read and heard. And say what a change amounts to."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from dataclasses import replace

from kvlab.explain.recording.steps import CLOCK, Assignment, CallMessage, Effect, NodeStep, Variable
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, smaller


def causes_of(effects: Iterable[Effect]) -> dict[Effect, int]:
    """Return all that these may depend on, the nearest first.

    Each has its distance: how many variables lie in between. Messages don't count.
    """
    distances: dict[Effect, int] = {}
    followed: dict[NodeStep, int] = {}  # how many inputs of each step are in `ahead` or done
    ahead = deque((effect, 0) for effect in effects)
    while ahead:
        effect, distance = ahead.popleft()
        if effect in distances:
            continue
        distances[effect], step = distance, effect.step
        done = followed.get(step, 0)
        followed[step] = max(done, effect.inputs_seen)
        for cause in step.inputs[done : effect.inputs_seen]:
            if _is_same_work(cause, step):
                ahead.appendleft((cause, distance))
            else:
                ahead.append((cause, distance + 1))
    return distances


def _is_same_work(cause: Effect, step: NodeStep) -> bool:
    """A call goes on after an await. But a background loop that has only slept begins something new."""
    if cause.step is step.earlier and (step.op or step.trigger or step.heard):
        return True
    return isinstance(cause, CallMessage) or cause.step is step


def net_changes(step: NodeStep) -> list[Assignment]:
    """Return one change for each variable of a step, in the order of their lines.

    It has the last line that changed the variable. But if a line has cut a list, it has that one.
    """
    merged: dict[Variable, Assignment] = {}
    for change in step.changes:
        first = merged.get(change.variable, change)
        if isinstance(first.old, list) and goes_back(first):
            merged[change.variable] = replace(change, old=first.old, stack=first.stack)
        else:
            merged.pop(change.variable, None)
            merged[change.variable] = replace(change, old=first.old)
    return [change for change in merged.values() if change.old != change.new]


def goes_back(change: Assignment) -> bool:
    """Return whether a counter gets smaller, a list loses entries, or a variable is cleared."""
    old, new = change.old, change.new
    if isinstance(old, list) and isinstance(new, list):
        return UNSEEN not in new and new[: len(old)] != old
    return smaller(new, old) or (_is_empty(new) and not _is_empty(old))


def is_timer(change: Assignment) -> bool:
    """Return whether this looks like a time. Such variables change all the time, and seldom matter."""
    parts = change.new.values() if isinstance(change.new, dict) else [change.new]
    return change.variable == CLOCK or any(isinstance(part, float) for part in parts)


def _is_empty(value: object) -> bool:
    return value is None or value is MISSING
