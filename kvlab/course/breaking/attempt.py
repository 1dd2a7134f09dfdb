"""Attempt: one simulated cluster, the lines that were run on it, and the verdict.

`kvlab break` runs all lines at once, and the game one move at a time. Both end with `finish`, so they agree.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum
from typing import Any, Self

import msgspec

from kvlab.check.durability import no_lost_writes
from kvlab.check.history import Judgement, Operation, Verdict, in_words, known_to
from kvlab.check.siblings import all_siblings
from kvlab.config import ClusterConfig
from kvlab.course.breaking.diagnostics import Passage
from kvlab.course.breaking.rules import Referee, is_kept
from kvlab.course.checking import rows
from kvlab.course.exercise_interface import Break
from kvlab.errors import Outcome, UserError
from kvlab.fuzz.report import drawn
from kvlab.promises import SIBLINGS
from kvlab.script.commands import StartCluster
from kvlab.script.guarantees import AS_SEEN, judge
from kvlab.script.parse import Line, Problem, Scenario, ScriptError, parse_line
from kvlab.script.run import config_of, run_scenario
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step, StepFailure
from kvlab.trace.events import AnyEvent, Sent
from kvlab.world.sim import SimWorld
from kvlab.world.world import NodeState

SETTLE_MS = 10_000
"""How long a healed cluster has to repair itself before the last reads."""

LATE_MS_MAX = 60_000
"""The wait after the last line. Then a slow message arrives at once, and a held one counts as lost."""

SEEN_MAX = 12
"""Operations to show if the checker names none: the last ones."""


class Became(StrEnum):
    BROKEN = "broken"  # the promise is broken, as it should be
    HELD = "held"
    UNDECIDED = "undecided"
    ASTRAY = "astray"  # a line of the scenario fails, and that proves nothing


class Broken(msgspec.Struct, frozen=True):
    """The result of one scenario, and why."""

    became: Became
    sentence: str
    proof: Sequence[Operation] = ()
    """The operations that prove it, or else the last ones. () if nothing was broken."""
    diagram: tuple[str, ...] = ()
    inside: tuple[Passage, ...] = ()
    """If a typed scenario has broken nothing: who answered, and what the replicas had."""
    promise: str = ""
    """For the report on a file: what it should break."""
    wrong: Operation | None = None
    missed: Operation | None = None
    """If the checker names them: the read that can't be right, and the write that it had to find."""


def settings_of(breaks: Break) -> dict[str, Any]:
    """Return the settings that the cluster must have, by field of ClusterConfig."""
    asked = parse_line(f"cluster stage=1 {breaks.cluster}")  # any stage will do for reading them
    assert isinstance(asked, StartCluster)
    return asked.given


