"""Choose the calls that a report shows, and rank their lines.

A *block* is what the reader sees as one call: all that a request, a message or a timer begins on one node.

Invariant: the lines of a block are from one turn of each loop, and from one call of each function. Of a
    recursion, there is also the line that has made that call.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterator, Sequence
from heapq import nlargest
from typing import NamedTuple

from kvlab.explain.recording.source_index import SourceStatement, StatementKind
from kvlab.explain.recording.steps import Execution, NodeStep, StepKind

CALLS_SHOWN, CALLS_MAX, LINES_MAX = 2, 5, 8
"""The most blocks in a report and with --all, and the most lines of one block."""
LINES_COUNTED, HALVING = 3, 2.0
"""How many of its best lines make a block's worth, and the cost that halves the worth of a line."""
SPREAD = 8.0
"""How much more than the best line of its block a line may cost. Room is no reason to show it."""
GAP = 0.5
"""The part of its gap to the first block that holds back the lines of the second one."""
CONDITION, CONTEXT = 2.0, 4.0
"""The most that a line's condition costs more than that line, and that its loop or its caller does."""

Costs = dict[Execution, float]


class Choice(NamedTuple):
    """Executions, the most telling first."""

    shown: list[Execution]
    extra: list[Execution]
    """Those of the blocks that only --all shows."""


def choose(costs: Costs, required: Sequence[Execution]) -> Choice:
    costs = costs | dict.fromkeys(required, min(costs.values(), default=0))
    shown: Costs = {}
    extra: list[Execution] = []
    paths = [*_best_paths(costs, required)]
    for place, path in enumerate(paths):
        best = min(path.values())
        gap = max(0, best - min(paths[0].values()))
        if place < CALLS_SHOWN and gap <= SPREAD:
            known = {execution.statement for execution in shown}
            for one, cost in path.items():
                shown[one] = cost - best + GAP * gap + (CONTEXT if one.statement in known else 0)
        else:
            extra += path
    return Choice([one for one in sorted(shown, key=shown.__getitem__) if shown[one] <= SPREAD], extra)


def block_of(execution: Execution) -> NodeStep:
    """Return the first step of the request, the message, or the turn of a background loop."""
    root, step = execution.call.root.step, execution.step
    if root.kind is not StepKind.BACKGROUND:
        return root
    while step.earlier is not None and step.calls:  # it has waited for an answer, and not for a timer
        step = step.earlier
    return step


def _best_paths(costs: Costs, required: Sequence[Execution]) -> Iterator[Costs]:
    """Yield the lines of the best blocks. This is greedy maximum coverage: each statement counts once."""
    blocks: dict[NodeStep, list[Execution]] = defaultdict(list)
    for execution in (*required, *sorted(costs, key=costs.__getitem__)):
        blocks[block_of(execution)].append(execution)
    covered: set[SourceStatement] = set()

    def worth(block: NodeStep) -> float:
        if blocks[block][0] in required:
            return math.inf
        lowest = {one.statement: costs[one] for one in blocks[block][::-1] if one.statement not in covered}
        return sum(nlargest(LINES_COUNTED, (math.exp2(-cost / HALVING) for cost in lowest.values())))

    for _ in range(min(CALLS_MAX, len(blocks))):
        if worth(best := max(blocks, key=worth)):
            path = _one_path(blocks.pop(best), costs)
            covered.update(execution.statement for execution in path)
            yield path


def _one_path(executions: Sequence[Execution], costs: Costs) -> Costs:
    """Take each execution of a block that fits the better ones, with the lines around it."""
    path: Costs = {}
    settled: dict[object, object] = {}  # the one execution of each statement, and the call of each function
    block, limit = block_of(executions[0]), costs[executions[0]] + SPREAD
    for execution in executions:
        if costs[execution] > limit:
            break
        around = [*_with_enclosing(execution)]
        needs: dict[object, object] = {}
        for one in reversed(around):
            needs |= {one.statement: one, one.call.function: one.call}
        if all(settled.get(part, run) is run for part, run in needs.items()):
            settled |= needs
            for depth, one in enumerate(around):
                if one in costs and block_of(one) is block and settled[one.statement] is one:
                    step = CONDITION if one.statement.kind is StatementKind.CONDITION else CONTEXT
                    path.setdefault(one, min(costs[one], costs[execution] + step * depth))
    return {one: path[one] for one in sorted(path, key=path.__getitem__)[:LINES_MAX]}


def _with_enclosing(execution: Execution | None) -> Iterator[Execution]:
    """Yield it, the headers of the loops and conditions around it, its caller, and so on."""
    functions = set()
    while execution is not None:
        yield execution
        call, statement, place = execution.call, execution.statement, execution.place
        headers = [guard for guard in statement.guards if statement.line in guard.body]
        while headers and place and call.function not in functions:
            place -= 1
            if call.executions[place].statement is headers[-1]:
                headers.pop()
                yield call.executions[place]
        functions.add(call.function)
        execution = call.caller
