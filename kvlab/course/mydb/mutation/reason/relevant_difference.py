"""Find the execution of the changed line that leads to the answer. It needn't be the first that differs.

We go back from the answer in both runs, as in a dynamic slice: along the values and the calls. If that finds
nothing, a wide slice also follows what the conditions have looked at, and the lines that ran before. Much
of that doesn't matter, so there we take the earliest difference.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Sequence

from kvlab.course.mydb.mutation.reason.effects import Line, effects
from kvlab.course.mydb.mutation.reason.first_difference import Difference, difference_at, touched_lines
from kvlab.course.mydb.mutation.reason.propagation import Comparison, headers_of, inputs_of, twins_of
from kvlab.course.mydb.mutation.reason.values import are_different
from kvlab.explain.analysis.expression_values import operands
from kvlab.explain.recording.steps import Execution
from kvlab.explain.recording.value_snapshots import changed_part


def relevant_differences(runs: Comparison, answers: Sequence[Line], line: int) -> list[Difference]:
    """Return the nearest difference before each of the `answers`, in their order in the story.

    Of two in the same part of the story, one is enough.
    """
    found = [_first_of(runs, _slice([one], is_wide=False), line) for one in answers]
    if not any(found) or runs.changed.peer:  # news of a peer may come by way of other servers
        wide = sorted(
            _slice(answers, is_wide=True), key=lambda one: (one.execution.step.ms, one.execution.index)
        )
        found = [_first_of(runs, wide, line)]
    by_part = {runs.changed.part_of(one.at.step): one for one in reversed(found) if one and one.at}
    return [by_part[part] for part in sorted(by_part)]


def _first_of(runs: Comparison, candidates: Iterable[Line], line: int) -> Difference | None:
    """Return the first execution of the changed line that gets the same values, but does something else.

    If the question is about a peer, begin with the executions that are about it too.
    """
    lines = touched_lines(runs.usual.record.log.source, line)
    touched = (
        one for one in candidates if one.execution.statement.line in lines or one.execution is runs.first
    )
    for one in sorted(touched, key=_distance_from_the_peer):
        if twin := _twin(one, runs):
            changed, usual = (one, twin) if one.run is runs.changed else (twin, one)
            if found := effects(changed, usual, began_alike=changed.execution is runs.first):
                return difference_at(changed, found, line)
    return None


def _distance_from_the_peer(line: Line) -> tuple[bool, bool]:
    """Return a key that is least for a line that uses the peer's name, best on the server that we ask.

    Of the other lines, it's least for one that runs on the peer.
    """
    peer, one = line.run.peer, line.execution
    if not peer:
        return False, False
    keys = [key for change in one.changes for key in changed_part(change.old, change.new)[0]]
    if peer in [*keys, *operands(one).values()]:
        return False, one.node != line.run.record.steps[-1].node
    return True, one.node != peer


def _slice(answers: Iterable[Line], *, is_wide: bool) -> Iterator[Line]:
    """Yield what the answers depend on, the nearest first."""
    waiting, seen = deque(answers), set[Execution]()
    while waiting:
        run, one = line = waiting.popleft()
        if one in seen:
            continue
        seen.add(one)
        yield line
        results = [call.executions[-1] for call in one.callees if call.executions]
        sources = [*headers_of(one), *results, *(answer.by for answer in one.heard), one.call.origin]
        if is_wide or one.enters is None:
            sources += inputs_of(one)
        if is_wide and one.place:
            sources.append(one.call.executions[one.place - 1])
        waiting.extend(Line(run, source) for source in sources if source)


def _twin(line: Line, runs: Comparison) -> Line | None:
    """Return the other run's execution of this line with the same place in its call, and the same values."""
    one, other = line.execution, runs.other(line.run)
    twins = [twin for twin in twins_of(line, other) if twin.place == one.place]
    twins.sort(key=lambda twin: (abs(twin.step.ms - one.step.ms), abs(twin.index - one.index)))
    return next((Line(other, twin) for twin in twins if _have_the_same_values(one, twin)), None)


def _have_the_same_values(one: Execution, other: Execution) -> bool:
    """Leave out the constants, because the change may be in one of them."""
    ones, others = (each.call.arguments | operands(each) for each in (one, other))
    names = (name for name in ones.keys() & others.keys() if not name.rpartition(".")[2].isupper())
    return not any(are_different(ones[name], others[name]) for name in names)