class Attempt:
    """Starts the cluster of a scenario, and runs none of its lines yet. Close it when you're done."""

    def __init__(self, breaks: Break, scenario: Scenario, config: ClusterConfig | None = None) -> None:
        self.breaks, self._scenario = breaks, scenario
        self.world = world = SimWorld(config or config_of(scenario))
        self.events: list[AnyEvent] = []
        quorums = {name: least for name, least in settings_of(breaks).items() if name in ("r", "w")}
        self._referee = Referee(breaks.forbids, quorums, [member.node for member in world.ring.members])
        self._last_line = scenario.lines[0]
        self.failure: StepFailure | None = None
        world.watch(self.events.append)
        world.watch(self._referee.watch)
        world.run(world.start())
        self.session = ScriptSession(world)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.world.run(self.world.close())

    def run(self, lines: Sequence[Line]) -> None:
        """Run more lines, up to the first that fails. Raises UserError if they break a rule."""
        numbered = {line.number: line for line in lines}

        def note(step: Step) -> None:
            self._last_line = numbered[step.line]
            self._referee.note_step(step)

        part = Scenario(self._scenario.name, tuple(lines))
        self.failure = self.world.run(
            run_scenario(part, self.world, watch=note, session=self.session)
        ).failure
        refuse(self._referee.fouls)

    def sent(self, msg: str) -> Sent:
        """Return the event of the message with this name."""
        return self._referee.sent[msg]

    def proof_so_far(self) -> Broken | None:
        """Return the verdict if the reads so far prove it, and else None. This doesn't touch the cluster."""
        if self.breaks.guarantee in AS_SEEN:
            judgement: Judgement | None = self.world.run(judge(self.session, self.breaks.guarantee))
        else:
            judgement = self._proven_by_a_read()
        return self._broken(judgement) if judgement and judgement.verdict is Verdict.ILLEGAL else None

    def finish(self) -> Broken:
        """Let the cluster come to rest, and judge the run. Raises UserError if it breaks a rule."""
        last = tuple(self.session.history[-SEEN_MAX:])
        judgement = self._proven_by_a_read() or self.world.run(self._judge_the_end())
        refuse(self._referee.fouls)
        if judgement.verdict is Verdict.ILLEGAL:
            return self._broken(judgement, last)
        if (failure := self.failure) is not None:
            sentence = f"line {failure.line} expects {failure.expected}, but finds {failure.found}"
            return Broken(Became.ASTRAY, sentence)
        became = Became.UNDECIDED if judgement.verdict is Verdict.UNDECIDED else Became.HELD
        return Broken(became, judgement.sentence)

    def _broken(self, judgement: Judgement, last: Sequence[Operation] = ()) -> Broken:
        if self.breaks.keeps_a_copy:
            _require_a_copy(judgement, self.events, durable=self.world.config.durable)
        diagram = drawn(rows(self.events, [operation.start_ms for operation in judgement.witness]))
        proof, wrong, missed = judgement.witness or last, judgement.wrong, judgement.missed
        return Broken(Became.BROKEN, judgement.sentence, proof, tuple(diagram), wrong=wrong, missed=missed)

    def _proven_by_a_read(self) -> Judgement | None:
        """Look for a read that proves it, if one is enough. None: there's no such read."""
        if not self.breaks.by_reading:
            return None
        check = all_siblings if self.breaks.guarantee == SIBLINGS else no_lost_writes
        history = self.session.all_begun()
        for read in history:
            if read.kind == "get" and read.outcome is Outcome.OK:
                judgement = check(known_to(read, history), {read.key: read})
                if judgement.verdict is Verdict.ILLEGAL:
                    return judgement
        return None

    async def _judge_the_end(self) -> Judgement:
        """Judge by what new clients read now."""
        self._require_a_node()
        if self.breaks.by_reading:
            self.world.network.inbox_kinds = None  # what waits goes on waiting, but these reads don't
            await self.world.sleep(0.001)
        else:
            await self._settle()
        return await judge(self.session, self.breaks.guarantee)

    async def _settle(self) -> None:
        """Heal the network, and wait. A value that is still in flight, or behind a cut, isn't lost."""
        world, referee, ended_ms = self.world, self._referee, self.world.at_ms()
        world.network.end_inboxes()
        await world.heal()
        await world.sleep(SETTLE_MS / 1000)
        while referee.in_flight(ended_ms) and world.at_ms() < ended_ms + LATE_MS_MAX:
            await world.sleep(SETTLE_MS / 1000)
        if referee.in_flight(ended_ms):
            world.network.end_delays()
            await world.sleep(SETTLE_MS / 1000)
        for message in referee.in_flight(ended_ms):
            referee.give_up_on(message)

    def _require_a_node(self) -> None:
        """Refuse a run that leaves no node up for the last reads. Raises ScriptError at the last line."""
        if self.world.up():
            return
        node, info = next(iter(self.world.nodes.items()))
        back, last = "resume" if info.state is NodeState.PAUSED else "restart", self._last_line
        said = f"kvlab reads each key after your last line, but no node is up. Add `{back} {node}` at the end"
        raise ScriptError(self._scenario.name, [Problem(last.number, last.text, 0, len(last.text), said)])


def refuse(problems: Sequence[str]) -> None:
    if problems:
        raise UserError(". ".join([problems[0], *(text[0].upper() + text[1:] for text in problems[1:])]))


def _require_a_copy(judgement: Judgement, happened: Sequence[AnyEvent], *, durable: bool) -> None:
    wrong, missed = judgement.wrong, judgement.missed
    if wrong is None or missed is None or missed.value is None:
        return
    if not is_kept(missed, wrong.end_ms, happened, durable=durable):
        what = f"no node had {in_words([missed.value])} any more when the read missed it"
        raise UserError(f"in this attack, one node must keep the write. But {what}")
