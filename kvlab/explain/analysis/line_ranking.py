"""Choose the executions of a slice that a report shows, the most telling first.

A slice has hundreds of executions, and a report has room for about eight. A statement ranks high if it's near
the failure, if it computes or decides something, and if it's not in the reader's earlier file.
"""

from __future__ import annotations

import ast
import math
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from kvlab.explain.analysis.dead_stores import dead_stores
from kvlab.explain.analysis.dynamic_slice import decider_of
from kvlab.explain.analysis.potential_dependence import Subject
from kvlab.explain.recording.execution_log import ExecutionLog
from kvlab.explain.recording.source_index import SourceIndex, SourceStatement, StatementKind, index_of, walk
from kvlab.explain.recording.steps import CallEnd, Execution, NodeStep, StepKind
from kvlab.explain.recording.value_snapshots import contains, leaves

LINES_MAX = 14
EXECUTIONS_MAX = 12
"""How many executions of each statement we consider: the nearest ones."""
CUTOFF = 12.0
"""The highest cost of a line that is still worth a row."""
UNCHANGED, OTHER_CALL, OTHER_BLOCK, CONSTANT = 6.0, 0.5, 1.5, 2.0
"""What adds to the cost of a line, besides its distance."""
PLUMBING, LOGIC = 5.0, 1.0
"""The cost of a statement that only hands a value on, and what each operation in it takes off that."""
SAME_FUNCTION, SAME_BLOCK = 0.3, 0.2
"""What each line that we have from there already adds."""
MOVED, IN_THE_STARTER = 0.5, 0.25
"""The parts of UNCHANGED for a line from another function, and for one that may have been wrong all along."""
HAS_PASSED = 0.75
"""The part of UNCHANGED for a line of this chapter that was there at the last new milestone."""
DEAD_STORE, DEAD_STORE_DISTANCE = 3.0, 6.0
"""What it takes off the cost if a statement throws a value away, and its distance outside of the slice."""
LOSS = 3.0
"""What it takes off the cost if the missing value gets lost in an execution, or by its decision."""
DISTANCE = 0.5
"""The cost of each unit of distance."""
ELSEWHERE_IN_THE_CALL = 0.05
"""Of two turns of a loop, take the one next to the other lines. This counts for each execution in between."""

_OPERATIONS = {
    **dict.fromkeys((ast.Compare, ast.BinOp, ast.AugAssign, ast.UnaryOp), 2.0),
    **dict.fromkeys((ast.BoolOp, ast.IfExp, ast.Slice, ast.comprehension, ast.Lambda, ast.keyword), 1.5),
    **dict.fromkeys((ast.Call, ast.Subscript), 1.0),
    **dict.fromkeys((ast.Constant, ast.Attribute), 0.5),
}
_CHOOSERS = ("min", "max", "sorted", "any", "all")
_NODE_API = ("send", "call", "each", "majority", "sleep", "until")


class Pick(NamedTuple):
    """A statement, with the execution whose values to show. A constant has the execution that reads it."""

    statement: SourceStatement
    execution: Execution


class Earlier(NamedTuple):
    """The text that the reader's file has begun as."""

    text: str = ""
    has_the_bug: bool = False
    """It's the starter of a case, so an old line is as likely to be wrong as a new one."""
    starter: str = ""
    """The exercise's own first file. The long account shows the variables that the reader adds to it."""
    passing: str = ""
    """The file at the reader's last new milestone."""


NO_EARLIER_FILE = Earlier()


