"""Record the run of a story line by line, and look things up in it."""

from __future__ import annotations

import math
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path

from kvlab.course import restrictions
from kvlab.course.mydb.harness import CART
from kvlab.course.mydb.mutation.runs import Played
from kvlab.course.mydb.mutation.story import Topic, as_a_time
from kvlab.explain.no_steps import ANOTHER_WAY, TOO_COSTLY, NoSteps
from kvlab.explain.pipeline import replay_of
from kvlab.explain.recording.record import ROUTINE_EXECUTIONS_MAX, THRIFTY_FROM, Effort, Record
from kvlab.explain.recording.requests import Request, requests_in
from kvlab.explain.recording.steps import (
    Assignment,
    Call,
    CallMessage,
    Execution,
    NodeStep,
    StepKind,
    Variable,
)
from kvlab.script.commands import StartCluster
from kvlab.script.parse import parse

EVERY_LINE = Effort(work=4, is_strict=False, summarizes=False)
"""A line that one record leaves out would look like a difference."""

_TIMES = ("first", "second", "third")


class RecordedStory:
    """A part of the story is one of its sentences, counted from 0."""

    def __init__(self, record: Record, played: Played) -> None:
        self.record, self.played = record, played
        self.executions = record.log.executions

    def part_of(self, step: NodeStep) -> int:
        return bisect_right(self.played.begins_ms, step.ms) - 1

    def when(self, step: NodeStep) -> str:
        """Say when a step runs, such as "when Ben reads the cart at n1"."""
        part, sentences = self.part_of(step), self.played.sentences
        if step.kind is StepKind.RESTART:
            return f"when {step.node} starts again"
        if part < 0 or (step.ms == 0 and not step.op):
            return "at the start"
        if step.kind is StepKind.ASKED and step.ms >= self.record.steps[-1].ms:
            return "at the end"
        sentence = sentences[part]
        which = f" for the {_TIMES[sentences[:part].count(sentence)]} time"
        return as_a_time(sentence) + (which if sentences.count(sentence) > 1 else "")

    def cite(self, execution: Execution) -> str:
        """Name a statement by its line and its code."""
        statement = execution.statement
        lines = self.record.log.source.lines[statement.line - 1 : statement.last_line]
        return f"line {statement.line}, `{' '.join(line.strip() for line in lines)}`"

    def runs_of(self, node: str, line: int, part: int) -> list[Execution]:
        """Return each execution of a line on this node, in this part of the story."""
        return [one for one in self._by_line[node, line] if self.part_of(one.step) == part]

    @cached_property
    def _by_line(self) -> dict[tuple[str, int], list[Execution]]:
        found: dict[tuple[str, int], list[Execution]] = defaultdict(list)
        for one in self.executions:
            found[one.node, one.statement.line].append(one)
        return found

    @cached_property
    def requests(self) -> list[Request]:
        return requests_in(self.record)

    def call_of(self, request: Request) -> Call | None:
        """Return its `put` or `get`."""
        calls = (one for one in self.record.log.calls if one.caller is None and one.executions)
        return next((one for one in calls if one.step in request.steps), None)

    def last_change_of_the_cart(self, node: str, before: NodeStep | None = None) -> Assignment | None:
        """Return the last change of the cart in a node's `store`, in the whole run or `before` a step."""
        last = self.record.latest(node).get(Variable("store", CART))
        changes = last.with_earlier() if last else ()
        return next((one for one in changes if before is None or one.step.index < before.index), None)

    def arrival_ms(self, answer: CallMessage) -> float:
        """Return when an answer has arrived, or infinity. That of a node to itself doesn't travel."""
        if answer.question and answer.question.step.node == answer.step.node:
            return answer.step.ms
        transits = (one for one in self.record.transits.values() if one.message is answer)
        return min((ms for one in transits for ms in one.arrivals_ms), default=math.inf)

    @property
    def peer(self) -> str:
        """The server that a question about a belief asks about, or ""."""
        ending = self.played.ending
        return ending.subjects[0] if ending.topic is Topic.BELIEF else ""

    def receivers(self, message: CallMessage) -> list[str]:
        """Return the nodes that a call was sent to, whether or not it has arrived."""
        return sorted({*message.asked, *self._sent_to[message], *(step.node for step in message.handled_by)})

    @cached_property
    def _sent_to(self) -> dict[CallMessage, list[str]]:
        found: dict[CallMessage, list[str]] = defaultdict(list)
        for transit in self.record.transits.values():
            found[transit.message].append(transit.sent.to)
        return found


def record_story(played: Played, file: Path, *, passes: bool) -> RecordedStory | NoSteps:
    """Run a story again, and record it. `passes`: whether its scenario has to pass."""
    scenario = parse(played.scenario, "the question")
    with restrictions.around(file):
        config = StartCluster(str(file), scenario.cluster.given).config()
        replay = replay_of(scenario, config, follow=CART.encode(), effort=EVERY_LINE)
    if isinstance(replay, NoSteps):
        return replay
    if replay is None or replay.report.holds != passes:
        return ANOTHER_WAY
    record = replay.record
    is_thrifty = record.work > THRIFTY_FROM * EVERY_LINE.work
    if is_thrifty or len(record.log.executions) >= ROUTINE_EXECUTIONS_MAX * EVERY_LINE.work:
        return TOO_COSTLY
    return RecordedStory(record, played)


def with_callees(execution: Execution) -> Iterator[Execution]:
    """Yield an execution, and those of all functions that it has called on its own node."""
    yield execution
    for call in execution.callees:
        for inner in call.executions:
            yield from with_callees(inner)
