"""Find the last place where the two runs part before the answer.

We begin at the line that has made the answer in one run, and go back through the conditions, calls and
messages that have led to it. The first of them that the other run has reached too, but with another
outcome, is that place.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kvlab.course.mydb.mutation.reason.effects import (
    Line,
    all_calls,
    both,
    capitalized,
    condition,
    contrasting_operand_words,
    messages,
)
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory
from kvlab.course.mydb.mutation.reason.values import Pair, are_different
from kvlab.explain.analysis.expression_values import operands
from kvlab.explain.recording.steps import Execution


class Comparison(NamedTuple):
    changed: RecordedStory
    usual: RecordedStory
    first: Execution | None
    """The last execution of the changed line that the reason tells of, in the changed file's run."""
    told: str = ""
    """What the reason says about the changed line."""

    def other(self, run: RecordedStory) -> RecordedStory:
        return self.usual if run is self.changed else self.changed


def last_fork(runs: Comparison, answer: Line) -> str:
    """Say where the other run takes another way than the one to `answer`. Return "" if that's no news."""
    run, other = answer.run, runs.other(answer.run)
    missed = None  # the last link that the other run hasn't reached
    for link in _way_to(_source_in_one_run(runs, answer) or answer.execution):
        twins = _twins_in_similar_calls(Line(run, link), other)
        twins = [twin for twin in twins if not _is_another_turn(Line(run, link), twin)]
        if not twins:
            missed = link
            continue
        guarded = Line(run, missed) if missed and missed.call is link.call else None
        if guarded is not None:
            twins = [_exit_after(twin) or twin for twin in twins]
        if guarded is not None and any(twin.enters == link.enters for twin in twins):
            break  # then something else than this header has stopped the other run
        twin = max(twins, key=lambda twin: _likeness(link, twin, run.peer))
        lines = Line(run, _same_turn(link, twin) if guarded else link), Line(other, twin)
        changed, usual = lines if run is runs.changed else lines[::-1]
        if guarded is not None:
            return _at_a_header(runs, changed, usual, guarded)
        pair = _other_calls(changed, usual) if link.sent else _other_variable(changed, usual)
        if pair is not None:
            is_told = changed.execution is runs.first or f"With the change, {pair[0]}." in runs.told
            return "" if is_told else f"{_where(changed, usual)} {both(*pair)}"
        missed = None
    return _only_in_one_run(runs, Line(run, missed), is_dated=True) if missed else ""


def _is_another_turn(header: Line, twin: Execution) -> bool:
    """Return whether the twin goes the other way, but so does this loop in a turn with the twin's values."""
    one, values = header.execution, operands(twin)
    if twin.enters == one.enters or not values:
        return False
    turns = (turn for turn in one.call.executions if turn.statement is one.statement)
    return any(turn.enters == twin.enters and not are_different(operands(turn), values) for turn in turns)


def _exit_after(header: Execution) -> Execution | None:
    """Return the turn of this guard clause, such as `if done: return` in a loop, that has ended its call."""
    last_two = header.call.executions[-2:] if header.statement.is_guard_clause else []
    is_an_exit = last_two and last_two[0].statement is header.statement and last_two[0].enters
    return last_two[0] if is_an_exit else None


def _same_turn(header: Execution, twin: Execution) -> Execution:
    """If the twin has left its call in an earlier turn of a loop, return that turn of this header."""
    turn = header.call.executions[min(twin.place, header.place)]
    is_alike = turn.statement is header.statement and turn.enters == header.enters
    return turn if is_alike and _exit_after(twin) is twin else header


def _at_a_header(runs: Comparison, changed: Line, usual: Line, guarded: Line) -> str:
    pair = condition(changed, usual)
    if pair is None or runs.first in twins_of(changed, runs.changed):
        header = changed if guarded.run is changed.run else usual
        is_told = pair is not None and header.execution.enters and header.following is guarded.execution
        return "" if is_told else _only_in_one_run(runs, guarded, is_dated=True)
    return f"{_where(changed, usual)} {both(*pair)} {_only_in_one_run(runs, guarded, is_dated=False)}"


def _other_calls(changed: Line, usual: Line) -> Pair | None:
    """If their receivers differ, compare those of all turns. One turn may only have another order."""
    if all_calls(changed) == all_calls(usual):
        return messages(changed, usual)
    first, second = (
        all_calls(*(Line(line.run, one) for one in twins_of(line, line.run))) for line in (changed, usual)
    )
    return (first, second) if first != second else None


def _other_variable(changed: Line, usual: Line) -> Pair | None:
    """If a line changes other variables in each run, as when it evicts another cart, say what it has seen."""
    ones, others = ({change.variable for change in line.execution.changes} for line in (changed, usual))
    seen = contrasting_operand_words(changed.execution, usual.execution)
    if ones == others or not all(seen) or seen[0] == seen[1]:
        return None
    return ", and ".join(seen[0]), ", and ".join(seen[1])