def ranked(
    log: ExecutionLog,
    distances: dict[Execution, float],
    required: Sequence[Execution],
    familiarity: Mapping[SourceStatement, float],
    subject: Subject,
) -> list[Pick]:
    """Return the required executions, and then at most one of each other statement."""
    own_costs = {one: _plainness(one) + UNCHANGED * familiarity[one] for one in log.source.statements}
    distances = dict(distances)
    for statement, execution in dead_stores(log).items():
        if distances and familiarity[statement] < 1:
            own_costs[statement] = -DEAD_STORE
            distances.setdefault(execution, DEAD_STORE_DISTANCE)
    for execution in filter(_returns_the_old_context, distances):
        own_costs[execution.statement] = 0
    failing_calls = {one.call.root for one in required}
    for execution in distances:  # how many answers it waits for may be what the reader forgot to change
        if execution.sent and execution.call.root in failing_calls:
            statement = execution.statement
            own_costs[statement] = min(own_costs[statement], _plainness(statement))
    executions: dict[SourceStatement, list[Execution]] = defaultdict(list)
    for execution in distances:
        executions[execution.statement].append(execution)
    costs = {
        execution: own_costs[statement] + DISTANCE * distances[execution] - _loss(execution, subject)
        for statement, nearest in executions.items()
        for execution in nearest[:EXECUTIONS_MAX]
    }
    removals = (one for one in costs if _removes_from_a_local(one, subject))
    for condition in costs.keys() & map(decider_of, removals):
        costs[condition] -= LOSS
    picks = [*{one.statement: Pick(one.statement, one) for one in required}.values()]

    def options() -> Iterator[tuple[float, Pick]]:
        taken, context = {pick.statement for pick in picks}, _Context(picks)
        for execution, cost in costs.items():
            if execution.statement not in taken:
                yield cost + context.cost(execution), Pick(execution.statement, execution)
        if distances:
            for _, execution in picks:
                for constant in _constants_in(execution, log.source):
                    if constant not in taken and familiarity[constant] < 1:
                        yield CONSTANT + DISTANCE * distances.get(execution, 0), Pick(constant, execution)

    while len(picks) < LINES_MAX:
        cost, pick = min(options(), key=lambda option: option[0], default=(math.inf, None))
        if pick is None or cost > CUTOFF:
            break
        picks.append(pick)
    return picks


def familiarity_of(source: SourceIndex, earlier: Earlier) -> dict[SourceStatement, float]:
    """Return 1 for each statement of the earlier file, 0 for a new one, and less than 1 for the others."""
    found = _compared(source, earlier.text, earlier.has_the_bug)
    if earlier.passing:
        recent = _compared(source, earlier.passing, has_the_bug=False)
        if any(value < 1 for value in recent.values()):
            found = {one: HAS_PASSED * recent[one] + (1 - HAS_PASSED) * found[one] for one in found}
    has_nothing_new = all(value == 1 for statement, value in found.items() if statement.function)
    return dict.fromkeys(found, IN_THE_STARTER) if has_nothing_new else found


def _compared(source: SourceIndex, text: str, has_the_bug: bool) -> dict[SourceStatement, float]:
    """Return 1 for each statement that this text has too, less if it has moved, and 0 for a new one."""
    try:
        before = index_of(text).statements
    except (SyntaxError, ValueError, RecursionError):
        before = []  # that file may be unfinished. Then all lines count as new
    places, codes = {(_function_name(one), _code(one)) for one in before}, {*map(_code, before)}

    def familiarity(statement: SourceStatement) -> float:
        if (_function_name(statement), _code(statement)) in places:
            return IN_THE_STARTER if has_the_bug else 1
        return MOVED if _code(statement) in codes and not has_the_bug else 0

    return {statement: familiarity(statement) for statement in source.statements}


def block_of(execution: Execution) -> NodeStep:
    """Return the first step of the request, the message, or the turn of a background loop."""
    root, step = execution.call.root.step, execution.step
    if root.kind is not StepKind.BACKGROUND:
        return root
    while step.earlier is not None and step.calls:  # it has waited for an answer, and not for a timer
        step = step.earlier
    return step


class _Context:
    """What the lines that we have picked so far mean for the next one."""

    def __init__(self, picks: Sequence[Pick]) -> None:
        self._executions = [execution for statement, execution in picks if statement.function]
        self._blocks = Counter(map(block_of, self._executions))
        self._functions = Counter(execution.call.function for execution in self._executions)

    def cost(self, execution: Execution) -> float:
        """Lines are easier to follow if they are of one call, and each block costs a row. But a report with
        only one function would hide all others."""
        block = block_of(execution)
        crowding = SAME_FUNCTION * self._functions[execution.call.function] + SAME_BLOCK * self._blocks[block]
        gaps = [
            abs(execution.place - other.place) for other in self._executions if other.call is execution.call
        ]
        if gaps:
            return crowding + min(OTHER_CALL, ELSEWHERE_IN_THE_CALL * min(gaps))
        return crowding + (OTHER_CALL if self._blocks[block] else OTHER_BLOCK)


