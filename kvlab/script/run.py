"""Run a scenario from the first line to the last, or to the first one that fails."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator, Sequence
from operator import attrgetter

import msgspec

from kvlab.check.history import Operation, Verdict
from kvlab.config import ClusterConfig
from kvlab.errors import KvlabError, OwnCodeFailed, UserError
from kvlab.script.commands import At, Hold, StartCluster, Then
from kvlab.script.parse import Line, Problem, Scenario, ScriptError
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step, StepFailure
from kvlab.script.unused_faults import IdleFault
from kvlab.world.world import World

LAST_SHOWN = 5
"""Operations to show with a failure: the last ones."""

NAMES_ARE_CLIENTS = (
    "Since version 0.3.0, a name after `as` is a client, and its write replaces only what that client has "
    "seen. If you meant one client, use the same name in each line, or none"
)


class Report(msgspec.Struct, frozen=True):
    """How a run ended: its steps, and the failure that stopped it, if any."""

    steps: tuple[Step, ...]
    began_ms: float
    """The start, on the world's clock. That clock begins when the nodes start."""
    took_ms: float
    failure: StepFailure | None = None
    last: tuple[Operation, ...] = ()
    """The last operations before a failure, oldest first."""
    history: tuple[Operation, ...] = ()
    """Everything that clients did and saw, in the order in which it ended."""
    idle: tuple[IdleFault, ...] = ()
    """The lines that were meant to do harm, and had no effect."""

    @property
    def holds(self) -> bool:
        """Return whether every expectation and check passed."""
        return self.failure is None


def config_of(scenario: Scenario, seed: int | None = None) -> ClusterConfig:
    """Return the cluster that a scenario asks for. `seed` replaces the script's own."""
    return scenario.cluster.config(seed)


class Played(msgspec.Struct, frozen=True):
    """Lines that ran together."""

    steps: tuple[Step, ...]
    failure: StepFailure | None = None
    """The first one."""
    error: KvlabError | None = None
    """Why one of them couldn't run at all. Then there are no steps."""

    @property
    def is_undecided(self) -> bool:
        return self.failure is not None and self.failure.verdict is Verdict.UNDECIDED


async def play(
    groups: Iterable[Sequence[Line]], do: Callable[[Line], Awaitable[Step]], *, past_undecided: bool = False
) -> AsyncIterator[Played]:
    """Run one group of lines after the other, and the lines of a group together. Stop at a failure."""
    for lines in groups:
        try:
            steps = tuple(await asyncio.gather(*map(do, lines)))
        except KvlabError as error:
            yield Played((), StepFailure("; ".join(str(line.command) for line in lines), str(error)), error)
            return
        failure = next((step.failure for step in steps if step.failure is not None), None)
        yield (played := Played(steps, failure))
        if failure is not None and not (past_undecided and played.is_undecided):
            return


async def run_scenario(
    scenario: Scenario,
    world: World,
    *,
    watch: Callable[[Step], None] = lambda step: None,
    say: Callable[[str], None] = lambda text: None,
    begin: Callable[[Line], None] = lambda line: None,
    session: ScriptSession | None = None,
) -> Report:
    """Run every command on a started world. Calls `begin` before each one, and `watch` after it.

    Stops at the first expectation or check that fails, because later ones would fail for the same reason.
    An undecided check must not hide a failure, so the run goes on, and reports it only if nothing fails.
    Raises ScriptError for a command that makes no sense when its turn comes, such as killing a dead node.
    """
    session = session or ScriptSession(world, say)
    steps: list[Step] = []
    failure: StepFailure | None = None
    last: tuple[Operation, ...] = ()
    begun = world.at_ms()

    async def do(line: Line) -> Step:
        begin(line)
        try:
            step = await session.do(line.command, line.number)
        except OwnCodeFailed:  # the mistake isn't in the script
            raise
        except UserError as error:
            problem = Problem(line.number, line.text, 0, len(line.text), str(error))
            raise ScriptError(scenario.name, [problem]) from error
        steps.append(step)
        watch(step)
        return step

    async for played in play(together(scenario.lines), do, past_undecided=True):
        if played.error is not None:
            raise played.error
        if played.failure is not None and not (failure and played.is_undecided):
            failure, last = played.failure, tuple(session.history[-LAST_SHOWN:])
            if session.names_may_surprise():
                failure = msgspec.structs.replace(failure, likely=NAMES_ARE_CLIENTS)
    history, idle = tuple(session.history), _idle(session, steps)
    return Report(tuple(steps), begun, world.at_ms() - begun, failure, last, history, idle)


def _idle(session: ScriptSession, steps: Sequence[Step]) -> tuple[IdleFault, ...]:
    """Return the lines without an effect. In a scenario that a person wrote, a partition may only be there to
    be looked at. So unless it's a saved failure, only lines that name a type of message count."""
    idle = session.aims.idle()
    if session.world.config.chance == "named":
        idle += [IdleFault(step.line, step.command) for step in steps if step.skipped]
    else:
        idle = [fault for fault in idle if isinstance(fault.command, Hold)]
    return tuple(sorted(idle, key=attrgetter("line")))


def together(lines: Sequence[Line]) -> Iterator[list[Line]]:
    """Yield the commands in order. `at` and `then` commands that follow each other come together."""
    for timed, block in itertools.groupby(lines, lambda line: isinstance(line.command, At | Then)):
        if timed:
            yield list(block)
        else:
            # The world is already what `cluster` asks for.
            yield from ([line] for line in block if not isinstance(line.command, StartCluster))
