"""Compare what one line did in the two runs, and put the difference into words.

Each pair has the changed file's side first.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import Any, NamedTuple

from kvlab.course.mydb.harness import CART
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory, with_callees
from kvlab.course.mydb.mutation.reason.short_circuit import skipped_names, skipped_parts
from kvlab.course.mydb.mutation.reason.values import (
    ROOM,
    Pair,
    are_different,
    as_code,
    as_two_values,
    by_items,
    in_words,
)
from kvlab.errors import listed
from kvlab.explain.analysis.expression_values import operands
from kvlab.explain.recording.source_index import StatementKind
from kvlab.explain.recording.steps import CLOCK, LABEL, Call, CallEnd, CallMessage, Execution, StepKind
from kvlab.explain.recording.value_snapshots import MISSING, Field, changed_part
from kvlab.explain.text.times import spoken
from kvlab.explain.text.words import call_text, fits, full_text, name_of, short

EITHER_WAY = "Either way"
CALL_ROOM = 40
OPERANDS_MAX, EFFECTS_MAX = 3, 2


class Line(NamedTuple):
    """One execution of a line, and the run that it belongs to."""

    run: RecordedStory
    execution: Execution

    @property
    def is_the_last(self) -> bool:
        """Whether its function has returned with it."""
        call = self.execution.call
        return call.end is CallEnd.RETURNED and self.execution is call.executions[-1]

    @property
    def following(self) -> Execution | None:
        """The next execution of its call."""
        return next(iter(self.execution.call.executions[self.execution.place + 1 :]), None)

    @property
    def sent(self) -> list[CallMessage]:
        return [message for one in with_callees(self.execution) for message in one.sent]


def both(changed: str, usual: str) -> str:
    """Say what happens in each run. If that's the same, say it once."""
    if changed == usual:
        return f"{EITHER_WAY}, {changed}."
    return f"With the change, {changed}. Without it, {usual}."


def capitalized(words: str) -> str:
    return words[:1].upper() + words[1:]


def effects(changed: Line, usual: Line, *, began_alike: bool = True) -> list[Pair]:
    """Return what these did differently, the most telling first.

    `began_alike`: all variables had the same values before, so one run can tell what the other has kept.
    """
    if turn := condition(changed, usual):
        return [(turn[0] + _first_of_the_body(changed), turn[1] + _first_of_the_body(usual))]
    calls = messages(changed, usual) or _answers(changed, usual)
    variables = _variables(changed, usual, began_alike=began_alike)
    found = [calls, _error(changed, usual), *variables, _result(changed, usual)]
    if told := [*filter(None, found)]:
        return told[:EFFECTS_MAX]
    for describe in (_spawned, _wait):
        if describe(changed) != describe(usual):
            return [(describe(changed), describe(usual))]
    lines = {line.following and line.following.statement.line for line in (changed, usual)}
    return [(_next_line(changed), _next_line(usual))] if len(lines) > 1 else []


def condition(changed: Line, usual: Line) -> Pair | None:
    """Return None unless this header has gone different ways."""
    if {changed.execution.enters, usual.execution.enters} != {True, False}:
        return None
    return _outcomes(changed, usual)


def _outcomes(changed: Line, usual: Line) -> Pair:
    first, second = contrasting_operand_words(changed.execution, usual.execution)
    return _outcome(changed, first), _outcome(usual, [] if first == second else second)


def _first_of_the_body(line: Line) -> str:
    following = line.following
    is_in_it = following is not None and line.execution.enters
    return f", so {line.execution.node} runs {line.run.cite(following)}" if following and is_in_it else ""


def outcome(line: Line) -> str:
    """Say how a header or a `return` has ended, and with which values. Return "" for any other line."""
    return _outcome(line, operand_words(line.execution))


def _outcome(line: Line, values: Sequence[str]) -> str:
    said = _bare_outcome(line)
    if not values:
        values = [f"Python skips `{ast.unparse(part)}`" for part in skipped_parts(line.execution)]
    return f"{said} ({', '.join(values)})" if said and values else said


def _bare_outcome(line: Line) -> str:
    execution, kind = line.execution, line.execution.statement.kind
    if kind is StatementKind.RETURN and line.is_the_last:
        return f"{_called(execution.call)} returns {as_code(execution.call.result)}"
    if execution.enters is None:
        return ""
    if kind is StatementKind.FOR and execution.is_later_turn:
        return "the loop has another turn" if execution.enters else "the loop ends"
    if kind is StatementKind.FOR:
        return "the loop begins" if execution.enters else "the loop has no turn"
    if kind is StatementKind.HANDLER:
        return "it catches the error" if execution.enters else "it doesn't catch the error"
    return f"the condition is {'true' if execution.enters else 'false'}"