def _loss(execution: Execution, subject: Subject) -> float:
    """Return LOSS if a lacking value, or else the key, goes into this execution and doesn't come out."""
    if not subject.lacking:  # then a copy may be left over, which this line should have removed too
        return LOSS if subject.key and any(one.removes(subject.key) for one in execution.changes) else 0
    if _keeps_the_old_value(execution, subject) or _removes_from_a_local(execution, subject):
        return LOSS
    outputs = [*execution.assigned.values(), *(change.new for change in execution.changes)]
    if execution.statement.kind is StatementKind.RETURN:
        outputs.append(execution.call.result)
    kept = {leaf for leaf in leaves(outputs) if type(leaf) is str}
    is_a_choice = execution.statement.kind is not StatementKind.FOR and not kept.isdisjoint(subject.written)
    if kept.issuperset(subject.lacking) or not (is_a_choice or execution.changes):
        return 0
    inputs = [change.old for change in execution.changes]
    inputs += [local.copy.value for local in execution.used.values()] if is_a_choice else []
    return LOSS if any(contains(inputs, value) for value in subject.lacking if value not in kept) else 0


def _keeps_the_old_value(execution: Execution, subject: Subject) -> bool:
    """Return whether it gets a lacking value, looks at saved data without that value, and does nothing."""
    has_an_effect = execution.changes or execution.assigned or execution.sent
    if has_an_effect or execution.statement.kind is not StatementKind.SIMPLE:
        return False
    saved = [change.new for variable, change in execution.reads.items() if change and variable.is_saved]
    given = [local.copy.value for local in execution.used.values()]
    return bool(saved) and any(contains(given, one) and not contains(saved, one) for one in subject.lacking)


def _removes_from_a_local(execution: Execution, subject: Subject) -> bool:
    """Return whether a local variable has a lacking value before it, and not after it."""
    return execution.statement.kind is StatementKind.SIMPLE and any(
        contains(execution.used[name].copy.value, one) and not contains(after, one)
        for name, after in execution.assigned.items()
        if name in execution.used
        for one in subject.lacking
    )


def _returns_the_old_context(execution: Execution) -> bool:
    """Return whether it ends a write, and hands the client nothing but the context that it came with."""
    call = execution.call
    is_the_end = execution is call.executions[-1] and call.end is CallEnd.RETURNED
    if not (is_the_end and call.serves_a_client and call.function.name == "put"):
        return False
    return any(call.result in (None, context) for context in [*call.arguments.values()][2:])


def _constants_in(execution: Execution, source: SourceIndex) -> Iterator[SourceStatement]:
    """Yield the statements at the top of the file whose numbers this execution uses."""
    for name, local in execution.used.items():
        is_global = local.by is None and name not in execution.call.arguments
        if name in source.constants and is_global and type(local.copy.value) in (int, float):
            yield source.constants[name]


def _plainness(statement: SourceStatement) -> float:
    """The more a statement computes or decides, the more can be wrong in it."""
    parts = [*walk(statement.parts)]
    match statement.parts:
        case [ast.Compare(comparators=[ast.Constant(None) | ast.Attribute(attr="me")])]:
            return PLUMBING / 2
        case [ast.Constant()] | [ast.Expr(ast.Call(ast.Name("print")))]:  # `while True` decides nothing
            return math.inf
    operations = sum(_OPERATIONS.get(type(part), 0) for part in parts)
    operations += 2 * sum(isinstance(part, ast.Name) and part.id in _CHOOSERS for part in parts)
    operations += 2 * sum(isinstance(part, ast.Attribute) and part.attr in _NODE_API for part in parts)
    operations += sum(max(0, len(part.args) - 1) for part in parts if isinstance(part, ast.Call)) / 2
    operations += sum(isinstance(part, ast.Subscript) and type(part.ctx) is not ast.Load for part in parts)
    operations += 2 if statement.kind in (StatementKind.CONDITION, StatementKind.FOR) else 0
    return max(0, PLUMBING - LOGIC * operations)


def _function_name(statement: SourceStatement) -> str:
    return statement.function.name if statement.function else ""


def _code(statement: SourceStatement) -> tuple[str, ...]:
    return tuple(map(ast.dump, statement.parts))
