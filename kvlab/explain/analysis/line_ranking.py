"""Give each execution in and next to a slice a cost. The lower it is, the sooner a report shows the line.

A line costs little if it's near the failure, if it computes or changes something, and if it's not in the
reader's earlier file. The weights are tuned on `python -m bench reports`, so run that after a change.
"""

from __future__ import annotations

import ast
import math
from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from kvlab.explain.analysis.call_choice import Costs, block_of
from kvlab.explain.analysis.dead_stores import dead_stores
from kvlab.explain.analysis.net_changes import goes_back, net_changes
from kvlab.explain.analysis.potential_dependence import Subject
from kvlab.explain.analysis.slicing_criterion import SAME_KEY, Slice
from kvlab.explain.recording.execution_log import ExecutionLog
from kvlab.explain.recording.source_index import SourceIndex, SourceStatement, StatementKind, index_of, walk
from kvlab.explain.recording.steps import LABEL, Execution, NodeStep, StepKind
from kvlab.explain.recording.value_snapshots import MISSING, contains, leaves, smaller

DISTANCE = 0.5
"""The cost of each unit of distance."""
NEIGHBORS, NEIGHBOR = 4, 3.0
"""How many executions before and after one of the slice count too, and their distance from it."""
NEAR = 3.0
"""Up to this distance, a line may have decided the failure by itself."""
UNCHANGED = 8.0
"""The cost of a line of the earlier file."""
MOVED, IN_THE_STARTER = 0.5, 0.25
"""The parts of UNCHANGED for a line from another function, and for one that may have been wrong all along."""
HAS_PASSED = 0.75
"""The part of UNCHANGED for a line of this chapter that was there at the last new milestone."""
PLUMBING = 3.0
"""The cost of a statement that only hands a value on. Each operation in it takes something off that."""
TURN = 2
"""How many executions before one may be the header of its loop."""
LATE_MS = 20
"""From which age on a message is late."""
DEAD_STORE = -1.0
"""The cost of a statement that throws a value away, in place of PLUMBING."""
LOST_ROW, RESET, LOSS = 5.0, 4.0, 3.0
NO_EFFECT, CHANGE, ON_THE_NODE, NAMES_THE_NODE = 1.0, 1.0, 1.0, 0.25
TOO_EARLY, OTHER_PEER, DELEGATES = -2.0, -2.0, -2.0
"""What each sign in `_suspicion` takes off the cost."""
NEW_ROLE, REFUSAL, LATE_MESSAGE, GOES_BACK, ANSWER = 4.0, 4.0, 4.0, 2.0, 2.0
"""What each turning point takes off the cost of the lines that lead to it in its block."""

_OPERATIONS = {
    **dict.fromkeys((ast.Compare, ast.BinOp, ast.AugAssign, ast.UnaryOp), 2.0),
    **dict.fromkeys((ast.BoolOp, ast.IfExp, ast.Slice, ast.comprehension, ast.Lambda, ast.keyword), 1.5),
    **dict.fromkeys((ast.Call, ast.Subscript), 1.0),
    **dict.fromkeys((ast.Constant, ast.Attribute), 0.5),
}


class Earlier(NamedTuple):
    """The text that the reader's file has begun as."""

    text: str = ""
    has_the_bug: bool = False
    """It's the starter of a case, so an old line is as likely to be wrong as a new one."""
    passing: str = ""
    """The file at the reader's last new milestone."""


NO_EARLIER_FILE = Earlier()


