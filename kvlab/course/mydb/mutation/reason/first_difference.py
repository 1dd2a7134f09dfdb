"""Find where the two runs part. They have the same seed, so they are equal up to there."""

from __future__ import annotations

import ast
import math
from collections.abc import Iterable
from itertools import takewhile
from typing import NamedTuple

from kvlab.course.mydb.mutation.listing import names_in
from kvlab.course.mydb.mutation.reason.effects import Line, both, capitalized, effects
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory
from kvlab.course.mydb.mutation.reason.values import Pair
from kvlab.explain.recording.source_index import SourceIndex
from kvlab.explain.recording.steps import Execution


class Difference(NamedTuple):
    words: str
    at: Execution | None = None
    """In the changed file's run. None: no line shows a difference."""


def first_difference(changed: RecordedStory, usual: RecordedStory, line: int) -> Difference | None:
    """Compare the runs of two files that differ in this line. Return None if we see no difference."""
    lines = touched_lines(usual.record.log.source, line)
    ones, others = _outline(changed, lines), _outline(usual, lines)
    in_step = [*takewhile(lambda pair: _place(pair[0]) == _place(pair[1]), zip(ones, others, strict=False))]
    touched = [pair for pair in in_step if pair[0].statement.line in lines]
    calls = {one.call for one, _ in touched}  # a record lacks some values, but a line nearby may show them
    nearby = [pair for pair in in_step if pair[0].call in calls]
    for pairs in (touched, nearby):
        for one, other in sorted(pairs, key=_end):
            if found := effects(Line(changed, one), Line(usual, other)):
                return difference_at(Line(changed, one), found, line)
    if len(in_step) < max(len(ones), len(others)):
        sides = _next_line(changed, ones[len(in_step) :]), _next_line(usual, others[len(in_step) :])
        return Difference(f"The runs part in what runs next. {both(*sides)}")
    return None


def difference_at(line: Line, found: Iterable[Pair], changed_line: int) -> Difference:
    """Say when and where a line of the changed file runs, and what it does differently."""
    run, execution = line
    is_changed = execution.statement.line <= changed_line <= execution.statement.last_line
    what = f"the changed line {changed_line}" if is_changed else run.cite(execution)
    told = (", and ".join(side) for side in zip(*found, strict=True))
    when = capitalized(run.when(execution.step))
    return Difference(f"{when}, {execution.node} runs {what}. {both(*told)}", execution)


def _outline(run: RecordedStory, touched: set[int]) -> list[Execution]:
    """Leave out what the `touched` lines call. One of them may skip a function, and still do the same."""
    inside: set[Execution] = set()
    for one in run.executions:
        if (caller := one.call.caller) and (caller in inside or caller.statement.line in touched):
            inside.add(one)
    return [one for one in run.executions if one not in inside or one.statement.line in touched]


def _place(execution: Execution) -> tuple[str, int, float]:
    return execution.node, execution.statement.line, execution.step.ms


def _end(pair: Iterable[Execution]) -> float:
    """Return when the first of the two ends. A line that waits may begin before the one that differs."""
    return min(math.inf if one.end_index is None else one.end_index for one in pair)


def _next_line(run: RecordedStory, rest: list[Execution]) -> str:
    return f"{rest[0].node} runs {run.cite(rest[0])}, {run.when(rest[0].step)}" if rest else "the story ends"


def touched_lines(source: SourceIndex, line: int) -> set[int]:
    """Return the first lines of the changed statement, and of those that use a constant which it sets."""
    changed = source.at.get(line)
    if changed is not None and changed.function is not None:
        return {changed.line}
    constants = {*changed.binds} if changed else set()
    for statement in source.statements:  # a constant may be made from an earlier one
        if statement.function is None and names_in(statement.parts) & constants:
            constants |= {*statement.binds}
    lines = {one.line for one in source.statements if names_in(one.parts) & constants}
    for function in source.functions.values():  # a parameter's default
        is_changed = any(getattr(part, "lineno", 0) == line for part in ast.walk(function.tree.args))
        if is_changed or names_in([function.tree.args]) & constants:
            lines |= {one.line for one in function.statements}
    return lines
