"""Say why a change is harmless, if its line has the same outcome in both runs each time."""

from __future__ import annotations

from kvlab.course.mydb.mutation.reason.effects import Line, capitalized, operand_words
from kvlab.course.mydb.mutation.reason.propagation import Comparison
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory
from kvlab.errors import listed
from kvlab.explain.recording.source_index import StatementKind
from kvlab.explain.recording.steps import Execution

CASES_MAX = 3
"""The most sets of values that a reason goes through."""


def same_outcome(runs: Comparison, line: int) -> list[str]:
    """Go through all values that the line has decided on. Return [] if we lack some, or they are too many.

    The two runs must have no first difference.
    """
    changed, usual = _executions(runs.changed, line), _executions(runs.usual, line)
    outcomes = [_outcome(one) for one in usual]
    if not usual or not all(outcomes) or outcomes != [_outcome(one) for one in changed]:
        return []
    cases: dict[tuple[str, ...], list[Execution]] = {}
    for (_, one), outcome in zip(usual, outcomes, strict=True):
        cases.setdefault((outcome, *operand_words(one)), []).append(one)
    if len(cases) > CASES_MAX or not all(values for _, *values in cases):
        return []
    told = [
        f"{_where(runs.usual, alike)}. There, {outcome}: {listed(values)}."
        for (outcome, *values), alike in cases.items()
    ]
    times = "once in this story, and" if len(usual) == 1 else f"{len(usual)} times in this story, and always"
    return [
        f"The changed line {line}, in `{usual[0].execution.call.function.name}`, runs {times} has the same "
        "result as the old line.",
        *told,
        "So the change has no effect here: the servers go on with the same lines as without it.",
    ]


def _executions(run: RecordedStory, line: int) -> list[Line]:
    statement = run.record.log.source.at.get(line)
    return [Line(run, one) for one in run.executions if one.statement is statement]


def _outcome(line: Line) -> str:
    """Return "" unless the line decides between true and false, and we know how."""
    execution, kind = line.execution, line.execution.statement.kind
    if kind is StatementKind.CONDITION and execution.enters is not None:
        return f"the old and the new condition are both {'true' if execution.enters else 'false'}"
    if kind is StatementKind.RETURN and line.is_the_last and type(execution.call.result) is bool:
        return f"the old and the new line both return `{execution.call.result}`"
    return ""


def _where(run: RecordedStory, alike: list[Execution]) -> str:
    whens = dict.fromkeys(run.when(one.step) for one in alike)
    nodes: dict[str, set[str]] = {}
    for one in alike:
        nodes.setdefault(one.call.root.function.name, set()).add(one.node)
    places = (f"as part of `{method}` on {listed(sorted(nodes[method]))}" for method in nodes)
    return f"{capitalized(' and '.join(whens))}, it runs {', and '.join(places)}"