def _called(call: Call) -> str:
    """Write a call with its arguments, if they are short."""
    text = call_text(call, full_text)
    return f"`{text if call.has_its_start and len(text) <= CALL_ROOM else call.function.name}`"


def operand_words(execution: Execution) -> list[str]:
    """Name a few of the values that a line has looked at."""
    return _named([*_telling_operands(execution)][:OPERANDS_MAX])


def contrasting_operand_words(one: Execution, other: Execution) -> tuple[list[str], list[str]]:
    """Name those of two executions. Prefer values that differ, and give them different words."""
    first, second = dict(_telling_operands(one)), dict(_telling_operands(other))
    equal = {name for name in first.keys() & second.keys() if not are_different(first[name], second[name])}
    ones, others = (
        [pair for pair in values.items() if pair[0] in sorted(values, key=equal.__contains__)[:OPERANDS_MAX]]
        for values in (first, second)
    )
    told = _named([*ones, *others])
    return told[: len(ones)], told[len(ones) :]


def _named(values: Sequence[tuple[str, Any]]) -> list[str]:
    told = zip(values, by_items([value for _, value in values]), strict=True)
    return [f"`{name}` is {items or in_words(value, 2 * ROOM)}" for (name, value), items in told]


def _telling_operands(execution: Execution) -> Iterator[tuple[str, Any]]:
    if execution.is_later_turn:  # its list was made in the first turn
        return
    is_a_condition = execution.statement.kind is StatementKind.CONDITION
    whole = [part.value if isinstance(part, ast.Return) else part for part in execution.statement.parts]
    in_the_call = execution.call.arguments if "(" in _called(execution.call) else {}
    known = ["self.me", *(in_the_call if execution.statement.kind is StatementKind.RETURN else ())]
    left_out = {*known, *skipped_names(execution)}
    for name, value in operands(execution).items():
        is_the_result = any(part is not None and ast.unparse(part) == name for part in whole)
        says_nothing = is_the_result and (type(value) is bool or not is_a_condition)
        if not says_nothing and name not in left_out and are_different(value, CART) and fits(value, 2 * ROOM):
            yield name, value


def call_words(run: RecordedStory, calls: Sequence[CallMessage]) -> str:
    """Say where these calls of one method go."""
    receivers = sorted({node for call in calls for node in run.receivers(call)})
    return f"calls `{calls[0].method}` on {listed(receivers or ['no server'])}"


def all_calls(*lines: Line) -> str:
    """Say what these executions of one line on one node call, and where."""
    run, execution = lines[0]
    by_method: dict[str, list[CallMessage]] = {}
    for call in (call for line in lines for call in line.sent):
        by_method.setdefault(call.method, []).append(call)
    told = ", and ".join(call_words(run, calls) for calls in by_method.values())
    return f"{execution.node} {told or 'sends nothing in this line'}"


def messages(changed: Line, usual: Line) -> Pair | None:
    """Return how their calls differ: in the methods and receivers, in their number, or in an argument."""
    if (calls := (all_calls(changed), all_calls(usual)))[0] != calls[1]:
        return calls
    for count, (one, other) in enumerate(zip_longest(changed.sent, usual.sent)):
        first, second = (
            f"{line.execution.node} {call_words(line.run, [call]) if call else 'sends nothing more'}"
            for line, call in ((changed, one), (usual, other))
        )
        if first != second:
            before = f"after {count} equal call{'s' if count > 1 else ''}, " if count else ""
            return before + first, second
        for arguments in zip(one.data, other.data, strict=False):
            if are_different(*arguments):
                codes = as_two_values(*arguments)
                return f"{first}, and one argument is {codes[0]}", f"that argument is {codes[1]}"
    return None


def _answers(changed: Line, usual: Line) -> Pair | None:
    heard = [
        sorted({answer.step.node for one in with_callees(line.execution) for answer in one.heard})
        for line in (changed, usual)
    ]
    if heard[0] == heard[1] or None in (changed.execution.end_index, usual.execution.end_index):
        return None
    first, second = (
        f"{changed.execution.node} stops waiting when it has heard from {listed(nodes or ['no server'])}"
        for nodes in heard
    )
    return first, second


