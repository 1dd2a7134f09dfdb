"""Record a run whose failure no line of its scenario shows, so there is no plain run to compare it with.

That's a measured number, an answer of a marked method, an endless loop, or a start that fails. Such runs can
be long. So we follow only the starts, the last requests for the key, and the moment of the violation.
"""

from __future__ import annotations

import asyncio
import math
from contextlib import suppress
from functools import partial

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.errors import KvlabError
from kvlab.explain import violation as v
from kvlab.explain.no_steps import ANOTHER_WAY, NoSteps
from kvlab.explain.recording.hooks import GUARD_TICK_S, RecordedWorld
from kvlab.explain.recording.record import FOR_A_REPORT, Effort, EndlessLoop, Record
from kvlab.explain.recording.relevant_steps import Focus
from kvlab.explain.recording.replay import MARGIN_MS, run_world
from kvlab.explain.recording.steps import StepKind
from kvlab.messages import NodeId
from kvlab.script.commands import Get, Put
from kvlab.script.parse import Scenario
from kvlab.world import node_calls

ENDLESS_TICK_S = 4
"""The record itself ends an endless loop. The guard only has to, if the replay goes another way."""
REQUESTS_MAX = 4
"""How many of the last requests for the key we follow."""
LAST_MS = 100
"""How long before the violation we begin to follow all steps."""


def record_directly(
    scenario: Scenario, config: ClusterConfig, violation: v.Violation, effort: Effort = FOR_A_REPORT
) -> Record | NoSteps:
    end_ms = _moment_of(violation)
    requests = [
        one for one in scenario.commands if isinstance(one, Put | Get) and one.key == violation.key.encode()
    ]
    asked = _nodes_to_ask(violation)
    only_node = asked[0] if len(asked) == 1 and effort.is_strict else ""
    focus = Focus(
        violation.key.encode(),
        (),
        (),
        end_ms,
        is_strict=effort.is_strict,
        last_ms=LAST_MS,
        only_node=only_node,
        skipped_ops=len(requests) - REQUESTS_MAX if effort.is_strict else 0,
        has_restarts=not (isinstance(violation, v.OverBudget) and violation.method),
    )
    until_ms = (
        math.inf if isinstance(violation, v.Crash) else end_ms + MARGIN_MS
    )  # a crash ends the run itself
    record = Record(stages.find(config.stage).file, until_ms, focus, effort)
    tick_s = GUARD_TICK_S
    if isinstance(violation, v.Crash) and violation.is_endless:
        record.endless = EndlessLoop(
            violation.line, record.log.source.around(violation.line), violation.at_ms
        )
        record.summarizes, tick_s = False, ENDLESS_TICK_S
    world = RecordedWorld(config, record, tick_s)
    with suppress(KvlabError):  # it's the crash that we came for, or else we notice it below
        run_world(scenario, world, record, afterwards=partial(ask_marked_methods, world, violation))
    record.until_ms = min(record.until_ms, world.at_ms() + MARGIN_MS)
    if record.gave_up:
        return record.gave_up
    return record if _has_happened_again(violation, record) else ANOTHER_WAY


async def ask_marked_methods(world: RecordedWorld, violation: v.Violation) -> None:
    """Do what the check did after the last line of its scenario."""
    if isinstance(violation, v.Crash) and violation.is_endless:  # it may have come while the check looked on
        await asyncio.sleep((max(0, violation.at_ms - world.at_ms()) + MARGIN_MS) / 1000)
    for node in _nodes_to_ask(violation):
        if isinstance(violation, v.Crash) and violation.peer:
            await world.belief(node, violation.peer)
        else:
            await world.at(NodeId(node), node_calls.replicas, violation.key.encode())


def _moment_of(violation: v.Violation) -> float:
    match violation:
        case v.Crash(at_ms=at_ms):
            return at_ms
        case v.OverBudget(method=method, at_ms=at_ms) if method:
            return at_ms
    return math.inf


def _nodes_to_ask(violation: v.Violation) -> list[str]:
    match violation:
        case v.WrongReplicas(other_node=other, node=node):
            return [*filter(None, (other, node))]
        case v.WrongMove() | v.OverBudget(cost="placement"):
            return [violation.node]
        case v.Crash() if violation.key or violation.peer:
            return [violation.node]
    return []


def _has_happened_again(violation: v.Violation, record: Record) -> bool:
    if isinstance(violation, v.Crash):
        source = record.log.source
        statement, function = source.at.get(violation.line), source.functions.get(violation.line)
        return any(
            one.statement is statement or one.call.function is function for one in record.log.executions
        )
    if isinstance(violation, v.WrongReplicas):
        answers = [
            call.result for call in record.log.calls if call.step.kind is StepKind.ASKED and not call.caller
        ]
        return (
            bool(answers)
            and isinstance(answers[-1], list | tuple | set | frozenset)
            and {*answers[-1]} == {*violation.found}
        )
    return True