def costs_of(log: ExecutionLog, sliced: Slice, familiarity: Mapping[SourceStatement, float]) -> Costs:
    """Leave out the executions that say nothing."""
    distances = dict(sliced.distances)
    for one, distance in sliced.distances.items():
        for other in one.call.executions[max(0, one.place - NEIGHBORS) : one.place + NEIGHBORS + 1]:
            if not (other.changes and other.step.kind is StepKind.FIRST_START):  # such as the ring's tokens
                distances[other] = min(distances.get(other, math.inf), distance + NEIGHBOR)
    plainness = {statement: _plainness(statement) for statement in log.source.statements}
    plainness |= {statement: DEAD_STORE for statement in dead_stores(log) if familiarity[statement] < 1}
    points: dict[NodeStep, list[tuple[int, float]]] = defaultdict(list)
    for execution, bonus in _turning_points(distances, sliced):
        points[block_of(execution)].append((execution.index, bonus))
    senders, entered = _senders(sliced), {one.statement for one in log.executions if one.enters}
    costs = {}
    for one, distance in distances.items():
        age = 0 if one in senders else familiarity[one.statement]
        cost = plainness[one.statement] + UNCHANGED * age + DISTANCE * distance
        if cost < math.inf and not _is_an_idle_loop(one, sliced, age == 0 and one.statement not in entered):
            ahead = (bonus for index, bonus in points[block_of(one)] if one.index <= index)
            costs[one] = cost - _suspicion(one, sliced.subject) - max(ahead, default=0)
    return costs


def _senders(sliced: Slice) -> set[Execution | None]:
    """Return what has fetched a wrong answer, or sent a copy too many. The reader may have to change that."""
    if sliced.failure is not None:
        request = (one for one in sliced.distances if one.call.root is sliced.failure.call.root)
        return {one for one in request if one.heard and one.raised is MISSING}
    subject = sliced.subject
    near = (one for one, distance in sliced.distances.items() if distance <= NEAR and not subject.holders)
    first_copies = (one for one in near if any(change.old is MISSING for change in one.changes))
    return {one.call.root.origin for one in first_copies if subject.key and one.node == subject.node}


def _is_an_idle_loop(execution: Execution, sliced: Slice, is_dead_code: bool) -> bool:
    """Each loop ends. One without a turn matters if it's near the failure, or if its call ends with that.

    `is_dead_code`: it's new, and has no turn in the whole run. Then any dependence on it counts as near.
    """
    if execution.statement.kind is not StatementKind.FOR or execution.enters is not False:
        return False
    if (
        execution.is_later_turn
        or execution not in sliced.distances
        or execution.step.ms < sliced.subject.since_ms
    ):
        return True
    distance = sliced.distances[execution]
    is_near = distance <= NEAR or (is_dead_code and distance < SAME_KEY)
    return not is_near and execution not in execution.call.executions[-2:]


def _suspicion(execution: Execution, subject: Subject) -> float:
    """Add up the signs that this execution has done the harm."""
    step, arguments = execution.step, execution.call.arguments.values()
    texts = [local.copy.value for local in execution.used.values() if type(local.copy.value) is str]
    before = execution.call.executions[max(0, execution.place - TURN) : execution.place]
    texts += [value for one in before if one.enters for value in one.assigned.values()]  # a loop's variables
    signs = (
        (LOSS, any(_loses(execution, value, subject.written) for value in subject.lacking)),
        (LOST_ROW, _reads_a_lost_row(execution, subject)),
        (RESET, execution.changes and step.kind is StepKind.RESTART),
        (NO_EFFECT, _has_no_effect(execution)),
        (CHANGE, execution.changes),
        (ON_THE_NODE, execution.node == subject.node),
        (NAMES_THE_NODE, (subject.peer or subject.node) in texts),
        (TOO_EARLY, step.ms < subject.since_ms or (step.ms == 0 and not step.op)),
        (OTHER_PEER, step.node in subject.holders and any(one in arguments for one in subject.holders)),
        (DELEGATES, any(not call.function.is_plain for call in execution.callees)),
    )
    return sum(weight for weight, holds in signs if holds)