def error_name(execution: Execution) -> str:
    """Return "" if it has raised none."""
    return "" if execution.raised is MISSING else getattr(execution.raised, "kind", "Exception")


def _error(changed: Line, usual: Line) -> Pair | None:
    names = error_name(changed.execution), error_name(usual.execution)
    first, second = (f"the line raises `{name}`" if name else "the line raises no error" for name in names)
    return (first, second) if first != second else None


def _result(changed: Line, usual: Line) -> Pair | None:
    one, other = changed.execution.call, usual.execution.call
    if not (changed.is_the_last and usual.is_the_last and are_different(one.result, other.result)):
        return None
    path, *parts = changed_part(one.result, other.result)
    has_items = any(by_items([one.result, other.result]))
    if path and len(full_text(one.result) + full_text(other.result)) > 2 * ROOM:
        first, second = (
            "nothing" if part is MISSING else items or as_code(part)
            for part, items in zip(parts, by_items(parts), strict=True)
        )
        return f"the result of {_called(one)} has {first} in `{_path_text(path)}`", f"it has {second} there"
    if not has_items and outcome(changed) and _bare_outcome(changed) != _bare_outcome(usual):
        return _outcomes(changed, usual)
    first, second = as_two_values(one.result, other.result)
    return f"the result of {_called(one)} is {first}", f"it's {second}"


def _variables(changed: Line, usual: Line, *, began_alike: bool) -> Iterator[Pair]:
    """Yield each variable that ends up differently. Of a dict, name the one entry that differs."""
    before: dict[str, Any] = {}
    ones, others = _assigned(changed.execution, before), _assigned(usual.execution, before)
    told = set()  # a local variable and an attribute may be the same object
    for name in ones | others:
        if name not in before and not (name in ones and name in others):
            continue  # the record doesn't say what the other run has there
        one, other = ones.get(name, before.get(name)), others.get(name, before.get(name))
        if not are_different(one, other):
            continue
        path: list[object] = []
        if not all(by_items([one, other])):
            path, one, other = changed_part(one, other)
        entry = name + _path_text(path)
        first, second = as_two_values(one, other)
        if (first, second) not in told:
            told.add((first, second))
            kept = f"the line doesn't change `{entry}`"
            yield (
                _has(entry, one, first, name in ones) if began_alike or name in ones else kept,
                _has(entry, other, second, name in others) if began_alike or name in others else kept,
            )


def _path_text(path: list[object]) -> str:
    return "".join(f".{part.name}" if type(part) is Field else f"[{short(part)}]" for part in path)


def _has(name: str, value: Any, text: str, is_assigned: bool) -> str:
    if value is MISSING:
        return f"there is no `{name}` afterward"
    return f"`{name}` is now {text}" if is_assigned else f"`{name}` stays {text}"


def _assigned(execution: Execution, before: dict[str, Any]) -> dict[str, Any]:
    """Return the new value of each variable that a line has changed, and note its old one in `before`.

    Of a local variable that the line only assigns, we don't know the old value.
    """
    after = {}
    for name, value in execution.assigned.items():
        if name in execution.used:
            before[name] = execution.used[name].copy.value
        after[name] = value
    for change in (change for one in with_callees(execution) for change in one.changes):
        if change.variable not in (CLOCK, LABEL):
            before.setdefault(name_of(change.variable), change.old)
            after[name_of(change.variable)] = change.new
    after.pop("_", None)
    return after


def _spawned(line: Line) -> str:
    begun = (step for step in line.run.record.steps[line.execution.step.index :] if step.earlier is None)
    for step in begun:
        if step.kind is StepKind.BACKGROUND and step.cause and step.cause.by is line.execution:
            return f"{step.node} starts `{step.method}` in the background"
        if step.ms > line.execution.step.ms:
            break
    return "the line starts nothing in the background"


def _wait(line: Line) -> str:
    execution = line.execution
    if execution.end_step is None:
        return f"this wait of {execution.node} doesn't end within the story"
    waited_ms = execution.end_step.ms - execution.step.ms
    return f"{execution.node} goes on {f'after {spoken(waited_ms)}' if waited_ms else 'at once'}"


def _next_line(line: Line) -> str:
    if line.following is None:
        return f"`{line.execution.call.function.name}` gets no further"
    return f"{line.execution.node} goes on in {line.run.cite(line.following)}"