def _where(changed: Line, usual: Line) -> str:
    """Say when a line runs. If a variable has the peer that the question is about, name that too."""
    run, execution = changed
    names = _variables_with(execution, run.peer) & _variables_with(usual.execution, run.peer)
    about = f", where `{min(names)}` is `'{run.peer}'`" if names else ""
    dated = changed if execution.step.ms else usual  # "at the start" must be true of both
    when = capitalized(dated.run.when(dated.execution.step))
    return f"{when}, {execution.node} runs {run.cite(execution)}{about}."


def _variables_with(execution: Execution, server: str) -> set[str]:
    """Return the local variables whose value is this server's name when the line begins."""
    values = dict(execution.call.arguments)
    for earlier in execution.call.executions[: execution.place]:
        values |= earlier.assigned
    return {name for name, value in values.items() if server and isinstance(value, str) and value == server}


def _only_in_one_run(runs: Comparison, line: Line, *, is_dated: bool) -> str:
    run, execution = line
    if is_dated and twins_of(line, runs.other(run)):  # it runs there too, in another call
        return ""
    side = "with" if run is runs.changed else "without"
    when = f"{capitalized(run.when(execution.step))}," if is_dated else "Then"
    return f"{when} {execution.node} runs {run.cite(execution)}, but only {side} the change."


def twins_of(line: Line, other: RecordedStory) -> list[Execution]:
    """Return the other run's executions of this line: on the same node, in the same part of the story."""
    run, execution = line
    return other.runs_of(execution.node, execution.statement.line, run.part_of(execution.step))


def _twins_in_similar_calls(line: Line, other: RecordedStory) -> list[Execution]:
    """Return its twins in those calls of its function that share the most arguments with its own."""
    call = line.execution.call
    calls = [one.call for one in twins_of(Line(line.run, call.executions[0]), other)]
    shared = {
        one: sum(not are_different(value, one.arguments.get(name)) for name, value in call.arguments.items())
        for one in calls
    }
    most = max(shared.values(), default=0)
    return [twin for twin in twins_of(line, other) if shared.get(twin.call, most) == most]


def _likeness(one: Execution, twin: Execution, peer: str) -> tuple[bool, bool, int, float]:
    """Return a key that is greatest for the twin that does the same job."""
    theirs = operands(twin)
    equal = [
        name
        for name, value in operands(one).items()
        if name in theirs and not are_different(value, theirs[name])
    ]
    is_about_the_same = _variables_with(one, peer) == _variables_with(twin, peer)
    return _job(one) == _job(twin), is_about_the_same, len(equal), -abs(one.step.ms - twin.step.ms)


def _job(execution: Execution) -> tuple[str, set[str]]:
    """Return the method that has begun it, and the nodes that its calls have reached."""
    return execution.step.method, {step.node for sent in execution.sent for step in sent.handled_by}


def _way_to(execution: Execution | None) -> Iterator[Execution]:
    """Yield an execution, the headers that have let it run, and so on for what has called or sent it."""
    while execution is not None:
        yield execution
        yield from headers_of(execution)
        execution = execution.call.origin


def headers_of(execution: Execution) -> Iterator[Execution]:
    """Yield the headers that have let it run, the nearest first."""
    earlier = execution.call.executions[: execution.place]
    for guard in reversed(execution.statement.guards):
        if header := next((one for one in reversed(earlier) if one.statement is guard), None):
            yield header


def inputs_of(execution: Execution) -> list[Execution]:
    """Return the executions that have set the variables that it uses."""
    sources = [local.by for local in execution.used.values()]
    sources += [change.by for change in execution.reads.values() if change]
    return [*filter(None, sources)]


def _source_in_one_run(runs: Comparison, answer: Line) -> Execution | None:
    """If both runs get to the answer's line, return the last source of its values that only this run has."""
    other = runs.other(answer.run)
    if not twins_of(answer, other):
        return None
    sources = sorted(_sources(answer.execution), key=lambda one: one.index, reverse=True)
    return next((one for one in sources if not twins_of(Line(answer.run, one), other)), None)


def _sources(execution: Execution) -> set[Execution]:
    """Return the executions of the same request or message from which a value has flowed into this one."""
    found, waiting, root = {execution}, [execution], execution.call.root
    while waiting:
        one = waiting.pop()
        sources = inputs_of(one)
        sources += [
            call.executions[-1] for call in one.callees if call.executions and call.result is not None
        ]
        for source in sources:
            if source not in found and source.call.root is root:
                found.add(source)
                waiting.append(source)
    return found