def _turning_points(distances: Costs, sliced: Slice) -> Iterator[tuple[Execution, float]]:
    """Yield the executions at which protocols tend to go wrong, each with its weight."""
    if sliced.failure is not None:  # the answer comes from where its request has read the key
        request = (one for one in distances if one.step.op == sliced.failure.step.op)
        reads = [one for one in request if any(row.key == sliced.subject.key for row in one.reads)]
        yield from ((one, ANSWER) for one in (sliced.failure, *reads[:1]))
    for one, distance in distances.items():
        if distance == 0 and one.statement.kind is StatementKind.RAISE:
            yield one, REFUSAL
    for step in {one.step for one in distances if one.changes}:
        changes = net_changes(step)
        # If a new term clears the vote, nothing goes back.
        advances = any(change.variable.is_saved and smaller(change.old, change.new) for change in changes)
        is_late = step.trigger and not step.earlier and step.ms - step.trigger.step.ms >= LATE_MS
        for change in changes:
            signs = (
                (NEW_ROLE, change.variable == LABEL and change.new and not (step.is_start or step.op)),
                (GOES_BACK, change.variable.is_saved and goes_back(change) and not advances),
                (LATE_MESSAGE, is_late or step.is_repeat),
            )
            yield from ((change.by, weight) for weight, holds in signs if holds and change.by)


def _loses(execution: Execution, value: str, written: frozenset[str]) -> bool:
    """Return whether it sends this value in vain, takes it out of a variable, or chooses another one."""
    if any(not call.handled_by and not call.asked and contains(call.data, value) for call in execution.sent):
        return True
    pairs = [(change.old, change.new) for change in execution.changes]
    results = [execution.call.result] if execution.statement.kind is StatementKind.RETURN else []
    if execution.assigned and execution.statement.kind is StatementKind.SIMPLE:
        results += execution.assigned.values()
        earlier = execution.call.executions[max(0, execution.place - NEIGHBORS) : execution.place]
        before = {name: old for one in earlier for name, old in one.assigned.items()}
        before |= {name: local.copy.value for name, local in execution.used.items()}
        pairs += [(before.get(name), new) for name, new in execution.assigned.items()]
    if any(type(leaf) is str and leaf in written for leaf in leaves(results)):
        pairs.append(([local.copy.value for local in execution.used.values()], results))
    return any(contains(old, value) and not contains(new, value) for old, new in pairs)


def _reads_a_lost_row(execution: Execution, subject: Subject) -> bool:
    """Return whether it misses something that a new disk has taken. The key's copy is on other nodes too."""
    changes = (change for row, change in execution.reads.items() if row.is_saved and row.key != subject.key)
    return any(one and one.step.kind is StepKind.RESTART and one.new is MISSING for one in changes)


def _has_no_effect(execution: Execution) -> bool:
    match execution.statement.parts:
        case [ast.Assign(targets=[ast.Subscript()])]:
            return not (execution.changes or execution.assigned)
    return False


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
    except SyntaxError, ValueError, RecursionError:
        before = []  # that file may be unfinished. Then all lines count as new
    places, codes = {(_function_name(one), _code(one)) for one in before}, {*map(_code, before)}

    def familiarity(statement: SourceStatement) -> float:
        if (_function_name(statement), _code(statement)) in places:
            return IN_THE_STARTER if has_the_bug else 1
        return MOVED if _code(statement) in codes and not has_the_bug else 0

    return {statement: familiarity(statement) for statement in source.statements}


def _plainness(statement: SourceStatement) -> float:
    """The more a statement computes or decides, the more can be wrong in it."""
    if statement.kind is StatementKind.WITH:
        return math.inf
    parts = [*walk(statement.parts)]
    match statement.parts:
        case [ast.Compare(comparators=[ast.Constant(None) | ast.Attribute(attr="me")])]:
            return PLUMBING / 2
        case [ast.Constant()] | [ast.Expr(ast.Call(ast.Name("print")))]:  # `while True` decides nothing
            return math.inf
    operations = sum(_OPERATIONS.get(type(part), 0) for part in parts)
    operations += sum(max(0, len(part.args) - 1) for part in parts if isinstance(part, ast.Call)) / 2
    operations += sum(isinstance(part, ast.Subscript) and type(part.ctx) is not ast.Load for part in parts)
    operations += 2 if statement.kind in (StatementKind.CONDITION, StatementKind.FOR) else 0
    return max(0, PLUMBING - operations)


def _function_name(statement: SourceStatement) -> str:
    return statement.function.name if statement.function else ""


def _code(statement: SourceStatement) -> tuple[str, ...]:
    return tuple(map(ast.dump, statement.parts))
